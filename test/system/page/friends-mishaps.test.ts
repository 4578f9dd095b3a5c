/**
 * Tests example/friends in a headless Chromium with wrong clocks, and with a friend who is removed.
 */
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { skip } from '../../support/chromium.js'
import { scratchFolder } from '../../support/scratch.js'
import { startExample } from './example.js'
import { addFriend, enter, identityOf, join, landscape, operate, photosIn, post } from './friends.js'
import { press, pressAt, says, shows, unfold, visit } from './friends.js'

const scratch = scratchFolder()
const dayMs = 86_400_000

async function visitWithClock(t: Test, url: string, name: string, aheadMs: number): Promise<Page> {
  const page = await visit(t, 'about:blank')
  page.removeAllListeners('request')
  await page.addInitScript(`{ const { now } = Date; Date.now = () => now() + ${aheadMs} }`)
  await page.goto(url)
  await enter(page, name)
  return page
}

test('syncs posts and deletions when one clock is a day ahead, and one a day behind', { skip }, async (t) => {
  const data = `${scratch}/clocks`
  const pub = await startExample(t, 'friends', ['--club', '0', '--data', data])
  const [fast, slow] = [await visitWithClock(t, pub.url, 'Ann', dayMs), await visitWithClock(t, pub.url, 'Bob', -dayMs)]
  await post(fast, 'Fast', await landscape(fast, 0))
  await shows(slow, 'Ann Fast ♥ 0')
  await post(slow, 'Slow', await landscape(slow, 90))
  await shows(fast, 'Bob Slow ♥ 0', 'Ann Fast ♥ 0')
  const dateOf = `Date.parse(document.querySelector('article small').textContent)`
  t.ok(Math.abs(await fast.evaluate<number>(dateOf) - Date.now()) < dayMs / 2, 'a post has the right date')

  t.comment('Both load the page offline, and write')
  await says(slow, 'Up to date')
  await pub.stop()
  await Promise.all([fast.reload(), slow.reload()])
  await pressAt(slow, 'Slow', 'Delete')
  await post(fast, 'Offline')
  await startExample(t, 'friends', ['--club', new URL(pub.url).port, '--data', data])
  for (const page of [fast, slow]) await page.evaluate(`dispatchEvent(new Event('online'))`)
  for (const page of [fast, slow]) {
    await shows(page, 'Ann Offline ♥ 0', 'Ann Fast ♥ 0')
    await says(page, 'Up to date')
  }
  t.equal(photosIn(data).length, 1)
})

test("hides a removed member's posts also from those who follow that member", { skip }, async (t) => {
  const data = `${scratch}/removal`
  const pub = await startExample(t, 'friends', ['--club', '0', '--data', data])
  const [ann, bob] = [await join(t, pub.url, 'Ann'), await join(t, pub.url, 'Bob')]
  await post(bob, 'Spam')
  await addFriend(ann, await identityOf(bob))
  await shows(ann, 'Bob Spam ♥ 0')
  await operate(pub.folder, 'remove', 'Bob', '--data', data)
  await post(ann, 'Quiet again')
  await says(ann, 'Up to date')
  await shows(ann, 'Ann Quiet again ♥ 0')
  await says(ann, '1 person out of your reach')
  t.equal(await ann.locator('#people li').count(), 0)

  t.comment('The removed member deletes the account, which the pub does not confirm')
  await says(bob, 'You were removed')
  t.equal(await bob.locator('#problem').textContent(), '', 'the page shows no error code')
  await unfold(bob)
  await press(bob, 'Delete my account')
  await says(bob, 'Your account is deleted')
})
