/**
 * Tests a page of React whose store closes under it, because another tab takes over or its group moves.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import type { Browser, Page } from 'puppeteer-core'
import test, { type Test } from 'tape'
import { entries } from '../../docs/pages.js'
import { root, skipBrowser } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { serveGroups } from './groups-site.js'
import { browserOf, holds, skipFirefox, tabAt, wake } from './tabs.js'

const folders = { 18: 'test/system/react-18', 19.2: 'test/system/react-19.2', 19: 'test/system/runtimes' }
const runs = [
  { kind: 'chromium', version: 19, mode: 'development' },
  { kind: 'chromium', version: 18, mode: 'production' },
  { kind: 'firefox', version: 19, mode: 'production' }
] as const

type Run = { kind: 'chromium' | 'firefox'; version: keyof typeof folders; mode: string }

function skipOf({ kind, version }: Run): string | boolean {
  const isInstalled = existsSync(join(root, folders[version], 'node_modules/react-dom'))
  const noReact = lack(isInstalled ? null : `React is not installed: npm ci --prefix ${folders[version]}`)
  return noReact || (kind === 'firefox' ? skipFirefox : skipBrowser)
}

function scriptOf({ version, mode }: Run): string | undefined {
  const alias = Object.fromEntries(Object.entries(entries()).map(([name, [path = '']]) => [name, path]))
  for (const name of ['rooms', 'groups']) alias[`pull-gossip/${name}`] = join(root, 'addons', name, 'page/index.ts')
  for (const name of ['react', 'react-dom']) alias[name] = join(root, folders[version], 'node_modules', name)
  return buildSync({
    entryPoints: [join(root, 'test/system/page/react-page.jsx')],
    alias,
    bundle: true,
    write: false,
    jsx: 'automatic',
    define: { 'process.env.NODE_ENV': `"${mode}"` }
  }).outputFiles[0]?.text
}

async function start(t: Test, run: Run): Promise<{ browser: Browser; url: string }> {
  const [site, browser] = await Promise.all([serveGroups(t, scriptOf(run)), browserOf(t, run.kind)])
  site.isOnline = true
  return { browser, url: site.url }
}

/** Rejects if the page has thrown. */
async function untilShown(tab: Page, reopens: number): Promise<void> {
  await holds(tab, `if (seen.thrown) throw new Error(seen.thrown); seen.reopens >= ${reopens} && !!$('#plain') && !$('p')`)
}

/** Opens a tab with a draft, whose caret is after its first letter. */
async function typingTab(browser: Browser, url: string, sort: string): Promise<Page> {
  const tab = await tabAt(browser, url)
  await tab.evaluate(`start('${sort}').then(render)`)
  await untilShown(tab, 0)
  await tab.type('#kept', 'draft')
  await tab.evaluate("$('#kept').setSelectionRange(1, 1), scrollTo(0, 1900)")
  return tab
}

async function visitOtherTab(browser: Browser, url: string, sort: string): Promise<void> {
  const other = await tabAt(browser, url)
  await other.evaluate(`start('${sort}')`)
}

/** Stops all scripts of a tab. A frozen tab may still hear the other one, and give way in time. */
async function suspend(tab: Page): Promise<() => Promise<unknown>> {
  const session = await tab.createCDPSession()
  await session.send('Debugger.enable')
  const paused = new Promise((resolve) => session.once('Debugger.paused', resolve))
  await tab.evaluate('setTimeout(() => { debugger })')
  await paused
  return () => session.send('Debugger.disable')
}

async function typeAtStart(tab: Page, input: string): Promise<unknown> {
  await tab.waitForSelector(input, { visible: true })
  await tab.evaluate(`$('${input}').focus(), $('${input}').setSelectionRange(0, 0)`)
  await tab.keyboard.type('long ')
  return tab.evaluate(`$('${input}').value`)
}

const place = "[$('#kept')?.value, document.activeElement.id, $('#kept')?.selectionStart, scrollY]"
const keptPlace = ['draft', 'kept', 1, 1900]

for (const run of runs) {
  const title = `in ${run.kind}, with React ${run.version} for ${run.mode}`
  test(`stores the writes of cleanups, and keeps a draft, when the store closes ${title}`, { skip: skipOf(run) }, async (t) => {
    const { browser, url } = await start(t, run)
    const check = async (tab: Page, reopens: number, what: string): Promise<void> => {
      await untilShown(tab, reopens)
      t.deepEqual(await tab.evaluate('seen.errors'), [], what)
      // The tab may have got another journal, which has yet to sync.
      await holds(tab, `seen.cleanups >= ${2 * reopens} && seen.store?.counter('cleanups').value === seen.cleanups`)
      if (run.version === 18) t.equal(await tab.evaluate("$('#kept').value"), '', 'without Activity, the form begins anew')
      else t.deepEqual(await tab.evaluate(place), keptPlace, what)
    }
    for (const sort of ['rooms', 'groups']) {
      const tab = await typingTab(browser, url, sort)
      await visitOtherTab(browser, url, sort)
      await wake(tab)
      await check(tab, 1, `a takeover of ${sort}`)
      if (sort === 'rooms') continue
      await tab.evaluate('rooms.ready(id).then(() => rooms.move(id))')
      await check(tab, 2, 'a move')
      await tab.evaluate('followMove()')
      await check(tab, 3, "another device's move")
      for (const input of ['#record', '#query']) t.equal(await typeAtStart(tab, input), 'long rope', `the caret in ${input}`)
    }
  })
}

test('keeps a draft when a silent tab has lost its journal, but not for another room', { skip: skipOf(runs[0]) }, async (t) => {
  const { browser, url } = await start(t, runs[0])
  for (const sort of ['rooms', 'groups']) {
    const tab = await typingTab(browser, url, sort)
    const resume = await suspend(tab)
    await visitOtherTab(browser, url, sort)
    await resume()
    await wake(tab)
    await untilShown(tab, 1)
    t.deepEqual(await tab.evaluate(place), keptPlace, sort)
    // The writes of the cleanups are lost with an error, unless they have just made it.
    await holds(tab, "seen.errors.splice(0).includes('ERR_LOCKED') || seen.store?.counter('cleanups').value === seen.cleanups")

    await tab.evaluate("setMode('hidden')")
    await holds(tab, 'seen.store === null')
    await tab.evaluate("setMode('visible')")
    await untilShown(tab, 1)
    t.deepEqual(await tab.evaluate('seen.errors'), [], "no effect gets a closed store after the app's own Activity")

    await tab.evaluate(sort === 'rooms' ? "setName('other')" : 'rooms.create().then(setName)')
    await holds(tab, "$('#kept')?.value === ''")
  }
})

for (const run of runs.filter(({ kind }) => kind === 'chromium')) {
  test(`keeps a page of React ${run.version} when a cleanup writes to a group that goes`, { skip: skipOf(run) }, async (t) => {
    const { browser, url } = await start(t, run)
    const tab = await tabAt(browser, url)
    const endings = ['rooms.leave(id)', 'rooms.end(id).then(() => rooms.close())', 'rooms.erase()']
    for (const [i, ending] of endings.entries()) {
      await tab.reload()
      await tab.evaluate(`start('groups${i}').then(renderListed).then(() => rooms.ready(id))`)
      await tab.waitForSelector('#listed')
      await tab.evaluate(`seen.cleanups = 0, ${ending}`)
      await holds(tab, "!$('#listed')")
      t.deepEqual(await tab.evaluate("[seen.thrown ?? '', seen.cleanups, !!$('h1')]"), ['', 1, true], ending)
    }
  })
}

for (const run of [...runs, { kind: 'chromium', version: 19.2, mode: 'production' } as const]) {
  const title = `in ${run.kind}, with React ${run.version}`
  test(`lets an editor save, takes no input while hidden, and acts only at a move ${title}`, { skip: skipOf(run) }, async (t) => {
    const { browser, url } = await start(t, run)
    const tab = await tabAt(browser, url)
    const isShown = (selector: string): string => `!!$('${selector}')?.getClientRects().length`
    const move = async (): Promise<void> => {
      await tab.evaluate('void (gate = new Promise((go) => openGate = go)), rooms.ready(id).then(() => rooms.move(id))')
      await holds(tab, isShown('#opening'))
    }
    const reopen = async (): Promise<void> => {
      await tab.evaluate('openGate()')
      await holds(tab, isShown('#editor'))
    }
    await tab.evaluate("start('groups').then(() => renderViews())")
    await holds(tab, isShown('#editor'))
    await tab.type('#editor', 'draft')
    await move()
    t.notOk(await tab.evaluate(isShown('#dialog')), 'hides a portal')
    await tab.evaluate("$('#dialog')?.dispatchEvent(new PointerEvent('pointerup', { bubbles: true }))")
    await reopen()
    t.equal(await tab.evaluate("$('output').textContent"), 'draft', 'the editor has saved')
    t.equal(await tab.evaluate("$('#dialog').style.display"), 'flex', 'shows the portal again')
    t.equal(await tab.evaluate("seen.thrown ?? ''"), '', 'no handler wrote to the closed store')

    await tab.focus('#outside')
    await move()
    await reopen()
    t.notOk(await tab.evaluate('seen.isOutsideBlurred'), 'leaves a field outside alone')

    await tab.evaluate("$('#outside').blur(), scrollTo(0, 2500), setReading(true)")
    await holds(tab, "!!$('#loading')")
    await tab.evaluate('scrollTo(0, 0), loadArticle()')
    await holds(tab, isShown('article'))
    t.equal(await tab.evaluate('scrollY'), 0, 'does not scroll a new view under an outer Suspense')
  })
}
