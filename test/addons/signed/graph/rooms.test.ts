/**
 * Tests follow graphs in rooms that sync while they are closed.
 */
import test from 'tape'
import { followGraph, signed } from '../../../../addons/entries/signed.js'
import { minute, World } from '../../rooms/world.js'
import { ann, bob, carl, eve, net, person, type Person } from '../hosts.js'
import { slow } from '../../../support/slow.js'

test('ends the session of a closed room only after the last hop, also when other rooms wait', slow, async (t) => {
  const world = new World()
  const names = ['a', 'b', 'c']
  const start = ({ keys }: Person, host: string, follow: () => Parameters<typeof signed>[0]['follow'], limits = {}) =>
    world.start({ host, limits, options: async () => ({ signed: await signed({ keys, follow: follow() }), net }) })
  const pub = await start(person('pub'), 'pub', () => 'all')
  const anns = await start(ann, 'ann', () => followGraph({ hops: 3 }), { sessionsMax: 1 })
  for (const [one, friend] of [[bob, eve], [eve, carl], [carl, bob]] as const) {
    const host = await start(one, one.id.slice(1, 5), () => [])
    for (const name of names) await host.use((store) => store.set(`${one.id}/friends`).add(friend.id), name)
    world.connect(host, pub)
    await world.run(1_000)
    world.cut()
  }
  for (const name of names) await anns.use((store) => store.set(`${ann.id}/friends`).add(bob.id), name)
  world.connect(anns, pub)
  await world.run(minute)
  t.deepEqual(anns.rooms.pending(), [])
  for (const name of names) t.deepEqual(await anns.stored((store) => store.set(`${carl.id}/friends`).value, name), [bob.id], name)
})

test("applies a stray's deletion when the room is closed at both ends", async (t) => {
  const world = new World()
  const start = ({ keys }: Person, host: string) =>
    world.start({ host, options: async () => ({ signed: await signed({ keys, follow: followGraph() }), net }) })
  const [pub, eves, name] = [await start(bob, 'pub'), await start(eve, 'eve'), `${eve.id}/address`]
  const stored = (): Promise<unknown> => pub.stored((store) => store.register(name).value)
  const meet = async (): Promise<void> => {
    world.connect(eves, pub)
    await world.run(minute)
    world.cut()
  }
  await pub.use((store) => store.set(`${bob.id}/friends`).add(eve.id))
  await eves.use((store) => store.register(name).write('Elm Street'))
  await meet()
  await pub.use((store) => store.set(`${bob.id}/friends`).delete(eve.id))
  await meet()
  t.equal(await stored(), 'Elm Street')
  await eves.use((store) => store.delete({ kind: 'register', name }))
  await world.run(10 * minute)
  await meet()
  t.equal(await stored(), undefined)
})
