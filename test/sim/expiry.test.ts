/**
 * Plays random histories with expiring names, clock skew and partitions. `SEED=N` sets the first
 * seed.
 */
import test from 'tape'
import { mortalHistory, type MortalOptions } from './expiring-names.js'
import { faultsIn, knownSeeds, seedsOf, testOnce } from './seeds.js'
import { slow } from '../support/slow.js'

test(
  'hosts with skewed clocks agree on expired, extended and recreated names when no partition outlasts the grace period',
  slow,
  (t) => {
    t.deepEqual(faultsIn(seedsOf(600), mortalHistory), [])
    t.end()
  }
)

/** Counts the histories after which hosts hold different names. */
function differing(seeds: readonly number[], options: MortalOptions): number {
  return seeds.filter((seed) => mortalHistory(seed, options).length > 0).length
}

testOnce(
  'hosts rarely differ on names that one extended and others dropped when partitions outlast the grace period',
  slow,
  (t) => {
    const seeds = seedsOf(100, 30)
    const [audited, unaudited] = [true, false].map((audit) => differing(seeds, { cuts: 3.5, audit })) as [number, number]
    t.comment(`${audited} of ${seeds.length} with audits, ${unaudited} without`)
    t.ok(5 * audited < unaudited)
    t.end()
  }
)

test('hosts agree on every name after long partitions, once the expiring names are gone', slow, (t) => {
  // At the two known seeds hosts differ before that.
  t.deepEqual(faultsIn([...knownSeeds(87, 5089), ...seedsOf(200)], (seed) => mortalHistory(seed, { cuts: 3.5, rests: true })), [])
  t.end()
})

test('hosts agree when a host without a journal writes to expiring names before it has synced', slow, (t) => {
  t.deepEqual(faultsIn(seedsOf(200), (seed) => mortalHistory(seed, { eager: true })), [])
  t.end()
})
