/**
 * Tests how long closing rooms wait for a peer, and what arrives in that time.
 */
import test from 'tape'
import { second, World } from './world.js'

/** Ann has a live room, and has just written to it and to a room that has no session yet. */
async function beforeClose() {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', optionsMs: 900 })]
  const wire = world.connect(ann, pub)
  const live = await ann.open('live')
  await world.run(5 * second)
  const fresh = await ann.open('fresh')
  for (const store of [live, fresh]) store.on('undelivered', () => {}).counter('n').increment()
  return { world, ann, pub, wire }
}

test("delivers a room's write at the close when only another room's session is live", async (t) => {
  const { world, ann, pub } = await beforeClose()
  await world.wait(ann.close())
  await world.run(5 * second)
  t.deepEqual([await pub.storedCount('live'), await pub.storedCount('fresh')], [1, 1])
})

test('waits no second time for a peer that has stopped answering', async (t) => {
  const { world, ann, wire } = await beforeClose()
  wire.stall()
  const calledAt = world.clock.now()
  await world.wait(ann.close())
  t.ok(world.clock.now() - calledAt < 2_500, `${world.clock.now() - calledAt} ms`)
})
