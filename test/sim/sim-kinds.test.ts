/**
 * Tests budgets, windows and distinct counts in the simulator's workload. Hosts agree on them after
 * every fault, and planted bugs are found.
 */
import test from 'tape'
import { isSame } from '../../lib/protocol/log/change.js'
import { Simulation } from '../../addons/entries/sim.js'
import { checks, faultsOf } from './checks/all.js'
import { find, type Mutation } from './mutations.js'
import { replace } from './plant.js'
import { faultsIn, seedsOf, testOnce, toldOf } from './seeds.js'
import { slow } from '../support/slow.js'

function history(seed: number): string[] {
  const work = { names: 3, weights: { spend: 5, recent: 5, visit: 10 } }
  const simulation = new Simulation({
    hosts: 4,
    topology: 'ring',
    seed,
    seconds: 20,
    rate: 40,
    faults: { cuts: 30, crashes: 6, flaps: 10 },
    work
  })
  const all = checks(simulation.network)
  simulation.run()
  return faultsOf(all)
}

test('hosts agree on budgets, windows and distinct counts, and on a merge of them', slow, (t) => {
  const seeds = seedsOf(40)
  t.deepEqual(faultsIn(seeds, history), [], toldOf(seeds))
  t.end()
})

const mutations: Mutation[] = [
  {
    name: 'a sketch supersedes all other sketches',
    patches: [replace('which cells of a distinct count are superseded', () =>
      function(change) {
        return change.name.cells().filter((other) => !isSame(other, change))
      })]
  },
  {
    name: 'a window is encoded with its counts in the wrong step',
    patches: [replace('how a window is encoded', () => (kept) => (
      [...kept as ReadonlyMap<number, number>].flatMap(([at, count]) => [(at + 1) % 60, count])
    ))]
  }
]

for (const mutation of mutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, (t) => {
    const found = find(mutation, 20, history)
    t.notEqual(found, null, `found by seed ${found}`)
    t.end()
  })
}
