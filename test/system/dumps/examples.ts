/**
 * Writes the dumps of example/friends and example/groups: the server's folder, and the members' pages.
 */
import type { Page } from 'playwright-core'
import type { Test } from 'tape'
import { holds, writesEnd } from '../../support/chromium.js'
import { scratchFolder } from '../../support/scratch.js'
import { startExample } from '../page/example.js'
import { enter, identityOf, landscape, operate, post, press, saveAccount, says } from '../page/friends.js'
import * as groups from '../page/groups-example.js'
import { dumpFolder, type Folder, type Writer } from './dumps.js'
import { oldPageAt } from './old-page.js'
import { dumpPage, type Stored } from './page-storage.js'

/** A server's folder, the part of an invitation from `#` on, and the pages of these members. */
export type Site<Member extends string> = { data: Folder; invitation: string } & Record<Member, Stored>

export type FirstClub = Site<'ann' | 'bob'> & { identity: string }
export type SecondClub = Site<'ann'> & { identity: string; account: string }
export type Club = SecondClub & Site<'removed' | 'undecided'> & { members: string }

const hashOf = (link: string): string => new URL(link).hash
const photoOf = (page: Page, hue: number) => landscape(page, hue, 60, 40)

/** The file `spare` only reserves space, with megabytes of random bytes. */
function dumpClub(folder: string): Folder {
  const { spare, ...files } = dumpFolder(folder)
  return typeof spare === 'string' ? { ...files, spare: 'x'.repeat(spare.length) } : files
}

async function leave(page: Page): Promise<Stored> {
  await writesEnd(page)
  return dumpPage(page)
}

async function join(t: Test, url: string, name: string): Promise<Page> {
  const page = await oldPageAt(t, url)
  await enter(page, name)
  return page
}

/** The pages of 0.8.0 and 0.9.0 join without asking. */
async function joinUnasked(t: Test, url: string, name: string): Promise<Page> {
  const page = await oldPageAt(t, url)
  await says(page, 'Up to date')
  await page.getByLabel('Your name').fill(name)
  await page.keyboard.press('Enter')
  await holds(page, `document.querySelector('#nameless').hidden`)
  await says(page, 'Up to date')
  return page
}

const demo: Writer<Site<'ann'>> = {
  since: '0.6.0',
  until: '0.7.0',
  async write(t, source) {
    const old = await startExample(t, 'friends', '0', source)
    const ann = await oldPageAt(t, old.url)
    await says(ann, 'The new soup place')
    await press(ann, 'Follow')
    await says(ann, 'I only know Carol')
    await old.stop()
    await post(ann, 'Unsent')
    await ann.locator('#posts li', { hasText: 'Unsent' }).getByRole('button').click()
    await says(ann, 'Unsent\n♥ 1')
    return { data: {}, invitation: '', ann: await leave(ann) }
  }
}

const firstClub: Writer<FirstClub> = {
  since: '0.8.0',
  until: '0.8.0',
  async write(t, source) {
    const old = await startExample(t, 'friends', ['--club', '0'], source)
    const [ann, bob] = [await joinUnasked(t, old.url, 'Ann'), await joinUnasked(t, old.url, 'Bob')]
    const identity = await identityOf(ann)
    await post(bob, 'Never back')
    await says(bob, 'Up to date')
    await old.stop()
    await post(ann, 'Unsent')
    const data = dumpFolder(`${old.folder}/data`)
    return { data, invitation: hashOf(old.url), identity, ann: await leave(ann), bob: await leave(bob) }
  }
}

const secondClub: Writer<SecondClub> = {
  since: '0.9.0',
  until: '0.9.0',
  async write(t, source) {
    const data = scratchFolder()
    const old = await startExample(t, 'friends', ['--club', '0', '--data', data], source)
    const ann = await joinUnasked(t, old.url, 'Ann')
    const identity = await identityOf(ann)
    await post(ann, 'With a photo', await photoOf(ann, 200))
    await says(ann, 'Up to date')
    const account = String(await saveAccount(ann))
    await old.stop()
    await post(ann, 'Unsent')
    return { data: dumpClub(data), invitation: hashOf(old.url), identity, account, ann: await leave(ann) }
  }
}

const club: Writer<Club> = {
  since: '0.10.0',
  async write(t, source) {
    const data = scratchFolder()
    const old = await startExample(t, 'friends', ['--club', '0', '--data', data], source)
    const [ann, bob] = [await join(t, old.url, 'Ann'), await join(t, old.url, 'Bob')]
    const identity = await identityOf(ann)
    await post(ann, 'With a photo', await photoOf(ann, 200))
    await says(ann, 'Up to date')
    const account = String(await saveAccount(ann))
    await operate(old.folder, 'remove', 'Bob', '--data', data)
    const link = (await operate(old.folder, 'invitation', '--data', data)).trim()
    const members = await operate(old.folder, 'members', '--long', '--data', data)
    const undecided = await oldPageAt(t, link)
    await says(undecided, 'New here')
    await old.stop()
    await post(ann, 'Unsent', await photoOf(ann, 90))
    const pages = { ann: await leave(ann), removed: await leave(bob), undecided: await leave(undecided) }
    return { data: dumpClub(data), invitation: hashOf(link), identity, account, members, ...pages }
  }
}

async function member(t: Test, name: string, link: string): Promise<Page> {
  const page = await oldPageAt(t, link)
  await groups.enter(page, 'Your name', name)
  return page
}

/** Ann has moved a group away from Eve. */
const movedGroup: Writer<Site<'ann' | 'eve'>> = {
  since: '0.5.0',
  until: '0.5.0',
  async write(t, source) {
    const { title, milk, unsent } = groups.texts
    const old = await startExample(t, 'groups', '0', source)
    const ann = await member(t, 'Ann Smith', old.url)
    await groups.enter(ann, 'New group', title)
    await groups.enter(ann, 'New item', milk)
    const eve = await member(t, 'Eve Brown', await groups.linkOf(ann))
    await groups.lists(eve, milk)
    await groups.press(ann, 'Remove a member')
    await groups.press(ann, 'Make a new link')
    await groups.says(ann, 'The group has moved')
    const invitation = hashOf(await groups.linkOf(ann))
    await old.stop()
    await groups.says(ann, 'Offline')
    await groups.enter(ann, 'New item', unsent)
    await groups.lists(ann, milk, unsent)
    return { data: dumpFolder(`${old.folder}/data`), invitation, ann: await leave(ann), eve: await leave(eve) }
  }
}

const sharedGroup: Writer<Site<'ann' | 'bob'>> = {
  since: '0.6.0',
  async write(t, source) {
    const { title, milk, hello, unsent } = groups.texts
    const old = await startExample(t, 'groups', '0', source)
    const ann = await member(t, 'Ann Smith', old.url)
    await groups.enter(ann, 'New group', title)
    await groups.enter(ann, 'New item', milk)
    await groups.enter(ann, 'Message', hello)
    const link = await groups.linkOf(ann)
    const bob = await member(t, 'Bob Jones', link)
    await groups.says(bob, hello)
    await old.stop()
    await groups.enter(bob, 'New item', unsent)
    await groups.lists(bob, milk, unsent)
    return { data: dumpFolder(`${old.folder}/data`), invitation: hashOf(link), ann: await leave(ann), bob: await leave(bob) }
  }
}

export const exampleWriters = {
  'example-demo': demo,
  'first-club': firstClub,
  'second-club': secondClub,
  club,
  'example-moved-group': movedGroup,
  'example-group': sharedGroup
}
