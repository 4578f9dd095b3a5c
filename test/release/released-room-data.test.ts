/**
 * Replicates rooms and groups between the released version and today's, with either as the pub.
 */
import test from 'tape'
import { eventually } from '../support/deadline.js'
import { forEachRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'
import { connect, plainNames, start, today, write, wrongRooms, type Package } from './stored/rooms.js'
import { load } from './stored/sample.js'

forEachRelease('rooms and groups', (project, version) => {
  for (const isPubOld of [true, false]) {
    test(`replicates between members of ${version} and today when the pub is ${isPubOld ? 'old' : 'new'}`, async (t) => {
      const old = await load<Package>(project, './private', './rooms')
      const [ofPub, other] = isPubOld ? [old, today] : [today, old]
      const secret = await other.createSecret()
      const { room, ticket } = await other.openGroup(secret)
      t.equal(await ofPub.roomOf(ticket), room)
      const names = [room, ...plainNames]
      const pub = await start(ofPub, { host: 'pub', folder: scratchFolder(), ticket })
      const ann = await start(old, { host: 'ann', folder: scratchFolder(), secret })
      const bob = await start(today, { host: 'bob', folder: scratchFolder(), secret })
      for (const host of [ann, bob, pub]) t.teardown(host.close)
      for (const member of [ann, bob]) connect(member, pub)
      for (const [round, writer, reader] of [[1, ann, bob], [2, bob, ann]] as const) {
        await write(writer, names, round)
        await eventually(async () => (await wrongRooms(reader, names, round)).length === 0)
      }
      t.deepEqual(await wrongRooms(pub, plainNames, 2), [])
    })
  }
})
