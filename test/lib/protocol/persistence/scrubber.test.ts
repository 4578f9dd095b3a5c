/**
 * Tests when a host asks its journal to erase ended values.
 */
import test from 'tape'
import { limits } from '../../../../lib/base/limits.js'
import type { Done, Journal } from '../../../../addons/entries/journal.js'
import { Chance, Shelf } from '../../../../addons/entries/sim.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

const { scrubMs } = limits

/** Starts a store that has just cleared a value. `scrubs` has the callback of each call of `scrub`. */
function cleared() {
  const clock = new Clock()
  const scrubs: Done[] = []
  const journal: Journal = Object.assign(new Shelf(new Chance(1)).open(clock), { scrub: (done: Done) => void scrubs.push(done) })
  const store = storeAt(clock, 'a', { journal })
  const clear = (): void => {
    store.register('r').write('a secret')
    clock.run(100)
    store.register('r').clear()
  }
  clear()
  return { clock, store, scrubs, clear }
}

test('scrubs once within scrubMs when a value has ended', (t) => {
  const { clock, scrubs } = cleared()
  clock.run(scrubMs)
  t.equal(scrubs.length, 1)
  scrubs[0]?.(null)
  clock.run(2 * scrubMs)
  t.equal(scrubs.length, 1)
  t.end()
})

test('scrubs again when a scrub has failed', (t) => {
  const { clock, scrubs } = cleared()
  clock.run(scrubMs)
  scrubs[0]?.(new Error('no room for the rewrite'))
  clock.run(scrubMs)
  t.equal(scrubs.length, 2)
  t.end()
})

test('scrubs again when a value ends during a scrub', (t) => {
  const { clock, scrubs, clear } = cleared()
  clock.run(scrubMs)
  clear()
  clock.run(100)
  scrubs[0]?.(null)
  clock.run(scrubMs)
  t.equal(scrubs.length, 2)
  t.end()
})

test('rejects compact when its scrub fails', async (t) => {
  const { clock, store, scrubs } = cleared()
  const outcome = store.compact().then(() => 'resolved', (error: Error) => error.message)
  for (const ms of [100, 100]) {
    clock.run(ms)
    await runPromises()
  }
  scrubs[0]?.(new Error('no room for the rewrite'))
  t.match(await outcome, /no room/)
})

for (const error of [null, new Error('no room for the rewrite')]) {
  test(`closes once the running scrub has ${error === null ? 'ended' : 'failed'}, and begins no other`, async (t) => {
    const { clock, store, scrubs } = cleared()
    clock.run(scrubMs)
    let isClosed = false
    void store.close().then(() => (isClosed = true))
    const isClosedSoon = async (): Promise<boolean> => {
      for (const ms of [100, 100, 100]) {
        clock.run(ms)
        await runPromises()
      }
      return isClosed
    }
    t.notOk(await isClosedSoon())
    scrubs[0]?.(error)
    t.deepEqual([await isClosedSoon(), scrubs.length], [true, 1])
  })
}
