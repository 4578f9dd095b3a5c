/**
 * Tests how members of example/friends read and write on a phone, in a headless Chromium.
 */
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { holds, skip } from '../../support/chromium.js'
import { scratchFolder } from '../../support/scratch.js'
import { startExample } from './example.js'
import { answer, identityOf, join, landscape, post, press, pressAt, says, shows, unfold } from './friends.js'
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

test('begins at the top when the user follows the link to new replies a second time', { skip }, async (t) => {
  const member = await club(t)
  const [ann, bob] = [await member('Ann'), await member('Bob')]
  await post(ann, 'Who has a tent?')
  for (const text of ['I have', 'Mine too']) await answer(bob, 'Who has a tent?', 'Reply', `${text}\n`.repeat(20))
  const news = ann.getByRole('link', { name: '2 new replies to you' })
  const opens = (title: string) => holds(ann, `document.querySelector('#title').textContent === '${title}'`)
  await news.click()
  await opens('New since your last visit')
  await ann.evaluate('scrollTo(0, 400)')
  await ann.goBack()
  await opens('Feed')
  await ann.goForward()
  await opens('New since your last visit')
  t.equal(await ann.evaluate('scrollY'), 400, 'the buttons of the browser return to the same place')
  await ann.goBack()
  await opens('Feed')
  await news.click()
  await opens('New since your last visit')
  t.equal(await ann.evaluate('scrollY'), 0)
})

test('keeps the draft of a post, a reply and an edit through Escape and a reload, until it is sent', { skip }, async (t) => {
  const ann = await (await club(t))('Ann')
  const [own, dialog] = [ann.locator('#say textarea'), ann.locator('#dialog-text')]
  /** Returns what a button of a post offers in the dialog, types there, and presses Escape. */
  async function offered(to: string, button: string, typed?: string): Promise<string> {
    await pressAt(ann, to, button)
    const text = await dialog.inputValue()
    if (typed !== undefined) await dialog.fill(typed)
    await ann.keyboard.press('Escape')
    return text
  }
  for (const text of ['Tent', 'Stove']) await post(ann, text)
  await own.fill('Half a post')
  await offered('Tent', 'Reply', 'Half a reply')
  t.equal(await offered('Tent', 'Edit', 'Tents'), 'Tent')
  t.equal(await offered('Stove', 'Reply'), '', 'each post has its own drafts')
  await ann.reload()
  t.deepEqual([await offered('Tent', 'Reply'), await offered('Tent', 'Edit')], ['Half a reply', 'Tents'])
  t.equal(await own.inputValue(), 'Half a post')

  await pressAt(ann, 'Tent', 'Edit')
  await picture(ann, 'friends-phone-draft')
  await press(ann, 'Discard')
  await answer(ann, 'Tent', 'Reply', 'A reply')
  await post(ann, 'A post')
  await ann.reload()
  t.deepEqual([await offered('Tent', 'Reply'), await offered('Tent', 'Edit'), await own.inputValue()], ['', 'Tent', ''])
})

test('keeps the dialog open at a double click, and keeps its draft when a phone closes it', { skip }, async (t) => {
  const ann = await (await club(t))('Ann')
  const dialog = ann.locator('#dialog-text')
  await post(ann, 'Tent')
  await ann.setViewportSize({ width: 360, height: 1400 }) // The button is then beside the dialog.
  await doubleClick(ann.getByRole('button', { name: 'Reply' }), () => dialog.waitFor())
  t.ok(await dialog.isVisible())
  await dialog.fill('Half a reply')
  await picture(ann, 'friends-phone-dialog')
  await ann.getByRole('dialog').getByRole('button', { name: 'Later' }).click()
  await pressAt(ann, 'Tent', 'Reply')
  t.equal(await dialog.inputValue(), 'Half a reply')
})

test('leaves no draft to the next user when a tab was on another page while the account was deleted', { skip }, async (t) => {
  const away = await (await club(t))('Ann')
  const url = away.url()
  await away.locator('#say textarea').fill('Surprise for Eve')
  await away.goto('about:blank')
  const tab = await away.context().newPage()
  tab.on('dialog', (dialog) => void dialog.accept())
  await tab.goto(url)
  await says(tab, 'Up to date')
  await unfold(tab)
  await press(tab, 'Delete my account')
  await says(tab, 'Your account is deleted')
  await away.goBack()
  await says(away, 'New here')
  t.equal(await away.locator('#say textarea').inputValue(), '')
  t.doesNotMatch(await away.evaluate('JSON.stringify(localStorage)'), /Surprise/)
})

test("shows the user's answer on a profile and under a hashtag when it answers a reply", { skip }, async (t) => {
  const member = await club(t)
  const [ann, bob] = [await member('Ann'), await member('Bob')]
  await post(ann, 'Who has a tent?')
  await answer(bob, 'Who has a tent?', 'Reply', 'I have #gear')
  for (const text of ['One', 'Two', 'Three']) await answer(ann, 'Who has a tent?', 'Reply', text)
  await ann.goto(`${ann.url()}#by=${encodeURIComponent(await identityOf(bob))}`)
  await says(ann, 'Posts of Bob')
  await answer(ann, 'I have', 'Reply', 'Thanks')
  await says(ann, 'Thanks')
  await picture(ann, 'friends-phone-profile')
  await ann.getByRole('link', { name: '#gear' }).click()
  await ann.getByRole('heading', { name: '#gear' }).waitFor()
  await answer(ann, 'I have', 'Reply', 'Which?')
  await shows(ann, 'Ann Who has a tent. ♥ 0', '>Bob I have #gear ♥ 0', '>Ann Three ♥ 0', '>Ann Thanks ♥ 0', '>Ann Which. ♥ 0')
  t.equal(await ann.getByRole('link', { name: 'Show all 6 replies' }).count(), 1)
})

test('keeps the name of a blocked member, also after a reload', { skip }, async (t) => {
  const member = await club(t)
  const [ann, bob] = [await member('Ann'), await member('Bob')]
  await post(bob, 'Spam')
  await says(ann, 'Spam')
  await ann.getByRole('link', { name: 'People' }).click()
  await pressAt(ann, 'Bob', 'Block')
  await says(ann, 'blocked')
  await says(ann, 'Up to date')
  await ann.reload()
  await says(ann, 'blocked')
  t.deepEqual(await ann.locator('#people .name').allTextContents(), ['Bob'])
  await picture(ann, 'friends-phone-blocked')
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
