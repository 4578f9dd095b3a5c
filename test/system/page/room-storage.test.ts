/**
 * Tests the databases of rooms in real browsers: what 0.5.0 has stored, and a full quota.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import type { Page } from 'puppeteer-core'
import test, { type Test } from 'tape'
import { host, served, skipBrowser as skip } from '../../support/chromium.js'
import { until } from '../../support/deadline.js'
import { openToday } from '../../support/released.js'
import { dumpOf } from '../dumps/dumps.js'
import { restoring, type Stored } from '../dumps/page-storage.js'
import { bundled } from './front.js'
import { browserOf, holds, skipFirefox, tabAt } from './tabs.js'

const script = `import * as entry from 'pull-gossip/rooms'
  Object.assign(globalThis, entry, {
    errors: [],
    noise: (bytes) => btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(bytes)))),
    async start(more) {
      globalThis.rooms = (await createRooms({ journal: 'ann', ...more })).on('error', (error) => errors.push(error.code))
    },
    async chat(count, bytes = 900) {
      globalThis.store ??= await rooms.open('chat')
      for (let i = 0; i < count; i += 1) store.register(noise(9)).write(noise(bytes))
      if (count > 0) await store.settled({ disk: true })
      return { names: store.names().length, authors: store.statistics().authors, host: rooms.host }
    },
    async records(key) {
      const resultOf = (request) => new Promise((resolve) => request.onsuccess = () => resolve(request.result))
      const database = await resultOf(indexedDB.open('pull-gossip rooms ann/chat'))
      return resultOf(database.transaction('entries').objectStore('entries').count(key)).finally(() => database.close())
    }
  })`

let code: Promise<string> | undefined

async function originOf(t: Test): Promise<string> {
  const port = await served(t, {
    '/today': { type: 'text/html', text: '<!doctype html><script type="module" src="/today.js"></script>' },
    '/today.js': { type: 'text/javascript', text: await (code ??= bundled(script, openToday())) }
  })
  return `http://${host}:${port}`
}

type Tab = { tab: Page; usage: () => Promise<number>; setQuota: (bytes: number) => Promise<unknown> }

/** Opens a tab that has a dump of 0.5.0. Its runs of `x` become noise, because the browser would compress them. */
async function tabWith(t: Test, name: string, quota: number): Promise<Tab> {
  const [origin, browser] = await Promise.all([originOf(t), browserOf(t, 'chromium')])
  const tab = await tabAt(browser, `${origin}/today`)
  const session = await tab.createCDPSession()
  const setQuota: Tab['setQuota'] = (quotaSize) => session.send('Storage.overrideQuotaForOrigin', { origin, quotaSize })
  // Chromium remembers the free space that its first write has found.
  await setQuota(quota)
  const noiseFor = ({ length }: string): string => randomBytes(length).toString('base64').slice(0, length)
  await tab.evaluate(restoring(dumpOf<Stored>('0.5.0', name)).replaceAll(/x{200,}/g, noiseFor))
  return { tab, setQuota, usage: async () => (await session.send('Storage.getUsageAndQuota', { origin })).usage }
}

/** What `chat` reports of a dump with so many names. */
const chatOf = async (tab: Page, names: number) => ({ names, authors: 1, host: await tab.evaluate('localStorage.host') })

test('opens all of a room of 0.5.0 when a tab is left while it packs the room', { skip }, async (t) => {
  const { tab } = await tabWith(t, 'page-many-posts', 100_000_000)
  await tab.evaluate(`start({ takeover }).then(() => new Promise((onPacking) => {
    const { put } = IDBObjectStore.prototype
    IDBObjectStore.prototype.put = function (value, key) {
      if (key === 'pack 15') {
        // The transaction stays open until the page is left.
        this.transaction.commit = () => void (this.count().onsuccess = this.transaction.commit)
        onPacking()
      }
      return put.call(this, value, key)
    }
    chat(0)
  }))`)
  await tab.reload()
  const left = await tab.evaluate('records()') as number
  t.ok(left > 100 && left < 1_000, `${left} records after the first step`)
  t.deepEqual(await tab.evaluate('start({ takeover }).then(() => chat(1))'), await chatOf(tab, 1_201))
  t.ok(await tab.evaluate('records()') as number < 40)
  await tab.reload()
  t.deepEqual(await tab.evaluate('start().then(() => chat(0))'), await chatOf(tab, 1_201))
})

test('opens a room of 0.5.0 that has no space to be packed, and drops a room when the quota is used up', { skip }, async (t) => {
  const { tab } = await tabWith(t, 'page-long-posts', 2_000_000)
  const stored = await chatOf(tab, 200)
  // The page now trusts Chromium's estimate, which is too high. So a step of the packing fails.
  await tab.evaluateOnNewDocument("Object.defineProperty(navigator, 'userAgent', { value: 'other' })")
  for (const visit of ['first', 'second']) {
    await tab.reload()
    t.deepEqual(await tab.evaluate('start().then(() => chat(0))'), stored, `${visit} visit`)
    if (visit === 'first') t.ok(await tab.evaluate("records('loose')"), 'is not wholly packed')
  }
  await holds(tab, "chat(20).then(() => false, (error) => error.code === 'ERR_DISK')")
  await tab.evaluate("rooms.drop('small').then(() => store.close().catch(() => {})).then(() => rooms.drop('chat'))")
  t.deepEqual(await tab.evaluate('rooms.names()'), ['spare'])
  // Chromium frees the space only after the site has had no database open for some seconds. And its
  // LevelDB does not compact what was still in its write buffer, up to 4 MB, until a later deletion.
  await until('there was space again', async () => {
    await tab.reload()
    await setTimeout(3_000)
    const write = "start().then(() => rooms.drop('spare')).then(() => chat(20))"
    return await tab.evaluate(`${write}.then(() => true, () => false)`) as boolean
  })
})

test('keeps a room of 0.5.0 writable when little space is free, and packs it when much is', { skip }, async (t) => {
  const { tab, usage, setQuota } = await tabWith(t, 'page-long-posts', 1_850_000)
  const before = await usage()
  const visit = async (): Promise<unknown> => {
    await tab.reload()
    return tab.evaluate('start().then(() => chat(1)).then(() => rooms.close()).then(() => errors, (error) => [error.code])')
  }
  for (const count of [1, 2, 3]) t.deepEqual(await visit(), [], `visit ${count}`)
  const grown = await usage() - before
  t.ok(grown < 150_000, `${grown} bytes more`)
  await setQuota(100_000_000)
  t.deepEqual([await visit(), await tab.evaluate("records('loose')")], [[], 0], 'is packed')
  t.ok(await usage() < 10_000_000, 'the checks for space have stored nothing')
})

test('stores nothing of a write whose record exceeds the quota in Firefox', { skip: skipFirefox }, async (t) => {
  const kilobytes = { 'dom.quotaManager.temporaryStorage.fixedLimit': 1_024 }
  const [origin, browser] = await Promise.all([originOf(t), browserOf(t, 'firefox', kilobytes)])
  const tab = await tabAt(browser, `${origin}/today`)
  const start =
    'start({ limits: { frameBytesMax: 3e7 }, options: () => ({ limits: { frameBytesMax: 3e7, bodyBytesMax: 2e6 } }) })'
  const stored = await tab.evaluate(`${start}.then(() => chat(3))`)
  const large = `store.register('large').write('${randomBytes(1_200_000).toString('base64')}')`
  t.equal(await tab.evaluate(`${large}, chat(1).catch((error) => error.code)`), 'ERR_DISK')
  await tab.reload()
  t.deepEqual(await tab.evaluate(`${start}.then(() => chat(0))`), stored)
})
