/**
 * Plays a month of a club with example/friends, and opens the clubs of each release, in a headless Chromium.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { holds, skip } from '../../support/chromium.js'
import { eventually } from '../../support/deadline.js'
import { scratchFolder } from '../../support/scratch.js'
import { dumpOf, dumpsOf, restoreFolder } from '../dumps/dumps.js'
import type { Club, FirstClub, SecondClub, Site } from '../dumps/examples.js'
import { startExample, type Example } from './example.js'
import {
  answer,
  enter,
  follow,
  identityOf,
  join,
  landscape,
  operate,
  photosIn,
  post,
  press,
  pressAt,
  saveAccount,
  says
} from './friends.js'
import { shows, showsPhotos, unfold, visit, type File } from './friends.js'
import { picture } from './opened.js'

const scratch = scratchFolder()

/** Leaves the app, like a device that is switched off. Returns a function that opens it again. */
async function leave(page: Page): Promise<() => Promise<unknown>> {
  const { origin } = new URL(page.url())
  await page.goto('about:blank')
  return () => page.goto(origin)
}

const keepsPhotos = (page: Page, count: number): Promise<void> =>
  holds(
    page,
    `caches.keys().then((names) => caches.open(names.find((name) => name.startsWith('photos'))))
    .then((cache) => cache.keys()).then(({ length }) => length === ${count})`
  )

async function openFile(page: Page, buffer: Buffer): Promise<void> {
  const file = { name: 'account.txt', mimeType: 'text/plain', buffer }
  await Promise.all([page.waitForEvent('load'), page.locator('#account-file').setInputFiles(file)])
}

/** Puts a segment like a camera's at the start of a JPEG. */
function withPosition({ buffer, ...file }: File): File {
  const segment = Buffer.from('\xff\xe1\x00\x12Exif\0\0GPS 48N11E', 'latin1')
  return { ...file, buffer: Buffer.concat([buffer.subarray(0, 2), segment, buffer.subarray(2)]) }
}

test('keeps a club whole through a month of joins, photos, restores and a removal', { skip }, async (t) => {
  const [data, backup] = [`${scratch}/data`, `${scratch}/backup`]
  let pub = await startExample(t, 'friends', ['--club', '0', '--data', data])
  const { origin, port } = new URL(pub.url)
  const start = (): Promise<Example> => startExample(t, 'friends', ['--club', port, '--data', data])
  const run = (...words: string[]): Promise<string> => operate(pub.folder, ...words, '--data', data)
  const pubHasPhotos = (count: number): Promise<boolean> => eventually(() => photosIn(data).length === count)

  t.comment('Ann starts the club, links her laptop, and Bob joins')
  const phone = await join(t, pub.url, 'Ann')
  for (const hue of [10, 330]) {
    const before = await phone.evaluate(`document.querySelector('#avatar img')?.src`)
    await phone.getByLabel('Change your picture').setInputFiles(await landscape(phone, hue, 400, 400))
    await holds(phone, `![undefined, '${String(before)}'].includes(document.querySelector('#avatar img')?.src)`)
  }
  await post(
    phone,
    'The summit! Route: https://example.org/a_(b)?c#d. <i>#hiking</i>',
    withPosition(await landscape(phone, 200, 3200, 2000))
  )
  await post(phone, 'Wrong picture', await landscape(phone, 100))
  await says(phone, 'Up to date')
  t.equal(photosIn(data).length, 3, 'the pub has two photos and the second avatar once the page is up to date')
  t.notOk(photosIn(data).some((path) => readFileSync(path).includes('GPS')), 'no photo has its position')
  await unfold(phone)
  await press(phone, 'Link another device')
  await says(phone, '#device=')
  const link = await phone.locator('#device-link').innerText()
  const laptop = await visit(t, pub.url)
  await says(laptop, 'New here, or already a member?')
  await laptop.setViewportSize({ width: 360, height: 740 })
  await picture(laptop, 'friends-month-welcome')
  await laptop.setViewportSize({ width: 1240, height: 1000 })
  await laptop.getByLabel('Paste an invitation').fill(`Here you are: ${link}.`)
  await Promise.all([laptop.waitForEvent('load'), press(laptop, 'Open')])
  await showsPhotos(laptop, 2)
  t.match(await run('members'), /^@\S+ Ann\n$/, 'opening the invitation has made no member')
  t.equal(await laptop.locator('#former button').count(), 0, 'and no account to switch to')
  t.deepEqual([await identityOf(laptop), laptop.url()], [await identityOf(phone), `${origin}/`])
  t.equal(await laptop.getByLabel('Your name').inputValue(), 'Ann')
  const bob = await visit(t, link)
  await says(bob, 'This link was already used')
  await follow(bob, pub.url)
  await enter(bob, 'Bob')
  await says(bob, 'Save my account file')
  await showsPhotos(bob, 2)
  t.deepEqual(await bob.evaluate(`[...document.querySelectorAll('article p a')].map(({ href }) => href)`), [
    'https://example.org/a_(b)?c#d'
  ])
  t.equal(await bob.evaluate(`document.querySelectorAll('.photo img')[1].naturalWidth`), 1600, 'a large photo is shrunk')
  await post(bob, 'Buy my boots', await landscape(bob, 50))
  await says(bob, 'Up to date')
  await showsPhotos(laptop, 3)
  await keepsPhotos(laptop, 4)
  cpSync(data, backup, { recursive: true })

  t.comment('After the backup, Ann deletes a post, Bob is removed, and Cara joins')
  const openLaptop = await leave(laptop)
  await pressAt(phone, 'Wrong picture', 'Delete')
  await pubHasPhotos(3)
  const [, invitation = ''] = /is now (\S+)/.exec(await run('remove', 'Bob')) ?? []
  await says(bob, 'You were removed')
  const summit = 'Ann The summit[^;]*'
  await shows(phone, summit)
  await keepsPhotos(phone, 2)
  t.equal(photosIn(data).length, 2, "Bob's photo has left the pub")
  const openBob = await leave(bob)
  const cara = await join(t, invitation, 'Cara')
  await answer(cara, 'The summit', 'Reply', 'May I come next time?')
  await post(cara, 'Sunset at the hut', await landscape(cara, 25), await landscape(cara, 280), await landscape(cara, 350))
  await says(phone, '1 new reply to you and 1 new post')
  await showsPhotos(phone, 4)
  await picture(phone, 'friends-month')
  await phone.setViewportSize({ width: 360, height: 740 })
  for (const place of ['People', 'You', 'Feed']) {
    await phone.getByRole('link', { name: place, exact: true }).click()
    await holds(phone, `document.body.dataset.page === '${place.toLowerCase()}'`)
    t.equal(await phone.evaluate('document.documentElement.scrollWidth'), 360, `${place} fits a phone`)
    await picture(phone, `friends-month-${place.toLowerCase()}`)
  }
  await phone.setViewportSize({ width: 1240, height: 1000 })

  t.comment("The pub dies, and both of Ann's devices post offline")
  await pub.stop('SIGKILL')
  await post(phone, 'From the phone', await landscape(phone, 160))
  await phone.reload()
  await showsPhotos(phone, 5)
  await says(phone, 'Offline. Your changes will be sent later')
  t.ok(await phone.locator('#news').isHidden(), 'what the last visit has shown is no longer new')
  await openLaptop()
  await post(laptop, '', await landscape(laptop, 230))
  const [openPhone, openCara] = [await leave(phone), await leave(cara)]
  await leave(laptop)

  t.comment('The pub is restored. Cara, whom the backup does not know, is the first to return')
  rmSync(data, { recursive: true })
  cpSync(backup, data, { recursive: true })
  pub = await start()
  await openCara()
  await says(cara, 'Up to date')
  await pubHasPhotos(5)
  t.match(await run('members'), /^@\S+ (Ann\n@\S+ Cara|Cara\n@\S+ Ann)\n$/, 'Bob stays removed')
  t.equal(await run('invitation'), `${invitation}\n`, 'the invitation stays replaced')
  await Promise.all([openLaptop(), openPhone(), openBob()])
  const feed = ['Ann  ♥ 0', 'Ann From the phone ♥ 0', 'Cara Sunset[^;]*', summit, '>Cara May I come[^;]*']
  for (const page of [phone, laptop, cara]) {
    await shows(page, ...feed)
    await showsPhotos(page, 6)
    await says(page, 'Up to date')
    await keepsPhotos(page, 7)
  }
  t.equal(photosIn(data).length, 7, 'no deleted photo has come back')
  await says(bob, 'You were removed')

  t.comment('The data folder is lost, with its key')
  await Promise.all([leave(laptop), leave(cara), leave(phone), pub.stop()])
  rmSync(data, { recursive: true })
  pub = await start()
  await openPhone()
  await says(phone, 'needs a valid invitation')
  await follow(phone, pub.url)
  await cara.goto(pub.url)
  await pubHasPhotos(7)
  await says(phone, 'Up to date')
  await says(cara, 'Up to date')

  t.comment('Cara loses her browser data, and opens her account file')
  const saved = String(await saveAccount(cara))
  const identity = await identityOf(cara)
  await (await cara.context().newCDPSession(cara)).send('Storage.clearDataForOrigin', { origin, storageTypes: 'all' })
  await cara.reload()
  await says(cara, 'New here, or already a member?')
  await openFile(cara, Buffer.from(`\ufeff${saved.replaceAll('\n', ' \r\n').replace(/\S{60}/, '$&\r\n> ')}`, 'utf16le'))
  await shows(cara, ...feed)
  await showsPhotos(cara, 6)
  t.equal(await identityOf(cara), identity)

  t.comment('Ann deletes her account on one device')
  await unfold(phone)
  await press(phone, 'Delete my account')
  await says(phone, 'Your account is deleted')
  await pubHasPhotos(3)
  await holds(cara, `document.querySelector('#people li') === null`)
  await openLaptop()
  await says(laptop, 'Your account is deleted')
  t.deepEqual(await laptop.evaluate('caches.keys()'), ['files'])
  t.equal(photosIn(data).length, 3, "only Cara's photos are left")
})

test('says why a picture, an account file, a full quota or a wrong origin is refused', { skip }, async (t) => {
  const data = `${scratch}/refusals`
  const pub = await startExample(t, 'friends', ['--club', '0', '--data', data, '--quota-mb', '1'])
  const ann = await join(t, pub.url, 'Ann')
  ann.removeAllListeners('pageerror') // The page shows the errors that it throws.
  await ann.getByLabel('Your post', { exact: true }).fill('My text')
  const svg = { name: 'a.svg', mimeType: 'image/svg+xml', buffer: Buffer.from('<svg') }
  await ann.getByLabel('Add photos').setInputFiles([await landscape(ann, 0), svg])
  await press(ann, 'Post')
  await says(ann, 'a.svg is not a picture')
  await keepsPhotos(ann, 0)
  await press(ann, 'Remove a.svg')
  await press(ann, 'Post')
  await shows(ann, 'Ann My text ♥ 0')
  for (const [text, problem] of [['Hello', 'not an account file'], [`${'A'.repeat(86)}==.ed25519`, 'file is damaged']] as const) {
    await ann.locator('#account-file').setInputFiles({ ...svg, buffer: Buffer.from(text) })
    await says(ann, problem)
  }

  await says(ann, 'Up to date')
  const [stored = ''] = photosIn(data)
  // The pub heals neither file: one has the right size, and the other has no row.
  writeFileSync(stored, Buffer.alloc(readFileSync(stored).length))
  const filler = stored.slice(0, -32) + '0'.repeat(32)
  writeFileSync(filler, Buffer.alloc(990_000 - Math.max(readFileSync(stored).length, 20_000)))
  await ann.reload() // The pub reads its folder again when a page connects.
  await says(ann, 'Up to date')
  await post(ann, 'One too many', await landscape(ann, 90))
  await says(ann, 'Your 1 MB for photos are used up')
  const bob = await join(t, pub.url, 'Bob')
  await shows(bob, 'Ann One too many ♥ 0', 'Ann My text ♥ 0')
  await bob.locator('.photo').last().scrollIntoViewIfNeeded()
  await bob.waitForResponse((response) => response.url().includes(stored.slice(-32)))
  t.equal(await bob.locator('.photo img[src]').count(), 0, 'a reader does not show other bytes than the post names')
  await pressAt(ann, 'My text', 'Delete')
  await says(ann, 'Up to date')
  await showsPhotos(bob, 1)

  await pub.stop()
  const flags = ['--data', data, '--origin', 'https://club.example.org']
  const { log } = await startExample(t, 'friends', ['--club', new URL(pub.url).port, ...flags])
  await ann.reload()
  await says(ann, '--origin')
  t.ok(await eventually(() => log().includes('--origin')), 'the pub tells its operator too')
})

/** Starts today's pub in the folder of a dump. */
async function restore(t: Test, dump: Site<never>): Promise<{ pub: Example; origin: string; data: string }> {
  const data = restoreFolder(dump.data)
  const pub = await startExample(t, 'friends', ['--club', '0', '--data', data])
  const { origin, hash } = new URL(pub.url)
  t.equal(hash, dump.invitation, 'the invitation lasts')
  return { pub, origin, data }
}

/** Checks that Ann has her posts and photos, both in her page and on a laptop that opens her account file. */
async function checkAnn(t: Test, { url }: Example, dump: SecondClub, photos: number): Promise<void> {
  const [ann, laptop] = [await visit(t, new URL(url).origin, dump.ann), await visit(t, url)]
  await says(laptop, 'New here')
  await openFile(laptop, Buffer.from(dump.account))
  for (const page of [ann, laptop]) {
    await shows(page, 'Ann Unsent ♥ 0', 'Ann With a photo ♥ 0')
    await showsPhotos(page, photos)
    t.equal(await identityOf(page), dump.identity)
  }
}

test('keeps the members and posts of a club of 0.8.0', { skip }, async (t) => {
  const dump = dumpOf<FirstClub>('0.8.0', 'first-club')
  const [{ pub, origin, data }, { identity }] = [await restore(t, dump), dump]
  const ann = await visit(t, origin, dump.ann)
  await post(ann, 'With a photo', await landscape(ann, 200))
  const cara = await join(t, pub.url, 'Cara')
  for (const page of [ann, cara]) await shows(page, 'Ann With a photo ♥ 0', 'Ann Unsent ♥ 0', 'Bob Never back ♥ 0')
  await showsPhotos(cara, 1)
  t.match(await operate(pub.folder, 'members', '--long', '--data', data), /^@\S+ unknown +unconfirmed Bob\n.* member +Ann\n/)
  t.equal(await identityOf(ann), identity)
  await unfold(ann)
  await says(ann, 'cannot leave this browser')

  await unfold(cara)
  await press(cara, 'Link another device')
  await says(cara, '#device=')
  await follow(ann, await cara.locator('#device-link').innerText())
  await holds(ann, `document.querySelector('#name').value === 'Cara'`)
  await unfold(ann)
  await Promise.all([ann.waitForEvent('load'), press(ann, `Switch to ${identity.slice(0, 9)}`)])
  await says(ann, 'Up to date')
  t.equal(await identityOf(ann), identity, 'a key without a backup survives the link of another account')
})

test('keeps the members, photos and account files of a club of 0.9.0', { skip }, async (t) => {
  const dump = dumpOf<SecondClub>('0.9.0', 'second-club')
  await checkAnn(t, (await restore(t, dump)).pub, dump, 1)
})

for (const [version, dump] of dumpsOf<Club>('club')) {
  test(`keeps the joining dates, removals and unsent photos of a club of ${version}`, { skip }, async (t) => {
    const { pub, origin, data } = await restore(t, dump)
    t.equal(photosIn(data).length, 1)
    await says(await visit(t, origin, dump.removed), 'You were removed')
    await says(await visit(t, origin, dump.undecided), 'New here')
    await checkAnn(t, pub, dump, 2)
    t.match(dump.members, /^@\S+ 20\S+Z member +Ann\n$/)
    t.equal(await operate(pub.folder, 'members', '--long', '--data', data), dump.members)
  })
}
