/**
 * Tests example/groups in a headless Chromium with hasty members, a pub that stops or freezes, and a shared device.
 */
import type { Locator, Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { writesEnd } from '../../support/chromium.js'
import { until } from '../../support/deadline.js'
import { startExample } from './example.js'
import { enter, linkOf, lists, pictures, press, says, skip, texts } from './groups-example.js'
import { doubleClick, expectOutage, opened } from './opened.js'

const { title, hello } = texts

async function join(t: Test, name: string, link: string): Promise<Page> {
  const page = await opened(t, new URL(link).origin)
  await enter(page, 'Your name', name)
  await page.goto(link)
  return page
}

/** Returns the owner of a new group, who has written a message and the item "Map", and a member who has got both. */
async function pair(t: Test, url: string): Promise<[Page, Page]> {
  const ann = await opened(t, url)
  // The page's time runs as usual, until a test skips some.
  await ann.clock.install()
  await ann.reload()
  await enter(ann, 'Your name', 'Ann')
  await enter(ann, 'New group', title)
  await enter(ann, 'Message', hello)
  await enter(ann, 'New item', 'Map')
  await says(ann, 'In sync')
  const bob = await join(t, 'Bob', await linkOf(ann))
  await lists(bob, 'Map')
  await says(bob, hello)
  return [ann, bob]
}

const buttonsOf = (page: Page): Promise<string[]> =>
  page.getByRole('region', { name: 'Members' }).getByRole('button').allTextContents()

const confirm = (page: Page, name: string): Promise<void> => page.getByRole('dialog').getByRole('button', { name }).click()

/** Resolves once `to` has all that `from` has written. */
async function caughtUp(from: Page, to: Page): Promise<void> {
  const text = crypto.randomUUID()
  await enter(from, 'Message', text)
  await says(to, text)
}

test('deletes one item at a double click, and cuts no pasted text', { skip }, async (t) => {
  const [ann, bob] = await pair(t, (await startExample(t, 'groups')).url)
  await enter(ann, 'New item', 'Tent')
  await doubleClick(ann.getByRole('button', { name: 'Delete Map' }), () => lists(ann, 'Tent'))
  await caughtUp(ann, bob)
  t.equal(await bob.getByRole('checkbox', { name: 'Tent' }).count(), 1)

  const long = 'A long text. '.repeat(100).trim()
  for (const name of ['New item', 'Message']) {
    await ann.getByRole('textbox', { name }).focus()
    await ann.keyboard.insertText(long)
    await ann.keyboard.press('Enter')
  }
  await caughtUp(ann, bob)
  t.equal(await bob.getByText(long).count(), 2)
  await enter(ann, 'Message', 'x'.repeat(2_000_000))
  await says(ann, 'That did not work')
  await press(ann, 'OK')
  t.equal((await ann.getByRole('textbox', { name: 'Message' }).inputValue()).length, 2_000_000, 'a refused text stays')
})

test("keeps one person's text when two type in the same item", { skip }, async (t) => {
  const [ann, bob] = await pair(t, (await startExample(t, 'groups')).url)
  const item = (page: Page) => page.getByRole('textbox', { name: 'Item 1' })
  for (const page of [ann, bob]) await item(page).press('End')
  // The checkbox is named after the stored text.
  for (
    const [page, keys, other] of [[ann, ' a', bob], [bob, ' of', ann], [ann, 'nd compass', bob], [bob, ' Norway', ann]] as const
  ) {
    await page.keyboard.type(keys)
    await other.getByRole('checkbox', { name: await item(page).inputValue(), exact: true }).waitFor()
  }
  t.equal(await item(ann).inputValue(), 'Map and compass')
  await says(ann, 'The others see: Map a of Norway')
  t.ok(await pictures(ann, 'groups-two-typists'), 'the page fits 360 px')
  for (const page of [ann, bob]) {
    await item(page).blur()
    t.equal(await item(page).inputValue(), 'Map a of Norway')
  }
})

test("shows another member's edit, and types on from it, when the user has pressed Enter in an item", { skip }, async (t) => {
  const [ann, bob] = await pair(t, (await startExample(t, 'groups')).url)
  await enter(ann, 'Item 1', 'Maps')
  await lists(bob, 'Maps')
  await enter(bob, 'Item 1', 'Maps of Norway')
  await ann.getByRole('checkbox', { name: 'Maps of Norway' }).waitFor()
  await ann.keyboard.type('!')
  t.equal(await ann.getByRole('textbox', { name: 'Item 1' }).inputValue(), 'Maps of Norway!')
})

/** Whether all of an element is on the screen. */
async function isInView(target: Locator): Promise<boolean> {
  const { y = -1, height = 0 } = await target.boundingBox() ?? {}
  return y >= 0 && y + height <= (target.page().viewportSize()?.height ?? 0)
}

test('says on a phone that changes are not saved when the pub is stopped, also after a reload', { skip }, async (t) => {
  const first = await startExample(t, 'groups')
  const [ann, bob] = await pair(t, first.url)
  for (const page of [ann, bob]) await page.evaluate('navigator.serviceWorker.ready')
  await ann.setViewportSize({ width: 360, height: 640 })
  expectOutage(ann, bob)
  await first.stop()
  await enter(ann, 'Message', 'Back at six')
  await writesEnd(ann)
  for (const page of [ann, bob]) await page.reload()
  await says(ann, 'not saved')
  await ann.getByRole('button', { name: 'Leave' }).scrollIntoViewIfNeeded()
  t.ok(await isInView(ann.getByRole('status')), 'also at the end of the page')
  t.ok(await pictures(ann, 'groups-unsent'), 'the page fits 360 px')
  await lists(bob, 'Map')
  t.equal(await bob.getByRole('status').textContent(), 'Offline', 'a member who has only read has nothing to save')
  await startExample(t, 'groups', new URL(first.url).port)
  await ann.evaluate(`dispatchEvent(new Event('online'))`)
  await says(ann, 'In sync')
})

test('tells a member in the new group when freeing space has left their offline writes behind', { skip }, async (t) => {
  const [ann, bob] = await pair(t, (await startExample(t, 'groups')).url)
  await bob.evaluate('navigator.serviceWorker.ready')
  expectOutage(bob)
  await bob.context().setOffline(true)
  await bob.reload()
  await enter(bob, 'New item', 'Tent')
  await press(ann, 'Free space')
  await press(ann, 'Make a new link')
  await press(ann, 'OK')
  await bob.context().setOffline(false)
  await bob.goto(await linkOf(ann))
  await lists(bob, 'Map')
  await says(bob, 'Your last changes may be missing')
  t.ok(await pictures(bob, 'groups-left-behind'), 'the page fits 360 px')
  await press(bob, 'Show the old group')
  await lists(bob, 'Map', 'Tent')
  t.equal(await ann.getByRole('alert').count(), 0, 'the owner has lost nothing')
})

test('keeps the chat in view when the list is long, and tells two people of one name apart', { skip }, async (t) => {
  const [ann, bob] = await pair(t, (await startExample(t, 'groups')).url)
  const other = await join(t, 'Ann', await linkOf(ann))
  await enter(other, 'Message', 'I do')
  await says(ann, 'I do')
  t.deepEqual(await ann.locator('.own bdi').allTextContents(), [hello])
  await says(bob, 'I do')
  const authors = await bob.getByRole('log').locator('b').allTextContents()
  t.equal(new Set(authors).size, 2)
  for (const author of authors) await bob.getByRole('list', { name: 'Online' }).getByText(author).waitFor()
  await ann.getByRole('list', { name: 'Online' }).getByText('Ann').waitFor()

  await ann.setViewportSize({ width: 1240, height: 720 })
  for (let i = 0; i < 18; i += 1) await enter(ann, 'New item', `Thing ${i}`)
  for (const name of ['Item 1', 'New item']) {
    await ann.evaluate(`document.querySelector('[aria-label="${name}"]').scrollIntoView({ block: 'end' })`)
    t.ok(await isInView(ann.getByRole('log')), `the chat is in view beside "${name}"`)
  }
  t.ok(await pictures(ann, 'groups-long-list'), 'the page fits 360 px')
})

const storedTexts = (page: Page): Promise<string> => page.evaluate('JSON.stringify([localStorage, sessionStorage])')

test("keeps each group's drafts through a reload, until they are sent or the user leaves the group", { skip }, async (t) => {
  const ann = await opened(t, (await startExample(t, 'groups')).url)
  const message = ann.getByRole('textbox', { name: 'Message' })
  await enter(ann, 'Your name', 'Ann')
  await create(ann, 'Chess')
  await enter(ann, 'New item', 'Clock')
  await message.fill('Shall we')
  await create(ann, 'Choir')
  t.equal(await message.inputValue(), '')
  await ann.reload()
  await press(ann, 'Chess')
  await lists(ann, 'Clock')
  t.equal(await message.inputValue(), 'Shall we')
  t.equal(await ann.getByRole('textbox', { name: 'New item' }).inputValue(), '')
  await press(ann, 'Leave')
  await confirm(ann, 'Leave')
  await until('the draft is deleted', async () => !(await storedTexts(ann)).includes('Shall we'))
})

test('leaves no draft to the next user when a tab was on another page during the logout', { skip }, async (t) => {
  const { url } = await startExample(t, 'groups')
  const away = await opened(t, url)
  await enter(away, 'Your name', 'Ann')
  await create(away, 'Chess')
  await says(away, 'In sync')
  for (const name of ['New group', 'New item', 'Message']) await away.getByRole('textbox', { name }).fill('Surprise for Eve')
  await away.goto('about:blank')
  const tab = await away.context().newPage()
  await tab.goto(url)
  await press(tab, 'Log out')
  await confirm(tab, 'Log out')
  await enter(tab, 'Your name', 'Eve')
  await away.goBack()
  t.equal(await away.getByRole('textbox', { name: 'New group' }).inputValue(), '')
  t.doesNotMatch(await storedTexts(away), /Surprise|Ann/)
})

test('keeps the chat when the owner frees space while the pub is stopped', { skip }, async (t) => {
  const first = await startExample(t, 'groups')
  const [ann, bob] = await pair(t, first.url)
  expectOutage(ann, bob)
  await first.stop()
  await says(ann, 'Offline')
  await press(ann, 'Free space')
  await press(ann, 'Make a new link')
  await says(ann, 'Making a new link')
  await startExample(t, 'groups', new URL(first.url).port)
  for (const page of [ann, bob]) await page.evaluate(`dispatchEvent(new Event('online'))`)
  await says(ann, 'The group has a new link')
  await press(ann, 'OK')
  const eve = await join(t, 'Eve', await linkOf(ann))
  await says(eve, hello)
  await says(bob, 'This group is gone')
  t.equal(await bob.getByText(hello).count(), 1, 'the old group has the chat too')

  await press(ann, 'Clear the chat')
  await confirm(ann, 'Clear')
  await eve.getByText(hello).waitFor({ state: 'detached' })
  await lists(eve, 'Map')
})

for (const isReloaded of [false, true]) {
  test(`asks to send the new link when a frozen pub goes on${isReloaded ? ' after a reload' : ''}`, { skip }, async (t) => {
    const { url, freeze } = await startExample(t, 'groups')
    const [ann] = await pair(t, url)
    const link = await linkOf(ann)
    await ann.evaluate('navigator.serviceWorker.ready')
    expectOutage(ann)
    const resume = freeze()
    await press(ann, 'Remove a member')
    await press(ann, 'Make a new link')
    await says(ann, 'Making a new link')
    await says(ann, 'Syncing…')
    await writesEnd(ann)
    if (isReloaded) await ann.reload()
    else await ann.clock.fastForward(45_000)
    await lists(ann, 'Map')
    t.equal(await ann.getByRole('dialog').count(), 0, 'the page reports neither a failure nor a success')
    await says(ann, 'Making a new link')
    if (!isReloaded) t.ok(await pictures(ann, 'groups-relinking'), 'the page fits 360 px')
    resume()
    await ann.evaluate(`dispatchEvent(new Event('online'))`)
    await says(ann, 'Send it to all who stay')
    if (isReloaded) t.ok(await pictures(ann, 'groups-new-link'), 'the page fits 360 px')
    await press(ann, 'OK')
    t.notEqual(await linkOf(ann), link)
    await lists(await join(t, 'Eve', await linkOf(ann)), 'Map')
    t.equal(await ann.getByText(/Making a new link|Send it to all/).count(), 0)
  })
}

test('keeps a later message from a member who is removed offline, also through a reload', { skip }, async (t) => {
  const [ann, bob] = await pair(t, (await startExample(t, 'groups')).url)
  await ann.evaluate('navigator.serviceWorker.ready')
  expectOutage(ann)
  await ann.context().setOffline(true)
  await ann.reload()
  await press(ann, 'Remove a member')
  await press(ann, 'Make a new link')
  await enter(ann, 'Message', 'new door code 4711')
  await says(ann, 'new door code 4711')
  await writesEnd(ann)
  await ann.reload()
  await says(ann, 'new door code 4711')
  await says(ann, 'Making a new link')
  await ann.context().setOffline(false)
  await says(ann, 'Send it to all who stay')
  await says(bob, 'You are no longer a member')
  t.equal(await bob.getByText('4711').count(), 0)
  await says(await join(t, 'Cem', await offered(ann)), 'new door code 4711')
})

/** Creates a group, and returns its link once the pub has admitted it. */
async function create(page: Page, name: string): Promise<string> {
  await enter(page, 'New group', name)
  await page.getByRole('heading', { name }).waitFor()
  await page.getByRole('button', { name: 'Remove a member' }).waitFor()
  return linkOf(page)
}

async function removeMember(page: Page, group: string): Promise<void> {
  await press(page, group)
  await page.getByRole('heading', { name: group }).waitFor()
  await press(page, 'Remove a member')
  await press(page, 'Make a new link')
}

/** Returns the link that the page asks to send. */
const offered = (page: Page): Promise<string> => page.getByRole('alert').getByLabel('Invitation').inputValue()

test('asks for the link of the right group when the owner has several', { skip }, async (t) => {
  const { url, freeze } = await startExample(t, 'groups')
  const ann = await opened(t, url)
  await enter(ann, 'Your name', 'Ann')
  for (const name of ['Chess', 'Choir']) await create(ann, name)
  await removeMember(ann, 'Chess')
  const first = await offered(ann)
  await removeMember(ann, 'Choir')
  await until('the page offered another link', async () => await offered(ann) !== first)
  t.equal(await ann.locator('main h2').textContent(), 'Choir', 'a notice that was left open gives way')

  await enter(ann, 'New group', 'Tennis')
  await ann.getByRole('heading', { name: 'Tennis' }).waitFor()
  await ann.getByRole('button', { name: 'Remove a member' }).waitFor()
  await press(ann, 'OK')
  t.equal(await ann.getByRole('alert').count(), 0, 'a group that was just created has no new link')

  const resume = freeze()
  for (const name of ['Chess', 'Choir']) await removeMember(ann, name)
  resume()
  for (const name of ['Chess', 'Choir']) {
    await offered(ann)
    await ann.getByRole('heading', { name }).waitFor()
    await press(ann, 'OK')
  }
  t.equal(await ann.getByRole('alert').count(), 0, 'each of two new links has had its notice')
})

test('asks in a second tab to send the new link when the first has closed', { skip }, async (t) => {
  const { url } = await startExample(t, 'groups')
  const ann = await opened(t, url)
  await enter(ann, 'Your name', 'Ann')
  const link = await create(ann, 'Chess')
  const second = await ann.context().newPage()
  await second.goto(url)
  await says(second, 'In sync')
  await removeMember(ann, 'Chess')
  await offered(ann)
  await ann.close()
  t.notEqual(await offered(second), link)
})

test('keeps a pasted name or title that is too long, and does not take it', { skip }, async (t) => {
  const ann = await opened(t, (await startExample(t, 'groups')).url)
  for (const [name, max] of [['Your name', 30], ['New group', 40]] as const) {
    const field = ann.getByRole('textbox', { name })
    await field.focus()
    await ann.keyboard.insertText('x'.repeat(max + 1))
    t.equal((await field.inputValue()).length, max + 1)
    await ann.keyboard.press('Enter')
    t.equal((await field.inputValue()).length, max + 1)
    await enter(ann, name, 'x'.repeat(max))
  }
  await ann.getByRole('heading', { name: 'x'.repeat(40), exact: true }).waitFor()
})

test('makes an ordinary member of the next user when the owner has logged out', { skip }, async (t) => {
  const [ann, bob] = await pair(t, (await startExample(t, 'groups')).url)
  const link = await linkOf(ann)
  await press(ann, 'Log out')
  await says(ann, 'no longer be the owner')
  t.ok(await pictures(ann, 'groups-logout'), 'the page fits 360 px')
  await confirm(ann, 'Log out')
  await says(ann, 'Welcome')
  await enter(ann, 'Your name', 'Eve')
  await ann.goto(link)
  await caughtUp(ann, bob)
  await says(ann, 'In sync')
  t.deepEqual(await buttonsOf(ann), ['Copy', 'Leave'])
})

test('tells a removed member, takes their dot away, and offers the removal only to the owner', { skip }, async (t) => {
  const [ann, bob] = await pair(t, (await startExample(t, 'groups')).url)
  const eve = await join(t, 'Eve', await linkOf(ann))
  const online = ann.getByRole('list', { name: 'Online' }).getByRole('listitem')
  await online.nth(1).waitFor()
  t.deepEqual(await buttonsOf(bob), ['Copy', 'Leave'])
  await press(ann, 'Remove a member')
  await press(ann, 'Make a new link')
  await press(ann, 'OK')
  t.deepEqual(await online.allTextContents(), [])
  await says(eve, 'You are no longer a member')
  t.equal(await eve.getByRole('status').textContent(), 'Read-only')
  t.ok(await pictures(eve, 'groups-removed'), 'the page fits 360 px')

  await bob.goto(await linkOf(ann))
  await press(bob, 'Move')
  await online.getByText('Bob').waitFor()
  t.deepEqual(await online.allTextContents(), ['Bob'])
  t.ok(await pictures(ann, 'groups-owner'), 'the page fits 360 px')
})

test('says that an invitation waits when the pub is away, and joins however late the pub is back', { skip }, async (t) => {
  const { url, freeze } = await startExample(t, 'groups')
  const [ann, bob] = await pair(t, url)
  const link = await linkOf(bob)
  await enter(bob, 'New group', 'Chess club')
  await bob.getByRole('heading', { name: 'Chess club' }).waitFor()
  const other = await linkOf(bob)
  t.notEqual(other, link)
  expectOutage(ann, bob)
  const resume = freeze()
  await ann.goto(other)
  await says(ann, 'Opening the invitation')
  await ann.clock.fastForward(120_000)
  t.ok(await pictures(ann, 'groups-joining'), 'the page fits 360 px')
  resume()
  await ann.evaluate(`dispatchEvent(new Event('online'))`)
  await ann.getByRole('heading', { name: 'Chess club' }).waitFor()
  t.equal(await ann.getByRole('dialog').count(), 0)
  await ann.getByRole('alert').waitFor({ state: 'detached' })
})
