// The parts of pull-gossip/sim of which a program builds networks of its own: clock, chance, hosts, links, foes, journals and suites.
import { createStore } from 'pull-gossip'
import {
  Chance,
  checks,
  duplexFaults,
  faultsOf,
  foes,
  Network,
  pairsOf,
  Shelf,
  simulate,
  sourceFaults,
  throughFaults,
  topologyOf,
  VirtualClock,
  Work
} from 'pull-gossip/sim'

const chance = new Chance(7)
say('chance', [
  chance.next(),
  chance.whole(1, 6),
  chance.odds(0.5),
  chance.span(10),
  chance.pick([1, 2, 3]),
  chance.shuffled([1, 2, 3, 4])
])

const clock = new VirtualClock()
const ran = []
clock.soon(() => ran.push('soon'))
clock.after(20, () => ran.push('after'))
const cancel = clock.after(30, () => ran.push('never'))
say('clock', [clock.pending, clock.nextAt, clock.now(), clock.date()])
clock.settle()
clock.runUntil(25)
cancel()
clock.run(10)
say('clock ran', [ran, clock.pending, clock.nextAt, clock.now()])

const network = new Network({
  seed: 3,
  hosts: { aheadMs: 20, limits: { pingMs: 500, timeoutMs: 5_000 }, journal: { durable: 'sync', writeMs: 1 } },
  links: { latencyMs: 5 }
})
const gang = foes(network, [], { actMs: 50, hostsEach: 1 })
const all = checks(network, { spares: (place) => gang.spares(place), authorsMax: 1_000 })
for (const name of ['alpha', 'beta', 'gamma']) network.add(name)
network.link('alpha', 'beta')
network.link('beta', 'gamma')
network.run(1_000)
const work = new Work(network, { rate: 20, writers: 2, names: 2, hot: 0.9, weights: { count: 5 } })
work.start()
gang.add('staller')
network.run(2_000)
work.stop()
gang.stop()
network.restart('alpha')
network.host('beta').act(() => network.host('beta').store.counter('mine').increment(3))
network.run(30_000)
say('network', [
  network.running.length,
  network.between('beta').length,
  network.between('alpha', 'beta').length,
  network.host('gamma').store.counter('mine').value,
  faultsOf(all)
])
say('topology', pairsOf(topologyOf('ring'), 4, new Chance(1)))
say(
  'work',
  simulate({ hosts: 3, topology: 'line', seed: 1, seconds: 1, work: { weights: { add: 5 }, hot: 1, names: 1 }, settleMs: 60_000 })
    .missed
)

const shelf = new Shelf(new Chance(1), { writeMs: 1, syncMs: 10 })
const remember = () => createStore({ host: 'alpha', time: clock, now: clock.date, journal: shelf.open(clock) })
remember().counter('calls').increment(2)
clock.run(100)
const backup = shelf.copy()
shelf.crash()
say('shelf', remember().counter('calls').value)
shelf.blackout()
shelf.putBack(backup, true)
say('put back', [backup.size > 0, remember().counter('calls').value])

const pass = (read) => read
// Neither keeps all the rules; how that is told may change.
say('through', (await throughFaults(() => ({ through: pass, settle: () => {} }), { item: () => 1, items: 10_000 })).length > 0)
say('source', (await sourceFaults(() => ({ source: (abort, cb) => cb(abort || true), settle: () => {} }))).length > 0)
say(
  'duplex',
  await duplexFaults(() => {
    const time = new VirtualClock()
    return { duplex: createStore({ host: 'alpha', time, now: time.date }).createStream(), settle: () => time.settle() }
  }, { halfOpen: false })
)
