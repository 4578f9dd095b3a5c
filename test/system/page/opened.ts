/**
 * Opens a page in headless Chromium, and saves screenshots in .ci/pictures.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Locator, Page } from 'playwright-core'
import type { Test } from 'tape'
import { profileOf } from '../../support/browser.js'
import { countWrites } from '../../support/chromium.js'
import { tokenHeaderFor } from '../../support/requests.js'
import { restorePage, type Stored } from '../dumps/page-storage.js'

const pictures = fileURLToPath(new URL('../../../.ci/pictures/', import.meta.url))

/**
 * What Chromium logs about a host that stops. The words depend on how far the connection had come:
 * not accepted yet, accepted, asked, or answered. The examples of released versions close their
 * node before their server, which answers handshakes with 404 meanwhile.
 */
const lostHost = new RegExp([
  'ERR_CONNECTION_(REFUSED|RESET|CLOSED)',
  'ERR_SOCKET_NOT_CONNECTED',
  'ERR_INTERNET_DISCONNECTED',
  'ERR_EMPTY_RESPONSE|closed before receiving a handshake',
  'status of 503|ERR_INCOMPLETE_CHUNKED|during WebSocket handshake: Unexpected response code: 404'
].join('|'))

const mayLoseHost = new WeakSet<Page>()

/** Lets these pages log lost connections from now on. Call it before their host stops. */
export function expectOutage(...pages: Page[]): void {
  for (const page of pages) mayLoseHost.add(page)
}

/** Opens a page, on a device that has `stored`. Any error in it fails the test, including a violation of its security policy. */
export async function opened(t: Test, url: string, stored?: Stored): Promise<Page> {
  const context = await profileOf(t, { viewport: { width: 1240, height: 1000 }, reducedMotion: 'no-preference' })
  await context.setExtraHTTPHeaders(tokenHeaderFor(new URL(url).port))
  const page = await context.newPage()
  page.on('pageerror', (error) => t.fail(`the page threw ${error.stack ?? error.message}`))
  page.on('console', (message) => {
    const isExpected = mayLoseHost.has(page) && lostHost.test(message.text())
    if (message.type() === 'error' && !isExpected) t.fail(`the page logged an error: ${message.text()}`)
  })
  page.on('request', (request) => {
    if (!request.url().startsWith(url)) t.fail(`the page asked for ${request.url()}`)
  })
  await countWrites(page)
  if (stored !== undefined) await restorePage(page, url, stored)
  await page.goto(url)
  return page
}

export async function picture(page: Page, name: string): Promise<void> {
  mkdirSync(pictures, { recursive: true })
  await page.screenshot({ path: join(pictures, `${name}.png`), fullPage: true })
}

/** Double-clicks as a person does: the page has time to change between the clicks, and the pointer stays. */
export async function doubleClick(target: Locator, betweenClicks: () => Promise<unknown>): Promise<void> {
  const { mouse } = target.page()
  await target.click()
  await betweenClicks()
  await mouse.down({ clickCount: 2 })
  await mouse.up({ clickCount: 2 })
}

/** Waits until the page shows its host in the given state. */
export const flag = (page: Page, state: string): Promise<unknown> => page.waitForSelector(`.flag[data-state="${state}"]`)
