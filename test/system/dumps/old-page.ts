/**
 * Opens the pages in which the writers of dumps run a release.
 */
import type { Page } from 'playwright-core'
import type { Test } from 'tape'
import { profileOf } from '../../support/browser.js'
import { countWrites } from '../../support/chromium.js'
import { setBack } from './past.mjs'

/** Opens a page in a new profile, whose clock is as far behind as that of this process. */
export async function oldPageAt(t: Test, url: string): Promise<Page> {
  const page = await (await profileOf(t, { serviceWorkers: 'block', viewport: { width: 1240, height: 1000 } })).newPage()
  page.on('dialog', (dialog) => void dialog.accept())
  await page.addInitScript(setBack)
  await countWrites(page)
  await page.goto(url)
  return page
}
