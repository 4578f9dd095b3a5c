/**
 * Carries a line over a `MessagePort`, which has no backpressure. The mark is the message `null`.
 */
import type { ReusableLine, Wire } from './reusable-line.js'

type Listen = (type: string, listener: (event: { data?: unknown }) => void) => void

/** Node's ports have both ways to listen. Those of Electron's main process have only `on`. */
type Port = {
  postMessage(message: Uint8Array | null): void
  start(): void
  close(): void
  addEventListener?: Listen
  on?: Listen
  unref?(): void
}

export function portWire(port: Port, line: ReusableLine): Wire {
  const listen = (port.addEventListener ?? port.on as Listen).bind(port)
  let hasPeer = false
  listen('message', ({ data }) => {
    hasPeer = true
    if (data === null || data === undefined) line.endInput()
    else line.put(data)
  })
  listen('close', () => line.close(new Error('the port was closed')))
  return {
    isShared: false,
    canVanish: port.on === undefined,
    begin: () => port.start(),
    send: (bytes) => port.postMessage(bytes),
    sendEnd() {
      port.postMessage(null)
      // The other end may never be used, and the process must still be able to end.
      if (!hasPeer) port.unref?.()
    },
    close() {
      // Browsers do not tell the other end that a port was closed.
      port.postMessage(null)
      port.close()
    }
  }
}
