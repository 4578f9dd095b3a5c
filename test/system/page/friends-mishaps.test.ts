/**
 * Tests example/friends in a headless Chromium with wrong clocks, a friend who is removed, a full device, and a second club.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { holds, skip } from '../../support/chromium.js'
import { scratchFolder } from '../../support/scratch.js'
import { startExample } from './example.js'
import { addFriend, answer, enter, identityOf, join, landscape, operate, photosIn, post } from './friends.js'
import { press, pressAt, says, shows, showsPhotos, unfold, visit } from './friends.js'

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
  await answer(ann, 'Spam', 'Reply', 'Stop that')
  t.equal(await ann.getByRole('button', { name: /^(Follow|Add a friend)$/ }).count(), 0, 'a club needs no follows')
  await ann.evaluate(`document.querySelector('#add').hidden = false`) // Older pages have offered it.
  await addFriend(ann, await identityOf(bob))
  await shows(ann, 'Bob Spam ♥ 0', '>Ann Stop that ♥ 0')
  await operate(pub.folder, 'remove', 'Bob', '--data', data)
  await post(ann, 'Quiet again')
  await says(ann, 'Up to date')
  await shows(ann, 'Ann Quiet again ♥ 0', 'Ann Stop that ♥ 0')
  await says(ann, 'A reply to a post that is not here')
  await says(ann, '1 person out of your reach')
  t.equal(await ann.locator('#people li').count(), 0)

  t.comment('The removed member deletes the account, which the pub does not confirm')
  await says(bob, 'You were removed')
  t.equal(await bob.locator('#problem').textContent(), '', 'the page shows no error code')
  t.ok(await bob.locator('#say').isHidden(), 'a removed member cannot post')
  bob.removeAllListeners('pageerror') // The page shows the errors that it throws.
  await pressAt(bob, 'Spam', '♥')
  await says(bob, 'nobody would see that')
  await unfold(bob)
  await press(bob, 'Delete my account')
  await says(bob, 'Your account is deleted')
})

test(
  "drops other people's photos, and never the member's own, when a full device stores a photo or a post",
  { skip },
  async (t) => {
    const pub = await startExample(t, 'friends', ['--club', '0', '--data', `${scratch}/full`])
    const [ann, { origin }] = [await visit(t, 'about:blank'), new URL(pub.url)]
    ann.removeAllListeners('request')
    await (await ann.context().newCDPSession(ann)).send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 3e6 })
    await ann.goto(pub.url)
    await enter(ann, 'Ann')
    const cache = `await caches.open(${JSON.stringify(`photos ${await identityOf(ann)}`)})`
    const bob = await identityOf(await join(t, pub.url, 'Bob'))
    /** Takes the rest of the quota by copies of Bob's photos, of which the last are tiny. */
    const fill = (): Promise<unknown> =>
      ann.evaluate(`(async () => {
      const [cache, by] = [${cache}, ${JSON.stringify(bob)}]
      const put = (size) => cache.put('/club/photo?' + new URLSearchParams({ by, id: Math.random() }), new Response(new Uint8Array(size)))
      for (const size of [400_000, 20_000, 1000, 1]) while (await put(size).then(() => true, () => false));
    })()`)
    await fill()
    await post(ann, 'My photo', await landscape(ann, 0))
    await says(ann, 'Up to date')
    await fill()
    await post(ann, 'My text '.repeat(200).trim())
    await says(ann, 'Up to date')
    t.equal(await ann.locator('#problem').textContent(), '')
    await pub.stop()
    await ann.reload()
    await shows(ann, 'Ann My text[^;]*', 'Ann My photo ♥ 0')
    await showsPhotos(ann, 1)
  }
)

test('asks before it joins a second club at the same address, and not in the first again', { skip }, async (t) => {
  const first = await startExample(t, 'friends', ['--club', '0', '--data', `${scratch}/first`])
  const [{ port }, app] = [new URL(first.url), `${first.folder}/app.js`]
  const [ann, source] = [await join(t, first.url, 'Ann'), readFileSync(app, 'utf8')]
  async function open(net: string, data: string) {
    writeFileSync(app, source.replace("net = 'friends'", `net = '${net}'`))
    const pub = await startExample(t, 'friends', ['--club', port, '--data', data]).finally(() => writeFileSync(app, source))
    await ann.evaluate(`navigator.serviceWorker.ready.then(() => caches.delete('files'))`) // It has the other club's page.
    await ann.goto('about:blank')
    await ann.goto(pub.url)
    await holds(ann, `document.body.dataset.state !== 'paused'`)
    return pub
  }
  await first.stop()
  const second = await open('market', `${scratch}/second`)
  await says(ann, 'New here, or already a member?')
  t.equal(await operate(second.folder, 'members', '--data', `${scratch}/second`), '')
  await enter(ann, 'Anna')
  await second.stop()
  await open('friends', `${scratch}/first`)
  await says(ann, 'Up to date')
  t.equal(await ann.getByLabel('Your name').inputValue(), 'Ann')
})

test('keeps a member, and makes no visitor a member, when a crash has lost localStorage', { skip }, async (t) => {
  const pub = await startExample(t, 'friends', ['--club', '0', '--data', `${scratch}/crash`])
  const [member, visitor] = [await join(t, pub.url, 'Ann'), await visit(t, pub.url)]
  await post(member, 'A bicycle')
  await says(member, 'Up to date')
  await says(visitor, 'Join the club')
  for (const page of [member, visitor]) {
    await page.evaluate('localStorage.clear()')
    await page.goto('about:blank')
  }
  await member.goto(new URL(pub.url).origin)
  await says(member, 'Up to date')
  await shows(member, 'Ann A bicycle ♥ 0')
  await visitor.goto(pub.url)
  await visitor.getByRole('button', { name: 'Join the club' }).waitFor()
  t.equal(await visitor.locator('article').count(), 0, 'the visitor sees no post')
})
