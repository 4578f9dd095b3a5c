/**
 * Links a tab with a shared worker. The worker has the journal and the server link for all tabs.
 *
 * A message on the port is one of:
 * - bytes of the session;
 * - a number from the worker: the milliseconds by which its clock is ahead of the machine's;
 * - 0 from the tab: the network may be back;
 * - null, which closes the link.
 *
 * Only newer browsers report that the other end is gone. In the others the session's heartbeat
 * detects that, and the tab redials.
 */
import type { BasicStore } from '../../../lib/host/store/basic-store.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { duplexOf, type WebSocketLike } from '../../transports/websocket.js'
import { pipeFrames } from '../../common/pipe.js'

/** The methods of a `MessagePort` that the link uses. */
export interface Port {
  postMessage(message: unknown): void
  addEventListener(type: 'message', listen: (event: { data: unknown }) => void): void
  addEventListener(type: 'close', listen: () => void): void
  start(): void
  close(): void
}

type Closed = (event: { code: number; reason: string }) => void

/** WebSocket close code "going away". For a port this is not an error. */
const goingAway = 1001

/** The interval at which a worker sends its clock offset to each tab. */
const clockSyncMs = 60_000

/** A worker has `dispatchEvent` but no `document`. A page has both, and Node has neither. */
declare const globalThis: { document?: unknown; dispatchEvent?(event: Event): unknown }

/**
 * Wraps a port as a connection, which owns the port from then on. `onNumber` receives the messages
 * that are numbers.
 */
export function portConnection(port: Port, onNumber: (ms: number) => void): Connection {
  const closed: Closed[] = []
  const end = (code = goingAway): void => {
    port.close()
    for (const listener of closed.splice(0)) listener({ code, reason: 'the port was closed' })
  }
  const socket: WebSocketLike = {
    binaryType: '',
    readyState: 1,
    bufferedAmount: 0,
    // `postMessage` would copy the whole underlying buffer, so `slice` takes only these bytes.
    send: (data) => port.postMessage(data.slice()),
    close(code) {
      port.postMessage(null)
      end(code)
    },
    addEventListener(type: string, listen: (event: never) => void) {
      if (type === 'close') closed.push(listen as Closed)
      if (type !== 'message') return
      port.addEventListener('message', (event) => {
        if (event.data === null) end()
        else if (typeof event.data === 'number') onNumber(event.data)
        else listen(event as never)
      })
    }
  }
  port.addEventListener('close', () => end())
  const connection = duplexOf(socket)
  port.start()
  return connection
}

/**
 * Connects a shared worker's store with a tab that called `createTab`: `onconnect = ({ ports:
 * [port] }) => joinTab(node.store, port)`. The tab then uses this store's clock.
 *
 * @throws GossipError `ERR_CLOSED`, or `ERR_PEERS` if `peersMax` streams are open. The tab retries.
 */
export function joinTab(store: BasicStore, port: Port): void {
  const sendOffset = (): void => port.postMessage(store.core.clock() - Date.now())
  sendOffset()
  // Either clock may be adjusted later.
  const offsetTimer = setInterval(sendOffset, clockSyncMs)
  const connection = portConnection(port, () => {
    // The tab says that the network may be back. Chrome fires `online` in pages but not in workers,
    // so fire it here. The worker's node listens for it, and redials.
    if (globalThis.document === undefined) globalThis.dispatchEvent?.(new Event('online'))
  })
  try {
    const stream = store.createStream({ id: 'tab', expected: false, onEnd: () => clearInterval(offsetTimer) })
    pipeFrames(stream, connection, store.core.limits)
  } catch (error) {
    clearInterval(offsetTimer)
    connection.destroy()
    throw error
  }
}
