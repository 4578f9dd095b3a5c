/**
 * A moved group loses its pub, while some of the hosts are of 0.6.0.
 */
import { cpSync } from 'node:fs'
import test, { type Test } from 'tape'
import { createPub, type Pub } from '../../lib/entries/pub.js'
import { ignore } from '../../lib/base/pull.js'
import { createGroups, type Groups } from '../../lib/entries/groups.js'
import { roomOf } from '../../lib/entries/private.js'
import { join } from '../admission/town.js'
import { eventually } from '../support/deadline.js'
import { lack } from '../support/lack.js'
import { openRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

type Version = { createPub: typeof createPub; createGroups: typeof createGroups }

const { project, why } = openRelease('0.6.0')
const options = { skip: why !== null && lack(why) }
const today: Version = { createPub, createGroups }

async function released(): Promise<Version> {
  if (project === null) throw new Error(why)
  return {
    ...await project.load<Pick<Version, 'createPub'>>('./pub'),
    ...await project.load<Pick<Version, 'createGroups'>>('./groups')
  }
}

async function pubOf(t: Test, version: Version, more: Partial<Parameters<typeof createPub>[0]> = {}): Promise<Pub> {
  const pub = await version.createPub({ host: 'pub', journal: scratchFolder(), ...more })
  t.teardown(() => pub.close())
  return pub
}

async function deviceOf(t: Test, version: Version, folder = scratchFolder()): Promise<Groups> {
  const groups = await version.createGroups({ folder, confirmMove: () => true })
  t.teardown(() => groups.close())
  return groups.on('error', ignore)
}

function connect(groups: Groups, pub: Pub, owner?: string): void {
  join(groups.createStream({ onEnd: ignore }), pub.createStream({ owner, onEnd: ignore }))
}

/** Resolves with the id and the link of Ann's saved group, which has the item `milk`. */
async function begin(ann: Groups, pub: Pub): Promise<{ id: string; link: string }> {
  connect(ann, pub, 'ann')
  const id = await ann.create()
  const store = await ann.open(id)
  store.set('list').add('milk')
  await ann.ready(id)
  return { id, link: ann.list.value[0]?.link ?? '' }
}

async function itemsAt(groups: Groups, pub: Pub, link: string): Promise<unknown[]> {
  connect(groups, pub)
  const id = await groups.join(link)
  await groups.ready(id)
  return [...(await groups.open(id)).set('list').values()]
}

test('serves a replayed group to a member of 0.6.0, and also when the pub goes back to 0.6.0', options, async (t) => {
  const old = await released()
  const first = await pubOf(t, old)
  const ann = await deviceOf(t, today)
  const bob = await deviceOf(t, old)
  const { id, link } = await begin(ann, first)
  await itemsAt(bob, first, link)
  const between = await ann.move(id)
  const last = await ann.move(id)

  const journal = scratchFolder()
  const empty = await pubOf(t, today, { journal })
  connect(ann, empty, 'ann')
  await ann.ready(id)
  t.deepEqual(await itemsAt(bob, empty, last), ['milk'])
  await empty.close()

  const downgraded = await pubOf(t, old, { journal })
  const cem = await deviceOf(t, today)
  for (const closed of [link, between]) t.match(String(await itemsAt(cem, downgraded, closed).catch(String)), /ERR_LINK/)
  connect(ann, downgraded, 'ann')
  t.deepEqual(await itemsAt(cem, downgraded, await ann.move(id)), ['milk'])
})

test('repeats a move at a restored pub of 0.6.0, and copies at an empty one', options, async (t) => {
  const old = await released()
  const journal = scratchFolder()
  const backup = scratchFolder()
  const first = await pubOf(t, old, { journal })
  const ann = await deviceOf(t, today)
  const { id } = await begin(ann, first)
  await first.close()
  cpSync(journal, backup, { recursive: true })
  connect(ann, await pubOf(t, old, { journal }), 'ann')
  const link = await ann.move(id)

  const restored = await pubOf(t, old, { journal: backup, restored: true })
  connect(ann, restored, 'ann')
  await ann.ready(id)
  const bob = await deviceOf(t, old)
  t.deepEqual(await itemsAt(bob, restored, link), ['milk'])

  const empty = await pubOf(t, old)
  connect(ann, empty, 'ann')
  t.equal(await ann.ready(id).catch((error: Error) => error.cause), 'stranded')
  await ann.ready(await ann.copy(id))
  t.deepEqual(await itemsAt(bob, empty, ann.list.value[1]?.link ?? ''), ['milk'])
})

test('syncs a group again when 0.6.0 has made it read-only for its listed ticket', options, async (t) => {
  const folder = scratchFolder()
  const ann = await deviceOf(t, await released(), folder)
  const { id } = await begin(ann, await pubOf(t, today))
  const link = await ann.move(id)
  const ticket = ann.list.value[0]?.ticket ?? ''
  const room = await roomOf(ticket)
  const listing = await pubOf(t, today, { tickets: (name) => (name === room ? ticket : undefined) })
  connect(ann, listing)
  await eventually(() => ann.list.value[0]?.state === 'gone')
  await ann.close()

  const upgraded = await deviceOf(t, today, folder)
  connect(upgraded, listing)
  await eventually(() => upgraded.list.value[0]?.state === 'saved')
  t.deepEqual(await itemsAt(await deviceOf(t, today), listing, link), ['milk'])
})

test('keeps an owner of 0.6.0 connected when the pub tells it of a reassignment', options, async (t) => {
  const pub = await pubOf(t, today)
  const ann = await deviceOf(t, await released())
  const { id, link } = await begin(ann, pub)
  await pub.reassign(id, 'bob')
  const store = await ann.open(id)
  store.set('list').add('tea')
  await ann.ready(id)
  t.deepEqual(await itemsAt(await deviceOf(t, today), pub, link), ['milk', 'tea'])
})
