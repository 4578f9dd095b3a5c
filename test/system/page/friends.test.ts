/**
 * Tests example/friends in a headless Chromium. `npm start` runs a copy of it with the packed package.
 */
import { promisify } from 'node:util'
import type { Page } from 'playwright-core'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import type { Store } from '../../../index.js'
import { createNode } from '../../../addons/entries/node.js'
import { records } from '../../../addons/entries/records.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { holds, skip } from '../../support/chromium.js'
import { dumpsOf } from '../dumps/dumps.js'
import type { Site } from '../dumps/examples.js'
import type { Stored } from '../dumps/page-storage.js'
import { startExample } from './example.js'
import {
  addFriend,
  answer,
  enter,
  follow,
  identityOf,
  join,
  post,
  press,
  pressAt,
  says,
  shows,
  unfold,
  visit
} from './friends.js'
import { memberIn } from './friends-pub.js'
import { opened, picture } from './opened.js'

const [carol, bob] = ['Carol The new soup place is good. ♥ 0', 'Bob Who comes to lunch today. ♥ ']

/** Opens the demo, in which even a failed request fails the test. */
async function visitDemo(t: Test, url: string, stored?: Stored): Promise<Page> {
  const page = await opened(t, url, stored)
  page.on('dialog', (dialog) => void dialog.accept())
  return page
}

/** Connects a new person in Node, who gets all that the pub has. */
async function reader(t: Test, url: string): Promise<{ id: string; store: Store }> {
  const keys = await createKeys()
  const { host, hash } = new URL(url)
  if (hash !== '') await memberIn(url, keys).json('/club/me')
  const connect = `ws://${host}/gossip`
  const node = createNode({ signed: await signed({ keys, follow: 'all' }), net: 'friends', connect })
  t.teardown(() => node.close())
  await node.ready()
  return { id: keys.id, store: node.store }
}

/** Returns all changes that the pub sends to a new peer, as text. */
async function sentBy(t: Test, url: string): Promise<string> {
  const { store } = await reader(t, url)
  const collect = (done: (error: unknown, all: unknown[]) => void): void =>
    pull(store.changes({ live: false }), pull.collect(done))
  return JSON.stringify(await promisify(collect)())
}

test('shows friends of friends, keeps its key, and refuses the posts that the pub forges', { skip }, async (t) => {
  const { url } = await startExample(t, 'friends')
  const ann = await visitDemo(t, url)
  await shows(ann, carol, `${bob}1`)
  await press(ann, '♥ 1')
  await post(ann, '<b>Me</b>')
  const own = 'Ann <b>Me</b> ♥ 0'
  await shows(ann, own, carol, `${bob}2`)
  const identity = await identityOf(ann)
  await says(ann, 'Up to date')
  await ann.reload()
  await shows(ann, own, carol, `${bob}2`)
  t.equal(await identityOf(ann), identity, 'the browser has kept the key')

  await ann.getByRole('switch').check()
  await says(ann, 'This page refused')
  await shows(ann, own, carol, `${bob}2`)
  await picture(ann, 'friends')
  await ann.getByRole('switch').uncheck()
  const lunch = 'Bob Lunch is at [\\d:]+. ♥ 0'
  await shows(ann, lunch, own, carol, `${bob}2`)

  const dave = 'Dave I only know Carol here. ♥ 0'
  await pressAt(ann, 'friend of a friend', 'Follow')
  await shows(ann, lunch, own, dave, carol, `${bob}3`)
  await pressAt(ann, 'Bob', 'Unfollow')
  await shows(ann, own, dave, carol)
  await says(ann, 'of 1 person out of your reach')
  await pressAt(ann, 'Dave', 'Block')
  await shows(ann, own, carol)
  await pressAt(ann, 'blocked', 'Unblock')
  await shows(ann, own, dave, carol)

  const { id, store } = await reader(t, url)
  for (let i = 0; i < 48; i += 1) records(store, 'posts/').insert({ text: 'more' })
  records(store, 'posts/').insert({ text: 'invalid', at: 1e300 })
  store.register(`${id}/name`).write({ not: 'a name' })
  for (let i = 0; i < 501; i += 1) store.set(`${id}/friends`).add((await createKeys()).id)
  await addFriend(ann, ` ${id} `)
  await shows(ann, `(@.{8} more ♥ 0;){48}${own}`, '[^;]*')
  await says(ann, 'reachMax')
  await press(ann, 'Show older')
  await shows(ann, '.*', carol)
  await press(ann, 'Free space')
  await holds(ann, `document.querySelector('#strays').hidden && document.querySelector('#warning').hidden`)
})

test('serves a club: invitation, threads, edits, two tabs offline, and deletions that leave no text', { skip }, async (t) => {
  const first = await startExample(t, 'friends', ['--club', '0'])
  const { origin, port } = new URL(first.url)
  const ann = await join(t, first.url, 'Ann')
  const zoe = await visit(t, origin)
  await says(zoe, 'needs a valid invitation')
  await follow(zoe, `${first.url}.`)
  await enter(zoe, 'Zoe')
  const zoesIdentity = await identityOf(zoe)
  await post(ann, 'Call 555 0100 #oldtag')
  await post(ann, 'A mistake')
  // A post that arrives during a click would move the button.
  await shows(zoe, 'Ann A mistake ♥ 0', 'Ann Call [^;]*')
  await answer(zoe, 'Call 555', 'Reply', 'I will come')
  await pressAt(zoe, 'I will come', '♥')
  await pressAt(ann, 'I will come', '♥')
  await pressAt(zoe, 'Call 555', '♥')
  await shows(zoe, '.*', '>Zoe I will come ♥ 2') // Ann's like is sent, and so stored.
  await ann.reload()
  await answer(ann, 'Call 555', 'Edit', 'Soup at noon? #Lunch')
  const thread = ['Ann Soup at noon. #Lunch ♥ 1', '>Zoe I will come ♥ 2']
  await shows(zoe, 'Ann A mistake ♥ 0', ...thread)
  await zoe.getByRole('link', { name: '#Lunch' }).click()
  await shows(zoe, ...thread)
  await zoe.getByRole('link', { name: 'Back to the feed' }).click()
  await picture(ann, 'friends-club')
  await ann.setViewportSize({ width: 360, height: 740 })
  for (const place of ['People', 'You', 'Feed']) {
    await ann.getByRole('link', { name: place, exact: true }).click()
    await holds(ann, `document.body.dataset.page === '${place.toLowerCase()}'`)
    t.equal(await ann.evaluate('document.documentElement.scrollWidth'), 360, `${place} fits a phone`)
    await picture(ann, `friends-phone-${place.toLowerCase()}`)
  }
  await pressAt(ann, 'A mistake', 'Delete')
  await shows(zoe, ...thread)
  const sent = await sentBy(t, first.url)
  t.match(sent, /Soup at noon/, 'the pub sends the edit')
  t.doesNotMatch(sent, /555 0100|oldtag|A mistake/, 'the pub sends no old text')

  await says(ann, 'Up to date')
  await ann.evaluate('navigator.serviceWorker.ready')
  await zoe.goto('about:blank')
  await first.stop()
  await says(ann, 'Offline. Nothing waits')
  const second = await ann.context().newPage()
  await second.goto(origin)
  await post(second, 'From the second tab')
  await says(second, 'Offline. Your changes will be sent later')
  await says(ann, 'Open in another tab')
  await ann.locator('#status').click()
  await shows(ann, 'Ann From the second tab ♥ 0', ...thread)
  await second.close()

  const identity = await identityOf(ann)
  await ann.getByRole('link', { name: 'You', exact: true }).click()
  await unfold(ann)
  await press(ann, 'Delete my account')
  await says(ann, 'Deleting your account')
  await ann.goto('about:blank')
  const again = await startExample(t, 'friends', ['--club', port])
  t.equal(again.url, first.url, 'the invitation lasts')
  t.match(await sentBy(t, again.url), /Soup at noon/, 'the pub has stored the posts')
  await ann.goto(origin)
  await says(ann, 'Your account is deleted')
  const left = await sentBy(t, again.url)
  t.doesNotMatch(left, /Soup at noon|#Lunch|second tab|"Ann"/, 'the pub has nothing of the deleted account')
  t.deepEqual(await ann.evaluate('indexedDB.databases().then((all) => all.map(({ name }) => name))'), ['keys'])
  await zoe.goto(`${origin}/#by=${encodeURIComponent(zoesIdentity)}`)
  await shows(zoe, 'Zoe I will come ♥ 1')
  await Promise.all([ann.waitForEvent('load'), ann.getByRole('link', { name: 'Start a new one' }).click()])
  await says(ann, 'New here, or already a member?')
  t.equal(await zoe.locator('#people li', { hasText: identity.slice(0, 7) }).count(), 0, 'the deleted account has left the list')
  t.notEqual(await identityOf(ann), identity)
})

for (const [version, dump] of dumpsOf<Site<'ann'>>('example-demo')) {
  test(`shows the posts, likes and follows that the page of ${version} has stored, and sends the unsent`, { skip }, async (t) => {
    const { url } = await startExample(t, 'friends')
    const ann = await visitDemo(t, url, dump.ann)
    for (let count = 0; count < 2; count += 1) {
      if (count > 0) await ann.reload()
      // The demo's posts have fixed dates, which are later than the dump.
      await shows(ann, 'Dave [^;]*', carol, `${bob}2`, 'Ann Unsent ♥ 1')
      await says(ann, 'Up to date')
      t.equal(await ann.locator('#problem').textContent(), '')
    }
    t.match(await sentBy(t, url), /Unsent/, 'the pub has got the unsent post')
    await pressAt(ann, 'Unsent', 'Delete')
    await shows(ann, 'Dave [^;]*', carol, `${bob}2`)
    await says(ann, 'Up to date')
    t.doesNotMatch(await sentBy(t, url), /Unsent/, 'a deletion takes the old text back')
  })
}
