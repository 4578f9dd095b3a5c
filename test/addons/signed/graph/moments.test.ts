/**
 * Tests a follow graph between the change of a list and the next walk, and while its store opens or closes.
 */
import test from 'tape'
import { createStore } from '../../../../index.js'
import { atOnce } from '../../../../lib/base/slices.js'
import { realTime } from '../../../../lib/base/time.js'
import { createCore } from '../../../../lib/host/core/create.js'
import { SlicedLoader } from '../../../../addons/journal/sliced-loader.js'
import { followGraph, signed } from '../../../../addons/entries/signed.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { World as RoomsWorld } from '../../rooms/world.js'
import { Clock } from '../../../support/clock.js'
import { thrown } from '../../../support/thrown.js'
import { ann, bob, eve, net } from '../hosts.js'
import { madeUp, World, type DeviceOptions } from './world.js'

/** Ann follows Bob, and has his post. */
function friends(options: DeviceOptions = {}) {
  const world = new World()
  const [anns, bobs] = [world.device(ann, options), world.device(bob, { follow: [ann, eve] })]
  bobs.post()
  anns.graph.follow(bob.id)
  world.meet(anns, bobs)
  return { world, anns, bobs }
}

test('keeps an identity at a prune when a follow has just brought it back into reach', (t) => {
  const { anns } = friends()
  anns.graph.unfollow(bob.id)
  anns.friends.add(bob.id)
  t.deepEqual([anns.graph.prune(), anns.held().length, anns.graph.value.get(bob.id)], [[], 1, 1])
  t.end()
})

test('follows a friend of a friend while a list changes without a pause', (t) => {
  const { world, anns, bobs } = friends()
  const eves = world.device(eve, { follow: [] })
  eves.post()
  world.link(anns, bobs)
  world.link(anns, eves)
  bobs.friends.add(eve.id)
  for (let i = 0; i < 30; i += 1) {
    anns.friends.add(madeUp(i))
    // A page reads this at each render.
    void anns.graph.value
    world.clock.run(20)
  }
  t.equal(anns.shown(eve), 1)
  t.end()
})

test('does not warn when the reach fits again, but at the next cut', (t) => {
  const { world, anns, bobs } = friends({ graph: { hops: 2, reachMax: 0 } })
  const counts = (['add', 'delete', 'add'] as const).map((call) => {
    bobs.friends[call](eve.id)
    world.meet(anns, bobs)
    return anns.warnings.length
  })
  t.deepEqual(counts, [1, 1, 2])
  t.end()
})

test('tells subscribers of a last change when the store closes before the next walk', async (t) => {
  const { world, anns } = friends()
  const sizes: number[] = []
  anns.graph.subscribe(() => sizes.push(anns.graph.value.size))
  anns.friends.add(eve.id)
  await world.finish(anns.store.close())
  t.deepEqual(sizes, [3])
})

test('prunes nothing while the store closes', async (t) => {
  const { world, anns, bobs } = friends()
  anns.graph.unfollow(bob.id)
  world.link(anns, bobs, { lagMs: 50 })
  const closing = anns.store.close()
  t.equal(thrown(() => anns.graph.prune()), 'ERR_CLOSED')
  await world.finish(closing)
  anns.restart()
  t.equal(anns.held().length, 1)
})

test('prunes nothing while closing rooms wait for a peer', async (t) => {
  const [world, graph] = [new RoomsWorld(), followGraph()]
  const me = await signed({ keys: ann.keys, follow: graph })
  const host = await world.start({ host: 'ann', options: () => ({ signed: me, net }) })
  const store = await host.open()
  store.on('undelivered', () => {})
  graph.follow(bob.id)
  world.connect(host, await world.start('pub')).stall()
  const closing = host.close()
  t.equal(thrown(() => graph.prune()), 'ERR_CLOSED')
  await world.wait(closing)
})

test("refuses a second store before it reads that store's journal", async (t) => {
  const options = { keys: ann.keys, follow: followGraph() }
  const [store, other] = [createStore({ signed: await signed(options), net }), await signed(options)]
  let loads = 0
  const journal = Object.assign(new Shelf(new Chance(1)).open(realTime), { load: () => void (loads += 1) })
  t.deepEqual([thrown(() => createStore({ signed: other, net, journal })), loads], ['ERR_OPTION', 0])
  await store.close()
})

test('serves only one of two stores that load at the same time', async (t) => {
  const options = { keys: ann.keys, follow: followGraph() }
  const loads = [await signed(options), await signed(options)].map((me) => {
    const loader = new SlicedLoader(new Clock())
    const given = { host: me.host, signed: me, net, time: loader.time, loader }
    const core = createCore(given)
    return () => atOnce(loader.load(() => core))
  })
  t.doesNotThrow(() => loads[0]?.())
  t.equal(thrown(() => loads[1]?.()), 'ERR_OPTION')
})
