/**
 * Tests the hybrid logical clock of registers. Its stamps must always increase, stay close to the
 * system clock, and follow the stamps that it has witnessed.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { StampClock, stampMax, stampsPerMs, type Stamp } from '../../../../lib/protocol/kinds/hybrid-clock.js'
import { holds } from '../../../support/property.js'

const skewMsMax = 1_000
const noon = 1_700_000_000_000

function newClock(): StampClock {
  return new StampClock({ skewMsMax })
}

/** The first stamp of a millisecond. */
function at(ms: number): Stamp {
  return ms * stampsPerMs
}

/**
 * Readings of a clock that jumps back and forth by less than the allowed skew, including fractions
 * of a millisecond.
 */
const jump = fc.oneof(fc.nat(skewMsMax - 2), fc.double({ min: 0, max: skewMsMax - 2, noNaN: true }))
const jumps = fc.array(jump, { minLength: 1, maxLength: 200 })

test('takes the first stamp from the system clock, in whole milliseconds', (t) => {
  t.equal(newClock().issue(noon, 0), at(noon))
  t.equal(newClock().issue(noon + 0.999, 0), at(noon))
  t.equal(newClock().issue(0, 0), 1, 'at the very beginning of time it is above what was never stamped')
  t.end()
})

test('issues increasing stamps, ahead by at most the jump, when the system clock jumps back and forth', async (t) => {
  await holds(
    t,
    'within what clocks may differ',
    fc.property(jumps, (offsets) => {
      const clock = newClock()
      let last = 0
      return offsets.every((offset) => {
        const now = noon + offset
        const stamp = clock.issue(now, 0)
        const fine = stamp > last && Number.isSafeInteger(stamp) && stamp >= at(Math.floor(now)) &&
          clock.aheadMs(stamp, now) === 0
        last = stamp
        return fine
      })
    }),
    500
  )
})

test('issues increasing stamps for one register, whatever the system clock does', async (t) => {
  const anywhere = fc.array(fc.oneof(fc.nat(5_000), fc.maxSafeNat().map((n) => n % (2 * noon))), { maxLength: 100 })
  await holds(
    t,
    'from any moment to any other',
    fc.property(anywhere, (moments) => {
      const clock = newClock()
      let last = 0
      return moments.every((now) => {
        const stamp = clock.issue(now, last)
        const fine = stamp > last && stamp >= at(now)
        last = stamp
        return fine
      })
    }),
    500
  )
})

test('issues stamps after every witnessed stamp, and ignores an older witnessed stamp', (t) => {
  const clock = newClock()
  clock.witness(at(noon + 500) + 7)
  t.equal(clock.issue(noon, 0), at(noon + 500) + 8)
  clock.witness(at(noon))
  t.equal(clock.issue(noon, 0), at(noon + 500) + 9)
  t.equal(clock.issue(noon + 501, 0), at(noon + 501), 'and the clock leads again once it has come by')
  t.end()
})

test('issues this and all later stamps after the stamp that is replaced', (t) => {
  const clock = newClock()
  t.equal(clock.issue(noon, at(noon + 3)), at(noon + 3) + 1)
  t.equal(clock.issue(noon, 0), at(noon + 3) + 2)
  t.equal(clock.issue(noon, at(noon) - 1), at(noon + 3) + 3, 'one that is behind is followed already')
  t.end()
})

test('overflows into the next millisecond after 1,024 stamps, and continues from there', (t) => {
  const clock = newClock()
  const stamps = Array.from({ length: 2_500 }, () => clock.issue(noon, 0))
  t.equal(stampsPerMs, 1_024)
  t.deepEqual(
    [stamps[0], stamps[1_023], stamps[1_024], stamps[2_499]],
    [at(noon), at(noon + 1) - 1, at(noon + 1), at(noon) + 2_499]
  )
  t.equal(new Set(stamps).size, 2_500)
  t.equal(clock.issue(noon + 1, 0), at(noon) + 2_500, 'a clock that has not come by yet waits')
  t.equal(clock.issue(noon + 3, 0), at(noon + 3))
  t.end()
})

test('accepts a stamp that is skewMsMax ahead, but not the next stamp', (t) => {
  const clock = newClock()
  const most = at(noon + skewMsMax)
  t.equal(clock.aheadMs(most, noon), 0)
  t.equal(clock.aheadMs(most + 1, noon), 1, 'by a millisecond begun')
  t.equal(clock.aheadMs(most + stampsPerMs, noon), 1)
  t.equal(clock.aheadMs(most + stampsPerMs + 1, noon), 2)
  t.equal(clock.aheadMs(0, noon), 0, 'and what is behind is not')
  t.deepEqual(
    [clock.aheadMs(most, noon + 0.9), clock.aheadMs(most + 1, noon + 0.9)],
    [0, 1],
    'by whole milliseconds of the clock'
  )
  t.end()
})

test('accepts a stamp that is too far ahead exactly when aheadMs has passed', async (t) => {
  const clock = newClock()
  const stamps = fc.integer({ min: at(noon), max: at(noon + 10 * skewMsMax) })
  const fractions = fc.double({ min: 0, max: 0.999, noNaN: true })
  await holds(
    t,
    'whatever the fraction of the clock',
    fc.property(stamps, fractions, (stamp, fraction) => {
      const now = noon + fraction
      const ahead = clock.aheadMs(stamp, now)
      return clock.aheadMs(stamp, now + ahead) === 0 && (ahead === 0 || clock.aheadMs(stamp, now + ahead - 1) > 0)
    }),
    500
  )
})

test('keeps its last stamp when the system clock is set back by skewMsMax, and forgets it when by more', (t) => {
  const back = (ms: number): StampClock => {
    const clock = newClock()
    clock.issue(noon + ms, 0)
    return clock
  }
  t.equal(back(skewMsMax).issue(noon, 0), at(noon + skewMsMax) + 1)
  const clock = back(skewMsMax + 1)
  t.equal(clock.issue(noon, 0), at(noon))
  t.equal(clock.issue(noon, 0), at(noon) + 1, 'and rises from there')
  t.equal(back(1e9).issue(noon, at(noon + 7)), at(noon + 7) + 1, 'though not behind what is to be replaced')
  t.end()
})

test('issues safe integers until the year 2248', (t) => {
  t.equal(new Date(Math.floor(stampMax / stampsPerMs)).getUTCFullYear(), 2248)
  t.ok(at(noon) < stampMax)
  t.end()
})

/**
 * One action of a host: it writes, sends its stamp to another host, or receives a stamp. Some time
 * passes before each action.
 */
const what = fc.constantFrom('write', 'tell', 'hear')
const step = fc.record({ host: fc.nat(4), what, to: fc.nat(4), after: fc.nat(3), jitter: fc.nat(100) })

type Step = typeof step extends fc.Arbitrary<infer S> ? S : never

/**
 * Plays a schedule. Returns whether each write is stamped after all its causes, and no received
 * stamp is too far ahead.
 */
function isCausal(skews: readonly number[], steps: readonly Step[]): boolean {
  const hosts = skews.map((skew) => ({ skew, clock: newClock(), past: 0, mail: [] as Stamp[] }))
  let now = noon
  let fine = true
  for (const { host, what, to, after, jitter } of steps) {
    now += after
    const me = hosts[host % hosts.length] as (typeof hosts)[number]
    // Clocks have an offset, and are also adjusted a little from time to time.
    const mine = now + Math.max(0, me.skew - jitter)
    if (what === 'write') {
      const stamp = me.clock.issue(mine, 0)
      fine &&= stamp > me.past
      me.past = stamp
    } else if (what === 'tell') {
      hosts[to % hosts.length]?.mail.push(me.past)
    } else {
      for (const stamp of me.mail.splice(0)) {
        fine &&= me.clock.aheadMs(stamp, mine) === 0
        me.clock.witness(stamp)
        me.past = Math.max(me.past, stamp)
      }
    }
  }
  return fine
}

test('stamps causally earlier writes earlier, at any host, when clocks differ by less than skewMsMax', async (t) => {
  const skews = fc.array(fc.nat(skewMsMax - 2), { minLength: 2, maxLength: 5 })
  await holds(
    t,
    'in any schedule of writes and messages',
    fc.property(skews, fc.array(step, { maxLength: 300 }), isCausal),
    1_000
  )
})
