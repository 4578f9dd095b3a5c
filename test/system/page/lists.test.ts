/**
 * Tests the shared list of example/lists: with a browser for each user, in several tabs, and while the server is down.
 */
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { profileOf } from '../../support/browser.js'
import { holds, skip } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { freePort } from '../../support/loopback.js'
import { Program } from '../../support/program.js'
import { projectWithExamples } from '../../support/user-project.js'
import { scratchFolder } from '../../support/scratch.js'
import { doubleClick } from './opened.js'

/** What the page shows: an `x` and the text of each item. */
const shown =
  "[...document.querySelectorAll('li')].map(({ children: [done, text] }) => (done.checked ? 'x ' : '') + text.value).join()"

async function shows(page: Page, items: string): Promise<void> {
  await holds(page, `${shown} === ${JSON.stringify(items)}`)
}

async function says(page: Page, selector: string, text: string): Promise<void> {
  await holds(page, `document.querySelector('${selector}').textContent === '${text}'`)
}

async function add(page: Page, text: string): Promise<void> {
  await page.fill('form input', text)
  await page.click('form button')
}

/** The browser of a user who has just logged in. A full disk has 100 kB left. */
async function visit(t: Test, at: string, user: string, isFull = false): Promise<Page> {
  const page = await (await profileOf(t)).newPage()
  if (isFull)
    await (await page.context().newCDPSession(page)).send('Storage.overrideQuotaForOrigin', { origin: at, quotaSize: 100_000 })
  page.on('pageerror', (error) => t.fail(`the page of ${user} threw ${error.stack ?? error.message}`))
  await page.goto(`${at}/login?as=${user}`, { timeout: deadlineMs })
  await says(page, '#state', 'in sync')
  return page
}

const serverFile = join(projectWithExamples('lists'), 'lists/server.mts')

/** A site that can be started. */
async function opened(t: Test): Promise<{ at: string; start: () => Promise<Program> }> {
  const folder = scratchFolder()
  const port = await freePort()
  return {
    at: `http://127.0.0.1:${port}`,
    async start() {
      const server = new Program(t, serverFile, String(port), join(folder, 'journal'))
      await server.says(/^open http/m)
      return server
    }
  }
}

test('users and their tabs share a list, change it while the server is down, and merge their changes', { skip }, async (t) => {
  const { at, start } = await opened(t)
  const server = await start()
  const [ann, bob, cid] = await Promise.all([
    visit(t, at, 'ann'),
    visit(t, at, 'bob'),
    visit(t, at, 'cid')
  ])
  await says(ann, '#online', 'ann, bob, cid')
  await add(ann, '<b>Milk</b> 🥛')
  await Promise.all([ann, bob, cid].map((page) => shows(page, '<b>Milk</b> 🥛')))
  t.pass('all see what one adds')

  await holds(ann, 'navigator.serviceWorker.controller !== null')
  // Answers without a body must not replace the cached page.
  await ann.evaluate("fetch('/', { method: 'OPTIONS' }).then(() => fetch('/', { method: 'HEAD' }))")
  server.signal('SIGTERM')
  t.deepEqual(await server.end, { code: 0, signal: null }, 'the server ends well, though pages are open')
  const tab = await ann.context().newPage()
  await tab.goto(at, { timeout: deadlineMs })
  await shows(tab, '<b>Milk</b> 🥛')
  await says(tab, '#state', 'offline')
  await tab.fill('li input:nth-of-type(2)', 'Oat milk')
  await tab.press('li input:nth-of-type(2)', 'Enter')
  await bob.check('li input')
  await add(bob, 'Bread')
  await shows(ann, 'Oat milk')
  await start()
  await Promise.all([ann, tab, bob, cid].map((page) => shows(page, 'x Oat milk,Bread')))
  t.pass('what two changed without the server is merged')

  await bob.click('li:nth-of-type(2) button')
  await shows(ann, 'x Oat milk')
  await bob.click('#undo')
  await Promise.all([ann, cid].map((page) => shows(page, 'x Oat milk,Bread')))
  await add(cid, 'Beer')
  await says(cid, '#state', 'something was refused')
  t.pass('a change can be taken back, and who may only read is told so')
})

test('removes one item at a double click, and shows an edit that came while its field had the focus', { skip }, async (t) => {
  const { at, start } = await opened(t)
  await start()
  const [ann, bob] = await Promise.all([visit(t, at, 'ann'), visit(t, at, 'bob')])
  for (const text of ['Tent', 'Map']) await add(ann, text)
  await doubleClick(ann.locator('li button').first(), () => shows(ann, 'Map'))
  await add(ann, 'Rope')
  await shows(bob, 'Map,Rope')

  const first = 'li:first-child input:nth-of-type(2)'
  await ann.focus(first)
  await bob.fill(first, 'Map of Norway')
  await bob.press(first, 'Enter')
  await add(bob, 'Tea')
  await shows(ann, 'Map of Norway,Rope,Tea')

  await ann.fill(first, 'Maps')
  await ann.press(first, 'Enter')
  await shows(bob, 'Maps,Rope,Tea')
  await bob.fill(first, 'Maps of Sweden')
  await bob.press(first, 'Enter')
  await shows(ann, 'Maps of Sweden,Rope,Tea')
  t.pass('a field that still has the focus after Enter shows the edit of another user')

  await ann.keyboard.type('!')
  await bob.check('li input')
  await shows(ann, 'x Maps of Sweden!,Rope,Tea')
  t.pass('what the user is typing stays')
})

test('keeps its server running when a visitor asks for odd paths', async (t) => {
  const { at, start } = await opened(t)
  await start()
  for (const path of ['//', '//[', '/%', '/login?as=%0d%0a%ff', '/user'])
    t.ok((await fetch(at + path, { redirect: 'manual' })).status < 400, path)
})

test('a user keeps sharing the list when the disk is full', { skip }, async (t) => {
  const { at, start } = await opened(t)
  await start()
  const [ann, bob] = await Promise.all([visit(t, at, 'ann', true), visit(t, at, 'bob')])
  const large = Array.from({ length: 15 }, (_, i) => `${i} `.padEnd(15_000, 'x'))
  for (const text of large) await add(ann, text)
  await shows(bob, large.join())
  await add(bob, 'Bread')
  await shows(ann, [...large, 'Bread'].join())
  await add(ann, 'Milk')
  await shows(bob, [...large, 'Bread', 'Milk'].join())
  t.pass('both ways')
})
