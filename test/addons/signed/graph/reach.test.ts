/**
 * Tests who is in reach: against a plain walk, when a limit cuts lists, and what an edit costs.
 */
import test, { type Test } from 'tape'
import { GraphSigning } from '../../../../addons/signed/graph-signing.js'
import type { FollowGraphOptions } from '../../../../addons/entries/signed.js'
import { replacerOf } from '../../../sim/plant.js'
import { faultsIn, seedsOf, toldOf } from '../../../sim/seeds.js'
import { method } from '../../../sim/spot.js'
import { slow } from '../../../support/slow.js'
import { ann, bob, carl, eve, person, type Person } from '../hosts.js'
import { reachHistory, Relay } from './reach-history.js'
import { madeUp, World, type DeviceOptions } from './world.js'

const [max, zed] = ['max', 'zed'].map(person) as [Person, Person]
const crowd = (count: number, word = '') => Array.from({ length: count }, (_, i) => ({ id: madeUp(word + i) }))

/** A pub that follows Ann and Max. `follows` gives it a person's list. */
function pubOf(graph: FollowGraphOptions, options: DeviceOptions = {}) {
  const world = new World()
  const pub = world.device(person('pub'), { graph, ...options })
  const relay = new Relay(world, pub)
  const follows = (by: Person, friends: readonly Pick<Person, 'id'>[], isAdded = true): void => {
    relay.write(by, 'friends', friends.map(({ id }) => id), isAdded)
    world.clock.run(100)
  }
  for (const { id } of [ann, max]) pub.graph.follow(id)
  world.clock.run(100)
  return { pub, follows, hopsTo: (...some: Pick<Person, 'id'>[]) => some.map(({ id }) => pub.graph.value.get(id)) }
}

test('has the reach of a plain full walk while lists change at random', slow, (t) => {
  const seeds = seedsOf(100)
  t.deepEqual(faultsIn(seeds, reachHistory), [], toldOf(seeds))
  t.end()
})

test("keeps other people's friends at every hop when one list is too long, and names that list", (t) => {
  for (const long of [max, carl]) {
    const { pub, follows, hopsTo } = pubOf({ hops: 4, reachMax: 20 })
    follows(ann, [bob, carl])
    follows(long, crowd(40))
    follows(bob, [eve])
    follows(eve, [zed])
    t.deepEqual([hopsTo(bob, carl, eve, zed), pub.graph.value.size], [[2, 2, 3, 4], 23])
    t.deepEqual(pub.warnings.map(({ limit, list, message }) => [limit, list, message.includes(long.id)]), [[
      'reachMax',
      long.id,
      true
    ]])
  }
  t.end()
})

test('gives each member an equal part when the many friends of one have long lists too', (t) => {
  const { follows, hopsTo } = pubOf({ hops: 3, reachMax: 30 })
  const [puppets, bobs] = [Array.from({ length: 8 }, (_, i) => person(`puppet ${i}`)), crowd(14)]
  follows(max, puppets)
  for (const one of puppets) follows(one, crowd(10, one.id))
  follows(ann, [bob])
  follows(bob, bobs)
  t.deepEqual(hopsTo(...bobs), bobs.map(() => 3))
  t.end()
})

test("keeps a person's friends when the too long list has that person too", (t) => {
  const { follows, hopsTo } = pubOf({ hops: 4, reachMax: 30 })
  follows(max, [bob, eve, ...crowd(20)])
  follows(ann, [bob])
  follows(bob, [eve])
  follows(eve, [zed])
  follows(max, crowd(20, 'more'))
  t.notEqual(hopsTo(zed)[0], undefined)
  t.end()
})

test('shares followsMax in the same way', (t) => {
  const { pub, follows, hopsTo } = pubOf({ hops: 3 }, { limits: { followsMax: 10 } })
  follows(max, crowd(20))
  follows(ann, [bob])
  follows(bob, [eve])
  t.deepEqual(
    [hopsTo(eve), pub.graph.value.size, pub.warnings.map(({ limit, list }) => [limit, list])],
    [[3], 10, [['followsMax', max.id]]]
  )
  t.end()
})

test('warns again when the list that it has named fits, and another is cut', (t) => {
  const { pub, follows } = pubOf({ hops: 2, reachMax: 4 })
  follows(max, crowd(9))
  follows(ann, crowd(6, 'other'))
  follows(max, crowd(9), false)
  t.deepEqual(pub.warnings.map(({ list }) => list), [max.id, ann.id])
  t.end()
})

/** Counts the walks until the test ends. */
function countWalks(t: Test): { count: number } {
  const walks = { count: 0 }
  const undo = replacerOf({ walk: method(GraphSigning, (it) => it.walk) })('walk', (real) =>
    function(this: GraphSigning) {
      walks.count += 1
      return real.call(this)
    })()
  t.teardown(undo)
  return walks
}

test('walks once for many calls of follow, and then follows them all', (t) => {
  const world = new World()
  const [anns, bobs] = [world.device(ann), world.device(bob, { follow: [ann] })]
  const walks = countWalks(t)
  for (const [i, { id }] of crowd(1_000).entries()) {
    anns.graph.follow(id)
    if (i % 10 === 9) world.clock.run(1)
  }
  anns.graph.follow(bob.id)
  bobs.post()
  world.meet(anns, bobs)
  t.deepEqual([anns.shown(bob), anns.graph.value.size], [1, 1_002])
  t.ok(walks.count < 100, `${walks.count} walks`)
  t.end()
})

test('walks only for an edit that changes the reach', (t) => {
  const { follows, hopsTo } = pubOf({ hops: 3 })
  follows(ann, [bob])
  follows(bob, [eve])
  const walks = countWalks(t)
  follows(max, [ann, bob, person('pub')])
  follows(bob, [max])
  follows(eve, [zed])
  follows(ann, [bob], false)
  t.deepEqual([walks.count, hopsTo(bob, eve, zed)], [0, [2, 3, undefined]])
  follows(max, [eve])
  t.deepEqual([walks.count, hopsTo(bob, eve, zed)], [1, [2, 2, 3]])
  t.end()
})
