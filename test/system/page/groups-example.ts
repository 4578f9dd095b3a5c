/**
 * Uses example/groups as its members do.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { root, skip as noChromium } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { picture } from './opened.js'

const hasReact = existsSync(join(root, 'test/system/runtimes/node_modules/react-dom'))
export const skip = noChromium || lack(hasReact ? null : 'React is not installed: npm ci --prefix test/system/runtimes')

/** Each has a space, so no box in base64 has it by chance. */
export const texts = {
  title: 'The Family',
  milk: 'oat milk',
  markup: '<img src=x onerror=alert(1)>',
  hello: 'Who cooks today?',
  offline: 'brown bread',
  unsent: 'green tea',
  news: 'birthday cake for Eve'
}

export async function enter(page: Page, label: string, text: string): Promise<void> {
  await page.getByRole('textbox', { name: label }).fill(text)
  await page.keyboard.press('Enter')
}

export const press = (page: Page, name: string): Promise<void> => page.getByRole('button', { name, exact: true }).press('Enter')
export const says = (page: Page, text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor()
export const linkOf = (page: Page): Promise<string> => page.getByLabel('Invitation').inputValue()

/** Waits until the list has exactly these items. */
export async function lists(page: Page, ...items: string[]): Promise<void> {
  const shown = page.getByRole('region', { name: 'List' }).getByRole('listitem')
  for (const item of items) await shown.getByText(item, { exact: true }).waitFor()
  await shown.nth(items.length).waitFor({ state: 'detached' })
}

/** Saves a wide and a narrow picture, and returns whether the page fits the narrow one. */
export async function pictures(page: Page, name: string): Promise<boolean> {
  await picture(page, name)
  await page.setViewportSize({ width: 360, height: 740 })
  await picture(page, `${name}-360`)
  const isFitting = await page.evaluate(
    `[...document.querySelectorAll('html, .row')].every((one) => one.scrollWidth <= one.clientWidth)`
  )
  await page.setViewportSize({ width: 1240, height: 1000 })
  return isFitting === true
}
