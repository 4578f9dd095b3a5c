/**
 * Tests that the work of rooms does not grow with the number of rooms that are not involved.
 */
import test from 'tape'
import pull from 'pull-stream'
import { slow } from '../../support/slow.js'
import { namesOf } from './hand.js'
import { minute, second, World } from './world.js'
import { messageOf } from './world/wire.js'

test('takes under 50 bytes a room at an idle reconnect, and asks about no other room at a write', slow, async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  const names = namesOf(40, 'family/')
  world.connect(ann, pub)
  for (const name of names) await ann.add(1, name)
  await world.run(2 * minute)
  world.cut()
  const asked = new Set<string>()
  const rule = (name: string): boolean => asked.add(name).size > 0
  const wire = world.connect(ann, pub, { client: { want: rule }, server: { allow: rule } })
  await world.run(second)
  t.ok(wire.bytes < 50 * names.length, `${wire.bytes / names.length} bytes a room`)
  t.deepEqual([asked.size, wire.sessions], [names.length, []])
  asked.clear()
  await ann.add(1, 'family/1')
  await pub.add(1, 'family/2')
  await ann.add(1, 'new')
  await world.run(2 * minute)
  t.deepEqual([[...asked].sort(), wire.sessions.sort()], Array(2).fill(['family/1', 'family/2', 'new']))
})

test('pings idle clients together, before any of them pings, when they have connected at different times', async (t) => {
  const world = new World()
  const pub = await world.start('pub')
  const [ofPub, ofClients] = [[] as number[], [] as number[]]
  const noting = (times: number[]) => pull.through((frame) => messageOf(frame)[0] === 'ping' && times.push(world.clock.now()))
  for (const name of namesOf(50)) {
    world.connect(await world.start(name), pub, { latencyMs: 100, toClient: noting(ofPub), toServer: noting(ofClients) })
    await world.run(97)
  }
  await world.run(minute)
  t.ok(ofPub.length >= 50 * 10, `${ofPub.length} pings`)
  t.ok(new Set(ofPub).size <= 2 * 60, `at ${new Set(ofPub).size} instants`)
  t.deepEqual(ofClients, [])
})
