/**
 * Tests the first sync of a follow graph from two pubs.
 */
import test from 'tape'
import { Process } from '../../rooms/world/process.js'
import { Wire, type WireEnd } from '../../rooms/world/wire.js'
import { slow } from '../../../support/slow.js'
import { ann, bob, carl, person } from '../hosts.js'
import { World, type Device } from './world.js'

const text = 'x'.repeat(1_000)

test('uploads little of the second hop to a pub that is still sending the first', slow, (t) => {
  const world = new World()
  const [busy, idle] = [world.device(person('busy'), { follow: 'all' }), world.device(person('idle'), { follow: 'all' })]
  const [phone, friend, stranger] = [world.device(ann), world.device(bob), world.device(carl)]
  stranger.post(100, text)
  for (const pub of [busy, idle]) world.meet(stranger, pub)
  phone.graph.follow(bob.id)
  friend.post(100, text)
  world.clock.run(100)
  friend.graph.follow(carl.id)
  world.clock.run(100)
  friend.post(300, text)
  world.meet(friend, busy)
  const endOf = ({ store }: Device): WireEnd => ({
    name: store.host,
    process: new Process(world.clock),
    stream: store.createStream()
  })
  for (const pub of [busy, idle]) new Wire(world.clock, endOf(phone), endOf(pub), { bytesPerMs: 100, windowBytes: 16_000 })
  world.clock.run(20_000)
  const { duplicates } = busy.store.statistics()
  t.deepEqual([phone.shown(bob), phone.shown(carl)], [400, 100])
  t.ok(duplicates < 40, `${duplicates} changes`)
  t.end()
})
