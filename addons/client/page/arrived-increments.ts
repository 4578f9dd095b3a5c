/**
 * Notices that a counter includes increments which another server has not confirmed yet, so that the
 * page does not show them twice.
 *
 * The other server makes increments in their order. So the first few have arrived if an answer moves
 * the counter that the page shows by exactly their sum. Any other move leaves them shown on top of the
 * server's value, because they may never have reached the other server.
 */
import type { WriteOutbox } from './outbox.js'
import { isIncrement, type Pending, type Write } from './pending-writes.js'
import type { Subscriptions } from './subscriptions.js'

type Increment = Pending & { write: Extract<Write, { kind: 'counter' }> }

/** Call before an answer of `server` is applied, and call the result afterwards. */
export function watchIncrements(outbox: WriteOutbox, subscriptions: Subscriptions, server: string | undefined): () => void {
  const { index } = outbox
  const increments = (): Increment[] =>
    outbox.sentElsewhere(server).filter((one): one is Increment => isIncrement(one.write) && !index.isDoubtful(one))
  const shown = (write: Write): number => Number(index.apply('counter', write.name, subscriptions.rowOf(write))?.[2] ?? 0)
  const counters = new Map(increments().map(({ write }) => [write.name, write]))
  const before = [...counters.values()].map((write) => [write, shown(write)] as const)
  return () => {
    for (const [counter, value] of before) {
      let move = shown(counter) - value
      const writes = move === 0 ? [] : increments().filter(({ write }) => write.name === counter.name)
      const count = 1 + writes.findIndex(({ write }) => (move -= write.amount) === 0)
      for (const one of writes.slice(0, count)) index.setDoubtful(one, true)
    }
  }
}
