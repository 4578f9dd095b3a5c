/**
 * Tests the bound on the comparisons that a followed identity can cause.
 */
import test from 'tape'
import { createBus } from '../../../index.js'
import { plant, replace } from '../../sim/plant.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { ann, bob, carl, eve, give, Hand, hostOf, link, refusalsOf, seal, type Row, type Sealed } from './hosts.js'
import { lookupsOf } from './lookups.js'

const evil = `${eve.id}/e~1`
const times = <Item>(count: number, make: (i: number) => Item): Item[] => Array.from({ length: count }, (_, i) => make(i))
const life = (i: number): string => `${eve.id}/d~${i + 1}`
const add = (seq: number, element = seq): Row => ({ seq, name: 's', part: `=${element}`, body: [seq, {}] })
const clear = (seq: number): Row => ({ seq, name: 's', body: [0, {}, {}] })

/** Seals `32 × messages` rows of one author, with the seqs above `after`. */
function rows(kind: string, messages: number, after: number, row: (seq: number) => Row): Sealed[] {
  return times(messages, (m) => seal(eve, evil, kind, times(32, (i) => row(after + 32 * m + i + 1))))
}

/** For each attack: what the host holds first, and a frame of 256 changes that are compared with all of that. */
const attacks: Record<string, (now: number) => [Sealed[], Sealed[]]> = {
  'lives in one element': () => [
    times(400, (i) => seal(eve, life(i), 'set', [add(1, 0)])),
    rows('set', 8, 0, (seq) => add(seq, 0))
  ],
  'lives in one register': (now) => [
    times(400, (i) => seal(eve, life(i), 'register', [{ seq: 1, name: 'r', expire: now + 1e8 - i, body: [i + 2, 1] }])),
    rows('register', 8, 0, (seq) => ({ seq, name: 'r', expire: 0, body: [1, seq] }))
  ],
  'clears of a large set': () => [rows('set', 30, 0, add), rows('set', 8, 1_000, clear)],
  'clears beside large clears': () => [
    times(
      20,
      (i) => seal(eve, life(i), 'set', [{ seq: 1, name: 's', body: [0, {}, { [life(i)]: times(1_000, (n) => n + 1) }] }])
    ),
    rows('set', 8, 0, clear)
  ]
}

for (const [name, attack] of Object.entries(attacks)) {
  test(`delays only the attacker's changes, and then converges, when it sends ${name}`, slow, (t) => {
    const clock = new Clock()
    const [held, frame] = attack(clock.date())
    const [relay, host] = [
      hostOf(clock, ann, { limits: { comparisonsMax: 1e9 } }),
      hostOf(clock, bob, { limits: { comparisonsMax: 10_000 } })
    ]
    give(clock, relay, held)
    link(relay, host)
    clock.run(60_000)
    t.equal(host.statistics().cells, held.flatMap(({ q }) => q).length)
    const refused = refusalsOf(host)
    const honest = seal(carl, `${carl.id}/c~1`, 'set', [add(1, -1)])
    const hand = new Hand(clock, host, eve)
    t.ok(lookupsOf(() => hand.send(...frame, honest)) < 40_000)
    t.ok((refused['share'] ?? 0) > 150, `refuses ${refused['share']} of 256`)
    t.ok(host.set('s').has('-1'), 'accepts another identity')
    hand.stop()
    give(clock, relay, frame)
    clock.run(30_000)
    t.equal(host.replica.log.author(evil)?.highest, relay.replica.log.author(evil)?.highest)
    t.ok(host.coherent)
    t.end()
  })
}

test('refuses a change when its identity is above comparisonsMax, until time has passed', (t) => {
  const refusedAt = (comparisonsMax: number, pauseMs = 0): number => {
    const clock = new Clock()
    const host = hostOf(clock, bob, { limits: { comparisonsMax } })
    const refused = refusalsOf(host)
    const hand = new Hand(clock, host, eve).send(...rows('set', 10, 0, add))
    // The clear is compared with 321 cells, and once more with itself. 128 comparisons are free.
    const [first, second] = [seal(eve, evil, 'set', [clear(321)]), seal(eve, evil, 'set', [add(322)])]
    if (pauseMs > 0) {
      hand.send(first)
      clock.run(pauseMs)
    }
    hand.send(...pauseMs > 0 ? [second] : [first, second])
    return refused['share'] ?? 0
  }
  t.deepEqual([refusedAt(194), refusedAt(194 - 1), refusedAt(194 - 1, 100)], [0, 1, 0])
  t.end()
})

test('does not visit the cells of other identities when one clears a shared set', (t) => {
  const clock = new Clock()
  const host = hostOf(clock, bob)
  const hand = new Hand(clock, host, eve).send(...rows('set', 30, 0, add))
  const mine = `${carl.id}/c~1`
  const cleared = seal(carl, mine, 'set', [add(1, 0), { seq: 2, name: 's', body: [0, { [mine]: 1 }, {}] }])
  t.ok(lookupsOf(() => hand.send(cleared)) < 100)
  t.deepEqual([host.set('s').size, host.statistics().cells], [960, 961])
  t.end()
})

test('finds the planted bug: time pays off no comparisons', (t) => {
  const cellsAfterCatchUp = (): number => {
    const clock = new Clock()
    const [relay, host] = [
      hostOf(clock, ann),
      hostOf(clock, bob, { limits: { comparisonsMax: 100, pingMs: 60_000, timeoutMs: 600_000 } })
    ]
    give(clock, relay, [...rows('set', 10, 0, add), seal(eve, evil, 'set', [clear(321), add(322)])])
    link(relay, host)
    clock.run(20_000)
    return host.statistics().cells
  }
  t.equal(cellsAfterCatchUp(), 322)
  t.teardown(plant([replace('whether an identity has caused too many comparisons', () => ({ owed }) => owed > 100)]))
  t.equal(cellsAfterCatchUp(), 321)
  t.end()
})

for (const [when, skipped] of [['in order', 0], ['behind a missing one', 1]] as const) {
  test(`does not search an author's other cells for each event when events arrive ${when}`, (t) => {
    const clock = new Clock()
    const host = hostOf(clock, bob)
    const bus = createBus({ gossip: host.core, bufferMax: 2 })
    bus.on('said', () => {})
    const hand = new Hand(clock, host, eve).send(...rows('set', 30, 0, add))
    const expire = Math.floor(clock.date()) + 60_000
    const events = rows('event', 8, 960 + skipped, (seq) => {
      return { seq, name: `bus:${expire.toString(36)}`, part: String(seq - 960), expire, body: ['said'] }
    })
    const lookups = lookupsOf(() => hand.send(...events))
    t.ok(lookups < 10_000, `${lookups} lookups`)
    t.end()
  })
}
