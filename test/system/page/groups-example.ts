/**
 * Uses example/groups as its members do.
 */
import type { Page } from 'playwright-core'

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
