/**
 * Tests the answer to "does that peer have these writes?", on which every confirmation rests.
 */
import test from 'tape'
import { link, type Store, type StoreOptions } from '../../../../index.js'
import type { Change } from '../../../../lib/protocol/log/change.js'
import { holds, lastWrites } from '../../../../lib/protocol/sync/holding.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { plant, replace } from '../../../sim/plant.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { join, storeAt } from '../../../support/stores.js'

const strict = { audit: false, limits: { bodyBytesMax: 100 } }
const large = 'x'.repeat(200)

/** Whether `settled` resolves within a minute. */
async function isConfirmed(clock: Clock, store: Store, meanwhile: () => unknown = () => {}): Promise<boolean> {
  let isResolved = false
  void store.settled().then(() => (isResolved = true))
  meanwhile()
  clock.run(60_000)
  await runPromises()
  return isResolved
}

/** Returns a start from a damaged journal. Its 100 notes leave more gaps than a vector has ranges. */
function damagedHost(clock: Clock, report: string, options: Partial<StoreOptions> = {}): Store {
  const shelf = new Shelf(new Chance(1))
  const before = storeAt(clock, 'host', { journal: shelf.open(clock) })
  for (const value of ['draft', report]) before.register('report').write(value)
  for (let i = 0; i < 100; i += 1) for (const value of ['draft', 'final']) before.register(`note${i}`).write(value)
  clock.run(1_000)
  shelf.crash()
  const journal = Object.assign(shelf.open(clock), { damaged: true, doubt: 'a record is damaged' })
  return storeAt(clock, 'host', { journal, audit: false, ...options })
}

test('passes over a refused change only when the question is not about it', (t) => {
  const clock = new Clock()
  const [host, peer] = [storeAt(clock, 'host'), storeAt(clock, 'peer', strict)]
  host.register('report').write(large)
  host.register('title').write('small')
  link(host, peer)
  clock.run(1_000)
  const { sessions, own } = host.core.replica
  const answers = (counts: (change: Change) => boolean): boolean[] =>
    [...sessions].map((session) => holds(session, lastWrites([own], counts), counts))
  t.deepEqual(answers(() => true), [false], 'all writes')
  t.deepEqual(answers(({ name }) => name.text === 'report'), [false], 'the refused write')
  t.deepEqual(answers(({ name }) => name.text === 'title'), [true], 'the write after it')
  t.deepEqual(answers(() => false), [true], 'no write')
  t.end()
})

test('confirms the writes of a damaged journal only when a peer has them', async (t) => {
  const clock = new Clock()
  const [host, peer] = [damagedHost(clock, 'small'), storeAt(clock, 'peer', strict)]
  t.notOk(await isConfirmed(clock, host), 'without a peer')
  t.ok(await isConfirmed(clock, host, () => link(host, peer)))
  t.equal(peer.names().length, 101)
  t.end()
})

test('confirms them also when the peer sends no changes', async (t) => {
  const clock = new Clock()
  const [host, peer] = [damagedHost(clock, 'small'), storeAt(clock, 'peer', strict)]
  t.ok(await isConfirmed(clock, host, () => join(host.createStream(), peer.createStream({ send: false }))))
  t.end()
})

test('confirms nothing in any session when the peer refuses a write below the ranges of its vector', async (t) => {
  for (const send of [true, false]) {
    const clock = new Clock()
    const [host, peer] = [damagedHost(clock, large), storeAt(clock, 'peer', strict)]
    for (const session of ['first', 'second']) {
      const stream = host.createStream()
      t.notOk(
        await isConfirmed(clock, host, () => join(stream, peer.createStream({ send }))),
        `${session} session, send: ${send}`
      )
      t.deepEqual(host.peers().map(({ obstacle }) => obstacle), ['refused'])
      stream.source(true, () => {})
      clock.run(1_000)
    }
  }
  t.end()
})

test('names the peer at a close only when it lacks such a write', (t) => {
  for (const [report, missing] of [['small', []], [large, ['peer']]] as const) {
    const clock = new Clock()
    const host = damagedHost(clock, report)
    link(host, storeAt(clock, 'peer', strict))
    const undelivered: string[] = []
    void host.on('undelivered', (hosts) => undelivered.push(...hosts)).close()
    clock.run(60_000)
    t.deepEqual(undelivered, missing)
  }
  t.end()
})

/** The peer refuses a write for two hours. Meanwhile the writer's only other name expires there. */
async function isConfirmedAfterLongRefusal(): Promise<boolean> {
  const clock = new Clock()
  let aheadMs = 0
  const host = storeAt(clock, 'host', { audit: false, stamps: 'near', now: () => clock.date() + aheadMs })
  link(host, storeAt(clock, 'peer', { audit: false, stamps: 'near' }).on('clock', () => {}))
  host.counter('brief').increment(1, { expire: clock.date() + 60_000 })
  clock.run(1_000)
  aheadMs = 7_200_000
  for (const value of ['draft', 'final']) host.register('title').write(value)
  clock.run(aheadMs)
  return isConfirmed(clock, host)
}

test('confirms a write that was refused for long when the peer has forgotten its author meanwhile', async (t) => {
  t.ok(await isConfirmedAfterLongRefusal())
  // The peer must not rely on a writer that states its entry again.
  t.teardown(plant([
    replace('what an answer without all acknowledgements leads to', () => () => {}),
    replace('how a request makes an entry due', () => () => {})
  ]))
  t.ok(await isConfirmedAfterLongRefusal(), 'with a writer that does not')
  const undo = plant([replace("how a peer's entry outlasts its author", () =>
    function(author) {
      this.forget(author)
    })])
  t.notOk(await isConfirmedAfterLongRefusal().finally(undo), 'detects a peer that forgets the entry')
})

/** A new life has a corrected clock, and writes the earlier life's registers again. The peer refuses one for good. */
function isConfirmedAfterCorrection(): Promise<boolean> {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1))
  const fast = storeAt(clock, 'host', { journal: shelf.open(clock), stamps: 'near', now: () => clock.date() + 3_600_000 })
  fast.register('report').write(large)
  fast.register('title').write('small')
  clock.run(1_000)
  shelf.crash()
  const host = storeAt(clock, 'host', { journal: shelf.open(clock), stamps: 'near', restored: true, audit: false })
  const peer = storeAt(clock, 'peer', { ...strict, stamps: 'near' }).on('clock', () => {})
  return isConfirmed(clock, host, () => {
    link(host, peer)
    clock.run(5_000)
    link(host, peer)
  })
}

test('waits for a write of an earlier life when a corrected clock has moved it to the present one', async (t) => {
  t.notOk(await isConfirmedAfterCorrection())
  const undo = plant([replace('how a change of an earlier life is taken over', () => (host, change) => host.drop(change))])
  t.ok(await isConfirmedAfterCorrection().finally(undo), 'detects a wait that misses the move')
})
