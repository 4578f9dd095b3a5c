/**
 * Tests `createGroups` in tabs that are really hidden and frozen, and in windows side by side.
 */
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import type { Browser, Page } from 'puppeteer-core'
import test, { type Test } from 'tape'
import { root, skipBrowser } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { serveGroups, type Site } from './groups-site.js'
import { browserOf, freeze, holds, skipFirefox, tabAt, wake } from './tabs.js'

const patient = `{ timeoutMs: ${deadlineMs} }`
const saved = `groups.ready(id(), ${patient}).then(items)`
const reconnect = "dispatchEvent(new Event('online')), groups.status.value.connected"

/** All that the origin's databases hold. */
const storedText = `indexedDB.databases().then((all) => Promise.all(all.map(({ name }) => new Promise((resolve) => {
  indexedDB.open(name).onsuccess = ({ target: { result: database } }) => {
    if (database.objectStoreNames.length === 0) return resolve(database.close())
    const store = database.transaction('entries').objectStore('entries')
    const [keys, values] = [store.getAllKeys(), store.getAll()]
    values.onsuccess = () => resolve([keys.result, values.result, database.close()])
  }
})))).then(JSON.stringify)`

function startSite(t: Test): Promise<Site> {
  const entryPoints = [join(root, 'test/system/page/groups-page.ts')]
  return serveGroups(t, buildSync({ entryPoints, bundle: true, minify: true, write: false }).outputFiles[0]?.text)
}

async function open(browser: Browser, url: string, type: 'tab' | 'window' = 'tab'): Promise<Page> {
  const tab = await tabAt({ newPage: () => browser.newPage({ type }) }, url)
  await tab.evaluate('start()')
  return tab
}

/** Resolves with the items that the pub gives a new member. */
function itemsAt(tab: Page, link: unknown): Promise<unknown> {
  return tab.evaluate(`start('bob').then(() => groups.join('${String(link)}', ${patient})).then(() => ${saved})`)
}

for (const [kind, skip] of [['chromium', skipBrowser], ['firefox', skipFirefox]] as const) {
  test(`keeps two windows live offline, through a move, and until a logout, in ${kind}`, { skip }, async (t) => {
    const [site, browser] = await Promise.all([startSite(t), browserOf(t, kind)])
    const first = await open(browser, site.url)
    const author = await first.evaluate("groups.create().then(() => add('oat milk'))")
    t.equal(await first.evaluate("Promise.all([start(), start()]).then(() => add('oat milk'))"), author, 'as after hot reloads')
    const second = await open(browser, site.url, 'window')
    t.notEqual(await second.evaluate("add('tea')"), author, 'a second window has its own journal')
    for (const tab of [first, second]) await holds(tab, "items().then((all) => all === '2 oat milk, 1 tea')")
    t.equal(await first.evaluate('groups.erase().catch(({ code }) => code)'), 'ERR_UNSENT')
    site.isOnline = true
    for (const tab of [first, second]) await holds(tab, reconnect)
    const link = await second.evaluate(`groups.move(id(), ${patient})`)
    await holds(first, `groups.list.value[0].link === '${String(link)}'`)
    await first.evaluate("add('tea')")
    const found = async (): Promise<number> => new Set(String(await second.evaluate(storedText)).match(/secret1-|oat milk/g)).size
    t.equal(await found(), 2, 'the search finds the secret and the text')
    await second.evaluate(`groups.erase(${patient})`)
    await holds(first, 'groups.list.value.length === 0')
    t.equal(await found(), 0, 'the logout has left neither')
    t.equal(await itemsAt(second, link), '2 oat milk, 2 tea')
    const writes = `(async (device, all = []) => {
      for (const version of [1, 1, 2, 3, 2]) all.push(await device.write(version, 'try ' + all.length))
      return [...all, (await device.read()).text]
    })(new PageDevice('late'))`
    t.deepEqual(await second.evaluate(writes), [true, false, true, true, false, 'try 3'], 'a late tab overwrites no catalog')
    for (const tab of [first, second]) t.deepEqual(await tab.evaluate('errors'), [])
  })
}

test(
  'works in each of twenty tabs, of which some are frozen, and loses no write at a logout',
  { skip: skipBrowser },
  async (t) => {
    const [site, browser] = await Promise.all([startSite(t), browserOf(t, 'chromium')])
    const first = await open(browser, site.url)
    const authors = new Set([await first.evaluate("groups.create().then(() => add('milk'))")])
    const link = String(await first.evaluate('groups.list.value[0].link'))
    let last = first
    for (let i = 1; i < 20; i += 1) {
      if (i % 6 === 1) await freeze(last)
      last = await open(browser, link)
      authors.add(await last.evaluate("groups.join(location).then(() => add('milk'))"))
    }
    t.equal(await last.evaluate('location.hash'), '', 'the secret has left the address bar')
    await wake(first)
    await holds(first, "items().then((all) => all === '20 milk', () => false)")
    t.equal(authors.size, 1, 'all have written as one author')
    const beside = await open(browser, site.url, 'window')
    // No link carries this write, so only the frozen window's journal has it.
    await beside.evaluate("BroadcastChannel.prototype.postMessage = () => {}; add('tea')")
    await freeze(beside)
    site.isOnline = true
    await holds(first, reconnect)
    await first.evaluate(`groups.erase(${patient})`)
    await wake(beside)
    await holds(beside, 'groups.list.value.length === 0')
    t.notOk(/secret1-|"milk/.test(String(await first.evaluate(storedText))), 'nothing is left, also after that window woke')
    t.equal(await itemsAt(first, link), '20 milk, 1 tea')
  }
)

test("uses the databases of createRooms, and none of another user's", { skip: skipBrowser }, async (t) => {
  const [site, browser] = await Promise.all([startSite(t), browserOf(t, 'chromium')])
  const tab = await tabAt(browser, site.url)
  const logOut = async (user: string, mistake = ''): Promise<unknown> => {
    await tab.reload()
    return tab.evaluate(`(async () => {
      const withRooms = (use) => takeRooms({ journal: '${user}' }, 'anybody').then((rooms) => use(rooms).finally(() => rooms.close()))
      await withRooms(async (rooms) => (await rooms.open('old')).counter('milk').increment())
      await start('${user} 1').then(() => groups.create()).then(() => add('tea')).then(() => groups.close())
      ${mistake}
      await start('${user}').then(() => groups.erase({ discard: true }))
      await start('${user} 1')
      return { isErased: await withRooms(async (rooms) => !rooms.has('old')), isOtherKept: id() !== '' && await items() === '1 tea' }
    })()`)
  }
  t.deepEqual(await logOut('ann'), { isErased: true, isOtherKept: true })
  const byPart = `PageDevice.prototype.close = async function() {
    for (const { name } of await indexedDB.databases()) if (name.includes(this.journal)) indexedDB.deleteDatabase(name)
  }`
  t.deepEqual(await logOut('bob', byPart), { isErased: true, isOtherKept: false }, 'planted: databases are found by a part')
  const renamed = `PageDevice.prototype.take = function(slot, from, options) {
    return takeRooms({ ...options, journal: this.journal + '#' + slot }, from)
  }`
  t.deepEqual(await logOut('cem', renamed), { isErased: false, isOtherKept: false }, 'planted: all journals have new names')
})
