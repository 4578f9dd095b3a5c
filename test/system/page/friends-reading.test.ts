/**
 * Tests how members of example/friends read and write on a phone, in a headless Chromium.
 */
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { holds, skip } from '../../support/chromium.js'
import { scratchFolder } from '../../support/scratch.js'
import { startExample } from './example.js'
import { answer, join, landscape, post, press, pressAt, says, shows } from './friends.js'
import { doubleClick, picture } from './opened.js'

async function club(t: Test): Promise<(name: string) => Promise<Page>> {
  const { url } = await startExample(t, 'friends', ['--club', '0', '--data', scratchFolder()])
  return async (name) => {
    const page = await join(t, url, name)
    await page.setViewportSize({ width: 360, height: 740 })
    return page
  }
}

test('tells the author of a reply when somebody answers that reply', { skip }, async (t) => {
  const member = await club(t)
  const [ann, bob, cara] = [await member('Ann'), await member('Bob'), await member('Cara')]
  await post(ann, 'Who has a tent?')
  await answer(bob, 'Who has a tent?', 'Reply', 'I have one')
  for (const page of [bob, cara]) {
    await says(page, 'I have one')
    await press(page, 'Mark as read')
  }
  await answer(ann, 'I have one', 'Reply', 'May I borrow it?')
  for (const page of [bob, cara]) await says(page, 'May I borrow it?')
  t.equal(await bob.locator('#news-link').textContent(), '1 new reply to you')
  t.equal(await cara.locator('#news-link').textContent(), '1 new post')
  await picture(bob, 'friends-phone-reply')
})

test('returns to the same place in the feed when the user goes back from a profile', { skip }, async (t) => {
  const ann = await (await club(t))('Ann')
  await ann.evaluate(`(async () => {
    const form = document.querySelector('#say')
    for (let i = 0; i < 60; i += 1) {
      form.text.value = 'Post ' + i + '.'
      await form.onsubmit(new Event('submit'))
    }
  })()`)
  await press(ann, 'Show older')
  const author = ann.locator('article', { hasText: 'Post 7.' }).getByRole('link', { name: 'Ann' })
  await author.evaluate((link: { scrollIntoView(options: object): void }) => link.scrollIntoView({ block: 'center' }))
  const place = await author.boundingBox()
  for (const goBack of [() => ann.goBack(), () => ann.getByRole('link', { name: 'Back to the feed' }).click()]) {
    await author.click()
    await says(ann, 'Posts of Ann')
    t.equal(await ann.evaluate('scrollY'), 0, 'the profile begins at its top')
    await goBack()
    await holds(ann, `document.querySelector('#title').textContent === 'Feed'`)
    t.deepEqual(await author.boundingBox(), place)
  }
})

test('names the limit and keeps the text when a pasted post or reply is too long', { skip }, async (t) => {
  const ann = await (await club(t))('Ann')
  ann.removeAllListeners('pageerror') // The page shows the errors that it throws.
  const text = 'A long text. '.repeat(200)
  const paste = async (selector: string, length: number, button: string): Promise<void> => {
    await ann.locator(selector).clear()
    await ann.keyboard.insertText(text.slice(0, length))
    await press(ann, button)
  }
  await paste('#say textarea', 2001, 'Post')
  await says(ann, 'up to 2,000 characters')
  t.equal((await ann.locator('#say textarea').inputValue()).length, 2001)
  await picture(ann, 'friends-phone-long')
  await paste('#say textarea', 2000, 'Post')
  await shows(ann, `Ann ${text.slice(0, 2000)} ♥ 0`)
  await pressAt(ann, 'A long text', 'Reply')
  await paste('#dialog-text', 2001, 'Send')
  await ann.getByRole('dialog').getByText('up to 2,000 characters').waitFor()
  await picture(ann, 'friends-phone-long-reply')
})

test('keeps a pasted name that is too long, and does not take it', { skip }, async (t) => {
  const ann = await (await club(t))('Ann')
  await ann.setViewportSize({ width: 1240, height: 1000 })
  await post(ann, 'Hello')
  const field = ann.locator('#name')
  await field.clear()
  await ann.keyboard.insertText('x'.repeat(41))
  await ann.keyboard.press('Enter')
  t.equal((await field.inputValue()).length, 41)
  await post(ann, 'Again')
  await shows(ann, 'Ann Again ♥ 0', 'Ann Hello ♥ 0')
  await field.fill('x'.repeat(40))
  await field.press('Enter')
  await says(ann, 'x'.repeat(40))
})

test('removes one chosen photo at a double click', { skip }, async (t) => {
  const ann = await (await club(t))('Ann')
  await ann.getByLabel('Add photos').setInputFiles([await landscape(ann, 10, 60, 40), await landscape(ann, 200, 60, 40)])
  await doubleClick(ann.getByLabel('Remove 10.jpg'), () => ann.getByLabel('Remove 10.jpg').waitFor({ state: 'detached' }))
  t.equal(await ann.getByLabel('Remove 200.jpg').count(), 1)
})
