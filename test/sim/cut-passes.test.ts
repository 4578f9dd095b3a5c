/**
 * Plays random histories in which a line is cut after the claim of a full pass.
 */
import test from 'tape'
import { slow } from '../support/slow.js'
import { cutPasses } from './cut-passes.js'
import { seedsOf, toldOf } from './seeds.js'

test('claims nothing early in a full pass, with journals and with a fork during a pass', slow, (t) => {
  const seeds = seedsOf(100, 3)
  const results = seeds.map(cutPasses)
  t.deepEqual(
    results.flatMap(({ faults }, i) => faults.slice(0, 1).map((fault) => `seed ${seeds[i]}: ${fault}`)),
    [],
    toldOf(seeds)
  )
  t.ok(results.every(({ claims }) => claims > 0), 'each history has claims of passes')
  t.ok(results.some(({ forksInPasses }) => forksInPasses > 0), 'a writer has forked during a pass')
  t.end()
})
