/**
 * Tests that a room's `authorize` learns who the peer is, and that `review` withdraws rights.
 */
import test from 'tape'
import type { Authorize } from '../../index.js'
import { Hand } from './hand.js'
import { minute, second, World } from './world.js'

test("gives authorize the stream's id at both ends", async (t) => {
  const world = new World()
  const ids = new Set<string>()
  const options = (): { authorize: Authorize } => ({ authorize: ({ host, id }) => Boolean(ids.add(`${host} is ${id}`)) })
  const [ann, pub] = [await world.start({ host: 'ann', options }), await world.start({ host: 'pub', options })]
  world.connect(ann, pub, { client: { want: true, id: 'home' }, server: { allow: true, id: 'guest' } })
  const store = await pub.open()
  await ann.add(1)
  await world.run(minute)
  t.deepEqual([...ids].sort(), ['ann is guest', 'pub is home'])
  t.ok(store.coherent, 'the serving end does not expect its visitors')
})

for (const name of [undefined, 'lunch']) {
  for (const state of ['open', 'closed']) {
    test(`withdraws and returns rights at review(${name ?? ''}) when the room is ${state} at the pub`, async (t) => {
      const world = new World()
      let isMember = true
      const options = () => ({ authorize: () => ({ read: isMember, write: isMember }) })
      const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', options })]
      world.connect(ann, pub)
      const count = (await ann.open()).counter('n')
      if (state === 'open') await pub.open()
      await world.run(second)
      isMember = false
      pub.rooms.review(name)
      count.increment()
      await pub.add(4)
      await world.run(minute)
      t.deepEqual([count.value, await pub.storedCount()], [1, 4])
      isMember = true
      pub.rooms.review(name)
      await world.run(5 * second)
      t.deepEqual([count.value, await pub.storedCount()], [5, 5])
    })
  }

  test(`ends the session at review(${name ?? ''}) when the peer ignores again`, async (t) => {
    const world = new World()
    const pub = await world.start('pub')
    let isMember = true
    await pub.open()
    const hand = new Hand(pub, { allow: () => isMember }).say('open', 1, 'lunch')
    await world.run(second)
    isMember = false
    pub.rooms.review(name)
    t.deepEqual([hand.heard('shut'), pub.rooms.statistics().sessions], [[[-1, null, 'forbidden']], 0])
  })
}
