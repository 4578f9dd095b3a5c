/**
 * Tests simulated networks with random and scripted histories, and measures the cost of sessions.
 *
 * `npm run sim -- --seed N` replays a failing seed. `SEED=N npm test -- sim` sets the first seed.
 */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import test, { type Test } from 'tape'
import { Network } from '../../addons/sim/network.js'
import { character, holds } from '../support/property.js'
import { flood, frame, reconnect } from './cost.js'
import { plant, replace } from './plant.js'
import { uncapped } from './mutations/sync.js'
import { runSchedule } from './schedule.js'
import type { ScheduleOptions } from './schedule.js'
import { faultsIn, from, seedsOf, testOnce, toldOf } from './seeds.js'
import { sent } from './json-copy.js'
import { claimsAllAfterPass, cutShort, lateArrival, overload, overstated } from './stories.js'
import { slow } from '../support/slow.js'

/** Plays some histories: how many failed, in how many an idle reconnect sent changes, and what was wrong. */
function run(t: Test, count: number, options: ScheduleOptions = {}): { failed: number; resending: number; faults: string[] } {
  const seeds = seedsOf(count)
  t.comment(toldOf(seeds))
  const verdicts = seeds.map((seed) => runSchedule(seed, options))
  return {
    failed: verdicts.filter(({ faults }) => faults.length > 0).length,
    resending: verdicts.filter(({ resent }) => resent > 0).length,
    faults: faultsIn(seeds, (seed) => verdicts.find((one) => one.seed === seed)?.faults ?? [])
  }
}

testOnce('a simulated link delivers a copy of a frame, with the content and length of its JSON', async (t) => {
  const odd = fc.oneof(
    fc.double(),
    fc.integer(),
    fc.constantFrom(undefined, -0, 1e15, 1e15 - 1, 999, 1_000, 2 ** 53, '\ud800', '"\n', new Date(0))
  )
  const text = fc.string({ unit: character })
  const part = fc.anything({
    key: fc.oneof(text, fc.constant('__proto__')),
    values: [odd, text, fc.boolean(), fc.constant(null)]
  })
  await holds(
    t,
    'whatever JSON can carry',
    fc.property(fc.array(part), (whole) => {
      const json = JSON.stringify(whole)
      const { frame, length } = sent(whole)
      return JSON.stringify(frame) === json && isDeepStrictEqual(frame, JSON.parse(json)) && length === json.length &&
        !sharesAny(whole, frame)
    }),
    500
  )
})

/** Whether any list or object that is in one is in the other. */
function sharesAny(one: unknown, other: unknown): boolean {
  const all = new Set<unknown>()
  const within = (value: unknown, found: (part: object) => boolean): boolean => {
    return typeof value === 'object' && value !== null &&
      (found(value) || Object.values(value).some((part) => within(part, found)))
  }
  within(one, (part) => {
    all.add(part)
    return false
  })
  return within(other, (part) => all.has(part))
}

test(
  'after random histories honest surviving hosts agree, counters are exact, and an idle reconnect sends no change',
  slow,
  (t) => {
    const { faults, resending } = run(t, 1_000)
    t.deepEqual(faults, [], 'nothing is lost, differs, or is sent back')
    t.equal(resending, 0, 'idle reconnects send nothing')
    t.end()
  }
)

test('surviving hosts agree on registers and sets, lose no add that was not removed, and keep no removed element', (t) => {
  const { faults, resending } = run(t, 500, { kinds: true })
  t.deepEqual(faults, [])
  t.equal(resending, 0, 'idle reconnects send nothing')
  t.end()
})

test('surviving hosts also agree when they forget the removals of sets', (t) => {
  const { faults, resending } = run(t, 300, { kinds: true, sweeps: true })
  t.deepEqual(faults, [])
  t.equal(resending, 0, 'idle reconnects send nothing')
  t.end()
})

test('hosts agree without audits when they delay changes that other peers also deliver', slow, (t) => {
  const { faults } = run(t, 1_000, { audit: false, brisk: true })
  t.deepEqual(faults, [])
  t.end()
})

test('surviving hosts agree when they keep only three ranges per author', (t) => {
  const { faults, resending } = run(t, 200, { rangesMax: 3 })
  t.deepEqual(faults, [])
  t.comment(`${resending} idle reconnects sent changes again`)
  t.end()
})

test('a peer that lies in have breaks far fewer histories when claims are capped by the highest seq seen', slow, (t) => {
  const capped = run(t, 200, { liar: true }).failed
  const undo = plant(uncapped.patches)
  let [believed, of] = [0, 0]
  for (; of < 200 && believed <= Math.max(50, 10 * capped); of += 1)
    believed += runSchedule(from + of, { liar: true }).faults.length > 0 ? 1 : 0
  undo()
  t.comment(`capped ${capped}, not capped ${believed} of ${of}`)
  t.ok(believed > 50, 'the lie would do harm')
  t.ok(capped * 10 < believed, 'and does little')
  t.end()
})

testOnce('an audit brings the remaining changes of a lost author when a false claim says that a host holds them all', (t) => {
  t.equal(overstated(false), 19, 'without audits it asks nobody')
  t.equal(overstated(true), 0)
  t.end()
})

testOnce('a cell that arrives in the middle of a catch-up blocks no other cell', (t) => {
  t.equal(lateArrival(), 0)
  t.end()
})

testOnce('resends nothing that arrived before a disconnection without a claim, in any number of ranges', slow, (t) => {
  t.equal(cutShort(32, 100, 33), 0)
  t.equal(cutShort(40, 100, 33), 0)
  t.equal(cutShort(40, 100, 3), 0)
  t.equal(cutShort(20_500, 10, 32), 0, 'also in several messages')
  t.end()
})

testOnce('a host sends a claim after it sent everything, even when that ends a full pass', (t) => {
  t.ok(claimsAllAfterPass())
  t.end()
})

testOnce('under overload every warm cell is sent, and claims are made', slow, (t) => {
  const { neverSent, claims } = overload()
  t.equal(neverSent, 0)
  t.ok(claims >= 2, `${claims} claims in 20 s`)
  t.end()
})

testOnce('without full passes the same overload starves cells and claims', slow, (t) => {
  const undo = plant([replace('how a sender begins a full pass', () => () => {})])
  const { neverSent, claims } = overload()
  undo()
  t.ok(neverSent > 0, `${neverSent} of 1000 cells never sent`)
  t.ok(claims < 2, `${claims} claims`)
  t.end()
})

testOnce('an idle reconnect takes at most 100 bytes each way plus the host names, for any number of authors', slow, (t) => {
  for (const lives of [3, 100]) {
    const { changes, bytesEachWay } = reconnect(lives)
    t.equal(changes, 0, `no change at ${lives} authors`)
    t.ok(Math.max(...bytesEachWay) <= 100, `${bytesEachWay.join(' and ')} bytes at ${lives} authors`)
  }
  t.end()
})

testOnce('a change takes at most 100 bytes alone and 30 in a large batch, with a name of 16 bytes', (t) => {
  t.ok(frame(1).bytes <= 100, `${frame(1).bytes} bytes alone`)
  t.ok(frame(1_000).bytesEach <= 30, `${frame(1_000).bytesEach} bytes in a batch`)
  t.end()
})

testOnce('on a ring of eight with chords a write is sent at most 2E − (N − 1) times', slow, (t) => {
  for (const together of [false, true]) {
    const { perWrite, most } = flood(together)
    t.ok(perWrite <= most, `${perWrite} of at most ${most}, ${together ? 'all at once' : 'one by one'}`)
    t.ok(perWrite >= 7, 'and reaches the seven others')
  }
  t.end()
})

test('carries a frame above the default limit when the simulated hosts raise it', (t) => {
  const network = new Network({ hosts: { limits: { bodyBytesMax: 1_500_000 } }, links: { bytesPerMs: 100_000 } })
  const [a, b] = [network.add('a'), network.add('b')]
  network.link('a', 'b')
  a.store.register('large').write('x'.repeat(1_100_000))
  network.run(1_000)
  t.equal((b.store.register('large').value as string | undefined)?.length, 1_100_000)
  t.end()
})
