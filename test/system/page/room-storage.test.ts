/**
 * Tests the databases of rooms in real browsers: what 0.5.0 has stored, and a full quota.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import test, { type Test } from 'tape'
import { host, served, skipBrowser, type Pages } from '../../support/chromium.js'
import { until } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { openRelease, openToday, type Project } from '../../support/released.js'
import { bundled } from './front.js'
import { browserOf, freeze, holds, skipFirefox, tabAt, wake } from './tabs.js'

const { project: old, why } = openRelease('0.5.0')
const skip = skipBrowser || lack(why)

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

let pages: Promise<Pages[]> | undefined

async function pagesOf(path: string, project: Project): Promise<Pages> {
  return {
    [path]: { type: 'text/html', text: `<!doctype html><script type="module" src="${path}.js"></script>` },
    [`${path}.js`]: { type: 'text/javascript', text: await bundled(script, project) }
  }
}

async function originOf(t: Test): Promise<string> {
  const [before, today] = await (pages ??= Promise.all([pagesOf('/old', old as Project), pagesOf('/today', openToday())]))
  return `http://${host}:${await served(t, { ...before, ...today })}`
}

test('takes over from a frozen page of 0.5.0, also when a tab is left while it packs the room', { skip }, async (t) => {
  const [origin, browser] = await Promise.all([originOf(t), browserOf(t, 'chromium')])
  const first = await tabAt(browser, `${origin}/old`)
  const stored = await first.evaluate('start().then(() => chat(1200, 150))') as object
  await freeze(first)
  const second = await tabAt(browser, `${origin}/today`)
  await second.evaluate(`start({ takeover }).then(() => new Promise((onPacking) => {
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
  await second.reload()
  const left = await second.evaluate('records()') as number
  t.ok(left > 100 && left < 1_000, `${left} records after the first step`)
  t.deepEqual(await second.evaluate('start({ takeover }).then(() => chat(1))'), { ...stored, names: 1_201 })
  t.ok(await second.evaluate('records()') as number < 40)
  await wake(first)
  await holds(first, "errors.includes('ERR_LOCKED')")
  t.equal(await first.evaluate("chat(1).then(() => 'stored', () => 'refused')"), 'refused')
  await second.close()
  await first.reload()
  t.equal(await first.evaluate('start().catch((error) => error.code)'), 'ERR_JOURNAL')
  await first.goto(`${origin}/today`)
  t.deepEqual(await first.evaluate('start().then(() => chat(0))'), { ...stored, names: 1_201 })
})

test('opens a room of 0.5.0 that has no space to be packed, and drops a room when the quota is used up', { skip }, async (t) => {
  const [origin, browser] = await Promise.all([originOf(t), browserOf(t, 'chromium')])
  const tab = await tabAt(browser, `${origin}/old`)
  await (await tab.createCDPSession()).send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 2_000_000 })
  await tab.evaluate("start().then(() => rooms.open('small')).then(() => rooms.open('spare')).then(() => {})")
  await holds(tab, 'chat(10, 5000).then(() => navigator.storage.estimate()).then(({ usage }) => usage > 1.3e6)')
  const stored = await tab.evaluate('chat(0)')
  await tab.evaluate('rooms.close()')
  // The page now trusts Chromium's estimate, which is too high. So a step of the packing fails.
  await tab.evaluateOnNewDocument("Object.defineProperty(navigator, 'userAgent', { value: 'other' })")
  await tab.goto(`${origin}/today`)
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
  const [origin, browser] = await Promise.all([originOf(t), browserOf(t, 'chromium')])
  const tab = await tabAt(browser, `${origin}/old`)
  const session = await tab.createCDPSession()
  const usage = async (): Promise<number> => (await session.send('Storage.getUsageAndQuota', { origin })).usage
  await session.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 2_000_000 })
  await tab.evaluate('start()')
  while (await usage() < 1.5e6) await tab.evaluate('chat(10, 5000)')
  await tab.evaluate('rooms.close()')
  const before = await usage()
  const visit = async (): Promise<unknown> => {
    await tab.goto(`${origin}/today`)
    return tab.evaluate('start().then(() => chat(1)).then(() => rooms.close()).then(() => errors, (error) => [error.code])')
  }
  for (const count of [1, 2, 3]) t.deepEqual(await visit(), [], `visit ${count}`)
  const grown = await usage() - before
  t.ok(grown < 150_000, `${grown} bytes more`)
  await session.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 100_000_000 })
  t.deepEqual([await visit(), await tab.evaluate("records('loose')")], [[], 0], 'is packed')
  t.ok(await usage() < 10_000_000, 'the checks for space have stored nothing')
})

test('stores nothing of a write whose record exceeds the quota in Firefox', { skip: skipFirefox || lack(why) }, async (t) => {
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
