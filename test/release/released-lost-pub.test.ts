/**
 * A moved group loses its pub, while some of the hosts run the released version.
 */
import test, { type Test } from 'tape'
import { createPub, type Pub } from '../../addons/entries/pub.js'
import { ignore } from '../../lib/base/pull.js'
import { createGroups, type Groups } from '../../addons/entries/groups.js'
import { join } from '../addons/admission/town.js'
import { forEachRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'
import { load } from './stored/sample.js'

type Version = { createPub: typeof createPub; createGroups: typeof createGroups }

const today: Version = { createPub, createGroups }

async function pubOf(t: Test, version: Version, more: Partial<Parameters<typeof createPub>[0]> = {}): Promise<Pub> {
  const pub = await version.createPub({ host: 'pub', journal: scratchFolder(), ...more })
  t.teardown(() => pub.close())
  return pub
}

async function deviceOf(t: Test, version: Version): Promise<Groups> {
  const groups = await version.createGroups({ folder: scratchFolder(), confirmMove: () => true })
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

forEachRelease('a lost pub beside hosts', (project, version) => {
  test(`serves a replayed group to a member of ${version}, and also when the pub goes back to ${version}`, async (t) => {
    const old = await load<Version>(project, './pub', './groups')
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

  test(`keeps an owner of ${version} connected when the pub tells it of a reassignment`, async (t) => {
    const pub = await pubOf(t, today)
    const ann = await deviceOf(t, await load<Version>(project, './pub', './groups'))
    const { id, link } = await begin(ann, pub)
    await pub.reassign(id, 'bob')
    const store = await ann.open(id)
    store.set('list').add('tea')
    await ann.ready(id)
    t.deepEqual(await itemsAt(await deviceOf(t, today), pub, link), ['milk', 'tea'])
  })
})
