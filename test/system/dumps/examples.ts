/**
 * Writes the dumps of example/friends and example/groups: the server's folder, and the members' pages.
 */
import type { Page } from 'playwright-core'
import type { Test } from 'tape'
import { writesEnd } from '../../support/chromium.js'
import { scratchFolder } from '../../support/scratch.js'
import { startExample } from '../page/example.js'
import { enter, identityOf, landscape, operate, post, saveAccount, says } from '../page/friends.js'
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

const club: Writer<Club> = async (t, source) => {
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

async function member(t: Test, name: string, link: string): Promise<Page> {
  const page = await oldPageAt(t, link)
  await groups.enter(page, 'Your name', name)
  return page
}

const sharedGroup: Writer<Site<'ann' | 'bob'>> = async (t, source) => {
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

export const exampleWriters = { club, 'example-group': sharedGroup }
