/**
 * Runs the app of docs/guide/private-groups.md in Chromium, and follows the advice that it shows.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { build } from 'esbuild'
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { WebSocketServer } from 'ws'
import { replicate } from '../../../lib/entries/stream.js'
import { createPub, type Pub } from '../../../lib/entries/pub.js'
import { ignore } from '../../../lib/base/pull.js'
import { host, root, served } from '../../support/chromium.js'
import { eventually } from '../../support/deadline.js'
import { scratchFolder } from '../../support/scratch.js'
import { installed } from './example.js'
import { opened, picture } from './opened.js'
import { skip } from './rooms-site.js'

/** Resolves with the address of the guide's page, which connects to this pub. */
async function serveGuide(t: Test, pub: Pub): Promise<string> {
  const sockets = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket) => replicate(pub, socket))
  t.teardown(() => pub.close().finally(() => sockets.close()))
  await once(sockets, 'listening')
  const [, app = ''] = /^```jsx\r?\n(.*?)^```/ms.exec(readFileSync(join(root, 'docs/guide/private-groups.md'), 'utf8')) ?? []
  const contents = `${app.replace(':4000', `:${(sockets.address() as AddressInfo).port}`)}
    import { createRoot } from 'react-dom/client'
    createRoot(document.querySelector('div')).render(<App />)`
  const stdin = { contents, resolveDir: installed('groups'), loader: 'jsx' } as const
  const { outputFiles } = await build({ stdin, format: 'esm', bundle: true, write: false, jsx: 'automatic' })
  const html =
    '<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,"><div></div><script type="module" src="/page.js"></script>'
  const pages = {
    '/': { type: 'text/html', text: html },
    '/page.js': { type: 'text/javascript', text: outputFiles[0]?.text ?? '' }
  }
  return `http://${host}:${await served(t, pages)}/`
}

const press = (page: Page, name: string): Promise<void> => page.getByRole('button', { name }).first().click()

async function enter(page: Page, placeholder: string, text: string): Promise<void> {
  await page.getByPlaceholder(placeholder).last().fill(text)
  await page.keyboard.press('Enter')
}

/** Waits until the page has so many lists, and the last one is saved with the item `milk`. */
async function savesList(page: Page, count: number): Promise<void> {
  await page.locator('section').nth(count).waitFor({ state: 'detached' })
  const last = page.locator('section').nth(count - 1)
  await last.getByRole('button', { name: 'milk' }).waitFor()
  await last.getByText('saved').waitFor()
}

test('renews a list that is filling, copies one that the operator has deleted, and logs out', { skip }, async (t) => {
  const pub = await createPub({ host: 'pub', journal: scratchFolder(), quota: { bytesMax: 30_000 } })
  pub.rooms.on('filling', ignore)
  const page = await opened(t, await serveGuide(t, pub))
  const questions: string[] = []
  let isDestroying = true
  page.on('dialog', (dialog) => {
    questions.push(dialog.message())
    void (isDestroying || !dialog.message().includes('Destroy') ? dialog.accept() : dialog.dismiss())
  })
  await Promise.all([page.waitForEvent('load'), enter(page, 'Token', await pub.issueToken('ann'))])
  await press(page, 'New list')
  await enter(page, 'Add', 'milk')
  for (let i = 0; i < 100 && await page.getByRole('alert').count() === 0; i += 1) {
    await enter(page, 'Add', 'cheese')
    await press(page, 'cheese')
    await savesList(page, 1)
  }
  t.match(await page.getByRole('alert').innerText(), /is \d+ % full/)
  await picture(page, 'guide-filling')

  await press(page, 'Renew')
  await savesList(page, 2)
  await picture(page, 'guide-renewed')
  await press(page, 'Leave')
  await savesList(page, 1)
  t.match(questions.join(), /was renewed/)

  const [{ rooms: [room = ''] = [] } = {}] = await pub.owners()
  await pub.deleteRoom(room)
  await page.getByText('the group was ended').waitFor()
  isDestroying = false
  await press(page, 'Log out')
  await eventually(() => questions.some((text) => text.includes('was ended')))
  await press(page, 'Copy')
  await savesList(page, 2)
  isDestroying = true
  await press(page, 'Leave')
  await savesList(page, 1)
  questions.length = 0
  await Promise.all([page.waitForEvent('load'), press(page, 'Log out')])
  t.deepEqual(questions, ['Only their links bring your lists back.'])
})
