// What docs/simulation.md of the released version shows beside its examples, and what pull-gossip/sim gives away.
import * as sim from 'pull-gossip/sim'

const keysOf = (view) =>
  Object.fromEntries(Object.entries(view).map(([key, value]) => [key, value === null ? 'null' : typeof value]))
for (const topology of ['line', 'ring', 'star', 'mesh', 'sites', 'random:3', 'world:4']) {
  const links = { latencyMs: { mean: 20 }, bytesPerMs: 1_000, windowBytes: 100_000, redialMs: 100 }
  const report = sim.simulate({ hosts: 8, topology, seed: 7, seconds: 2, writers: 3, rate: 5, links })
  say(topology, [keysOf(report), report.missed, typeof sim.text(report), typeof sim.drawing])
}
for (const fault of ['cuts', 'parts', 'flaps', 'silences', 'crashes', 'restarts', 'pauses', 'clocks']) {
  const simulation = new sim.Simulation({ hosts: 3, topology: 'line', seed: 1, seconds: 2, faults: { [fault]: 20 } })
  say(fault, [simulation.run().missed, typeof simulation.network.trace])
}
const { host, link, cut, silence, heal, crash, restart, pause, write, wait, expect, network } = sim.story({ seed: 3 })
host('alpha', 'beta')
link('alpha', 'beta')
write('alpha', (store) => store.counter('calls').increment())
wait(1_000)
silence('alpha', 'beta')
heal()
pause('beta', 100)
crash('alpha')
restart('alpha')
wait(20_000)
cut('alpha', 'beta')
heal()
expect('everyone', (store) => store.counter('calls').value, 1)
say('story', typeof network.run)
say('kinds of foes', Object.keys(sim.foeKinds).sort())
