/**
 * Runs follow graphs beside those of 0.8.0.
 */
import test from 'tape'
import * as main from '../../index.js'
import * as signing from '../../lib/entries/signed.js'
import { Chance } from '../../lib/sim/chance.js'
import { madeUp } from '../signed/graph/world.js'
import { link, net, person, type Person } from '../signed/hosts.js'
import { faultsIn, seedsOf, toldOf } from '../sim/seeds.js'
import { Clock } from '../support/clock.js'
import { lack } from '../support/lack.js'
import { openRelease, openToday } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

const { project, why } = openRelease('0.8.0')
const options = { skip: why !== null && lack(why) }
const people = Array.from({ length: 6 }, (_, i) => person(`p${i}`))

async function deviceOf(isOld: boolean, clock: Clock, { id, keys }: Person, bounds: signing.FollowGraphOptions | 'all') {
  if (project === null) throw new Error(why)
  const { createStore } = isOld ? await project.load<typeof main>('.') : main
  const { followGraph, signed } = isOld ? await project.load<typeof signing>('./signed') : signing
  const graph = followGraph({ ...bounds === 'all' ? {} : bounds, onWarning: () => {} })
  const me = await signed({ keys, follow: bounds === 'all' ? bounds : graph })
  return { id, graph, store: createStore({ signed: me, net, time: clock, now: clock.date }) }
}

/** Each person has an old and a new device at one pub. Returns what differs between them in the end. */
async function history(seed: number): Promise<string[]> {
  const [clock, chance] = [new Clock(), new Chance(seed)]
  // With more than two hops, 0.8.0 chooses other identities at reachMax.
  const bounds = seed % 4 < 2 ? { hops: 3 } : { hops: 2, reachMax: 3 }
  const pub = await deviceOf(seed % 2 === 0, clock, person('pub'), 'all')
  const pairs = await Promise.all(
    people.map((one) => Promise.all([deviceOf(true, clock, one, bounds), deviceOf(false, clock, one, bounds)]))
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
  const faults = pairs.flatMap(([old, today], i) => (viewOf(old) === viewOf(today) ? [] : [`the devices of person ${i} differ`]))
  return pub.store.peers().length === 2 * people.length ? faults : [...faults, 'a session has ended']
}

test('has the same reach and posts as a device of 0.8.0, at a pub of either version', options, async (t) => {
  const seeds = seedsOf(20, 4)
  const faults = new Map<number, string[]>()
  for (const seed of seeds) faults.set(seed, await history(seed))
  t.deepEqual(faultsIn(seeds, (seed) => faults.get(seed) ?? []), [], toldOf(seeds))
})

test('opens the follows, blocks and strays that 0.8.0 has stored, and 0.8.0 opens them afterwards', options, async (t) => {
  const keys = await Promise.all(Array.from({ length: 4 }, () => signing.createKeys()))
  const program = `import { createStore, link } from 'pull-gossip'
    import { openJournal } from 'pull-gossip/journal'
    import { followGraph, signed } from 'pull-gossip/signed'
    const [ann, bob, carl, eve] = ${JSON.stringify(keys)}
    const graph = followGraph()
    const journal = await openJournal(${JSON.stringify(scratchFolder())})
    const store = createStore({ signed: await signed({ keys: ann, follow: graph }), net: 'club', journal })
    await graph.ready
    if (graph.value.size === 1) {
      for (const { id } of [bob, carl]) graph.follow(id)
      graph.block(eve.id)
      const his = createStore({ signed: await signed({ keys: carl, follow: [] }), net: 'club' })
      his.register(carl.id + '/name').write('Carl')
      link(store, his)
      await his.settled()
      await his.close()
      graph.unfollow(carl.id)
    }
    console.log(JSON.stringify([graph.value.get(bob.id), graph.value.get(eve.id), graph.strays().has(carl.id)]))
    await store.compact()
    await store.close()`
  for (const one of [project, openToday(), project])
    t.deepEqual(await one?.run(program), { code: 0, out: '[1,-1,true]\n', err: '' })
})
