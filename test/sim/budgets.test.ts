/**
 * Plays random histories of budgets in virtual time. Hosts never spend more than was granted,
 * despite partitions, crashes and starts from old journal copies. The histories must also find each
 * planted bug.
 */
import test from 'tape'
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

test('a host still receives spending rights when it sometimes runs without its journal', (t) => {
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

test('the host that stays gets all rights when the others close together', (t) => {
  const seeds = seedsOf(600)
  t.deepEqual(faultsIn([...seeds, ...knownSeeds(181)], closingBudgets), [], toldOf(seeds))
  t.end()
})

for (const mutation of closingMutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, (t) => {
    const found = find(mutation, 200, closingBudgets)
    t.notEqual(found, null, found === null ? 'no history up to 200 finds it' : `found by seed ${found}`)
    t.end()
  })
}
