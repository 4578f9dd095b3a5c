/**
 * Keeps a host connected to a neighbour, and redials with a growing back-off.
 *
 * An unanswered dial times out early. The operating system would retry for two minutes, ever less
 * often.
 */
import { type Store } from '../../../index.js'
import { connect, type Connection } from '../../../addons/entries/tcp.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'

const patienceMs = 1_500
const waitMsMin = 100
const waitMsMax = 1_000

/** Pipes a connection through the codec to a store, in both directions. */
export function join(connection: Connection, store: Store, onEnd: () => void = () => {}): void {
  const stream = store.createStream({ onEnd })
  stream.sink(doubleline.parse()(connection.source))
  connection.sink(doubleline.stringify()(stream.source))
}

/** Keeps a link to the host at this address. */
export function keep(store: Store, address: string, port: number): void {
  let waitMs = waitMsMin
  const again = (): void => {
    setTimeout(dial, waitMs)
    waitMs = Math.min(2 * waitMs, waitMsMax)
  }
  const dial = (): void => {
    const dialled = connect(port, address, (error, connection) => {
      clearTimeout(patience)
      if (error !== null || connection === undefined) return again()
      waitMs = waitMsMin
      join(connection, store, again)
    })
    const patience = setTimeout(() => dialled.destroy(), patienceMs)
  }
  dial()
}
