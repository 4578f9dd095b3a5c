/**
 * Tests the journal of pages on a stand-in for the browser's storage. test/system runs a real
 * browser.
 */
import { setImmediate as turn } from 'node:timers/promises'
import test from 'tape'
import { openJournal, type PageJournal } from '../../../addons/journal/level/indexed-db.js'
import { promiseOf } from '../../../lib/host/core/journal-closer.js'
import type { Entry } from '../../../lib/protocol/persistence/journal.js'
import { codeOf } from '../../support/thrown.js'
import { defineGlobals, PageStorage } from './page-storage.js'
import { all, close, held, rejected, write } from './places.js'

/** Opens and loads a journal. `faults` collects the codes that it reports. */
async function opened(name = 'app'): Promise<PageJournal & { faults: string[] }> {
  await turn()
  const journal = Object.assign(await openJournal(name), { faults: [] as string[] })
  journal.onFault = (error) => journal.faults.push(codeOf(error))
  all(journal)
  return journal
}

/** Returns what the next page finds. */
async function reloaded(name = 'app'): Promise<{ host: string; entries: Record<string, string> }> {
  await turn()
  const journal = await openJournal(name)
  const entries = held(journal)
  await close(journal)
  return { host: journal.host, entries }
}

test('gives the next page the same host and all entries, and keeps journals of other names apart', async (t) => {
  const storage = new PageStorage(t)
  const journal = await opened()
  const many = Array.from({ length: 2_500 }, (_, i): Entry => [`key ${i}`, `value ${i}`])
  await write(journal, [...many, ['gone', 'soon']])
  await write(journal, [['gone', null]])
  await close(journal)
  const [same, other] = [await reloaded(), await reloaded('other')]
  t.equal(same.host, journal.host)
  t.equal(JSON.stringify(Object.entries(same.entries)), JSON.stringify(many.sort()))
  t.deepEqual([other.host === journal.host, other.entries], [false, {}])
  await turn()
  t.deepEqual([[...storage.durabilities], storage.openCount, storage.locks.size], [['strict'], 0, 0])
})

test('refuses a write while the storage is full, and reconnects when the browser has closed it silently', async (t) => {
  const storage = new PageStorage(t)
  const journal = await opened()
  await write(journal, [['a', '1']])
  storage.isFull = true
  t.equal(await rejected(write(journal, [['refused', '2']])), 'ERR_DISK')
  storage.isFull = false
  await write(journal, [['b', '3']])
  storage.disconnect()
  await write(journal, [['c', '4']])
  await close(journal)
  t.deepEqual((await reloaded()).entries, { a: '1', b: '3', c: '4' })
})

test("writes its host and all entries again at once when the site's data is cleared", async (t) => {
  const storage = new PageStorage(t)
  const journal = await opened()
  const entries = new Map([['a', '1']])
  journal.source = { size: 1, entries: () => entries.entries() }
  await write(journal, [...entries])
  storage.clear()
  await turn()
  entries.clear()
  await close(journal)
  t.deepEqual([await reloaded(), journal.faults], [{ host: journal.host, entries: { a: '1' } }, []])
})

test("goes on storing when the site's data is cleared during a write that the browser never ends", async (t) => {
  const storage = new PageStorage(t)
  const journal = await opened()
  const entries = new Map([['a', '1']])
  journal.source = { size: 1, entries: () => entries.entries() }
  storage.isHanging = true
  const outcomes: unknown[] = []
  void rejected(write(journal, [...entries])).then((code) => outcomes.push(code))
  await turn()
  storage.isHanging = false
  storage.clear()
  await turn()
  t.deepEqual([outcomes, storage.databases.size], [[null], 1], 'the write is repeated')
  if (outcomes.length === 0) return
  await close(journal)
  t.deepEqual((await reloaded()).entries, { a: '1' })
})

test('reports ERR_LOCKED, and stores nothing more, when another page takes its lock', async (t) => {
  const storage = new PageStorage(t)
  const journal = await opened()
  await write(journal, [['a', '1']])
  for (const steal of storage.locks.values()) steal()
  await turn()
  t.deepEqual([journal.faults, await rejected(write(journal, [['b', '2']]))], [['ERR_LOCKED'], 'ERR_LOCKED'])
  await rejected(close(journal))
  t.deepEqual((await reloaded()).entries, { a: '1' })
})

for (const hasOtherWritten of [false, true]) {
  const does = hasOtherWritten ? 'stores nothing more when another page' : 'goes on when no other page'
  test(`${does} wrote while it was in the back/forward cache`, async (t) => {
    const storage = new PageStorage(t)
    const window = new EventTarget()
    defineGlobals(t, { addEventListener: window.addEventListener.bind(window) })
    const journal = await opened()
    await write(journal, [['a', 'first']])
    window.dispatchEvent(Object.assign(new Event('pagehide'), { persisted: true }))
    for (const steal of storage.locks.values()) steal()
    const other = await opened()
    if (hasOtherWritten) await write(other, [['a', 'other']])
    await close(other)
    await turn()
    window.dispatchEvent(new Event('pageshow'))
    await turn()
    t.deepEqual(journal.faults, hasOtherWritten ? ['ERR_LOCKED'] : [])
    t.equal(await rejected(write(journal, [['a', 'last']])), hasOtherWritten ? 'ERR_LOCKED' : null)
    await rejected(close(journal))
    t.deepEqual((await reloaded()).entries, { a: hasOtherWritten ? 'other' : 'last' })
  })
}

test('stores nothing more when another page wrote while a large rewrite was in the back/forward cache', async (t) => {
  const storage = new PageStorage(t)
  const window = new EventTarget()
  defineGlobals(t, { addEventListener: window.addEventListener.bind(window) })
  const journal = await opened()
  await write(journal, [['a', 'first']])
  const stored = storage.databases.get('pull-gossip app') as Map<string, unknown>
  function* entries(): Generator<[string, string]> {
    for (let i = 0; i < 1_000; i += 1) yield [`key ${i}`, 'first']
    window.dispatchEvent(Object.assign(new Event('pagehide'), { persisted: true }))
    stored.set('journal', String(stored.get('journal')).replace(/"stamp":"\w+/, '"stamp":"other'))
    stored.set('journal!00000000!a', 'other')
    storage.locks.clear() // Safari releases the locks of a cached page without a report.
    window.dispatchEvent(new Event('pageshow'))
    for (let i = 1_000; i < 2_000; i += 1) yield [`key ${i}`, 'first']
  }
  journal.source = { size: 2_000, entries }
  t.equal(await rejected(promiseOf((done) => journal.rewrite(done))), 'ERR_LOCKED')
  await rejected(close(journal))
  t.equal((await reloaded()).entries['a'], 'other')
})

test('rejects with ERR_LOCKED after two seconds, and says who has the journal, when it stays open', async (t) => {
  const storage = new PageStorage(t)
  const journal = await opened()
  storage.locks.set('pull-gossip taken', () => {})
  let timer = { run: (): void => {}, ms: 0 }
  defineGlobals(t, { setInterval: (run: () => void, ms: number): void => void (timer = { run, ms }) })
  for (const [name, who] of [['app', /^ERR_LOCKED: this page/], ['taken', /^ERR_LOCKED: another tab/]] as const) {
    const messages: string[] = []
    openJournal(name).catch((error: Error) => messages.push(error.message))
    let waitedMs = 0
    for (; messages.length === 0 && waitedMs < 10_000; waitedMs += timer.ms) {
      timer.run()
      await turn()
    }
    t.match(messages.join(), who)
    t.equal(waitedMs, 2_000)
  }
  await close(journal)
})

test('rejects with a code, and keeps no lock, without a name, without storage or without Web Locks', async (t) => {
  const storage = new PageStorage(t)
  t.equal(await rejected(openJournal('')), 'ERR_OPTION')
  Reflect.deleteProperty(globalThis, 'indexedDB')
  t.equal(await rejected(openJournal('app')), 'ERR_DISK')
  await turn()
  t.equal(storage.locks.size, 0)
  Reflect.deleteProperty(Reflect.get(globalThis, 'navigator') as object, 'locks')
  t.equal(await rejected(openJournal('app')), 'ERR_OPTION')
})

test('lets other code delete its database', async (t) => {
  const storage = new PageStorage(t)
  const journal = await opened()
  t.doesNotThrow(() => storage.delete('pull-gossip app'))
  await close(journal)
})
