/**
 * Tests example/site in a headless Chromium. `npm start` runs a copy of it with the packed package.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { createClient } from '../../../addons/entries/client.js'
import { profileOf } from '../../support/browser.js'
import { holds, root, skip } from '../../support/chromium.js'
import { startExample } from './example.js'
import { doubleClick, picture } from './opened.js'

type Manifest = Record<'dependencies' | 'devDependencies', Record<string, string>>

const example = join(root, 'example/site')

async function visit(t: Test, url: string, name: string): Promise<Page> {
  const page = await (await profileOf(t, { viewport: { width: 700, height: 760 } })).newPage()
  page.on('pageerror', (error) => t.fail(`the page threw ${error.stack ?? error.message}`))
  await page.goto(url)
  await page.getByLabel('Your name').fill(name)
  return page
}

/** Waits until the elements of a selector have these texts, in any order. */
async function shows(page: Page, selector: string, ...texts: string[]): Promise<void> {
  const shown = `JSON.stringify([...document.querySelectorAll('${selector}')].map((one) => one.textContent).sort())`
  await holds(page, `${shown} === ${JSON.stringify(JSON.stringify(texts.sort()))}`)
}

/** Sends writes that the page never makes, and returns the names that the server refuses. */
async function misbehave(t: Test, url: string): Promise<{ tried: string[]; refused: string[] }> {
  const client = createClient({ connect: `${url}/gossip`, WebSocket })
  t.teardown(() => client.close())
  const refused: string[] = []
  client.on('refused', ({ name }) => refused.push(name))
  const chat = client.list('chat/')
  chat.subscribe(() => {})
  await client.ready()
  const first = chat.value[0]?.[0] ?? ''
  const counts = [['vote/Tea', 100], ['vote/Coffee', -1], ['vote/Beer', 1], ['song/Loud', 100], ['song/', 1]] as const
  const writes: [string, unknown][] = [
    [first, ['Ann', 'forged']],
    [`chat/${Date.now()}-a`, 5],
    [`chat/${Date.now()}-b`, ['Eve', 'x'.repeat(301)]],
    ['chat/9999999999999-c', ['Eve', 'pinned']],
    ['here/eve', {}],
    ['other', 1]
  ]
  for (const [name, amount] of counts) client.counter(name).increment(amount)
  for (const [name, value] of writes) client.register<unknown>(name).write(value)
  await client.settled()
  client.register(first).clear()
  client.delete({ kind: 'counter', name: 'vote/Tea' })
  await client.settled()
  return { tried: [...[...counts, ...writes].map(([name]) => name), first, 'vote/Tea'], refused }
}

/** Waits until the top ten are these, in this order. Each is a title and its votes. */
async function ranks(page: Page, ...songs: string[]): Promise<void> {
  const shown = `[...document.querySelectorAll('#songs :is(span, b)')].map((one) => one.textContent).join(' ')`
  await holds(page, `${shown} === ${JSON.stringify(songs.join(' '))}`)
}

/** Wishes for eleven songs, and deletes the first. */
async function rank(t: Test, ann: Page, bob: Page): Promise<void> {
  const wish = async (title: string): Promise<void> => {
    await ann.getByLabel('Song', { exact: true }).fill(title)
    await ann.keyboard.press('Enter')
  }
  const titles = Array.from('ABCDEFGHIJK', (letter) => `Song ${letter}`)
  const once = titles.map((title) => `${title} 1`)
  const others = once.filter((song) => song !== 'Song C 1')
  for (const title of titles) await wish(title)
  await ranks(bob, ...once.slice(0, 10))
  await bob.getByLabel('Vote for Song C').click()
  await Promise.all([ann, bob].map((page) => ranks(page, 'Song C 2', ...others.slice(0, 9))))
  t.equal(await bob.evaluate('document.activeElement.ariaLabel'), 'Vote for Song C', 'a button keeps the focus when it moves')
  await doubleClick(ann.getByLabel('Delete Song C'), () => ranks(ann, ...others))
  await Promise.all([ann, bob].map((page) => ranks(page, ...others)))
  await wish('Song C')
  await ranks(bob, ...once.slice(0, 10))
}

test('pins the versions that the tests use', (t) => {
  const [site, ours] = [example, root].map((place) => JSON.parse(readFileSync(join(place, 'package.json'), 'utf8')) as Manifest)
  const { esbuild } = ours?.devDependencies ?? {}
  t.deepEqual(site?.dependencies, { esbuild, 'pull-gossip': 'file:../..' })
  t.end()
})

test('shares votes, a top ten, chat and presence between visitors, also through a restart of the server', { skip }, async (t) => {
  const { url, stop } = await startExample(t, 'site')
  const [ann, bob] = await Promise.all([visit(t, url, 'Ann'), visit(t, url, '<i>Bob</i>')])
  await shows(ann, '#here li', 'Ann', '<i>Bob</i>')
  const markup = '<img src=x onerror="document.title = 1"> & 🍵'
  const message = bob.getByLabel('Message', { exact: true })
  await message.focus()
  await bob.keyboard.insertText('x'.repeat(301))
  await bob.keyboard.press('Enter')
  t.equal((await message.inputValue()).length, 301, 'a long text is neither cut nor sent')
  t.match(String(await bob.evaluate('document.activeElement.validationMessage')), /300 characters/)
  const who = bob.getByLabel('Your name')
  await who.selectText()
  await bob.keyboard.insertText('x'.repeat(21))
  t.equal((await who.inputValue()).length, 21, 'nor is a long name')
  t.match(String(await bob.evaluate('document.activeElement.validationMessage')), /20 characters/)
  await who.fill('<i>Bob</i>')
  await message.fill(markup)
  await bob.keyboard.press('Enter')
  await Promise.all([ann, bob].map((page) => page.getByRole('button', { name: 'Tea' }).click()))
  await shows(ann, '#chat li *', '<i>Bob</i>', markup)
  t.equal(await ann.locator('img, i').count(), 0, "visitors' text stays text")
  await rank(t, ann, bob)
  const { tried, refused } = await misbehave(t, url)
  t.deepEqual(refused, tried, 'the server refuses what the page does not offer')
  await shows(bob, '#status', 'live')

  await stop()
  await ann.getByRole('button', { name: 'Coffee' }).click()
  await shows(ann, '#status', 'offline, 1 to send')
  await startExample(t, 'site', new URL(url).port)
  await Promise.all([ann, bob].map((page) => page.evaluate("dispatchEvent(new Event('online'))")))
  await Promise.all([ann, bob].map((page) => shows(page, '#votes button', 'Tea 2', 'Coffee 1', 'Water 0')))
  await shows(ann, '#here li', 'Ann', '<i>Bob</i>')
  await picture(ann, 'site')
  await bob.close()
  await shows(ann, '#here li', 'Ann')
  t.equal(await ann.getByRole('alert').textContent(), '', 'no write was refused or unsure')
})
