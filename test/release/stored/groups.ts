/**
 * Samples of `createGroups` and `createPub`: catalogs, admissions, tokens and links.
 */
import type { Test } from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import * as members from '../../../addons/entries/groups.js'
import { roomOf } from '../../../addons/entries/private.js'
import * as pubs from '../../../addons/entries/pub.js'
import { join } from '../../addons/admission/town.js'
import { eventually } from '../../support/deadline.js'
import { scratchFolder } from '../../support/scratch.js'
import { load, type Sample } from './sample.js'

export type Package = typeof members & typeof pubs
type Stored = Awaited<ReturnType<typeof storeWith>>

export const today: Package = { ...members, ...pubs }
const confirmMove = (): boolean => true
const codeOf = (call: Promise<unknown>): Promise<string> => call.then(() => 'done', ({ code }: { code: string }) => code)
const brief = (all: pubs.Owner[]): unknown => all.map(({ name, hasToken, quota, rooms }) => [name, hasToken, quota, rooms])
const linkOf = (groups: members.Groups, id: string): string => groups.list.value.find((one) => one.id === id)?.link ?? ''

async function add(groups: members.Groups, id: string, item: string): Promise<void> {
  const store = await groups.open(id)
  store.set('list').add(item)
  await store.close()
}

async function listOf(groups: members.Groups, id: string): Promise<string> {
  const store = await groups.open(id)
  const items = store.set('list').values().map(String).sort()
  await store.close()
  return items.join()
}

/** Leaves a saved, an ended, a moved and a never admitted group. Bob has missed the move, and has an unsent write. */
export async function storeWith(old: Package, data: string) {
  const pub = await old.createPub({ host: 'pub', journal: `${data}/pub` })
  const token = await pub.issueToken('ann', { roomsMax: 9 })
  const withdrawn = await pub.issueToken('eve')
  await pub.withdrawToken('eve')
  const ann = await old.createGroups({ folder: `${data}/ann`, token })
  const bob = await old.createGroups({ folder: `${data}/bob` })
  for (const member of [ann, bob]) join(member.createStream(), pub.createStream())
  const ids = { saved: await ann.create(), ended: await ann.create(), moved: await ann.create() }
  for (const id of Object.values(ids)) {
    await add(ann, id, 'first')
    await ann.ready(id)
  }
  await bob.join(linkOf(ann, ids.moved))
  await bob.ready(ids.moved)
  await bob.close()
  await ann.end(ids.ended)
  const link = await ann.move(ids.moved)
  const owners = brief(await pub.owners())
  await pub.close()

  const offline = await ann.create()
  await add(ann, offline, 'unsent')
  await ann.close()
  const away = await old.createGroups({ folder: `${data}/bob` })
  await add(away, ids.moved, 'unsent')
  await away.close()
  return { ...ids, offline, link, token, withdrawn, owners }
}

/** Starts the hosts of `storeWith` again, each with the package that `packageOf` gives it. */
export async function goOn(t: Test, data: string, stored: Stored, packageOf: (host: string) => Package): Promise<void> {
  const { saved, ended, moved, offline, link, token, withdrawn, owners } = stored
  const pub = await packageOf('pub').createPub({ host: 'pub', journal: `${data}/pub` })
  const ann = await packageOf('ann').createGroups({ folder: `${data}/ann`, token })
  const bob = await packageOf('bob').createGroups({ folder: `${data}/bob`, confirmMove })
  const eve = await today.createGroups({ folder: `${data}/eve`, token: withdrawn })
  for (const host of [ann, bob, eve, pub]) t.teardown(() => host.close())
  t.deepEqual(brief(await pub.owners()), owners, 'the pub knows its owners')
  t.deepEqual(ann.list.value.map(({ id }) => id), [saved, ended, moved, offline], 'the device knows its groups')
  t.equal(await listOf(ann, ended), 'first', 'an ended group stays readable')
  t.equal(await codeOf(bob.leave(moved, { timeoutMs: 50 })), 'ERR_UNSENT', 'an unsent write is still guarded')
  // A saved group is refused only because the pub is away.
  const outcome = await ann.leave(saved, { timeoutMs: 50 }).then(() => 'left', ({ message }: Error) => message)
  t.match(outcome, /removed\. The server does not answer/, 'a saved group stays saved')
  await ann.leave(saved, { discard: true })

  for (const member of [ann, bob, eve]) join(member.createStream(), pub.createStream())
  t.equal(await codeOf(eve.ready(await eve.create())), 'ERR_RIGHT', 'a withdrawn token stays withdrawn')
  t.equal(await codeOf(ann.ready(ended)), 'ERR_RIGHT', 'an ended group stays ended')
  await ann.ready(offline)
  t.equal(await bob.join(link), moved, 'the old link of the move works')
  await eventually(async () => await listOf(ann, moved) === 'first,unsent')

  await bob.join(await ann.move(moved))
  await add(bob, moved, 'later')
  await bob.ready(moved)
  const renewed = await ann.renew(moved)
  for (const [id, list] of [[renewed, 'first,later,unsent'], [offline, 'unsent']] as const) {
    await eve.join(linkOf(ann, id))
    await eve.ready(id)
    t.equal(await listOf(eve, id), list, 'a new member gets all')
  }
}

export const groups: Sample<Stored> = {
  name: 'groups',
  since: '0.6.0',
  write: async (project, folder) => storeWith(await load(project, './groups', './pub'), folder),
  check: (t, folder, stored) => goOn(t, folder, stored, () => today)
}

/** The folder of a pub that was started with `restored`, and still waits for the owner of its group. */
export const restoredPub: Sample = {
  name: 'restored-pub',
  since: '0.20.0',
  async write(project, folder) {
    const old = await load<Package>(project, './groups', './pub')
    const pub = await old.createPub({ host: 'pub', journal: `${folder}/pub` })
    const ann = await old.createGroups({ folder: `${folder}/ann`, token: await pub.issueToken('ann') })
    join(ann.createStream(), pub.createStream())
    await ann.ready(await ann.create())
    for (const host of [ann, pub]) await host.close()
    await (await old.createPub({ host: 'pub', journal: `${folder}/pub`, restored: true })).close()
    return null
  },
  async check(t, folder) {
    const pub = await today.createPub({ host: 'pub', journal: `${folder}/pub` })
    t.teardown(() => pub.close())
    t.deepEqual((await pub.owners()).map(({ name, heldRooms }) => [name, heldRooms.length]), [['ann', 1]])
  }
}

/** A pub that has no owners, and serves one group by its ticket. */
async function listingPub(ticket: string): Promise<pubs.Pub> {
  const room = await roomOf(ticket)
  return today.createPub({ host: 'pub', journal: scratchFolder(), tickets: (name) => name === room ? ticket : undefined })
}

function connect(member: members.Groups, pub: pubs.Pub, owner?: string): void {
  join(member.createStream({ onEnd: ignore }), pub.createStream({ owner, onEnd: ignore }))
}

/** A device has wrongly made a moved group read-only, because its new pub only lists the group's ticket. */
export const goneGroup: Sample<{ id: string; link: string; ticket: string }> = {
  name: 'gone-group',
  since: '0.6.0',
  until: '0.6.0',
  async write(project, folder) {
    const ann = await (await load<Package>(project, './groups')).createGroups({ folder, confirmMove })
    const first = await today.createPub({ host: 'pub', journal: scratchFolder() })
    connect(ann.on('error', ignore), first, 'ann')
    const id = await ann.create()
    await add(ann, id, 'milk')
    await ann.ready(id)
    const link = await ann.move(id)
    const ticket = ann.list.value[0]?.ticket ?? ''
    const listing = await listingPub(ticket)
    connect(ann, listing)
    await eventually(() => ann.list.value[0]?.state === 'gone')
    for (const host of [ann, first, listing]) await host.close()
    return { id, link, ticket }
  },
  async check(t, folder, { id, link, ticket }) {
    const ann = await today.createGroups({ folder, confirmMove })
    const [bob, pub] = [await today.createGroups({ folder: scratchFolder() }), await listingPub(ticket)]
    for (const host of [ann, bob, pub]) t.teardown(() => host.close())
    connect(ann.on('error', ignore), pub)
    await eventually(() => ann.list.value[0]?.state === 'saved')
    connect(bob, pub)
    await bob.ready(await bob.join(link))
    t.equal(await listOf(bob, id), 'milk')
  }
}
