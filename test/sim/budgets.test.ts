/**
 * Plays random histories of budgets in virtual time. Hosts never spend more than was granted,
 * despite partitions, crashes and starts from old journal copies. The histories must also find each
 * planted bug.
 */
import test from 'tape'
import { budget } from '../../addons/entries/kinds.js'
import { Network } from '../../addons/entries/sim.js'
import { closingBudgets } from './closing-budgets.js'
import { budgetMutations, closingMutations } from './mutations/budget.js'
import { budgets, type BudgetOptions } from './budgets.js'
import { find } from './mutations.js'
import { faultsIn, knownSeeds, seedsOf, testOnce, toldOf } from './seeds.js'
import { slow } from '../support/slow.js'

const sorts: [sort: string, histories: number, options: BudgetOptions][] = [
  ['cuts, crashes and old copies', 1_000, {}],
  ['old copies that no journal can tell', 200, { hidden: true }],
  ['rights that are taken back after a crash', 200, { reclaims: true }]
]

for (const [sort, count, options] of sorts) {
  test(`${sort}: nothing is overspent, and any host can spend the whole remainder`, slow, (t) => {
    const seeds = seedsOf(Number(process.env['HISTORIES'] ?? count))
    t.deepEqual(faultsIn(seeds, (seed) => budgets(seed, options)), [], toldOf(seeds))
    t.end()
  })
}

test('a host still receives spending rights when it sometimes runs without its journal', slow, (t) => {
  const seeds = seedsOf(300)
  t.deepEqual(faultsIn(seeds, (seed) => budgets(seed, { strays: true })), [], toldOf(seeds))
  t.end()
})

for (const mutation of budgetMutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, (t) => {
    const found = find(mutation, 200, (seed) => budgets(seed, mutation.budget))
    t.notEqual(found, null, found === null ? 'no history up to 200 finds it' : `found by seed ${found}`)
    t.end()
  })
}

test('the host that stays gets all rights when the others close together', slow, (t) => {
  const seeds = seedsOf(600)
  t.deepEqual(faultsIn([...seeds, ...knownSeeds(181)], closingBudgets), [], toldOf(seeds))
  t.end()
})

testOnce('the host that stays gets all rights back when it has just answered the requests of hosts that leave', (t) => {
  const network = new Network({ seed: 1, hosts: { kinds: [budget] } })
  const account = network.add('stays').store.use(budget, 'budget')
  const leaving = ['a', 'b', 'c', 'd'].map((name) => network.add(name))
  for (const [i, { name }] of leaving.entries()) {
    network.link(name, 'stays', { latencyMs: 20 })
    for (const other of leaving.slice(0, i)) network.link(name, other.name, { latencyMs: 1 })
  }
  account.grant(1_000)
  network.run(1_000)
  for (const { store } of leaving) {
    store.use(budget, 'budget').spend(1)
    network.run(2)
  }
  for (const host of leaving) void host.stop(true)
  // The requests arrive 2 ms apart. A grant after each keeps this host the richest, so it answers all at once.
  network.run(13)
  for (let i = 0; i < leaving.length; i += 1) {
    account.grant(1_000)
    network.run(2)
  }
  network.run(2_000)
  t.equal(account.available, 5_000)
  t.end()
})

for (const mutation of closingMutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, (t) => {
    const found = find(mutation, 200, closingBudgets)
    t.notEqual(found, null, found === null ? 'no history up to 200 finds it' : `found by seed ${found}`)
    t.end()
  })
}
