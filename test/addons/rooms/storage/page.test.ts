/**
 * Tests the journals of a page's rooms on a stand-in for the browser's storage. test/system runs real
 * browsers.
 */
import { setImmediate as turn } from 'node:timers/promises'
import * as fc from 'fast-check'
import test from 'tape'
import { openJournal } from '../../../../addons/journal/level/indexed-db.js'
import type { Entry } from '../../../../lib/protocol/persistence/journal.js'
import { PageJournals } from '../../../../addons/rooms/page/journals.js'
import { waitForLock } from '../../../../addons/rooms/page/lock-wait.js'
import { defineGlobals, PageStorage } from '../../journal/page-storage.js'
import { close, held, rejected, write } from '../../journal/places.js'
import { seed } from '../../../support/seed.js'
import { slow } from '../../../support/slow.js'

const many = Array.from({ length: 3_000 }, (_, i): Entry => [`key ${i}`, `value ${i}.`.padEnd(100)])

/** Lets a tab steal the rooms. The tab that had them does not hear of it. */
async function tabOf(storage: PageStorage, tab = 'first'): Promise<PageJournals> {
  storage.tab = tab
  const journals = new PageJournals('ann')
  await journals.lock.request('steal')
  return journals
}

async function stored(journals: PageJournals, name = 'chat'): Promise<Record<string, string>> {
  const journal = await journals.open(name)
  const entries = held(journal)
  await close(journal)
  return entries
}

function recordsOf(storage: PageStorage): Map<string, unknown> {
  return storage.databases.get('pull-gossip rooms ann/chat') ?? new Map()
}

function textOf(entries: object): string {
  return Object.entries(entries).map(String).sort().join()
}

/** A single store's journal has format 1, as the rooms of 0.5.0 have. */
async function storeInOldFormat(entries: Entry[]): Promise<void> {
  const old = await openJournal('rooms ann/chat')
  await write(old, entries)
  await close(old)
  await turn()
}

test('holds exactly the acknowledged entries when writes, full disks, reloads and thefts mix', async (t) => {
  const storage = new PageStorage(t)
  t.comment(`SEED=${seed}`)
  const entry = fc.tuple(fc.nat(40), fc.constantFrom(null, 10, 2_000, 20_000))
  const step = fc.tuple(fc.constantFrom('write', 'write', 'full', 'free', 'reload', 'steal', 'cut'), fc.array(entry))
  const play = async (steps: [string, [number, number | null][]][], isFull: boolean): Promise<boolean> => {
    storage.databases.clear()
    storage.charsMax = Infinity
    const model = new Map(Array.from({ length: 30 }, (_, i) => [`${i}`, `<old ${i}>`.padEnd(2_000)]))
    await storeInOldFormat([...model])
    if (isFull) storage.charsMax = 30_000
    let journals = await tabOf(storage)
    let journal = await journals.open('chat')
    const all = [journal]
    for (const [at, [what, sizes]] of steps.entries()) {
      if (what === 'full' || what === 'free') storage.charsMax = what === 'full' ? 30_000 : Infinity
      if (what === 'cut') storage.disconnect()
      if (what === 'reload') await close(journal)
      if (what === 'steal') journals = await tabOf(storage, `tab ${at}`)
      if (what === 'reload' || what === 'steal') all.push(journal = await journals.open('chat'))
      const entries = sizes.map(([key, size], i): Entry => [`${key}`, size === null ? null : `<${at} ${i}>`.padEnd(size)])
      if (await rejected(write(journal, entries)) !== null) continue
      for (const [key, value] of entries) {
        if (value === null) model.delete(key)
        else model.set(key, value)
      }
    }
    storage.tab = 'a former tab'
    const late = await Promise.all(all.slice(0, -1).map((former) => rejected(write(former, [['0', '<late>']]))))
    for (const one of all) await close(one)
    const values = [...recordsOf(storage).values()].join().split('<').length - 1
    return !late.includes(null) && values === model.size &&
      textOf(await stored(await tabOf(storage))) === textOf(Object.fromEntries(model))
  }
  await fc.assert(fc.property(fc.array(step, { maxLength: 30, size: 'max' }), fc.boolean(), play), { seed, numRuns: 40 })
  t.equal(storage.openCount, 0)
})

test('needs few records for many entries, for a single change, and after most entries are removed', async (t) => {
  const storage = new PageStorage(t)
  const journal = await (await tabOf(storage)).open('chat')
  await write(journal, many)
  t.ok(storage.puts < 40, `${storage.puts} puts`)
  storage.puts = 0
  for (let i = 0; i < 100; i += 1) await write(journal, [['key 7', `${i}`], [`new ${i}`, 'text']])
  t.ok(storage.puts < 310, `${storage.puts} puts for 100 changes`)
  await write(journal, many.filter((_, i) => i % 100 > 0).map(([key]) => [key, null]))
  await close(journal)
  const journals = await tabOf(storage)
  for (let i = 0; i < 50; i += 1) {
    const again = await journals.open('chat')
    await write(again, [['visit', `${i}`]])
    await close(again)
  }
  t.ok(recordsOf(storage).size < 10, 'also after many visits')
})

test('opens and renames format 1 without space to pack it, packs it later, and then refuses older pages', slow, async (t) => {
  const storage = new PageStorage(t)
  await storeInOldFormat(many)
  const [journals, whole] = [await tabOf(storage), textOf(Object.fromEntries(many))]
  storage.isFull = true
  t.ok(textOf(await stored(journals)) === whole)
  storage.isFull = false
  await journals.rename('chat', 'other')
  await journals.rename('other', 'chat')
  t.ok(textOf(await stored(journals)) === whole)
  t.ok(recordsOf(storage).size < 40)
  t.equal(await rejected(openJournal('rooms ann/chat')), 'ERR_JOURNAL')
  recordsOf(storage).set('journal', '{"version":3}')
  t.deepEqual([await rejected(journals.open('chat')), storage.openCount], ['ERR_JOURNAL', 0], 'refuses a newer format')
})

test('stops packing format 1 when the browser reports little space, and goes on when it reports much', slow, async (t) => {
  const storage = new PageStorage(t)
  await storeInOldFormat(many)
  const [journals, whole] = [await tabOf(storage), textOf(Object.fromEntries(many))]
  /** Each estimate takes the next of `freeBytes`. After the last one, it rejects. */
  const recordsAfter = async (...freeBytes: number[]): Promise<number> => {
    const estimate = async (): Promise<object> =>
      freeBytes.length > 0 ? { usage: 1e9, quota: 1e9 + Number(freeBytes.shift()) } : Promise.reject(new TypeError('unknown'))
    Object.assign(Reflect.get(globalThis, 'navigator') as object, { storage: { estimate } })
    t.ok(textOf(await stored(journals)) === whole)
    return recordsOf(storage).size
  }
  storage.puts = 0
  await recordsAfter(1e6)
  await recordsAfter()
  t.equal(storage.puts, 0, 'tries no write')
  const left = await recordsAfter(1e9, 1e6)
  t.ok(left > 100 && left < 2_000, `${left} records after the first step`)
  t.ok(await recordsAfter(1e9) < 40)
})

for (const writes of [0, 1, 2, 3]) {
  test(`refuses all calls of a tab that has not heard of the theft after its ${writes} writes`, async (t) => {
    const storage = new PageStorage(t)
    const calls = [
      (former: PageJournals) => former.open('chat'),
      (former: PageJournals) => former.remove('chat'),
      (former: PageJournals) => former.rename('other', 'chat')
    ]
    const formers = []
    for (const [i, call] of calls.entries()) formers.push({ call, former: await tabOf(storage, `former ${i}`) })
    const early = await (await tabOf(storage)).open('chat')
    for (let i = 0; i < writes; i += 1) await write(early, [['a', 'early']])
    const journals = await tabOf(storage, 'second')
    const before = await stored(journals)
    storage.tab = 'first'
    t.equal(await rejected(write(early, [['a', 'late']])), 'ERR_LOCKED')
    for (const { call, former } of formers) t.equal(await rejected(call(former)), 'ERR_LOCKED')
    storage.tab = 'second'
    t.deepEqual(await stored(journals), before)
  })
}

for (const hasOtherWritten of [false, true]) {
  test(`${hasOtherWritten ? 'stops when a' : 'goes on when no'} page wrote while it was in the back/forward cache`, async (t) => {
    const [storage, window] = [new PageStorage(t), new EventTarget()]
    defineGlobals(t, { addEventListener: window.addEventListener.bind(window) })
    const journals = new PageJournals('ann')
    await waitForLock(journals)
    const journal = await journals.open('chat')
    await write(journal, [['a', 'first']])
    window.dispatchEvent(Object.assign(new Event('pagehide'), { persisted: true }))
    const other = await tabOf(storage)
    if (hasOtherWritten) await write(await other.open('chat'), [['a', 'other']])
    await other.lock.release()
    window.dispatchEvent(new Event('pageshow'))
    t.equal(await rejected(write(journal, [['a', 'last']])), hasOtherWritten ? 'ERR_LOCKED' : null)
    await journals.lock.release()
  })
}
