/**
 * Tests example/groups in a headless Chromium, with three profiles and a pub that is killed.
 * `npm start` runs a copy of it with the packed package.
 */
import { createDecipheriv, createHash, hkdfSync } from 'node:crypto'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { createPub } from '../../../addons/entries/pub.js'
import { createGroups } from '../../../addons/entries/groups.js'
import { records } from '../../../addons/entries/records.js'
import { writesEnd } from '../../support/chromium.js'
import { deadlineMs, until } from '../../support/deadline.js'
import { dumpOf, dumpsOf, restoreFolder } from '../dumps/dumps.js'
import type { Site } from '../dumps/examples.js'
import { installed, startExample, type Example } from './example.js'
import { enter, linkOf, lists, pictures, press, says, skip, texts } from './groups-example.js'
import { expectOutage, opened, picture } from './opened.js'

const secretOf = (link: string): string => /secret1-[\w-]+/.exec(link)?.[0] ?? ''

/** Opens the page in a new profile, and adds its frames and requests to `traffic`. */
async function person(t: Test, name: string, link: string, traffic: string[]): Promise<Page> {
  const page = await opened(t, new URL(link).origin)
  await page.goto('about:blank')
  page.on(
    'request',
    (request) => traffic.push(JSON.stringify([request.url().split('#')[0], request.headers(), request.postData()]))
  )
  page.on('websocket', (socket) => {
    socket.on('framesent', ({ payload }) => traffic.push(String(payload)))
    socket.on('framereceived', ({ payload }) => traffic.push(String(payload)))
  })
  await page.goto(link)
  await enter(page, 'Your name', name)
  await page.evaluate('navigator.serviceWorker.ready')
  return page
}

function diskOf(folder: string): string {
  const files = readdirSync(join(folder, 'data'), { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
  return files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8')).join('\n')
}

/** Waits until the panel "What the pub holds" shows the box of a text. It decrypts as spec/private-groups.md says. */
function boxOf(page: Page, link: string, text: string): Promise<string> {
  const bytes = Buffer.from(secretOf(link).slice('secret1-'.length, -6), 'base64url')
  const key = Buffer.from(hkdfSync('sha256', bytes, '', 'pull-gossip private 1 boxes', 32))
  const hasText = (box: string): boolean => {
    const sealed = Buffer.from(box, 'base64')
    return createDecipheriv('aes-256-gcm', key, sealed.subarray(0, 12)).update(sealed.subarray(12, -16)).includes(text)
  }
  const shown = page.locator('td:last-child')
  return until(`the panel showed the box of "${text}"`, async () => (await shown.allTextContents()).find(hasText) ?? null)
}

/** Begins and ends with the items `milk` and `markup`. */
async function editTogether(t: Test, ann: Page, bob: Page): Promise<void> {
  const { milk, markup } = texts
  const item = (page: Page, place: number) => page.getByRole('textbox', { name: `Item ${place}` })
  await item(ann, 1).press('Home')
  await ann.keyboard.type('cold ')
  await bob.getByRole('checkbox', { name: `cold ${milk}` }).check()
  await press(bob, `Move down cold ${milk}`)
  await item(ann, 1).getByText(markup).waitFor()
  await ann.getByRole('checkbox', { checked: true }).waitFor()
  await ann.keyboard.type('fresh ')
  t.equal(await item(ann, 2).inputValue(), `cold fresh ${milk}`, 'the caret stays while another member ticks and moves the row')
  await item(ann, 2).fill(milk)
  await press(bob, `Move up ${milk}`)
  await item(ann, 1).getByText(milk).waitFor()

  await bob.reload()
  await bob.getByRole('textbox', { name: 'Message' }).fill('I do')
  await says(ann, 'Bob Jones is typing')
  const online = await ann.getByRole('list', { name: 'Online' }).getByRole('listitem').allTextContents()
  t.deepEqual(online, ['Bob Jones is typing…', 'Eve Brown'])
}

test('invites, works while the pub is dead, removes a member, and shows the pub no text', { skip }, async (t) => {
  const { title, milk, markup, hello, offline, unsent, news } = texts
  const traffic: string[] = []
  const first = await startExample(t, 'groups')
  const ann = await person(t, 'Ann Smith', first.url, traffic)
  await enter(ann, 'New group', 'Chess club')
  await ann.getByRole('heading', { name: 'Chess club' }).waitFor()
  await enter(ann, 'New item', 'a clock')
  await enter(ann, 'New group', title)
  await ann.getByRole('heading', { name: title }).waitFor()
  for (const item of [milk, markup, 'old cheese']) await enter(ann, 'New item', item)
  await enter(ann, 'Message', hello)
  const link = await linkOf(ann)
  // Nothing overwrites a message, so its box stays when the pub compacts the room's journal, which it may do in this test.
  const box = await boxOf(ann, link, hello)

  const bob = await person(t, 'Bob Jones', link, traffic)
  const eve = await person(t, 'Eve Brown', link, traffic)
  await press(bob, 'Delete old cheese')
  await enter(bob, 'Message', markup)
  for (const page of [ann, bob, eve]) await lists(page, milk, markup)
  t.equal(bob.url(), `${first.url}/`, 'the secret has left the address bar')
  await says(eve, hello)
  await ann.getByRole('log').getByText(markup).waitFor()
  await says(ann, /Boxes: [1-9]/)
  await editTogether(t, ann, bob)
  t.ok(await pictures(ann, 'groups'), 'the page fits 360 px')

  expectOutage(ann, bob, eve)
  await first.stop('SIGKILL')
  const disks = [diskOf(first.folder)]
  for (const [page, item] of [[eve, offline], [bob, unsent]] as const) {
    await says(page, 'Offline')
    await enter(page, 'New item', item)
    await writesEnd(page)
    await page.reload()
    await lists(page, milk, markup, item)
    await says(page, 'Offline')
  }
  // Bob stays away until the group has moved.
  await bob.goto('about:blank')
  const second = await startExample(t, 'groups', new URL(first.url).port)
  for (const page of [ann, eve]) await page.evaluate(`dispatchEvent(new Event('online'))`)
  for (const page of [ann, eve]) await lists(page, milk, markup, offline)
  await says(eve, 'In sync')

  await ann.getByRole('textbox', { name: 'Message' }).fill('a draft')
  await press(ann, 'Remove a member')
  await press(ann, 'Make a new link')
  await says(ann, 'The group has a new link')
  await press(ann, 'OK')
  t.equal(await ann.getByRole('textbox', { name: 'Message' }).inputValue(), 'a draft', 'a draft outlasts the move')
  const newLink = await linkOf(ann)
  await enter(ann, 'New item', news)
  await bob.goto(first.url)
  await says(bob, 'This group is gone')
  await says(eve, 'This group is gone')
  t.ok(await eve.getByRole('textbox', { name: 'New item' }).isDisabled(), 'a gone group is read-only')
  t.ok(await pictures(eve, 'groups-gone'), 'also when the group is gone')

  const tab = await bob.context().newPage()
  await tab.goto(newLink)
  await says(tab, `Move “${title}”`)
  t.ok(await pictures(tab, 'groups-move'), 'also with a dialog')
  await press(tab, 'Move')
  for (const page of [ann, tab, bob]) await lists(page, milk, markup, offline, unsent, news)
  await press(tab, 'Log out')
  await tab.getByRole('dialog').getByRole('button', { name: 'Log out' }).click()
  for (const page of [tab, bob]) await says(page, 'Welcome')

  await eve.goto(link)
  await says(eve, 'The link is old')
  await press(eve, 'OK')
  await lists(eve, milk, markup, offline)
  await press(eve, 'Leave')
  await eve.getByRole('dialog').getByRole('button', { name: 'Leave' }).click()
  await says(eve, 'A group has moved without this device')
  t.ok(await pictures(eve, 'groups-last-copy'), 'also with the question about a last copy')
  await press(eve, 'Destroy')
  await says(eve, 'Hello, Eve Brown')
  await eve.goto(newLink.slice(0, -9))
  await says(eve, 'not a whole link')
  await press(ann, 'Free space')
  await press(ann, 'Make a new link')
  await says(ann, 'The group has a new link')
  await press(ann, 'OK')
  await lists(ann, milk, markup, offline, unsent, news)
  await press(ann, 'Chess club')
  await lists(ann, 'a clock')
  await says(ann, 'In sync')

  await second.stop('SIGTERM')
  await says(ann, 'Offline')
  await press(ann, 'Log out')
  await ann.getByRole('dialog').getByRole('button', { name: 'Log out' }).click()
  await says(ann, 'The server does not answer')
  t.ok(await pictures(ann, 'groups-offline-logout'), 'also with the question of an offline logout')
  await press(ann, 'Destroy')
  await says(ann, 'Welcome')

  disks.push(diskOf(second.folder))
  const hidden = [...Object.values(texts), 'Ann Smith', 'message/0', '~transient', secretOf(link), secretOf(newLink)]
  const seen = { disk: disks.join(), log: first.log() + second.log(), traffic: traffic.join() }
  for (const [place, bytes] of Object.entries(seen))
    t.deepEqual(hidden.filter((text) => bytes.includes(text)), [], `${place}: none`)
  t.ok(seen.disk.includes(box), "the search does find a message's box on the disk")
  t.ok(seen.traffic.includes(box), 'and in the traffic')
  t.doesNotMatch(seen.log, /warning|error/i, 'the pub has not complained')
})

test('draws the progress when a newcomer joins a long chat', { skip }, async (t) => {
  const { url, folder } = await startExample(t, 'groups')
  const ann = await createGroups({
    folder: join(folder, 'ann'),
    connect: `${url.replace('http', 'ws')}/rooms?key=ann`,
    linkBase: url
  })
  t.teardown(() => ann.close())
  const id = await ann.create()
  const store = await ann.open(id)
  for (let i = 1_000; i < 9_000; i += 1) records(store, 'message/').insert({ by: 'Ann', text: `Message ${i}` })
  await ann.ready(id, { timeoutMs: deadlineMs })
  const bob = await opened(t, url)
  await bob.setViewportSize({ width: 360, height: 740 })
  await enter(bob, 'Your name', 'Bob')
  // On a fast machine the bar is gone before a poll sees it.
  await bob.evaluate(`texts = new Set(); new MutationObserver(() => texts.add(document.querySelector('.progress')?.textContent))
    .observe(document.body, { subtree: true, childList: true, characterData: true })`)
  await bob.goto(ann.list.value[0]?.link ?? '')
  await says(bob, /Message \d/)
  await picture(bob, 'groups-progress-360')
  await says(bob, 'Message 8999')
  await bob.getByRole('progressbar').waitFor({ state: 'detached' })
  t.match(String(await bob.evaluate('[...texts].join()')), /Fetching [1-9][\d,]* of 8,00\d changes/, 'the bar has advanced')
  await press(bob, 'Show earlier')
  await says(bob, 'Message 8900')
  t.equal(await bob.getByRole('log').getByRole('listitem').count(), 100)
})

test('copies a group when the pub has lost it, and its owner stays away', { skip }, async (t) => {
  const { title, milk, unsent } = texts
  const first = await startExample(t, 'groups')
  const ann = await person(t, 'Ann Smith', first.url, [])
  await enter(ann, 'New group', title)
  await enter(ann, 'New item', milk)
  const bob = await person(t, 'Bob Jones', await linkOf(ann), [])
  await lists(bob, milk)
  await ann.goto('about:blank')
  expectOutage(bob)
  await first.stop()
  await enter(bob, 'New item', unsent)
  rmSync(join(first.folder, 'data'), { recursive: true })

  await startExample(t, 'groups', new URL(first.url).port)
  await bob.evaluate(`dispatchEvent(new Event('online'))`)
  await says(bob, 'This group is waiting.')
  t.ok(await pictures(bob, 'groups-stranded'), 'the page fits 360 px')
  await press(bob, 'Continue in a copy')
  await press(bob, 'Make a copy')
  await bob.getByRole('alert').waitFor({ state: 'detached' })
  await lists(await person(t, 'Eve Brown', await linkOf(bob), []), milk, unsent)
})

test('warns when deleted items fill a group, and goes on after a renewal', { skip }, async (t) => {
  const { title, milk, news } = texts
  const stopped = await createPub({ host: 'pub', journal: join(installed('groups'), 'data') })
  await stopped.setQuota(createHash('sha256').update('thrifty').digest('hex').slice(0, 32), { bytesMax: 80_000 })
  await stopped.close()
  const { url } = await startExample(t, 'groups')
  const ann = await person(t, 'Ann Smith', url, [])
  await ann.evaluate(`localStorage.setItem('key', 'thrifty')`)
  await ann.reload()
  await enter(ann, 'New group', title)
  await enter(ann, 'New item', milk)
  const bob = await person(t, 'Bob Jones', await linkOf(ann), [])
  const churnUntil = async (text: RegExp): Promise<void> => {
    for (let i = 0; await bob.getByText(text).count() === 0; i += 1) {
      if (i === 200) throw new Error(`the page never says ${text}`)
      await enter(bob, 'New item', 'old cheese')
      await press(bob, 'Delete old cheese')
    }
  }
  await churnUntil(/This group is \d+ % full/)
  await says(ann, /This group is \d+ % full/)
  t.ok(await pictures(ann, 'groups-filling'), 'the page fits 360 px')
  await churnUntil(/This group is full/)
  await bob.getByRole('button', { name: 'Continue in a copy' }).waitFor()

  await press(ann, 'Free space now')
  await press(ann, 'Make a new link')
  await press(ann, 'OK')
  await ann.getByRole('alert').waitFor({ state: 'detached' })
  await bob.goto(await linkOf(ann))
  await bob.getByText(/This group is/).waitFor({ state: 'detached' })
  await enter(bob, 'New item', news)
  await ann.getByRole('checkbox', { name: news }).waitFor()
  await bob.getByRole('checkbox', { name: milk }).waitFor()
  await picture(ann, 'groups-renewed')
})

/** Starts today's example with the folder of a dump. */
function restore(t: Test, dump: Site<never>): Promise<Example> {
  const data = join(installed('groups'), 'data')
  rmSync(data, { recursive: true, force: true })
  restoreFolder(dump.data, data)
  return startExample(t, 'groups')
}

test('opens all that the page and the pub of 0.5.0 have stored', { skip }, async (t) => {
  const { milk, unsent } = texts
  const dump = dumpOf<Site<'ann' | 'eve'>>('0.5.0', 'example-moved-group')
  const today = await restore(t, dump)
  const { origin } = new URL(today.url)
  const [ann, eve] = [await opened(t, origin, dump.ann), await opened(t, origin, dump.eve)]
  await says(eve, 'This group is gone.')
  await lists(eve, milk)
  const bob = await person(t, 'Bob Jones', `${origin}/${dump.invitation}`, [])
  for (const page of [ann, bob]) await lists(page, milk, unsent)
  await press(ann, 'Become the owner')
  await press(ann, 'Remove a member')
  await press(ann, 'Make a new link')
  await says(ann, 'The group has a new link')
  await says(bob, 'This group is gone.')
  t.doesNotMatch(today.log(), /warning|error/i, 'the pub has not complained')
})

for (const [version, dump] of dumpsOf<Site<'ann' | 'bob'>>('example-group')) {
  test(`opens the lists and chats of ${version}, and copies a group that is gone`, { skip }, async (t) => {
    const { milk, hello, unsent, news } = texts
    const today = await restore(t, dump)
    const { origin } = new URL(today.url)
    const [ann, bob] = [await opened(t, origin, dump.ann), await opened(t, origin, dump.bob)]
    await ann.getByRole('checkbox', { name: unsent }).check()
    await enter(ann, 'Message', news)
    await says(bob, news)
    await press(ann, 'Remove a member')
    await press(ann, 'Make a new link')
    await press(bob, 'Continue in a copy')
    await press(bob, 'Make a copy')
    const eve = await person(t, 'Eve Brown', await linkOf(bob), [])
    await eve.getByRole('checkbox', { name: unsent, checked: true }).waitFor()
    await lists(eve, milk, unsent)
    for (const text of [hello, news]) await says(eve, text)
    t.deepEqual(await eve.getByRole('log').locator('bdi').allTextContents(), [hello, news])
    t.doesNotMatch(today.log(), /warning|error/i, 'the pub has not complained')
  })
}
