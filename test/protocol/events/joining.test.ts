/**
 * Tests that a joining host, which lacks older events, causes no gap at other hosts.
 */
import test from 'tape'
import { joiningHost } from '../../sim/joining.js'
import { faultsIn, seedsOf, toldOf } from '../../sim/seeds.js'

test('delivers every event over a sound link when another host joins', (t) => {
  const seeds = seedsOf(400)
  t.deepEqual(faultsIn(seeds, joiningHost), [], toldOf(seeds))
  t.end()
})
