/**
 * Runs follow graphs beside those of the released version.
 */
import test from 'tape'
import type * as signing from '../../addons/entries/signed.js'
import { Chance } from '../../addons/sim/chance.js'
import { madeUp } from '../addons/signed/graph/world.js'
import { link, net, person, type Person } from '../addons/signed/hosts.js'
import { faultsIn, seedsOf, toldOf } from '../sim/seeds.js'
import { Clock } from '../support/clock.js'
import { forEachRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'
import { codeOf } from '../support/thrown.js'
import { load } from './stored/sample.js'
import { entries, readGraph, today, writeGraph, writtenGraph, type Package } from './stored/signed.js'

const people = Array.from({ length: 6 }, (_, i) => person(`p${i}`))

async function deviceOf(from: Package, clock: Clock, { id, keys }: Person, bounds: signing.FollowGraphOptions | 'all') {
  const { createStore, followGraph, signed } = from
  const graph = followGraph({ ...bounds === 'all' ? {} : bounds, onWarning: () => {} })
  const me = await signed({ keys, follow: bounds === 'all' ? bounds : graph })
  return { id, graph, store: createStore({ signed: me, net, time: clock, now: clock.date }) }
}

/** Each person has an old and a new device at one pub. Returns what differs between them in the end. */
async function history(old: Package, seed: number): Promise<string[]> {
  const [clock, chance] = [new Clock(), new Chance(seed)]
  const bounds = seed % 4 < 2 ? { hops: 3 } : { hops: 2, reachMax: 3 }
  const pub = await deviceOf(seed % 2 === 0 ? old : today, clock, person('pub'), 'all')
  const pairs = await Promise.all(
    people.map((one) => Promise.all([deviceOf(old, clock, one, bounds), deviceOf(today, clock, one, bounds)]))
  )
  const everybody = [...people.map(({ id }) => id), ...[1, 2, 3].map(madeUp)]
  for (const { store } of pairs.flat()) link(store, pub.store)
  for (let step = 0; step < 60; step++) {
    const { id, graph, store } = chance.pick(pairs.flat())
    const other = chance.pick(everybody.filter((one) => one !== id))
    const call = chance.pick(['follow', 'follow', 'follow', 'follow', 'unfollow', 'block'] as const)
    graph[graph.value.get(other) === -1 ? 'unblock' : call](other)
    store.register(`${id}/post/${step}`).write(step)
    clock.run(chance.pick([0, 20, 200]))
  }
  clock.run(2_000)
  const viewOf = ({ graph, store }: typeof pub): string => {
    const near = [...graph.value].filter(([, hops]) => hops >= 0)
    return JSON.stringify([
      [...graph.value].map(String).sort(),
      near.flatMap(([id]) => store.names(`${id}/post/`).map(({ name }) => name)).sort()
    ])
  }
  const faults = pairs.flatMap(([one, other], i) => (viewOf(one) === viewOf(other) ? [] : [`the devices of person ${i} differ`]))
  return pub.store.peers().length === 2 * people.length ? faults : [...faults, 'a session has ended']
}

forEachRelease('follow graphs', (project, version) => {
  test(`has the same reach and posts as a device of ${version}, at a pub of either version`, async (t) => {
    const [old, seeds] = [await load<Package>(project, ...entries), seedsOf(20, 4)]
    const faults = new Map<number, string[]>()
    for (const seed of seeds) faults.set(seed, await history(old, seed))
    t.deepEqual(faultsIn(seeds, (seed) => faults.get(seed) ?? []), [], toldOf(seeds))
  })

  test(`lets a device of ${version} take a freeze for an unfollow, drop nothing, and pass the freeze on`, async (t) => {
    const [old, clock, [owner, victim]] = [await load<Package>(project, ...entries), new Clock(), people as [Person, Person]]
    const [laptop, phone, tablet] = [
      await deviceOf(today, clock, owner, {}),
      await deviceOf(old, clock, owner, {}),
      await deviceOf(today, clock, owner, {})
    ]
    const stolen = await deviceOf(today, clock, victim, {})
    const postsAt = ({ store }: typeof stolen): number => store.names(`${victim.id}/post/`).length
    stolen.store.register(`${victim.id}/post/1`).write('honest')
    laptop.graph.follow(victim.id)
    const cut = link(stolen.store, phone.store)
    for (const { store } of [laptop, tablet]) link(store, phone.store)
    clock.run(1_000)
    cut()
    laptop.graph.block(victim.id, { keep: true })
    clock.run(1_000)
    t.deepEqual([phone, tablet].map((one) => [one.graph.value.get(victim.id), postsAt(one)]), [[undefined, 1], [-1, 1]])
    stolen.store.delete({ kind: 'register', name: `${victim.id}/post/1` })
    for (const { store } of [phone, tablet]) link(stolen.store, store)
    clock.run(1_000)
    t.deepEqual([laptop, phone, tablet].map(postsAt), [1, 0, 1])
  })

  test(`opens the follows, blocks and strays that ${version} has stored, and ${version} opens them afterwards`, async (t) => {
    const [old, folder] = [await load<Package>(project, ...entries), scratchFolder()]
    await writeGraph(old, folder)
    for (const one of [today, old]) t.deepEqual(await readGraph(one, folder, false), writtenGraph)
  })

  test(`keeps its follows when ${version} refuses a journal in which an unfollow has been erased`, async (t) => {
    const [old, folder] = [await load<Package>(project, ...entries), scratchFolder()]
    await writeGraph(today, folder)
    t.equal(await readGraph(old, folder).then(() => null, codeOf), 'ERR_JOURNAL')
    t.deepEqual(await readGraph(today, folder), writtenGraph)
  })
})
