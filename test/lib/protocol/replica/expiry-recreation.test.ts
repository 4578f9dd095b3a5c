/**
 * Tests a name that was not revived in time: which writes it refuses, and when it can be recreated.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import {
  chain,
  changes,
  ending,
  goTo,
  graceMs,
  keptMs,
  lifeMs,
  madeAnew,
  mortal,
  newMs,
  phaseOf,
  skewMsMax,
  sorts
} from './expiring-stores.js'

const moments = [[0, 'absent'], [graceMs, 'dying'], [keptMs, 'resting'], [newMs - 1, 'resting']] as const

/** What a name reads after β's first write. */
function firstOf(kind: string): unknown {
  return kind === 'counter' ? 1 : kind === 'counter:bigint' ? 1n : 'β'
}

test('refuses a write without a later expiry while hosts hold the expired name', (t) => {
  for (const sort of sorts) {
    const { clock, stores, end } = ending(sort)
    const { kind, write, extend } = sort
    const tries: [what: string, run: (store: Store) => void][] = [
      ['a write', (store) => write(store)],
      ['an end that has passed', (store) => write(store, { expire: end })],
      ['an extension until then', (store) => extend(store, end)]
    ]
    for (const [late, phase] of moments) {
      goTo(clock, end + late)
      const before = JSON.stringify(stores.map((store) => store.explain('n')))
      const told = stores.map(changes)
      const codes = tries.flatMap(([what, attempt]) => stores.map((store) => `${what}: ${thrown(() => attempt(store))}`))
      t.deepEqual(codes, tries.flatMap(([what]) => stores.map(() => `${what}: ERR_EXPIRED`)), `${kind}, ${phase}`)
      clock.run(0)
      t.deepEqual([JSON.stringify(stores.map((store) => store.explain('n'))), told.map(({ count }) => count)], [before, [0, 0]])
    }
  }
  t.end()
})

test('starts an expired name anew at all hosts in every phase, by a write with a later expiry', (t) => {
  for (const sort of sorts) {
    for (const [late, phase] of moments) {
      const { clock, stores, end } = ending(sort)
      goTo(clock, end + late)
      sort.write(stores[1], { expire: clock.date() + lifeMs })
      clock.run(500)
      t.deepEqual(stores.map(sort.read), [firstOf(sort.kind), firstOf(sort.kind)], `${sort.kind}, ${phase}`)
    }
  }
  t.end()
})

test('starts a name empty if it is extended after its grace', (t) => {
  for (const sort of sorts) {
    for (const [late, phase] of moments.slice(1)) {
      const { clock, stores, end } = ending(sort)
      goTo(clock, end + late)
      sort.extend(stores[1], 'never')
      clock.run(500)
      const seen = [stores.map(sort.read), stores.map(sort.expire)]
      t.deepEqual(seen, [[sort.nothing, sort.nothing], ['never', 'never']], `${sort.kind}, ${phase}`)
    }
  }
  t.end()
})

test('starts a name anew in every phase by a default lifetime', (t) => {
  for (const [late, phase] of moments) {
    const clock = new Clock()
    const store = mortal(clock, 'β', { expireDefault: lifeMs })
    for (const { write } of [...sorts, ...sorts]) write(store)
    clock.run(lifeMs + late)
    t.equal(phaseOf(store), phase)
    for (const { write } of sorts) write(store)
    t.deepEqual(sorts.map(({ read }) => read(store)), sorts.map(({ kind }) => firstOf(kind)))
  }
  t.end()
})

test('states in the error when a name can be created again, and then starts it empty at all hosts', (t) => {
  for (const { kind, write, read, extend, nothing, expire } of sorts) {
    const clock = new Clock()
    const stores = chain(clock, 'α', 'β')
    const end = clock.date() + lifeMs
    write(stores[0], { expire: end })
    write(stores[1])
    goTo(clock, end + newMs - 1)
    try {
      write(stores[1])
      t.fail('nothing was thrown')
    } catch (error) {
      t.ok(String(error).includes(new Date(end + newMs).toISOString()), `${kind}: ${String(error)}`)
    }
    clock.run(1)
    write(stores[1])
    clock.run(500)
    const first = firstOf(kind)
    t.deepEqual([stores.map(read), stores.map(expire)], [[first, first], [null, null]])
    const anew = clock.date() + lifeMs
    extend(stores[0], anew)
    goTo(clock, anew)
    t.deepEqual(stores.map(read), [nothing, nothing], 'and ends again')
  }
  t.end()
})

test('ignores a change that was in transit while its name was dropped and created again', (t) => {
  const { clock, store, hand, until } = madeAnew()
  t.equal(store.counter('n').value, 1, 'where this host made it anew')
  hand.say({ s: 1, k: 'counter', q: [2], n: ['n'], c: [7], e: [[until, clock.date() + lifeMs]] })
  clock.run(100)
  t.equal(store.counter('n').value, 1, 'also if its sender knows the later end')
  hand.say({ s: 1, k: 'counter', q: [3], n: ['n'], c: [7], e: [clock.date() + lifeMs] })
  clock.run(100)
  t.equal(store.counter('n').value, 8, 'but not if its writer has kept the name alive')
  t.end()
})

test('ignores an expired write without a start at a host that has started since, because it may be of an earlier use', (t) => {
  const clock = new Clock()
  const a = mortal(clock, 'a')
  const until = clock.date() + lifeMs
  a.counter('n').increment()
  a.counter('n').extend(until + 100 * newMs)
  goTo(clock, until + 3 * newMs)
  const b = mortal(clock, 'b')
  link(a, b)
  clock.run(1_000)
  new FakePeer(b.createStream()).hello('c').say({ s: [1, 'c~1'], k: 'counter', q: [1], n: ['n'], c: [5], e: [until] })
  clock.run(1_000)
  t.deepEqual([a.counter('n').value, b.counter('n').value], [1, 1])
  t.end()
})

test('gets such a change again from its writer when a restarted host mistook it for one of an earlier name', (t) => {
  const clock = new Clock()
  const a = mortal(clock, 'a')
  // This clock is behind, so the name is still held.
  const away = mortal(clock, 'away', { now: () => clock.date() - skewMsMax / 2 })
  const until = clock.date() + lifeMs
  away.counter('n').increment(5)
  away.counter('n').extend(until)
  a.counter('n').increment()
  a.counter('n').extend(until + 100 * newMs)
  goTo(clock, until + keptMs + 10)
  const b = mortal(clock, 'b')
  link(a, b)
  clock.run(100)
  link(b, away)
  clock.run(100)
  t.deepEqual([a, b, away].map((store) => store.counter('n').value), [6, 6, 6])
  t.end()
})

test('accepts a recreated name from a host whose clock is ahead, while the name still rests here', (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'α', { now: () => clock.date() + skewMsMax }), mortal(clock, 'β')]
  link(a, b)
  clock.run(500)
  const end = clock.date() + lifeMs
  b.counter('n').increment(5, { expire: end })
  goTo(clock, end + newMs - skewMsMax)
  t.deepEqual([phaseOf(a), phaseOf(b)], ['unknown', 'resting'])
  a.counter('n').increment()
  clock.run(500)
  t.deepEqual([a.counter('n').value, b.counter('n').value, b.counter('n').expire], [1, 1, null])
  t.deepEqual([b.counter('n').increment().value], [2], 'and counts on in it')
  clock.run(2 * newMs)
  t.deepEqual([a.counter('n').value, b.counter('n').value], [2, 2], 'the end of what was there before is forgotten')
  t.end()
})
