/**
 * Tests how the program's page shows, sorts, edits and deletes data.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Locator, Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { skip } from '../../support/chromium.js'
import { post, read, served, until } from '../../support/requests.js'
import { opened, picture } from './opened.js'

async function comesTo(t: Test, look: () => Promise<unknown>, expected: unknown): Promise<void> {
  await until(async () => isDeepStrictEqual(await look(), expected))
  t.deepEqual(await look(), expected)
}

const textsOf = (locator: Locator) => async (): Promise<string[]> => (
  (await locator.allInnerTexts()).map((text) => text.replaceAll(/\s+/g, ' '))
)

const button = (page: Page, name: string): Locator => page.getByRole('button', { name, exact: true })

test('lists the names of a folder in each order, and deletes the folder after a question', { skip }, async (t) => {
  const { url, port } = await served(t, 'α', '--http-write')
  await post(port, '/batch', { counts: [['votes/a', 5], ['votes/b', 30], ['votes/old/c', 7], ['votes2', 99], ['x/1', 1]] })
  const page = await opened(t, url)
  const [folders, names] = [textsOf(page.locator('.folders li > button')), textsOf(page.locator('.row .name'))]
  await comesTo(t, folders, ['votes/ 3', 'x/ 1'])
  await button(page, 'votes/, 3 names').click()
  await comesTo(t, folders, ['votes/ 3', 'old/ 1', 'x/ 1'])
  await comesTo(t, names, ['a', 'b', 'old/c'])
  for (const [order, sorted] of [['last', 'old/c b a'], ['lowest', 'a old/c b'], ['highest', 'b old/c a']] as const) {
    await page.getByLabel('Order').selectOption(order)
    await comesTo(t, names, sorted.split(' '))
  }
  await post(port, '/counters/votes%2Fa', { increment: 50 })
  await comesTo(t, names, ['a', 'b', 'old/c'])
  await until(() => page.url().includes('highest'))
  await page.reload()
  await comesTo(t, names, ['a', 'b', 'old/c'])

  await button(page, 'Delete folder…').focus()
  await page.keyboard.press('Enter')
  await page.getByRole('alertdialog', { name: 'Delete every counter whose name begins with votes/' }).waitFor()
  await picture(page, 'question')
  await page.keyboard.press('Enter')
  await page.getByRole('alertdialog').waitFor({ state: 'detached' })
  t.equal((await read<{ total: number }>(port, '/names')).total, 5, 'a second Enter cancels')
  await button(page, 'Delete folder…').click()
  await button(page, 'Delete').click()
  await comesTo(t, folders, ['x/ 1'])
  await button(page, 'All names').click()
  await comesTo(t, names, ['votes2', 'x/1'])
})

test('shows the whole value with its expiry, edits it, and deletes it', { skip }, async (t) => {
  const { url, port } = await served(t, 'α', '--http-write')
  const value = { title: 'long '.repeat(40), tags: ['a', 'rtl\u202eevil'] }
  const expire = Date.now() + 5 * 3_600_000
  await post(port, '/registers/idea', { value, expire })
  await post(port, '/sets/online', { add: ['ann', 'bob'] })
  const page = await opened(t, url)
  // The browser logs the refused number below.
  page.removeAllListeners('console')
  const valueAt = (path: string) => async (): Promise<unknown> => (await read<{ value: unknown }>(port, path)).value
  await page.locator('.row', { hasText: 'expires in 5 hours' }).waitFor()
  await button(page, 'register idea').click()
  const whole = await page.getByRole('region', { name: 'Value', exact: true }).innerText()
  t.deepEqual([JSON.parse(whole), whole.split('\n').length, whole.includes('\u202e')], [value, 7, false])
  await button(page, 'Edit').click()
  await picture(page, 'edit')
  const save = async (text: string): Promise<void> => {
    await page.getByLabel('New value').fill(text)
    await button(page, 'Save').click()
  }
  for (const [text, fault] of [['plain', 'not JSON'], ['1,"clear":true', 'not JSON'], ['9007199254740993', 'exactly']] as const) {
    await save(text)
    await page.getByRole('alert').filter({ hasText: fault }).waitFor()
  }
  await post(port, '/registers/idea', { value: 'of another writer' })
  await page.getByText('has changed since you began').waitFor()
  await save('{"price":"$& 5"}')
  await comesTo(t, () => read(port, '/registers/idea'), {
    name: 'idea',
    value: { price: '$& 5' },
    coherent: true,
    written: true,
    expire
  })
  await button(page, 'Delete…').click()
  await button(page, 'Delete').click()
  await comesTo(t, textsOf(page.locator('.row .name')), ['online'])
  t.equal(await page.evaluate('document.activeElement.getAttribute("aria-label")'), 'Names', 'the focus goes to the list')

  await button(page, 'set online').click()
  await page.getByLabel('Element').fill('cy')
  await page.keyboard.press('Enter')
  await button(page, 'remove ann').click()
  await button(page, 'Delete').click()
  await comesTo(t, valueAt('/sets/online'), ['bob', 'cy'])
  await button(page, 'remove ann').waitFor({ state: 'detached' })
  await button(page, 'Close').click()

  await page.getByLabel('Kind to write').selectOption('expiring-counter')
  await page.getByLabel('Name of an expiring counter').fill('..')
  await page.keyboard.press('Enter')
  await page.getByLabel('Amount').fill('-3')
  await page.keyboard.press('Enter')
  await comesTo(t, valueAt('/expiring-counters?name=..'), -3)
  await page.getByRole('dialog').getByText(/^Expires in \d+ seconds/).waitFor()
})
