/**
 * Tests expiring counters and registers: a name can be used again at any time after its end.
 */
import test from 'tape'
import { link, type Store } from '../../../index.js'
import { ExpiringCounterKind } from '../../../addons/kinds/expiring/expiring-kind.js'
import { Network } from '../../../addons/entries/sim.js'
import { expiringCounter, expiringRegister } from '../../../addons/entries/kinds.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'
import { holdsText } from '../records/lists.js'

const kinds = [expiringCounter, expiringRegister]
const minute = 60_000
const options = { ttlMs: minute }

function pair(clock: Clock): [Store, Store] {
  return [storeAt(clock, 'a', { kinds }), storeAt(clock, 'b', { kinds })]
}

test('begins anew at any time after the end', (t) => {
  const clock = new Clock()
  const [a, b] = pair(clock)
  link(a, b)
  for (const pauseMs of [0, 1, minute - 1, minute, minute + 1, 2 * minute, 20 * minute]) {
    const expire = a.now() + minute
    a.use(expiringCounter, 'x', options).increment(5)
    a.use(expiringRegister, 'x', options).write({ pauseMs })
    clock.run(minute - 1)
    const [counter, register] = [b.use(expiringCounter, 'x', options), b.use(expiringRegister, 'x')]
    t.deepEqual([counter.decrement(2).value, counter.expire, register.value, register.expire], [3, expire, { pauseMs }, expire])
    clock.run(1)
    t.deepEqual([counter.value, counter.expire, register.value, register.expire, b.names()], [0, null, undefined, null, []])
    clock.run(pauseMs)
  }
  t.deepEqual([a.statistics().bytes, b.statistics().bytes], [0, 0])
  t.end()
})

test('ends a value early when it is cleared or written with a shorter ttlMs, and tells subscribers', (t) => {
  const clock = new Clock()
  const [a, b] = pair(clock)
  link(a, b)
  const [register, seen] = [b.use(expiringRegister, 'x'), [] as unknown[]]
  register.subscribe(() => seen.push(register.value))
  for (const [value, ttlMs] of [['long', 60 * minute], ['short', 1_000]] as const) {
    a.use(expiringRegister, 'x').write(value, { ttlMs })
    clock.run(5_000)
  }
  register.write('again', options)
  register.clear()
  t.deepEqual(seen, ['long', 'short', undefined, 'again', undefined])
  t.end()
})

test('adds periods that began in a split, and falls to 0 when both hosts clear at once', (t) => {
  const clock = new Clock()
  const stores = pair(clock)
  const counters = stores.map((store) => store.use(expiringCounter, 'x', options))
  const values = (): number[] => counters.map(({ value }) => value)
  for (const counter of counters) {
    counter.increment(2)
    clock.run(10_000)
  }
  link(...stores)
  clock.run(100)
  t.deepEqual(values(), [4, 4])
  for (const counter of counters) counter.clear()
  clock.run(100)
  t.deepEqual(values(), [0, 0])
  for (const counter of counters) counter.increment()
  clock.run(minute - 1)
  t.deepEqual(values(), [2, 2], 'and the next period has its full length')
  t.end()
})

test('holds one cell for each name when it is reused by ever new hosts', (t) => {
  const clock = new Clock()
  const stays = storeAt(clock, 'stays', { kinds })
  for (let i = 0; i < 50; i += 1) {
    const visitor = storeAt(clock, `visitor ${i}`, { kinds })
    visitor.use(expiringCounter, 'x').increment(1, { ttlMs: 1_000 })
    visitor.use(expiringRegister, 'x').write(i, options)
    const cut = link(visitor, stays)
    clock.run(1_000)
    cut()
  }
  t.deepEqual(stays.explain('x').map(({ kind, cells }) => [kind, cells.length]), [
    ['expiring-counter', 1],
    ['expiring-register', 1]
  ])
  t.end()
})

test('keeps values and ends in an export, and lists them in entries', async (t) => {
  const [a, b] = pair(new Clock())
  a.use(expiringCounter, 'x', options).increment(7)
  a.use(expiringRegister, 'x', options).write(null)
  let text = ''
  await a.exportTo({
    write: (more, cb) => {
      text += more
      cb()
    },
    end: (cb) => cb()
  })
  await b.importFrom(text)
  const values: unknown[] = []
  for await (const { value } of b.entries()) values.push(value)
  t.deepEqual([values, b.use(expiringCounter, 'x').expire], [[7, null], a.now() + minute])
})

test('counts each write once when a host starts from an old copy of its journal', (t) => {
  const network = new Network({ hosts: { kinds } })
  const [a, b] = [network.add('a', { journal: {} }), network.add('b')]
  const cable = network.link('a', 'b')
  const count = (n: number): void => {
    a.store.use(expiringCounter, 'x', options).increment(n)
    network.run(1_000)
  }
  count(1)
  const copy = a.shelf?.copy() ?? new Map<string, string>()
  count(10)
  cable.cut()
  network.crash('a')
  a.shelf?.putBack(copy, true)
  a.start()
  count(100)
  network.heal()
  network.run(10_000)
  t.deepEqual([a, b].map(({ store }) => store.use(expiringCounter, 'x').value), [111, 111])
  t.end()
})

test('is refused while a clock is far ahead, and works again once that is corrected', (t) => {
  const network = new Network({ hosts: { kinds } })
  const [a, b] = [network.add('a', { aheadMs: 60 * minute }), network.add('b')]
  network.link('a', 'b')
  a.store.use(expiringRegister, 'x', options).write('early')
  network.run(1_000)
  t.equal(b.store.use(expiringRegister, 'x').value, undefined)
  a.aheadMs = 0
  a.store.use(expiringRegister, 'x', options).write('now')
  network.run(10_000)
  t.equal(b.store.use(expiringRegister, 'x').value, 'now')
  t.end()
})

test('forwards the largest value through a host that does not know the kind', (t) => {
  const clock = new Clock()
  const [[a, b], relay] = [pair(clock), storeAt(clock, 'relay')]
  link(a, relay)
  link(relay, b)
  const { bodyBytesMax, depthMax } = a.replica.limits
  const nested = (levels: number): never => JSON.parse('['.repeat(levels) + ']'.repeat(levels)) as never
  const largest = 'x'.repeat(bodyBytesMax - 53 - 2)
  for (const [fits, over] of [[largest, `${largest}x`], [nested(depthMax - 1), nested(depthMax)]] as const) {
    t.equal(thrown(() => a.use(expiringRegister, 'x', options).write(over)), 'ERR_OPTION')
    a.use(expiringRegister, 'x', options).write(fits)
    clock.run(100)
    t.ok(JSON.stringify(b.use(expiringRegister, 'x').value) === JSON.stringify(fits))
  }
  t.end()
})

test('shows an end no later than horizonMs when another host wrote a later one', (t) => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a', { kinds }), storeAt(clock, 'b', { kinds, limits: { horizonMs: 9e15 } })]
  link(a, b)
  b.use(expiringCounter, 'x', { ttlMs: 9e15 }).increment()
  clock.run(100)
  t.equal(a.use(expiringCounter, 'x').expire, a.now() + a.replica.limits.horizonMs)
  t.end()
})

test('refuses invalid arguments and bodies', async (t) => {
  const store = storeAt(new Clock(), 'a', { kinds })
  const [counter, register] = [store.use(expiringCounter, 'x', options), store.use(expiringRegister, 'x')]
  const calls = [
    ...[0, -1, 1.5, Infinity, '5'].map((ttlMs) => () => store.use(expiringCounter, 'x', { ttlMs: ttlMs as number })),
    ...[1.5, NaN, '1', null].map((n) => () => counter.decrement(n as number)),
    () => register.write(1),
    () => register.write(undefined as never, options),
    () => register.write(1, { expire: 5 } as never),
    () => counter.extend('never')
  ]
  for (const call of calls) t.equal(thrown(call), 'ERR_OPTION', String(call))
  t.deepEqual([counter.clear().value, store.statistics().cells], [0, 0], 'nothing was written')
  counter.increment(Number.MAX_SAFE_INTEGER, { ttlMs: Number.MAX_SAFE_INTEGER })
  t.deepEqual([thrown(() => counter.increment()), counter.expire], ['ERR_RANGE', store.now() + store.replica.limits.horizonMs])
  const kind = new ExpiringCounterKind(store.replica.limits)
  for (const body of [[1_023, 0, 1, -5], [2, 1, 1]]) t.deepEqual(kind.encode(kind.decode(body, '')), body)
  for (
    const body of [1, {}, [2, 1], [1, 1, 1, 1], [1_024, 0, 1, 1], [2, -1, 1, 1], [2, 1, 1, 0.5], [2, 1, 1, null], [2, 1, 1, 1, 1]]
  ) {
    t.equal(kind.decode(body, ''), undefined, JSON.stringify(body))
  }
  t.equal(kind.decode([2, 1, 1], 'part'), undefined)
  await store.close()
  t.deepEqual(
    [() => counter.increment(), () => counter.clear(), () => register.write(1, options)].map(thrown),
    Array(3).fill('ERR_CLOSED')
  )
})

test('never shows the loser of two simultaneous writes, also when the winner ends first', (t) => {
  for (const ttls of [[minute, 1_000], [1_000, minute]]) {
    const clock = new Clock()
    const stores = pair(clock)
    link(...stores)
    clock.run(100)
    const registers = stores.map((store) => store.use(expiringRegister, 'x'))
    registers.forEach((register, i) => register.write(i, { ttlMs: ttls[i] }))
    const seen: unknown[] = []
    registers[0]?.subscribe(() => seen.push(registers[0]?.value))
    clock.run(100)
    t.deepEqual(registers.map(({ value }) => value), [1, 1])
    clock.run(2_000)
    const later = ttls[1] === minute ? 1 : undefined
    t.deepEqual([...registers.map(({ value }) => value), seen.at(-1)], [later, later, later])
  }
  t.end()
})

test('ends the values at all hosts when delete or deleteAll names them', async (t) => {
  const clock = new Clock()
  const [a, b] = pair(clock)
  link(a, b)
  for (const name of ['user/7/mail', 'user/8/mail']) a.use(expiringRegister, name, options).write('ann@example.org')
  a.use(expiringCounter, 'user/7/logins', options).increment()
  clock.run(1_000)
  t.deepEqual([await b.deleteAll({ prefix: 'user/7/' }), await b.deleteAll({ prefix: 'user/7/' })], [2, 0])
  t.deepEqual([1, 2].map(() => b.delete({ kind: 'expiring-register', name: 'user/8/mail' })), [true, false])
  clock.run(1_000)
  t.deepEqual([a.use(expiringCounter, 'user/7/logins').value, holdsText(a, 'ann@'), holdsText(b, 'ann@')], [0, false, false])
})

test('rejects deleteAll when the store holds an expiring register, but lacks its kind', async (t) => {
  const clock = new Clock()
  const [a, relay] = [storeAt(clock, 'a', { kinds }), storeAt(clock, 'relay')]
  link(a, relay)
  a.use(expiringRegister, 'user/7/mail', options).write('ann@example.org')
  clock.run(1_000)
  t.equal(await relay.deleteAll({ prefix: 'user/7/' }).catch(({ code }) => code), 'ERR_OPTION')
})
