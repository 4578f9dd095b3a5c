/**
 * Tests that `settled({ disk: true })` means synced, and that its wait ends as its options say.
 */
import { mock } from 'node:test'
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createStore } from '../../../index.js'
import { openLevel, type LevelDatabase } from '../../../addons/entries/level.js'
import { all, Place, rejected, write } from './places.js'

/** Returns the counter `n` after a power loss. */
function afterBlackout(place: Place): number {
  place.disk.blackout()
  place.boot = 'second boot'
  return createStore({ host: 'a', journal: place.open() }).counter('n').value
}

test('keeps a write over a power loss once settled has resolved, with one sync for calls that overlap', async (t) => {
  const place = new Place()
  const store = createStore({ host: 'a', journal: place.open() })
  store.counter('n').increment()
  await store.settled({ disk: true })
  const before = place.disk.calls.sync
  await Promise.all(Array.from({ length: 50 }, () => {
    store.counter('n').increment()
    return store.settled({ disk: true })
  }))
  const syncs = place.disk.calls.sync - before
  t.ok(syncs === 1 || syncs === 2, `${syncs} syncs`)
  t.equal(afterBlackout(place), 51)
})

test('syncs what a killed process has left, and what precedes a failed write', async (t) => {
  const place = await new Place().filled([['a', '1']])
  const journal = place.open()
  all(journal)
  const countSyncs = async (): Promise<unknown> => {
    const before = place.disk.calls.sync
    return await new Promise((done) => journal.syncNow(done)) ?? place.disk.calls.sync - before
  }
  t.deepEqual([await countSyncs(), await countSyncs()], [1, 0])
  await write(journal, [['b', '2']])
  place.disk.faults.room = place.disk.size
  t.deepEqual([await rejected(write(journal, [['c', '3']])), await countSyncs()], ['ERR_DISK', 1])
})

test('rejects when the sync fails, and resolves when a new file has the write', async (t) => {
  const place = new Place()
  const store = createStore({ host: 'a', journal: place.open() })
  store.on('unwritable', () => {}).counter('n').increment()
  await store.settled({ disk: true })
  place.disk.faults.syncOdds = 1
  store.counter('n').increment()
  t.equal(await rejected(store.settled({ disk: true })), 'ERR_DISK')
  place.disk.faults.syncOdds = 0
  await store.settled({ disk: true })
  t.equal(afterBlackout(place), 2)
})

test('tells a Level database to sync before it resolves', async (t) => {
  const db = new MemoryLevel()
  const batch = mock.method(db as LevelDatabase, 'batch')
  const store = createStore({ host: 'a', journal: await openLevel(db) })
  store.counter('n').increment()
  await store.settled({ disk: true })
  t.equal(batch.mock.calls.at(-1)?.arguments[1].sync, true)
  await store.close()
})

for (const step of ['write', 'syncFile'] as const) {
  test(`rejects after timeoutMs when the disk hangs in ${step}`, async (t) => {
    const place = new Place()
    const store = createStore({ host: 'a', journal: place.open() })
    store.counter('n').increment()
    await store.settled({ disk: true })
    place.disk[step] = () => new Promise(() => {})
    store.counter('n').increment()
    t.equal(await rejected(store.settled({ disk: true, timeoutMs: 1 })), 'ERR_TIMEOUT')
  })
}

test("rejects when a user's journal throws in syncNow", async (t) => {
  const journal = new Place().open()
  journal.syncNow = () => {
    throw new Error('no sync')
  }
  const store = createStore({ host: 'a', journal })
  store.counter('n').increment()
  t.match(String(await rejected(store.settled({ disk: true }))), /no sync/)
  await store.close()
})

test("rejects when a user's journal writes in batches and has no syncNow", async (t) => {
  const outcomes = []
  for (const durable of ['batch', 'sync'] as const) {
    const store = createStore({
      host: 'a',
      journal: Object.assign(new Place({ durable }).open(), { syncNow: undefined as never })
    })
    store.counter('n').increment()
    outcomes.push(await rejected(store.settled({ disk: true })))
    await store.close()
  }
  t.deepEqual(outcomes, ['ERR_OPTION', null])
})

test('leaves no wait for peers behind when the store has no journal', async (t) => {
  const store = createStore({ host: 'a' })
  store.counter('n').increment()
  const unhandled = mock.fn()
  process.once('unhandledRejection', unhandled)
  t.equal(await rejected(store.settled({ disk: true, peers: 1 })), 'ERR_OPTION')
  await store.close()
  await new Promise(setImmediate)
  process.off('unhandledRejection', unhandled)
  t.equal(unhandled.mock.callCount(), 0)
})
