/**
 * Tests a Level journal whose database is damaged, or is written by a second journal.
 */
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { Worker } from 'node:worker_threads'
import { ClassicLevel } from 'classic-level'
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createStore } from '../../../index.js'
import { openLevel, type LevelDatabase } from '../../../addons/entries/level.js'
import { createRooms, journalsInLevel } from '../../../addons/entries/rooms.js'
import { slow } from '../../support/slow.js'
import { folder } from './journal-files.js'
import { close, rejected } from './places.js'

type Db = MemoryLevel<string, string>

async function count(db: LevelDatabase, amount: number, restored = false): Promise<number> {
  const journal = await openLevel(db)
  try {
    const store = createStore({ host: 'alpha', journal, restored })
    store.counter('other').increment()
    const { value } = store.counter('calls').increment(amount)
    await store.close()
    return value
  } finally {
    await close(journal)
  }
}

async function cellIn(db: Db): Promise<[key: string, value: string]> {
  return (await db.iterator().all()).find(([key]) => key.includes('"calls"')) ?? ['', '']
}

const harms: Record<string, (db: Db, cell: [string, string], older: [string, string]) => Promise<void>> = {
  'a value has changed': (db, [key, value]) => db.put(key, value.replace('770', '771')),
  'a key has changed': (db, [key, value]) =>
    db.batch([{ type: 'del', key }, { type: 'put', key: key.replace('calls', 'balls'), value }]),
  'an entry is missing': (db, [key]) => db.del(key),
  'an old value is back': (db, _, [key, value]) => db.put(key, value),
  'the head is missing': (db) => db.del('journal')
}

for (const [when, harm] of Object.entries(harms)) {
  test(`refuses to start, except with restored, when ${when} in the database`, async (t) => {
    const db: Db = new MemoryLevel()
    await count(db, 700)
    const older = await cellIn(db)
    await count(db, 70)
    await harm(db, await cellIn(db), older)
    const before = await db.iterator().all()
    t.equal(await rejected(count(db, 1)), 'ERR_JOURNAL')
    t.deepEqual(await db.iterator().all(), before)
    const kept = await count(db, 1, true)
    t.equal(await count(db, 1), kept + 1, 'the next start needs no option')
  })
}

test('refuses only the damaged room when a value has changed in the database of rooms', async (t) => {
  const db: Db = new MemoryLevel()
  const first = await createRooms({ host: 'pub', journal: journalsInLevel(db) })
  for (const name of ['a', 'b']) (await first.open(name)).counter('calls').increment(770)
  await first.close()
  const [key, value] = await cellIn(db)
  await db.put(key, value.replace('770', '771'))
  const rooms = (await createRooms({ host: 'pub', journal: journalsInLevel(db) })).on('error', () => {})
  t.deepEqual([await rejected(rooms.open('a')), (await rooms.open('b')).counter('calls').value], ['ERR_JOURNAL', 770])
  await rooms.close()
})

test('keeps its checksum right when a batch fails although it was stored, and through a large rewrite', async (t) => {
  const db: Db = new MemoryLevel()
  const store = createStore({ host: 'alpha', journal: await openLevel(db) }).on('unwritable', () => {})
  const batch = (db as LevelDatabase).batch.bind(db)
  const failing = t.capture(db, 'batch', async (...args: unknown[]) => {
    await batch(...args as Parameters<typeof batch>)
    throw new Error('the sync has failed')
  })
  for (let i = 0; i < 1_500; i += 1) store.counter(`calls ${i}`).increment()
  t.equal(await rejected(store.settled({ disk: true })), 'ERR_DISK')
  failing.restore()
  await store.close()
  t.deepEqual([await count(db, 1), await count(db, 1, true), await count(db, 1)], [1, 2, 3])
})

test('stores nothing more when another journal has written to a shared database', async (t) => {
  const db: Db = new MemoryLevel()
  const twin = new Proxy(db, {
    get: (_, key: keyof Db) => typeof db[key] === 'function' ? (db[key] as () => void).bind(db) : db[key]
  })
  await count(db, 1)
  const early = createStore({ host: 'alpha', journal: await openLevel(twin) }).on('unwritable', () => {})
  await count(db, 100)
  early.counter('calls').increment(10)
  t.ok(await rejected(early.settled({ disk: true })))
  await early.close().catch(() => {})
  t.equal(await count(db, 1_000), 1_101)
})

test('refuses the journal of a second thread, until the first is closed', slow, async (t) => {
  const path = folder()
  const code = `
    const { parentPort, workerData: { path, entry } } = require('node:worker_threads')
    const db = new (require('classic-level').ClassicLevel)(path, { multithreading: true })
    require('tsx/cjs/api').require(entry, entry).openLevel(db).then(() => 'open', (error) => error.code)
      .then((outcome) => db.close().then(() => parentPort.postMessage(outcome)))`
  const workerData = { path, entry: fileURLToPath(new URL('../../../addons/entries/level.ts', import.meta.url)) }
  const openInThread = async (): Promise<unknown> => (await once(new Worker(code, { eval: true, workerData }), 'message'))[0]
  const db = new ClassicLevel(path, { multithreading: true })
  const journal = await openLevel(db)
  t.equal(await openInThread(), 'ERR_LOCKED')
  await close(journal)
  t.equal(await openInThread(), 'open')
  await db.close()
})
