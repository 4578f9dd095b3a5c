/**
 * Tests that due names are dropped in small steps, and that clock jumps and timers do no harm.
 */
import test from 'tape'
import { Replica } from '../../../../lib/protocol/replica/replica.js'
import type { GossipListener } from '../../../../lib/protocol/sync/listener.js'
import { CounterKind } from '../../../../lib/protocol/kinds/counter.js'
import { integer } from '../../../../lib/protocol/kinds/numbers.js'
import { withLimits } from '../../../../lib/base/limits.js'
import { Clock } from '../../../support/clock.js'
import { Program } from '../../../support/program.js'
import { storeAt } from '../../../support/stores.js'
import { refuses } from '../../../support/thrown.js'
import { cellsOf, chain, ends, goTo, graceMs, keptMs, lifeMs, mortal, newMs, skewMsMax, sorts } from './expiring-stores.js'
import { slow } from '../../../support/slow.js'

const silence: GossipListener = {
  change: () => {},
  expire: () => {},
  life: () => {},
  connect: () => {},
  sync: () => {},
  disconnect: () => {},
  refused: () => {},
  impostor: () => {},
  acknowledge: () => {},
  differ: () => {},
  syncChanged: () => {},
  fault: (error) => {
    throw error
  }
}

/** More than is done in one sweep; what is done is a small part of it. */
const sweepMax = 2_000

/** Sweeps until nothing is due at that moment; gives how much each sweep did. */
function sweepAll(replica: Replica, now: number, done: () => number): number[] {
  const steps: number[] = []
  for (let before = done(); replica.lifetimes.nextAt <= now; before = done()) {
    replica.sweep()
    steps.push(Math.abs(done() - before))
    if (steps.length > 100_000) throw new Error('sweeping never ends')
  }
  return steps
}

function total(steps: number[]): number {
  return steps.reduce((sum, n) => sum + n, 0)
}

test('drops 200,000 names that are due together in bounded steps', slow, (t) => {
  const count = 200_000
  const counter = new CounterKind(integer)
  let now = 1_700_000_000_000
  let ended = 0
  const replica = new Replica({
    host: 'α',
    life: () => '1',
    net: null,
    limits: withLimits({ graceMs, skewMsMax }),
    kinds: [counter],
    clock: () => now,
    hashKey: [0, 0],
    soon: (wake) => wake(),
    listener: {
      ...silence,
      expire: () => {
        ended += 1
      }
    }
  })
  const end = now + lifeMs
  for (let i = 0; i < count; i += 1) replica.write(counter, `n${i}`, '', end, 1)
  const stages: [what: string, at: number, done: () => number][] = [
    ['told', end, () => ended],
    ['dropped', end + newMs, () => replica.log.size]
  ]
  for (const [what, at, done] of stages) {
    now = at - 1
    t.deepEqual(sweepAll(replica, now, done), [], `none is ${what} too early`)
    now = at
    const steps = sweepAll(replica, now, done)
    t.ok(Math.max(...steps) <= sweepMax && total(steps) === count, `${total(steps)} ${what} in ${steps.length} sweeps`)
  }
  t.deepEqual([replica.log.size, replica.log.names.groups.size, replica.lifetimes.nextAt], [0, 0, Infinity])
  t.end()
})

test('drops one name of 50,000 cells in bounded steps', slow, (t) => {
  const count = 50_000
  const clock = new Clock()
  const store = mortal(clock, 'α')
  const end = clock.date() + lifeMs
  store.set('n').add('first', { expire: end })
  for (let i = 1; i < count; i += 1) store.set('n').add(`${i}`)
  goTo(clock, end + keptMs - 1)
  const steps: number[] = []
  for (let before = store.statistics().cells; before > 0; before = store.statistics().cells) {
    clock.run(1)
    steps.push(before - store.statistics().cells)
    if (steps.length > 100_000) break
  }
  t.ok(Math.max(...steps) <= sweepMax && total(steps) === count, `${total(steps)} cells, at most ${Math.max(...steps)} at a time`)
  clock.run(newMs)
  t.deepEqual([store.explain('n'), store.set('n').add('anew'), store.set('n').size], [[], true, 1])
  t.end()
})

test('treats a due name as absent, and one that is over as forgotten, before any sweep', (t) => {
  let ahead = 0
  const clock = new Clock()
  const store = mortal(clock, 'α', { now: () => clock.date() + ahead })
  const told = ends(store)
  const count = 3_000
  for (let i = 0; i < count; i += 1) store.counter(`n${i}`).increment(1, { expire: clock.date() + lifeMs })
  for (const { write } of sorts) write(store, { expire: clock.date() + lifeMs })
  ahead = lifeMs
  t.deepEqual([store.names(), store.counter('n5').value, store.counter('n5').expire, told], [[], 0, null, []])
  t.deepEqual(sorts.map(({ read }) => read(store)), sorts.map(({ nothing }) => nothing))
  refuses(t, () => store.counter('n5').increment(), 'ERR_EXPIRED', 'a write')
  ahead = lifeMs + newMs
  t.deepEqual([store.names(), cellsOf(store)], [[], [count + 4]])
  for (const { write } of sorts) write(store)
  t.deepEqual(sorts.map(({ read }) => read(store)), [1, 1n, 'α', 'α'], 'what is made anew counts from nothing')
  clock.run(60_000)
  t.deepEqual(
    [cellsOf(store), sorts.map(({ read }) => read(store))],
    [[4], [1, 1n, 'α', 'α']],
    'and no sweep takes it for what it was'
  )
  t.deepEqual([told.length, new Set(told).size], [count + 4, count + 4], 'the end of each was told, once')
  t.end()
})

// Clocks and timers

test('detects within a minute that the clock was set forward or back while a name is live', (t) => {
  const hourMs = 3_600_000
  const cases = [['forward', 2 * hourMs - 30_000, 0, 60_000], ['back', -hourMs, 3 * hourMs - 10_001, 1 + 60_000]] as const
  for (const [what, setMs, notYet, over] of cases) {
    const clock = new Clock()
    let set = 0
    const store = storeAt(clock, 'α', { now: () => clock.date() + set, limits: { graceMs: hourMs, skewMsMax: 60_000 } })
    const told = ends(store)
    store.counter('n').increment(1, { expire: clock.date() + 2 * hourMs })
    clock.run(10_000)
    set = setMs
    clock.run(notYet)
    t.deepEqual([told, store.counter('n').value], [[], 1], `${what}: not yet`)
    clock.run(over)
    t.deepEqual([told, store.counter('n').value, store.names()], [['counter n'], 0, []], what)
  }
  t.end()
})

test('revives a name when the clock is set back past its expiry, and does not report the expiry again', (t) => {
  const clock = new Clock()
  let set = 0
  const store = mortal(clock, 'α', { now: () => clock.date() + set })
  const told = ends(store)
  store.counter('n').increment(1, { expire: clock.date() + lifeMs })
  clock.run(lifeMs)
  t.deepEqual([told, store.counter('n').value], [['counter n'], 0])
  set = -lifeMs
  t.equal(store.counter('n').value, 1)
  clock.run(newMs + lifeMs + 60_000)
  t.deepEqual([told, store.counter('n').value, cellsOf(store)], [['counter n'], 0, [0]])
  t.end()
})

test('leaves no timer when the store is closed', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  for (const { write } of sorts) for (const store of [a, b]) write(store, { expire: clock.date() + lifeMs })
  clock.run(500)
  a.counter('soon').increment(1, { expire: clock.date() + 5 })
  t.ok(clock.pending > 0)
  void a.close()
  void b.close()
  clock.run(1)
  t.equal(clock.pending, 0)
  const told = ends(a)
  clock.run(2 * newMs)
  t.deepEqual([clock.pending, told, a.counter('n').value], [0, [], 0])
  t.end()
})

test('does not keep the process alive for names that will expire', slow, async (t) => {
  const code = `
    import { createStore } from './index.ts'
    const store = createStore({ host: 'α', expireDefault: 3_600_000 })
    store.counter('n').increment()
    store.set('s').add('x', { expire: Date.now() + 1_000_000 })
    console.log(store.names().length, 'names')
  `
  const program = new Program(t, '--import=tsx', '--input-type=module', '--eval', code)
  t.deepEqual([await program.end, program.out], [{ code: 0, signal: null }, '2 names\n'])
  t.end()
})
