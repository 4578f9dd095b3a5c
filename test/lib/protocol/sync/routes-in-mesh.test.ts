/**
 * Tests that a change or an event reaches each host of a mesh about once, by the shortest route,
 * and soon after a failure.
 */
import test from 'tape'
import type { Network } from '../../../../addons/sim/network.js'
import { Fleet, uriOf } from '../../../addons/node/mesh/fleet.js'
import { measure, mesh, warmUp, type Load } from '../../../sim/copy-counts.js'
import {
  checkpointsWhileHolding,
  claimedByPass,
  claimedWhileHolding,
  claimsAllUnderWrites,
  delayAfterCut,
  delayBehindLateSource,
  delayBehindSilence,
  eventsLostBehindSilence,
  sendsHeldInPass,
  sentAfterAck
} from '../../../sim/copy-stories.js'
import { slow } from '../../../support/slow.js'

// A frame takes 1 ms and 0.1 ms of jitter. A route has one link among 8 hosts, and two among 30.
for (const [hosts, p99Ms] of [[8, 1.7], [30, 2.8]] as const) {
  test(`brings a change about once and by the shortest route when ${hosts} hosts form a mesh`, slow, (t) => {
    const network = mesh({ hosts })
    warmUp(network, { writers: hosts, what: 'changes' })
    const loads: Load[] = [
      { what: 'changes', rate: 1, turns: 10, writers: hosts },
      { what: 'changes', rate: 20, turns: 30, writers: hosts },
      { what: 'events', rate: 20, turns: 30, writers: hosts },
      { what: 'events', rate: 200, turns: 150, writers: 1 },
      { what: 'bursts', rate: 100, turns: 100, writers: 3 }
    ]
    for (const load of loads) {
      const figures = measure(network, load)
      const what = `${load.what} of ${load.writers} at ${load.rate}/s`
      t.ok(figures.copies <= 1.2, `${what}: ${figures.copies.toFixed(2)} copies`)
      t.ok(figures.p99Ms <= p99Ms && figures.missed === 0, `${what}: all arrive, 99 % within ${figures.p99Ms.toFixed(2)} ms`)
    }
    t.end()
  })
}

const failures: [string, number, (network: Network) => void][] = [
  ['the links of the writer but one are cut', 20, (network) => network.between('h0').slice(1).forEach((link) => link.cut())],
  ['the links of the writer but one fall silent', 900, (network) => {
    for (const link of network.between('h0').slice(1)) link.silence(true, true)
  }],
  ['half of the neighbours of the writer lose power', 900, (network) => {
    for (const { hosts } of network.between('h0').slice(0, 4)) hosts[1].crash()
  }]
]

for (const [failure, maxMs, cause] of failures) {
  test(`delivers each event once and in order within ${maxMs} ms when ${failure}`, slow, (t) => {
    const network = mesh({ hosts: 16 })
    const load: Load = { what: 'events', rate: 20, turns: 30, writers: 1 }
    warmUp(network, load)
    const heard = new Map(network.hosts.map((host) => [host, [] as number[]]))
    network.watch({ hear: (host, event) => heard.get(host)?.push(parseInt(event)) })
    const figures = measure(network, load, (turn) => {
      if (turn === 5) cause(network)
    })
    const inOrder = Array.from({ length: load.turns }, (_, turn) => turn)
    const readers = network.running.slice(1)
    t.deepEqual(readers.map((host) => heard.get(host)), readers.map(() => inOrder), 'all hosts hear all events')
    t.ok(figures.maxMs <= maxMs, `${figures.maxMs.toFixed(1)} ms`)
    network.run(12_000)
    for (let i = 0; i < 2; i += 1) warmUp(network, load)
    const { copies } = measure(network, { ...load, turns: 10 })
    t.ok(copies <= 1.2, `${copies.toFixed(2)} copies after a quarter of a minute`)
    t.end()
  })
}

for (const hosts of [8, 30]) {
  test(
    `is as fast as a flood or the direct link, with at most two copies, when ${hosts} hosts are 1 to 10 ms apart`,
    slow,
    (t) => {
      const network = mesh({ hosts, latencyMs: (_, link) => 1 + link * 7 % 10 })
      const load: Load = { what: 'changes', rate: 20, turns: hosts, writers: hosts }
      // The first change of each author is flooded.
      const flooded = measure(network, load)
      const { copies, p99Ms } = measure(network, load)
      t.ok(flooded.copies > 4 && copies <= 2, `${flooded.copies.toFixed(2)} copies, then ${copies.toFixed(2)}`)
      t.ok(p99Ms <= Math.max(flooded.p99Ms, 10) + 0.01, `99 % within ${flooded.p99Ms.toFixed(2)} ms, then ${p99Ms.toFixed(2)}`)
      t.end()
    }
  )
}

test('returns to one copy within seconds when all links were slow for a moment', slow, (t) => {
  let slowMs = 0
  const network = mesh({ hosts: 16, latencyMs: ({ chance }) => 1 + chance.span(0.1) + slowMs })
  const load: Load = { what: 'changes', rate: 20, turns: 16, writers: 16 }
  warmUp(network, load)
  slowMs = 500
  const during = measure(network, load).copies
  slowMs = 0
  for (let i = 0; i < 2; i += 1) warmUp(network, load)
  const { copies } = measure(network, load)
  t.ok(during > 2 && copies <= 1.2, `${during.toFixed(2)} copies, then ${copies.toFixed(2)}`)
  t.end()
})

test('acknowledges at most six times a second on a link that carries no changes', slow, (t) => {
  const network = mesh({ hosts: 8 })
  const load: Load = { what: 'changes', rate: 100, turns: 200, writers: 1 }
  const frames = (): number => {
    const { recv, recvChanges } = network.host('h1').store.statistics()
    return recv - recvChanges
  }
  warmUp(network, load)
  const [before, startedAt] = [frames(), network.clock.now()]
  measure(network, load)
  const rate = (frames() - before) / (network.clock.now() - startedAt) * 1_000
  t.ok(rate <= 20 + 6 * 6, `${rate.toFixed(1)} frames a second from the writer and six other peers`)
  t.end()
})

test('takes the route with more links when it is faster', (t) => {
  const network = mesh({ hosts: 0 })
  for (const name of ['writer', 'far', 'near', 'nearer', 'reader']) network.add(name)
  network.link('far', 'reader', { latencyMs: 40 })
  for (const [a, b] of [['writer', 'far'], ['writer', 'near'], ['near', 'nearer'], ['nearer', 'reader']] as const) {
    network.link(a, b, { latencyMs: 1 })
  }
  for (let i = 0; i < 8; i += 1) warmUp(network, { writers: 1, what: 'changes' })
  const { copies, maxMs } = measure(network, { what: 'changes', rate: 20, turns: 20, writers: 1 })
  t.deepEqual([copies, Math.round(maxMs)], [1, 3])
  t.end()
})

test('takes another route at once when a link ends', (t) => {
  t.ok(delayAfterCut() <= 20)
  t.end()
})

test('delays only the first changes when a route falls silent', (t) => {
  t.ok(delayBehindSilence() <= 20)
  t.end()
})

test('delays only the first changes when a route becomes slow', slow, (t) => {
  t.ok(delayBehindLateSource() <= 20)
  t.end()
})

test('keeps more than bufferMax events while they are held back', (t) => {
  t.equal(eventsLostBehindSilence(), 0)
  t.end()
})

test('claims only what held-back changes do not affect', (t) => {
  t.deepEqual(claimedWhileHolding(), [3], 'the other author')
  t.deepEqual(claimedWhileHolding(true), [], 'no author behind the clear of a set')
  t.ok(sendsHeldInPass(), 'a full pass sends such a clear before its claim')
  t.equal(claimedByPass(), 9, 'a full pass claims the vector of its start')
  t.ok(claimsAllUnderWrites(), 'constant writes do not prevent a full claim')
  t.end()
})

test('passes on the counts of members once the changes before them are acknowledged', slow, async (t) => {
  t.deepEqual([checkpointsWhileHolding(true), checkpointsWhileHolding(false)], [6, 1])
  const fleet = new Fleet(1)
  for (let i = 1; i <= 4; i += 1) fleet.start(`h${i}`, { connect: uriOf(i % 4 + 1) })
  const ages: number[] = []
  for (let ms = 0; ms < 7_000; ms += 25) {
    if (ms === 3_000)
      fleet.onFrame = (_from, _to, text) => {
        for (const [, , ageMs] of (JSON.parse(text) as { members?: [string, number, number][] }).members ?? []) ages.push(ageMs)
      }
    for (const { node } of fleet.running) node.store.counter('calls').increment()
    await fleet.run(25)
  }
  const oldestMs = Math.max(...ages)
  t.ok(ages.length >= 12 && oldestMs <= 1_000, `${ages.length} counts under constant writes, at most ${oldestMs} ms old`)
  t.end()
})

test('sends only the unacknowledged held-back changes when their time is up', (t) => {
  t.deepEqual(sentAfterAck(), ['three'])
  t.end()
})

test('returns to one copy when the source stays slower than an equal route after an outage', slow, (t) => {
  const network = mesh({ hosts: 0 })
  for (const name of ['writer', 'left', 'right', 'reader']) network.add(name)
  const pairs = [['writer', 'left'], ['writer', 'right'], ['left', 'reader'], ['right', 'reader']] as const
  const links = pairs.map(([a, b]) => network.link(a, b, { latencyMs: 1 }))
  const load: Load = { what: 'changes', rate: 20, turns: 20, writers: 1 }
  network.run(6_000)
  measure(network, load)
  const copies = links.slice(2).map((link) => {
    link.silence(true, true)
    measure(network, load)
    link.silence(false, false)
    link['pipeOptions'].latencyMs = () => 3
    measure(network, load)
    const figures = measure(network, load)
    link['pipeOptions'].latencyMs = () => 1
    return figures.copies
  })
  t.deepEqual(copies, [1, 1])
  t.end()
})
