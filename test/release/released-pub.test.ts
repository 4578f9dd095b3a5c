/**
 * Admission beside 0.5.0: its members use today's pub, and today's members know its pub for what it is.
 */
import test from 'tape'
import { createPub } from '../../lib/entries/pub.js'
import { PubRequests } from '../../lib/admission/requests.js'
import { createRooms } from '../../lib/entries/rooms.js'
import { join, outcomeOf } from '../admission/town.js'
import { lack } from '../support/lack.js'
import { openRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

const { project, why } = openRelease('0.5.0')

test('serves an admitted group to a member of 0.5.0, and asks a pub of 0.5.0 nothing', { skip: lack(why) }, async (t) => {
  if (project === null) throw new Error(why)
  const old = {
    ...await project.load<typeof import('../../lib/entries/rooms.js')>('./rooms'),
    ...await project.load<typeof import('../../lib/entries/private.js')>('./private')
  }
  const group = await old.openGroup(await old.createSecret())
  const pub = await createPub({ host: 'pub', journal: scratchFolder() })
  const oldPub = await old.createRooms({ host: 'old', journal: scratchFolder(), options: () => old.pubOptions(group.ticket) })
  const ann = await createRooms({ host: 'ann', journal: scratchFolder() })
  const bob = await old.createRooms({ host: 'bob', journal: scratchFolder(), options: () => ({ group }) })
  for (const host of [ann, bob, pub, oldPub]) t.teardown(() => host.close())

  const token = await pub.issueToken('ann')
  const outcomes = [pub.createStream(), oldPub.createStream({ allow: true })].map((end) => {
    const stream = ann.createStream({ want: true })
    const requests = new PubRequests(stream, token)
    join(stream, end)
    return outcomeOf(requests.admit(group.ticket))
  })
  t.deepEqual(await Promise.all(outcomes), ['done', 'unsupported'])
  join(bob.createStream({ want: true }), pub.createStream())
  const store = await bob.open(group.room)
  store.set('list').add('milk')
  t.deepEqual(await store.settled(), ['pub'])
})
