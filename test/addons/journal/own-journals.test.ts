/**
 * Tests a store whose user has written the journal, or its database, and has not kept to the types.
 */
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createStore, integer, type Store } from '../../../index.js'
import { openLevel } from '../../../addons/entries/level.js'
import { createRooms, journalsInLevel } from '../../../addons/entries/rooms.js'
import type { Done, Journal } from '../../../lib/protocol/persistence/journal.js'
import { Clock, runPromises } from '../../support/clock.js'
import { withOddFailures } from '../../support/odd-failures.js'
import { scratchFolder } from '../../support/scratch.js'
import { codeOf, thrown } from '../../support/thrown.js'
import { warningsIn } from '../../support/warnings.js'

function journalIn(rows = new Map<string, string | null>()): Journal {
  const succeed = (done: Done): void => queueMicrotask(() => done(null))
  return {
    durable: 'sync',
    doubt: null,
    damaged: false,
    source: null,
    onFault: null,
    load: (each) => rows.forEach((value, key) => each(key, value)),
    write(entries, done) {
      for (const [key, value] of entries) rows.set(key, value)
      succeed(done)
    },
    rewrite(done) {
      rows.clear()
      this.write([...this.source?.entries() ?? []], done)
    },
    close: succeed
  }
}

const rejects = (promise: Promise<unknown>): Promise<boolean> => promise.then(() => false, () => true)

async function sell(store: Store): Promise<void> {
  store.counter('sales').increment()
  await store.settled({ disk: true })
}

for (const how of ['calls back', 'throws', 'rejects'] as const) {
  withOddFailures(`ends each wait, warns, and stores the write later when a journal's write ${how}`, async (t, odd) => {
    const [time, rows] = [new Clock(), new Map<string, string | null>()]
    const journal = journalIn(rows)
    const store = createStore({ host: 'till', time, journal })
    await sell(store)
    const callBack = (_: unknown, done: Done): void => queueMicrotask(() => done(odd.value ?? 0))
    Object.assign(journal, { write: how === 'calls back' ? callBack : odd[how] })
    t.ok(await rejects(sell(store)))
    t.ok(await rejects(store.settled({ disk: true })))
    t.equal(thrown(() => store.counter('sales').increment()), 'ERR_DISK')
    t.deepEqual(odd.warnings.map((text) => text.includes('takes no writes')), [true])
    Object.assign(journal, { write: journalIn(rows).write })
    time.run(60_000)
    await runPromises()
    t.equal(createStore({ host: 'till', time, journal: journalIn(new Map(rows)) }).counter('sales').value, 2)
    await sell(store)
  })
}

for (const how of ['throws', 'rejects'] as const) {
  withOddFailures(`rejects compact and close when those calls of a journal ${how.slice(0, -1)}`, async (t, odd) => {
    const store = createStore({ host: 'till', journal: Object.assign(journalIn(), { scrub: odd[how], close: odd[how] }) })
    for (const call of ['compact', 'compact', 'close'] as const) {
      store.counter('sales').increment()
      t.ok(await rejects(store[call]()))
    }
  })

  withOddFailures(`rejects the waits of rooms when the journal of their index ${how}`, async (t, odd) => {
    const journals: Journal[] = []
    const open = async (): Promise<Journal> => (journals[journals.length] = journalIn())
    const rooms = await createRooms({ host: 'pub', journal: { open, remove: async () => {} } })
    for (const journal of journals) Object.assign(journal, { write: odd[how], rewrite: odd[how] })
    t.ok(await rejects(rooms.open('a').then(sell)))
    t.ok(await rejects(rooms.close()))
  })
}

test('reports a failure once when a journal both calls back and rejects', async (t) => {
  const [journal, failure, heard] = [journalIn(), new Error('locked'), [] as unknown[]]
  const store = createStore({ host: 'till', time: new Clock(), journal }).on('unwritable', (error) => heard.push(error))
  await sell(store)
  journal.write = (_, done): unknown => {
    const saving = Promise.reject(failure)
    saving.then(() => done(null), done)
    return saving
  }
  t.equal(await sell(store).catch((error: unknown) => error), failure)
  t.deepEqual(heard, [failure])
})

test('goes on taking writes, and says what to pass, when a journal calls back without an argument', async (t) => {
  const [warnings, journal] = [warningsIn(t), journalIn()]
  journal.write = (_, done) => queueMicrotask(done as () => void)
  const store = createStore({ host: 'till', journal })
  for (let sales = 0; sales < 3; sales += 1) await sell(store)
  await store.close()
  t.deepEqual(warnings.map((text) => text.includes('done(null)') && !text.includes('takes no writes')), [true])
})

withOddFailures('rejects with ERR_DISK when a Level database fails', async (t, odd) => {
  const [db, roomsDb] = [new MemoryLevel(), new MemoryLevel()]
  const store = createStore({ host: 'till', journal: await openLevel(db) })
  Object.assign(db, { compactRange: odd.rejects })
  t.equal(await store.compact().catch(codeOf), 'ERR_DISK')
  Object.assign(db, { batch: odd.rejects })
  t.equal(await sell(store).catch(codeOf), 'ERR_DISK')
  t.equal(await openLevel(Object.assign(new MemoryLevel(), { open: odd.rejects })).catch(codeOf), 'ERR_DISK')
  const rooms = await createRooms({ host: 'pub', journal: journalsInLevel(roomsDb) })
  for (const name of ['a', 'b']) {
    const room = await rooms.open(name)
    await sell(room)
    await room.close()
  }
  Object.assign(roomsDb, { compactRange: odd.rejects })
  await rooms.drop('b')
  Object.assign(roomsDb, { iterator: odd.throws })
  t.equal(await rooms.drop('a').catch(codeOf), 'ERR_DISK')
  await Promise.allSettled([store.close(), rooms.close()])
})

withOddFailures("rejects the compaction of a file with ERR_DISK when a number type's encode fails", async (t, { throws }) => {
  let isBroken = false
  const own = { ...integer, name: 'own', encode: (value: number) => (isBroken ? throws() : value) }
  const rooms = await createRooms({ host: 'pub', journal: scratchFolder(), options: () => ({ numbers: [own] }) })
  t.teardown(() => rooms.close())
  const store = await rooms.open('a')
  store.counter('n', own).increment()
  await store.settled({ disk: true })
  isBroken = true
  t.equal(await store.compact().catch(codeOf), 'ERR_DISK')
  isBroken = false
})
