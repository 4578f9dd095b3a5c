/**
 * Uses example/friends as its members and its operator do.
 */
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import type { Page } from 'playwright-core'
import type { Test } from 'tape'
import { profileOf } from '../../support/browser.js'
import { holds } from '../../support/chromium.js'
import { restorePage, type Stored } from '../dumps/page-storage.js'

/** Waits until the posts are these, the newest first. Each has its author, text and likes. A reply begins with `>`. */
export async function shows(page: Page, ...posts: string[]): Promise<void> {
  const parts = `['.name', 'p', 'footer button'].map((part) => post.querySelector(part).textContent).join(' ')`
  const lines = `[...document.querySelectorAll('article')].map((post) => (post.closest('.replies') ? '>' : '') + ${parts})`
  await holds(page, `new RegExp(${JSON.stringify(`^${posts.join(';')}$`)}).test(${lines}.join(';'))`)
}

export const says = (page: Page, text: string): Promise<void> =>
  holds(page, `document.body.innerText.includes(${JSON.stringify(text)})`)
export const press = (page: Page, name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click()

/** Presses a button of the post or person with a text. */
export function pressAt(page: Page, text: string, name: string): Promise<void> {
  return page.locator('article, #people li').filter({ hasText: text }).getByRole('button', { name }).first().click()
}

/** Opens a page whose user confirms every question, on a device that has `stored`. An exception in the page fails the test. */
export async function visit(t: Test, url: string, stored?: Stored): Promise<Page> {
  const page = await (await profileOf(t, { viewport: { width: 1240, height: 1000 } })).newPage()
  page.on('dialog', (dialog) => void dialog.accept())
  page.on('pageerror', (error) => t.fail(`the page threw ${error.stack ?? error.message}`))
  page.on('request', (request) => {
    if (new URL(request.url()).origin !== new URL(url).origin) t.fail(`the page asked for ${request.url()}`)
  })
  if (stored !== undefined) await restorePage(page, url, stored)
  await page.goto(url)
  return page
}

/** Tells a page that has opened an invitation that its user is new. */
export async function enter(page: Page, name: string): Promise<void> {
  await page.getByLabel('What should the members call you?').fill(name)
  await press(page, 'Join the club')
  await says(page, 'Up to date')
}

/** Opens an invitation, and joins. */
export async function join(t: Test, url: string, name: string): Promise<Page> {
  const page = await visit(t, url)
  await enter(page, name)
  return page
}

/** Follows a link to the open page's own address, which reloads the page. */
export async function follow(page: Page, url: string): Promise<void> {
  await Promise.all([page.waitForEvent('load'), page.evaluate(`location.href = '${url}'`)])
}

/** Shows the parts of "You" that are folded. */
export async function unfold(page: Page): Promise<void> {
  await page.evaluate(`document.querySelectorAll('details').forEach((details) => details.open = true)`)
}

export async function saveAccount(page: Page): Promise<Buffer> {
  await unfold(page)
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Save to a file')])
  return readFileSync(await download.path())
}

export type File = { name: string; mimeType: string; buffer: Buffer }

/** Draws a landscape whose sky has this hue. */
export async function landscape(page: Page, hue: number, width = 1200, height = 800): Promise<File> {
  const url = await page.evaluate<string>(`{
    const canvas = Object.assign(document.createElement('canvas'), { width: ${width}, height: ${height} })
    const pen = canvas.getContext('2d')
    pen.scale(${width} / 100, ${height} / 100)
    for (const [colour, path] of [
      ['hsl(${hue} 60% 75%)', 'M0 0H100V100H0'], ['#fff8d0', 'M70 25a6 9 0 1 0 0-.1'],
      ['hsl(${hue} 25% 45%)', 'M0 75L25 35L45 62L62 45L100 80V100H0'], ['#35604a', 'M0 85Q35 68 60 84T100 80V100H0']
    ]) Object.assign(pen, { fillStyle: colour }).fill(new Path2D(path))
    canvas.toDataURL('image/jpeg')
  }`)
  return { name: `${hue}.jpg`, mimeType: 'image/jpeg', buffer: Buffer.from(url.split(',')[1] ?? '', 'base64') }
}

/** Scrolls until the page shows this many photos of posts, and lacks none. */
export async function showsPhotos(page: Page, count: number): Promise<void> {
  const frames = `[...document.querySelectorAll('.photo')]`
  const lacking = `${frames}.find((frame) => !(frame.querySelector('img')?.naturalWidth > 0))`
  await holds(page, `(${lacking}?.scrollIntoView(), ${frames}.length === ${count} && !${lacking})`)
  await page.evaluate('scrollTo(0, 0)')
}

/** Runs a command of club/operator.js, and resolves with its output. */
export async function operate(folder: string, ...words: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, ['club/operator.js', ...words], { cwd: folder })).stdout
}

/** The paths of the photos in a pub's data folder. */
export function photosIn(data: string): string[] {
  const paths = readdirSync(`${data}/photos`, { recursive: true, encoding: 'utf8' })
  return paths.filter((path) => /[\\/][\da-f]{32}$/.test(path)).map((path) => `${data}/photos/${path}`)
}

export async function post(page: Page, text: string, ...photos: File[]): Promise<void> {
  await holds(page, `document.body.dataset.state !== 'paused'`)
  await page.getByLabel('Your post', { exact: true }).fill(text)
  if (photos.length > 0) await page.getByLabel('Add photos').setInputFiles(photos)
  await press(page, 'Post')
  await holds(page, `document.querySelector('#say [aria-label]').value === '' && !document.querySelector('#chosen img')`)
}

export async function answer(page: Page, to: string, button: 'Reply' | 'Edit', text: string): Promise<void> {
  await pressAt(page, to, button)
  await page.locator('#dialog-text').fill(text)
  await press(page, 'Send')
  await holds(page, `!document.querySelector('dialog').open`)
}

export async function addFriend(page: Page, identity: string): Promise<void> {
  await page.getByLabel('An identity').fill(identity)
  await press(page, 'Add a friend')
}

export const identityOf = async (page: Page): Promise<string> => await page.locator('#identity').textContent() ?? ''
