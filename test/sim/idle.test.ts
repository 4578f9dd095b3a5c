/**
 * Tests that honest hosts come to rest, whatever has happened to them.
 */
import test from 'tape'
import { replicaOf } from '../../addons/sim/checks/check.js'
import { Fleet, uriOf } from '../addons/node/mesh/fleet.js'
import { slow } from '../support/slow.js'
import { warningsOf } from '../support/process-warnings.js'
import { IdleMeter } from './idle.js'
import { misfortuneHistory } from './misfortunes.js'
import { faultsIn, seedsOf, testOnce, toldOf } from './seeds.js'

test('hosts send only pings and small audits when nobody writes, although their misfortunes last', slow, (t) => {
  // Full stores warn.
  warningsOf(t)
  const seeds = seedsOf(300)
  t.deepEqual(faultsIn(seeds, misfortuneHistory), [], toldOf(seeds))
  t.end()
})

for (const mesh of [false, true]) {
  testOnce(`nodes ${mesh ? 'of a mesh ' : ''}come to rest when each dials all addresses, also its own`, slow, async (t) => {
    const fleet = new Fleet(1, { mesh, connect: [1, 2, 3].map((machine) => uriOf(machine)) })
    const nodes = ['a', 'b', 'c'].map((name) => fleet.start(name))
    for (const { store } of nodes) store.counter('calls').increment()
    await fleet.run(180_000)
    const meter = new IdleMeter(fleet.clock, nodes.map(({ store }) => replicaOf(store)))
    const dialCount = fleet.dials.length
    await fleet.run(meter.periodMs)
    t.deepEqual([meter.faults(), fleet.dials.slice(dialCount)], [[], []])
    t.deepEqual(nodes.map(({ store }) => store.counter('calls').value), [3, 3, 3])
    for (const { name } of fleet.running) fleet.crash(name)
  })
}
