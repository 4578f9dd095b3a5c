/**
 * Restores the folder of a released pub, whose members run the released version too.
 */
import test from 'tape'
import type { createGroups, Groups } from '../../addons/entries/groups.js'
import { createPub, type Pub } from '../../addons/entries/pub.js'
import { ignore } from '../../lib/base/pull.js'
import { join } from '../addons/admission/town.js'
import { eventually } from '../support/deadline.js'
import { forEachRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'
import { load } from './stored/sample.js'

type Version = { createPub: typeof createPub; createGroups: typeof createGroups }

function connect(groups: Groups, pub: Pub, owner?: string): void {
  join(groups.createStream({ onEnd: ignore }), pub.createStream({ owner, onEnd: ignore }))
}

forEachRelease('a restored pub', (project, version) => {
  test(`holds a restored group of ${version} until its owner of that version connects`, async (t) => {
    const old = await load<Version>(project, './pub', './groups')
    const options = { host: 'pub', journal: scratchFolder() }
    const first = await old.createPub(options)
    await using ann = await old.createGroups({ folder: scratchFolder() })
    await using bob = await old.createGroups({ folder: scratchFolder() })
    connect(ann, first, 'ann')
    connect(bob, first)
    const id = await ann.create()
    await bob.ready(await bob.join(await ann.move(id)))
    await first.close()

    await (await createPub({ ...options, restored: true })).close()
    t.match(String(await old.createPub(options).catch(String)), /newer format/, 'a pub that would not hold it does not start')
    await using pub = await createPub(options)
    connect(bob, pub)
    await eventually(() => /owner must connect/.test(String(bob.list.value[0]?.error)))
    connect(ann, pub, 'ann')
    await Promise.all([ann.ready(id), bob.ready(id)])
    t.deepEqual((await pub.owners())[0]?.heldRooms, [])
  })
})
