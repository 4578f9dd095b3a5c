/**
 * Tests `openJournal` of `pull-gossip/browser`: in headless Chromium, and with simulated browsers
 * that lack a feature.
 */
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { createStore, openJournal } from '../../../addons/entries/browser.js'
import { profileOf } from '../../support/browser.js'
import { holds, host, inPage, pageOf, pageOfCode, served, skip, type Pages } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'

let pages: Promise<Pages> | undefined

/** Opens `indexed-db-page.ts` in a new profile. */
async function visited(t: Test): Promise<{ page: Page; at: string }> {
  const at = `http://${host}:${await served(t, await (pages ??= pageOfCode('test/system/page/indexed-db-page.ts')))}`
  const page = await pageOf(t, await profileOf(t))
  await page.goto(at, { timeout: deadlineMs })
  return { page, at }
}

test('stores all data again when the browser clears the site data of an open page', { skip }, async (t) => {
  const { page, at } = await visited(t)
  await inPage(page, 'open()')
  await inPage(page, 'clicks.increment(3); store.settled({ disk: true })')
  const name = await inPage(page, 'store.host')
  const tools = await page.context().newCDPSession(page)
  for (const [write, value] of [['clicks.increment(); store.settled({ disk: true })', 4], ['', 4]] as const) {
    await tools.send('Storage.clearDataForOrigin', { origin: at, storageTypes: 'indexeddb' })
    await inPage(page, write)
    // The database is missing until the journal writes all entries again.
    await holds(page, 'indexedDB.databases().then(({ length }) => length > 0)')
    await inPage(page, 'new Promise((done) => journal.write([], done))')
    await page.reload({ timeout: deadlineMs })
    await inPage(page, 'open()')
    t.deepEqual(
      await inPage(page, '[clicks.value, store.host]'),
      [value, name],
      write === '' ? 'without a further write' : 'with one'
    )
  }
})

test('stores a write when the same click leaves the page', { skip }, async (t) => {
  const { page } = await visited(t)
  const clicks = 20
  // The link fills the page, because a click by selector would load Playwright's large script each time.
  for (let i = 0; i < clicks; i += 1) {
    await inPage(page, 'open()')
    await inPage(
      page,
      `document.body.innerHTML = '<a href="/" style="position: fixed; inset: 0">leave</a>'; document.querySelector('a').onclick = () => { clicks.increment() }`
    )
    await Promise.all([page.waitForNavigation({ timeout: deadlineMs }), page.mouse.click(100, 100)])
  }
  await inPage(page, 'open()')
  t.equal(await inPage(page, 'clicks.value'), clicks)
})

test('opens the journal when the page is busy for seconds at its start', { skip }, async (t) => {
  const { page } = await visited(t)
  await inPage(page, '{ const opened = open(); for (const until = Date.now() + 2_500; Date.now() < until;); opened }')
  t.equal(await inPage(page, 'clicks.value'), 0)
})

test('refuses a second tab when the first tab answers, and admits it when the first is closed', { skip }, async (t) => {
  const { page, at } = await visited(t)
  await inPage(page, 'open()')
  const second = await pageOf(t, page.context())
  // The test fires this page's timer by hand.
  await second.addInitScript('globalThis.setInterval = (step) => { globalThis.step = step }')
  await second.goto(at, { timeout: deadlineMs })
  await inPage(
    second,
    `{
    globalThis.outcome = open().then(() => 'opened', String)
    globalThis.answer = new Promise((resolve) => { new BroadcastChannel('pull-gossip clicks').onmessage = ({ data }) => { if (data > 0) resolve() } })
    step()
  }`
  )
  await inPage(second, 'answer')
  await inPage(second, 'step()')
  t.match(String(await inPage(second, 'outcome')), /ERR_LOCKED: another tab has this journal/)
  await page.close()
  t.equal(await inPage(second, "open().then(() => 'opened', String)"), 'opened')
})

test('refuses a second tab when its wait ends before the browser has queued its request', { skip }, async (t) => {
  const { page, at } = await visited(t)
  await inPage(page, 'open()')
  const second = await pageOf(t, page.context())
  await second.addInitScript('globalThis.setInterval = (step) => { globalThis.step = step }')
  await second.goto(at, { timeout: deadlineMs })
  const open = "open().then(() => 'opened', String)"
  const outcome = await inPage(second, `{ const outcome = ${open}; for (let i = 0; i < 100; i += 1) step(); outcome }`)
  t.match(String(outcome), /ERR_LOCKED: another tab has this journal/)
  await page.close()
  t.equal(await inPage(second, open), 'opened', 'the abandoned request does not keep the lock')
})

const click = 'clicks.increment(); store.settled({ disk: true }).then(() => "stored", ({ code }) => code)'
const takeLock = "navigator.locks.request('pull-gossip clicks', { steal: true }, () => {})"

/** Reloads the page, and returns the count that its journal holds. */
async function stored(page: Page): Promise<unknown> {
  await page.reload({ timeout: deadlineMs })
  await inPage(page, 'open()')
  return inPage(page, 'clicks.value')
}

/** Opens the journal in another page, runs `code` there, and closes that page. */
async function inNextPage(t: Test, first: Page, code: string): Promise<void> {
  const next = await pageOf(t, first.context())
  await next.goto(first.url(), { timeout: deadlineMs })
  await inPage(next, 'open()')
  await inPage(next, code)
  await next.close()
}

test('reconnects without a failed write when the browser closes the database and fires no event', { skip }, async (t) => {
  const { page } = await visited(t)
  await inPage(
    page,
    `{
    const { transaction } = IDBDatabase.prototype
    IDBDatabase.prototype.transaction = function (...args) { return transaction.apply(globalThis.database = this, args) }
    open()
  }`
  )
  for (let i = 0; i < 3; i += 1) {
    t.equal(await inPage(page, click), 'stored')
    await inPage(page, 'database.close()')
  }
  await inPage(page, 'store.close()')
  t.equal(await stored(page), 3)
})

test('never overwrites the writes of another page after it lost its lock', { skip }, async (t) => {
  const { page } = await visited(t)
  await inPage(page, 'open()')
  await inPage(page, click)
  const refusal = "globalThis.refusal = new Promise((resolve) => store.once('unwritable', ({ code }) => resolve(code)))"
  t.equal(await inPage(page, `${refusal}; ${takeLock}; refusal`), 'ERR_LOCKED', 'the lock is stolen')
  await inNextPage(t, page, click)
  await inPage(page, 'store.close().catch(() => {})')
  t.equal(await stored(page), 2)

  await inPage(page, `cache('pagehide'); ${takeLock}`)
  await inNextPage(t, page, click)
  t.equal(await inPage(page, `cache('pageshow'); ${click}`), 'ERR_LOCKED', 'the page returns from the back/forward cache')
  await inNextPage(t, page, click)
  await inPage(page, 'store.close().catch(() => {})')
  t.equal(await stored(page), 4, 'other pages can use the journal meanwhile')
})

test('stores again after the back/forward cache when no other page wrote to the journal', { skip }, async (t) => {
  const { page } = await visited(t)
  await inPage(page, 'open()')
  t.equal(await inPage(page, `cache('pagehide'); ${click}`), 'stored', 'a write while the page is left')
  await inPage(page, takeLock)
  await inNextPage(t, page, 'clicks.value')
  t.equal(await inPage(page, `cache('pageshow'); ${click}`), 'stored')
  t.equal(await inPage(page, 'navigator.locks.query().then(({ held }) => held.length)'), 1, 'the page has the lock again')

  await inPage(page, `cache('pagehide'); ${takeLock}`)
  await (await page.context().newCDPSession(page)).send('Storage.clearDataForOrigin', {
    origin: page.url(),
    storageTypes: 'indexeddb'
  })
  await inNextPage(t, page, 'clicks.value')
  t.equal(await inPage(page, `cache('pageshow'); ${click}`), 'stored', 'the next page found no data, and chose another host')
  t.equal(await stored(page), 3)
})

test(
  'waits for the first journal to close when one page opens it twice, as StrictMode does, or else blames this page',
  { skip },
  async (t) => {
    const { page } = await visited(t)
    // The wait stands still after 700 ms, so that a busy machine cannot use it up.
    const pausing = 'let passed = 0; return every(() => (passed += ms) <= 700 && step(), ms)'
    await inPage(page, `{ globalThis.every = setInterval.bind(globalThis); setInterval = (step, ms) => { ${pausing} } }`)
    await inPage(page, "openJournal('clicks').then((first) => { setTimeout(() => first.close(), 700) }); open()")
    t.equal(await inPage(page, click), 'stored', 'close() needs no callback')
    await inPage(page, '{ setInterval = (step) => every(step, 5) }')
    t.match(
      String(await inPage(page, "open().then(() => 'opened', String)")),
      /ERR_LOCKED: this page has already opened this journal/
    )
  }
)

test('marks the journal so that Vue and Alpine do not wrap it in a proxy', { skip }, async (t) => {
  const { page } = await visited(t)
  await inPage(page, 'open()')
  t.ok(await inPage(page, 'journal.__v_skip'))
})

test('creates unique host names when crypto.randomUUID is missing, as over plain HTTP', async (t) => {
  const { randomUUID } = crypto
  t.teardown(() => {
    crypto.randomUUID = randomUUID
  })
  Object.defineProperty(crypto, 'randomUUID', { value: undefined, configurable: true, writable: true })
  const hosts = [createStore(), createStore()].map((store) => store.host)
  t.ok(hosts.every((one) => one.startsWith('page-')) && hosts[0] !== hosts[1], hosts.join(' '))
})

test('keeps waiting for the lock while the page is prerendered', async (t) => {
  const before = Object.getOwnPropertyDescriptor(globalThis, 'navigator')
  const { setInterval } = globalThis
  t.teardown(() => {
    Object.assign(globalThis, { setInterval })
    Reflect.deleteProperty(globalThis, 'document')
    if (before === undefined) Reflect.deleteProperty(globalThis, 'navigator')
    else Object.defineProperty(globalThis, 'navigator', before)
  })
  const document = { prerendering: true }
  let tick = (): void => {}
  let grant = (): unknown => null
  const request = (_name: string, { signal }: { signal: AbortSignal }, callback: () => Promise<void>): Promise<void> =>
    new Promise((resolve, reject) => {
      grant = () => signal.aborted || callback().then(resolve)
      signal.addEventListener('abort', () => reject(signal.reason as Error))
    })
  Object.defineProperty(globalThis, 'navigator', { value: { locks: { request } }, configurable: true })
  Object.assign(globalThis, {
    document,
    setInterval: (run: () => void) => {
      tick = run
    }
  })
  const opened = openJournal('clicks').then(String, (error: Error) => error.message)
  for (let i = 0; i < 100; i += 1) tick()
  document.prerendering = false
  tick()
  grant()
  t.match(await opened, /^ERR_DISK: .*indexedDB is not defined/, 'it got the lock, and failed only because Node has no IndexedDB')
})

test('rejects with ERR_DISK, not ERR_LOCKED, when the browser allows no storage', async (t) => {
  const before = Object.getOwnPropertyDescriptor(globalThis, 'navigator')
  t.teardown(() =>
    before === undefined
      ? Reflect.deleteProperty(globalThis, 'navigator')
      : Object.defineProperty(globalThis, 'navigator', before)
  )
  const request = (): Promise<void> => Promise.reject(new DOMException('access is denied', 'SecurityError'))
  Object.defineProperty(globalThis, 'navigator', { value: { locks: { request } }, configurable: true })
  // Such a browser has IndexedDB, unlike Node.
  Object.defineProperty(globalThis, 'indexedDB', { value: {}, configurable: true })
  t.teardown(() => Reflect.deleteProperty(globalThis, 'indexedDB'))
  t.match(
    await openJournal('clicks').then(String, (error: Error) => error.message),
    /^ERR_DISK: this browser stores nothing for this page: SecurityError: access is denied/
  )
})

test('stores the writes of all last listeners at a reload, although one of them is slow', { skip }, async (t) => {
  const { page } = await visited(t)
  await inPage(page, 'open()')
  await inPage(page, click)
  const slowly = 'for (const endAt = performance.now() + 600; performance.now() < endAt;);'
  await inPage(page, "addEventListener('pagehide', () => clicks.increment(10))")
  await inPage(page, `document.addEventListener('visibilitychange', () => { ${slowly} clicks.increment(100) })`)
  t.equal(await stored(page), 111)
})
