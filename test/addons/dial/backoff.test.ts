/**
 * Tests how long `Dial` waits between dials, and how many dials it takes to heal a network.
 */
import test from 'tape'
import { Backoff } from '../../../addons/dial/backoff.js'
import { VirtualClock } from '../../../addons/sim/clock.js'
import { Chance } from '../../../addons/sim/chance.js'
import type { Link } from '../../../addons/dial/link.js'
import { GossipError } from '../../../lib/base/errors.js'
import { limits } from '../../../lib/base/limits.js'
import { Party, World } from './party.js'
import { Record } from './record.js'

test('tries the addresses of a host in turn, and doubles the backoff after each round', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:1', 'm:2'], 0)
  for (let i = 0; i < 4; i += 1) {
    const call = a.calls.at(-1)
    if (call !== undefined) a.dial.failed(call, null, i * 1_000)
    a.dial.tick((i + 1) * 1_000)
  }
  t.deepEqual(a.done().slice(1), [
    'dial m:1',
    'back off from m:1: 200 ms, 1',
    'dial m:2',
    'back off from m:1: 200 ms, 2',
    'dial m:1',
    'back off from m:1: 400 ms, 3',
    'dial m:2',
    'back off from m:1: 400 ms, 4',
    'dial m:1'
  ])
  t.end()
})

/** Returns the wait of the last backoff. */
function lastWait(record: Record): number {
  return Number(/: (\d+) ms/.exec(record.done().findLast((act) => act.startsWith('back off')) ?? '')?.[1])
}

/** Fails all dials of host b for `ms`, and then lets b answer. */
function meetAfter(a: Record, ms: number, now: number): { link: Link; now: number } {
  for (let at = now;;) {
    const call = a.calls.at(-1)
    if (call === undefined || call.target.attempt !== call) {
      at = Math.max(at, a.dial.deadlineAt)
      a.dial.tick(at)
    } else if (at < now + ms) {
      a.dial.failed(call, null, at)
    } else {
      const link = a.dialled()
      a.meet(link, 'b', at)
      a.dial.hear(link, { choice: 0, keeps: false, uris: [] }, at)
      return { link, now: at }
    }
  }
}

test('dials soon each time when a host restarts repeatedly', (t) => {
  for (
    const [how, error, livedMs] of [
      ['in good order', null, 20],
      ['by a crash', new GossipError('ERR_CUT', 'cut'), 1_000]
    ] as const
  ) {
    const a = new Record('a', {}, () => 1)
    a.dial.connect(['m:b'], 0)
    let now = 0
    for (let i = 0; i < 20; i += 1) {
      const met = meetAfter(a, 500, now)
      t.ok(met.now - now <= 8 * limits.backoffMsMin, `${met.now - now} ms, ended ${how}`)
      now = met.now + livedMs
      a.end(met.link, now, { error })
    }
  }
  t.end()
})

test('backs off further when links break immediately, and resets the backoff after a stable link', (t) => {
  const a = new Record('a', {}, () => 1)
  a.dial.connect(['m:b'], 0)
  let now = 0
  for (let i = 0; i < 12; i += 1) {
    const met = meetAfter(a, 0, now)
    now = met.now + 20
    a.end(met.link, now, { error: new GossipError('ERR_CUT', 'cut') })
  }
  t.equal(lastWait(a), limits.backoffMsMax)
  const met = meetAfter(a, 0, now)
  a.end(met.link, met.now + limits.stableMs, { error: new GossipError('ERR_CUT', 'cut') })
  t.equal(lastWait(a), limits.backoffMsMin)
  t.end()
})

test('retries every few seconds when its name is taken, because the other process may end soon', (t) => {
  const a = new Record('a', {}, () => 1)
  a.dial.connect(['m:b'], 0)
  const waits: number[] = []
  for (let i = 0, now = 0; i < 12; i += 1) {
    const met = meetAfter(a, 0, now)
    now = met.now + 5
    a.end(met.link, now, { error: new GossipError('ERR_NAME', 'taken') })
    waits.push(lastWait(a))
  }
  t.deepEqual(waits, [200, 400, 800, 1_600, ...Array.from({ length: 8 }, () => 3_200)])
  t.end()
})

test('dials a host with few connections every few seconds while it is down, and counts no more failures', (t) => {
  const [usual, few] = [false, true].map((isAmongFew) => {
    const a = new Record('a', {}, () => 1)
    a.dial.connect(['m:b'], 0)
    const link = a.dialled()
    a.dial.input({ type: 'hello', link, peer: { host: 'b', life: 'life1', isNode: true, isAmongFew } }, 0)
    a.end(link, 2_000)
    let waitMs = 0
    for (let at = a.dial.deadlineAt; at < 60_000; at = a.dial.deadlineAt) {
      a.dial.tick(at)
      const call = a.calls.at(-1)
      if (call !== undefined) a.dial.failed(call, new GossipError('ERR_RESET', 'refused'), at)
      waitMs = Math.max(waitMs, lastWait(a))
    }
    return { waitMs, failures: a.calls.at(-1)?.target.backoff.failures }
  })
  t.deepEqual([usual?.waitMs, (few?.waitMs ?? Infinity) <= 6_000, few?.failures], [limits.backoffMsMax, true, usual?.failures])
  t.end()
})

test('waits a random time below a bound that doubles up to backoffMsMax', (t) => {
  const highest = new Backoff({ backoffMsMin: 100, backoffMsMax: 1_000 }, () => 1)
  t.deepEqual(Array.from({ length: 6 }, () => highest.next(1)), [100, 200, 400, 800, 1_000, 1_000])
  highest.reset()
  t.equal(highest.next(1), 100)
  const lowest = new Backoff({ backoffMsMin: 100, backoffMsMax: 1_000 }, () => 0)
  t.deepEqual(Array.from({ length: 3 }, () => lowest.next(1)), [0, 0, 0])
  const odd = new Backoff({ backoffMsMin: 100, backoffMsMax: 1_000 }, () => 0.123_456)
  t.deepEqual(Array.from({ length: 4 }, () => odd.next(1)), [13, 25, 50, 99], 'in whole milliseconds')
  const tired = new Backoff(limits, () => 1)
  for (let i = 0; i < 5_000; i += 1) tired.next(1)
  t.equal(tired.next(1), limits.backoffMsMax, 'and after thousands of failures as well')
  t.end()
})

/** Creates a ring with chords, in which each host keeps three others. */
function network(size: number): { world: World; parties: Party[]; start: (i: number, life: string) => void } {
  const chance = new Chance(7)
  const clock = new VirtualClock()
  const world = new World(clock, () => chance.next(), 20)
  const parties: Party[] = []
  const start = (i: number, life: string): void => {
    const party = new Party(world, `host ${i}`, life, `m:${i}`)
    parties[i] = party
    for (const step of [1, 2, 5]) party.handle({ type: 'connect', uris: [`m:${(i + step) % size}`] })
  }
  for (let i = 0; i < size; i += 1) start(i, 'life1')
  clock.run(30_000)
  return { world, parties, start }
}

function links(parties: readonly Party[]): number {
  return parties.reduce((sum, { ends }) => sum + ends.size, 0) / 2
}

/** Returns the highest number of dials in any 100 ms. */
function peak(dialledAt: readonly number[]): number {
  const sorted = [...dialledAt].sort((a, b) => a - b)
  return Math.max(0, ...sorted.map((at, i) => sorted.findIndex((other, j) => j >= i && other > at + 100) - i))
}

test('heals after a partition of two minutes, without a burst of dials', (t) => {
  const size = 40
  const { world, parties } = network(size)
  t.equal(links(parties), 3 * size, 'all are linked')
  const half = parties.slice(0, size / 2)
  const cut = [...world.wires].filter(({ left, right }) => half.includes(left.party) !== half.includes(right.party))
  for (const party of half) world.cut.add(party)
  for (const wire of cut) wire.die(1, 1)
  world.dialledAt.length = 0
  world.clock.run(120_000)
  const during = world.dialledAt.length
  world.cut.clear()
  world.dialledAt.length = 0
  const healedAt = world.clock.now()
  while (links(parties) < 3 * size && world.clock.now() < healedAt + 120_000) world.clock.run(100)
  const ms = world.clock.now() - healedAt
  t.equal(links(parties), 3 * size, `all are linked again after ${ms} ms`)
  t.ok(ms <= limits.backoffMsMax + limits.dialMs + 1_000, 'no later than the longest wait and a dial')
  t.ok(during <= cut.length * 20, `${during} dials in the two minutes, for ${cut.length} links`)
  t.ok(world.dialledAt.length <= 3 * cut.length, `${world.dialledAt.length} to heal`)
  t.ok(peak(world.dialledAt) <= cut.length / 3, `at most ${peak(world.dialledAt)} in a tenth of a second`)
  t.end()
})

test('dials each link little more than once when all hosts restart together', (t) => {
  const size = 40
  const { world, parties, start } = network(size)
  for (const party of [...parties]) party.crash(1)
  world.clock.run(10)
  world.dialledAt.length = 0
  parties.forEach((_, i) => start(i, 'life2'))
  world.clock.run(5_000)
  t.equal(links(parties), 3 * size)
  t.ok(world.dialledAt.length <= 3 * size * 1.5, `${world.dialledAt.length} dials for ${3 * size} links`)
  t.end()
})

test('spreads the dials over time when a host that all others keep restarts', (t) => {
  const chance = new Chance(3)
  const clock = new VirtualClock()
  const world = new World(clock, () => chance.next(), 5)
  let hub = new Party(world, 'hub', 'life1', 'm:hub')
  const spokes = Array.from({ length: 150 }, (_, i) => new Party(world, `spoke ${i}`, 'life1', null))
  for (const spoke of spokes) spoke.handle({ type: 'connect', uris: ['m:hub'] })
  clock.run(20_000)
  t.equal(hub.ends.size, 150)
  hub.crash(1)
  world.dialledAt.length = 0
  clock.run(2_000)
  hub = new Party(world, 'hub', 'life2', 'm:hub')
  const dials = world.dialledAt.length
  world.dialledAt.length = 0
  clock.run(10_000)
  t.equal(hub.ends.size, 150, 'all are back')
  t.ok(dials < 150 * 8, `${dials} dials while it was down for two seconds`)
  t.ok(peak(world.dialledAt) < 30, `at most ${peak(world.dialledAt)} in a tenth of a second`)
  t.end()
})
