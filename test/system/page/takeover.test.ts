/**
 * Passes the rooms of the installed package between tabs that are really hidden and frozen.
 */
import type { Page } from 'puppeteer-core'
import test from 'tape'
import { createSecret, openGroup } from '../../../addons/entries/private.js'
import { skipBrowser } from '../../support/chromium.js'
import { Site, skip as skipSite } from './rooms-site.js'
import { browserOf, freeze, holds, skipFirefox, tabAt, wake } from './tabs.js'

const skip = skipSite || skipBrowser
const add = (count: number): string => `use('lunch', (store) => void store.counter('soup').increment(${count}))`
const soup = "use('lunch', (store) => store.counter('soup').value)"
const databases = 'indexedDB.databases().then(({ length }) => length)'

async function user(browser: Parameters<typeof tabAt>[0], site: Site): Promise<Page> {
  const tab = await tabAt(browser, site.url)
  await tab.evaluate('start({ takeover })')
  return tab
}

async function choose(tab: Page, room: string): Promise<void> {
  await tab.evaluate('render()')
  await holds(tab, "'choose' in globalThis")
  await tab.evaluate(`choose('${room}')`)
}

/** Clicks an element once it has this text. */
function click(tab: Page, text: string, selector = 'button'): Promise<void> {
  const element = `document.querySelector('${selector}')`
  return holds(tab, `${element}?.textContent === '${text}' && (${element}.click(), true)`)
}

/** Keeps questions and the news of a theft from a tab. Chromium would pass questions even to a frozen one. */
const deafen = `{
  BroadcastChannel = class { postMessage() {} close() {} }
  const request = navigator.locks.request.bind(navigator.locks)
  navigator.locks.request = (...given) => request(...given).catch(() => new Promise(() => {}))
}`

for (const kind of ['chromium', 'firefox'] as const) {
  test(`gives a group's room to the tab in use, and shuts out a silent one, in ${kind}`, {
    skip: kind === 'firefox' ? skipSite || skipFirefox : skip
  }, async (t) => {
    const [site, browser, secret] = await Promise.all([Site.start(t), browserOf(t, kind), createSecret()])
    const { room, ticket } = await openGroup(secret)
    const member = async (before = '', journal = 'ann'): Promise<Page> => {
      const tab = await tabAt(browser, site.url)
      await tab.evaluate(`${before}; join('${secret}').then(() => start({ takeover, journal: '${journal}' }))`)
      await choose(tab, room)
      return tab
    }
    const first = await member()
    await click(first, `${room} 0`)
    const silent = await member(deafen)
    await click(silent, `${room} 1`)
    await holds(first, "connection.status.value.error.code === 'ERR_LOCKED' && !document.querySelector('button')")
    await silent.evaluate(`use('${room}', () => {})`)
    await wake(first)
    await click(first, `${room} 2`)
    const late = `use('${room}', (store) => store.counter('soup').increment(100)).then(() => 'stored', (error) => error.code)`
    // The group's anchor may be the first write to meet the fence.
    t.equal(await silent.evaluate(`document.querySelector('button') ? ${late} : 'ERR_LOCKED'`), 'ERR_LOCKED')
    await site.startPub({ tickets: [ticket] })
    await first.evaluate('connection.ready()')
    t.deepEqual(await first.evaluate('errors'), [])
    for (const journal of ['ann', 'bob']) {
      const tab = await member('', journal)
      t.equal(await tab.evaluate(`use('${room}', async (store) => (await connection.ready(), store.counter('soup').value))`), 3)
    }
  })
}

test('takes, drops and renames the rooms of a frozen tab, which works again when it wakes', { skip }, async (t) => {
  const [site, browser] = await Promise.all([Site.start(t), browserOf(t, 'chromium')])
  const first = await tabAt(browser, site.url)
  await first.evaluateOnNewDocument(deafen)
  await first.goto(`${site.url}plain`)
  await click(first, '0', 'main')
  for (const name of ['gone', 'old', 'lunch'])
    await first.evaluate(`use('${name}', (store) => void store.set('s').add('text of ${name}'))`)
  // The tab freezes in the middle of this write's transaction.
  await first.evaluate("document.addEventListener('freeze', () => document.querySelector('main').click())")
  await freeze(first)
  const second = await user(browser, site)
  await second.evaluate(add(10))
  t.equal(await second.evaluate(soup), 12)
  await second.evaluate("rooms.drop('gone').then(() => rooms.rename('old', 'new'))")
  t.doesNotMatch(String(await second.evaluate('stored()')), /text of gone/)
  t.equal(await second.evaluate(databases), 5, 'only empties the databases that the frozen tab has open')
  await second.reload()
  t.deepEqual(await second.evaluate('start({ takeover }).then(() => rooms.names().sort())'), ['lunch', 'new'])
  await wake(first)
  await click(first, '12', 'main')
  t.deepEqual(await first.evaluate("use('new', (store) => store.set('s').value)"), ['text of old'])
  await wake(second)
  t.deepEqual([await second.evaluate(soup), await second.evaluate(databases)], [13, 3])
  t.deepEqual([await first.evaluate('errors'), await second.evaluate('errors')], [[], []])
})

test('counts each write once, as one author, through twenty tabs and reloads', { skip }, async (t) => {
  const [site, browser] = await Promise.all([Site.start(t), browserOf(t, 'chromium')])
  const reloads = Number(process.env['ROUNDS'] ?? 5)
  await site.startPub()
  const tabs: Page[] = []
  for (let i = 0; i < 20; i += 1) {
    const tab = await user(browser, site)
    await tab.evaluate(add(1))
    if (tabs.push(tab) % 7 === 0) await freeze(tab)
  }
  const [first] = tabs as [Page]
  for (const tab of tabs.toReversed()) {
    await wake(tab)
    await tab.evaluate(add(1))
    t.deepEqual(await tab.evaluate('errors'), [])
  }
  for (let i = 0; i < reloads; i += 1) {
    await first.reload()
    await first.evaluate(`start({ takeover }).then(() => ${add(1)})`)
  }
  await first.evaluate("connection.ready().then(() => start({ journal: 'bob' }))")
  const fetched = "use('lunch', async (s) => (await connection.ready(), [s.counter('soup').value, s.statistics().authors]))"
  t.deepEqual(await first.evaluate(fetched), [40 + reloads, 2], 'one author for all tabs, and the reader')
})
