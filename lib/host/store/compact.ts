/**
 * Implements `store.compact`, which removes ended values from memory and the journal at once.
 */
import { closedError } from '../../base/errors.js'
import { promiseOf } from '../core/journal-closer.js'
import type { BasicStore } from './basic-store.js'
import { turnOf } from '../../base/slices.js'

/** The steps in one turn. Looking at a name is one step, and dropping a cell ten. */
const stepsMax = 10_000

export async function compact(store: BasicStore): Promise<void> {
  const { replica, core } = store
  const checkOpen = (): void => {
    if (store.isClosed) throw closedError(store.host, 'the journal may still hold ended values')
  }
  checkOpen()
  let steps = 0
  // The sweep would drop these names too, but not while it distrusts the clock after a start.
  for (const name of replica.log.names) {
    const { drops } = replica.log
    if (replica.dropPast(name)) replica.listener.expire(name)
    steps += 1 + 10 * (replica.log.drops - drops)
    if (steps < stepsMax) continue
    steps = 0
    await turnOf(core.time)
    checkOpen()
  }
  const { writer } = replica
  if (writer !== null) await promiseOf((done) => writer.scrubber.scrubNow(done)).finally(checkOpen)
}
