/**
 * Runs the app of docs/addons/private-groups.md in Chromium, and follows the advice that it shows.
 */
import type { Page } from 'playwright-core'
import test from 'tape'
import { createPub } from '../../../addons/entries/pub.js'
import { ignore } from '../../../lib/base/pull.js'
import { eventually } from '../../support/deadline.js'
import { scratchFolder } from '../../support/scratch.js'
import { serveGroupsGuide } from './guide-sites.js'
import { opened, picture } from './opened.js'
import { skip } from './rooms-site.js'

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
  const page = await opened(t, await serveGroupsGuide(t, pub))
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
