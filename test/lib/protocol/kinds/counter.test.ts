/**
 * Tests the handle of a counter: amounts, ranges, names and sums.
 */
import * as fc from 'fast-check'
import test, { type Test } from 'tape'
import { bigint, createStore, integer, isGossipError, link, type Counter, type Limits, type Store } from '../../../../index.js'
import { Cells } from '../../../../lib/protocol/log/cells.js'
import { Clock } from '../../../support/clock.js'
import { holds } from '../../../support/property.js'

const max = Number.MAX_SAFE_INTEGER

function newStore(bounds: Partial<Limits> = {}, clock = new Clock(), host = 'α'): Store {
  return createStore({ host, limits: bounds, time: clock, now: clock.date })
}

/** Asserts that a call throws a `GossipError` whose message starts with its code. */
function refuses(t: Test, run: () => unknown, code: string, name: string): void {
  try {
    run()
    t.fail(`${name}: nothing was thrown`)
  } catch (error) {
    t.ok(isGossipError(error) && error.code === code && error.message.startsWith(`${code}: `), `${name}: ${String(error)}`)
  }
}

// Users of plain JavaScript can pass any value, so these tests do too.
function add(counter: Counter<number> | Counter<bigint>, n: unknown): unknown {
  return (counter as Counter<unknown>).increment(n)
}

test('counts up and down by one, or by a given amount', (t) => {
  const store = newStore()
  const calls = store.counter('calls')
  t.equal(calls.name, 'calls')
  t.equal(calls.value, 0)
  t.deepEqual(calls.increment(), { coherent: true, value: 1 })
  t.deepEqual(calls.increment(41), { coherent: true, value: 42 })
  t.deepEqual(calls.decrement(), { coherent: true, value: 41 })
  t.deepEqual(calls.decrement(100), { coherent: true, value: -59 })
  t.deepEqual(calls.increment(-1), { coherent: true, value: -60 }, 'a negative increment takes away')
  t.deepEqual(calls.decrement(-60), { coherent: true, value: 0 }, 'and a negative decrement adds')
  t.deepEqual(calls.read(), { coherent: true, value: 0 })
  t.deepEqual(createStore({ host: 'β', expect: ['γ'], time: new Clock() }).counter('calls').increment(), {
    coherent: false,
    value: 1
  })
  t.end()
})

test('keeps no state in a handle: creating one writes nothing, and two handles of a name read the same', (t) => {
  const store = newStore()
  const one = store.counter('n')
  const other = store.counter('n')
  t.equal(store.statistics().cells, 0)
  t.deepEqual(store.names(), [])
  one.increment(3)
  t.equal(other.value, 3)
  other.increment()
  t.equal(one.value, 4)
  t.equal(store.statistics().cells, 1)
  t.end()
})

test('writes nothing and returns the current value when zero is added', (t) => {
  const store = newStore()
  const changes: unknown[] = []
  store.on('change', (change) => changes.push(change))
  for (const zero of [0, -0]) {
    t.deepEqual(store.counter('n').increment(zero), { coherent: true, value: 0 })
    t.deepEqual(store.counter('n').decrement(zero), { coherent: true, value: 0 })
  }
  t.equal(store.counter('b', bigint).increment(0n).value, 0n)
  t.equal(changes.length, 0)
  t.equal(store.statistics().cells, 0)
  store.counter('n').increment(2)
  t.equal(store.counter('n').increment(0).value, 2)
  t.equal(changes.length, 1)
  t.end()
})

test('throws ERR_OPTION and changes nothing when the amount is not valid for the counter', (t) => {
  const store = newStore()
  const n = store.counter('n')
  const b = store.counter('b', bigint)
  n.increment(5)
  b.increment(5n)
  const wrong: [string, unknown][] = [
    ['NaN', NaN],
    ['a fraction', 1.5],
    ['a string', '1'],
    ['Infinity', Infinity],
    ['an unsafe integer', max + 1],
    ['null', null],
    ['a boolean', true],
    ['an array', [1]],
    ['an object', {}],
    ['an object without a prototype', Object.create(null)],
    ['a symbol', Symbol('1')]
  ]
  for (const [name, value] of [...wrong, ['a bigint', 1n] as const]) {
    refuses(t, () => add(n, value), 'ERR_OPTION', `integer, ${name}`)
    refuses(t, () => (n as Counter<unknown>).decrement(value), 'ERR_OPTION', `integer down, ${name}`)
  }
  for (const [name, value] of [...wrong, ['a number', 1] as const])
    refuses(t, () => add(b, value), 'ERR_OPTION', `bigint, ${name}`)
  t.equal(n.value, 5)
  t.equal(b.value, 5n)
  t.equal(store.statistics().cells, 2)
  t.end()
})

test('throws ERR_RANGE and changes nothing when a write would leave the safe integers', (t) => {
  const store = newStore()
  const n = store.counter('n')
  const changes: unknown[] = []
  n.increment(max)
  store.on('change', (change) => changes.push(change))
  t.equal(n.value, max, 'at the bound it is written')
  refuses(t, () => n.increment(), 'ERR_RANGE', 'one above')
  refuses(t, () => n.increment(max), 'ERR_RANGE', 'far above')
  t.equal(n.value, max)
  t.equal(changes.length, 0)
  n.decrement(max)
  t.equal(n.value, 0)
  refuses(t, () => n.increment(), 'ERR_RANGE', 'our own share cannot go on, though the value could')
  n.decrement(0)
  t.equal(n.value, 0)
  refuses(t, () => n.decrement(), 'ERR_RANGE', 'nor can it down')
  const m = store.counter('m')
  m.decrement(max)
  t.equal(m.value, -max)
  refuses(t, () => m.decrement(), 'ERR_RANGE', 'one below the least')
  t.equal(m.increment().value, -max + 1, 'while the way back is open')
  t.end()
})

test('names the number that does not fit in the message of ERR_RANGE', (t) => {
  const n = newStore().counter('n')
  n.increment(max)
  t.throws(
    () => n.increment(),
    /"n": .*added.*9007199254740992.*safe integers.*nothing was changed.*store\.counter\(name, bigint\)/
  )
  n.decrement(max)
  try {
    n.increment()
    t.fail('nothing was thrown')
  } catch (error) {
    t.doesNotMatch(String(error), / at 1;/, 'a share that is full is not told as a value that fits')
  }
  t.end()
})

test('shows the first 80 characters of a long bigint in an error', (t) => {
  const store = newStore()
  const n = store.counter('n', bigint)
  t.throws(() => n.increment(10n ** 1_000n), / 10{79}….* 1000 digits; nothing was changed\.$/)
  t.throws(() => (store.counter('m') as Counter<unknown>).increment(-(10n ** 1_000n)), /cannot count -10{78}…: use whole numbers/)
  t.throws(
    () => (store.counter('m') as Counter<unknown>).increment(10n ** 78n),
    /cannot count 10{78}n: use whole numbers/,
    'a shorter one whole'
  )
  t.end()
})

/** Three stores, two of which have counted so much that the total leaves the safe integers. */
function beyond(): { a: Store; c: Store; clock: Clock } {
  const clock = new Clock()
  const [a, b, c] = ['α', 'β', 'γ'].map((host) => newStore({}, clock, host)) as [Store, Store, Store]
  a.counter('n').increment(max)
  b.counter('n').increment(max)
  link(a, b)
  link(b, c)
  clock.run(1_000)
  return { a, c, clock }
}

test('reads the nearest number and does not throw when the total is beyond the safe integers', (t) => {
  const { a, c } = beyond()
  t.equal(a.counter('n').value, 2 * max)
  t.equal(c.counter('n').read().value, 2 * max)
  t.end()
})

test('checks only the local share for range, whatever other hosts have counted', (t) => {
  const { a, c, clock } = beyond()
  t.equal(c.counter('n').increment(4).value, Number(2n * BigInt(max) + 4n))
  refuses(t, () => a.counter('n').increment(), 'ERR_RANGE', 'while a share that is full is')
  clock.run(1_000)
  t.equal(a.counter('n').value, Number(2n * BigInt(max) + 4n))
  t.end()
})

test('refuses a new local counter at cellsMax, and still writes existing ones', (t) => {
  const store = newStore({ cellsMax: 2 })
  store.counter('a').increment()
  store.counter('b').increment()
  t.equal(store.statistics().cells, 2, 'at the bound')
  refuses(t, () => store.counter('c').increment(), 'ERR_FULL', 'one above')
  t.equal(store.statistics().cells, 2)
  t.equal(store.counter('c').value, 0)
  t.equal(store.counter('a').increment().value, 2)
  t.equal(store.counter('b').decrement(3).value, -2)
  t.end()
})

test('needs no free cell when zero is added to a counter that does not exist', (t) => {
  const store = newStore({ cellsMax: 1 })
  store.counter('a').increment()
  t.doesNotThrow(() => store.counter('c').increment(0))
  t.end()
})

test('allows reads and throws ERR_CLOSED for writes after close', async (t) => {
  const store = newStore()
  const n = store.counter('n')
  n.increment(3)
  await store.close()
  refuses(t, () => n.increment(), 'ERR_CLOSED', 'up')
  refuses(t, () => n.decrement(), 'ERR_CLOSED', 'down')
  refuses(t, () => n.increment(0), 'ERR_CLOSED', 'even by zero')
  t.equal(n.value, 3)
  t.equal(n.read().value, 3)
  t.equal(store.counter('n').value, 3, 'a new handle reads too')
})

test('counts with bigints up to the limit of digits', (t) => {
  const store = newStore({ digitsMax: 20 })
  const n = store.counter('n', bigint)
  t.equal(n.value, 0n)
  t.equal(n.increment().value, 1n)
  t.equal(n.decrement(3n).value, -2n)
  const most = 10n ** 20n - 1n
  t.equal(n.increment(most - 1n).value, most - 3n, 'at the bound of our share')
  refuses(t, () => n.increment(), 'ERR_RANGE', 'one above')
  t.equal(n.value, most - 3n)
  t.equal(n.decrement(-1n + 1n).value, most - 3n)
  refuses(t, () => store.counter('m', bigint).decrement(10n ** 20n), 'ERR_RANGE', 'too many digits at once')
  t.equal(store.counter('m', bigint).value, 0n)
  t.end()
})

test('keeps an integer counter and a bigint counter of the same name apart', (t) => {
  const store = newStore()
  store.counter('n').increment(1)
  store.counter('n', bigint).increment(10n ** 30n)
  t.equal(store.counter('n').value, 1)
  t.equal(store.counter('n', integer).value, 1)
  t.equal(store.counter('n', bigint).value, 10n ** 30n)
  t.deepEqual(store.names(), [{ kind: 'counter', name: 'n' }, { kind: 'counter:bigint', name: 'n' }])
  t.end()
})

test('accepts names of 1–256 bytes of well-formed Unicode, including property names of objects', (t) => {
  const store = newStore()
  const proper = ['n', '__proto__', 'constructor', ' ', '\n', '~', 'a'.repeat(256), 'ä'.repeat(128)]
  for (const name of proper) t.equal(store.counter(name).increment().value, 1, JSON.stringify(name).slice(0, 30))
  const improper: unknown[] = ['', 'a'.repeat(257), 'ä'.repeat(129), '\ud83d', undefined, null, 1, 1n, {}, Symbol('n')]
  for (const name of improper) refuses(t, () => store.counter(name as string), 'ERR_OPTION', typeof name)
  t.end()
})

test('reaches the exact sum at every store after random writes at several stores', async (t) => {
  const move = fc.record({
    by: fc.nat(2),
    n: fc.oneof(fc.integer({ min: -5, max: 5 }), fc.integer({ min: -(2 ** 48), max: 2 ** 48 }))
  })
  await holds(
    t,
    'in integers and in bigints',
    fc.property(fc.array(move, { maxLength: 30 }), (moves) => {
      const clock = new Clock()
      const stores = ['α', 'β', 'γ'].map((host) => newStore({}, clock, host)) as [Store, Store, Store]
      const half = moves.length >> 1
      const play = ({ by, n }: { by: number; n: number }): void => {
        stores[by]?.counter('n').increment(n)
        stores[by]?.counter('n', bigint).increment(BigInt(n) * 10n ** 20n)
      }
      moves.slice(0, half).forEach(play)
      link(stores[0], stores[1])
      link(stores[1], stores[2])
      clock.run(1_000)
      moves.slice(half).forEach(play)
      clock.run(1_000)
      const sum = moves.reduce((total, { n }) => total + n, 0)
      return stores.every((store) =>
        store.counter('n').value === sum && store.counter('n', bigint).value === BigInt(sum) * 10n ** 20n
      )
    }),
    100
  )
})

test('sums the counts of thousands of hosts without allocating an object for each', async (t) => {
  const store = createStore({ host: 'α' })
  const changes = Array.from(
    { length: 3_000 },
    (_, i) => JSON.stringify({ author: `page${i}~1`, seq: 1, kind: 'counter', name: 'calls', body: [i, 1] })
  )
  await store.importFrom(['{"pullGossip":"changes","version":1}', ...changes].join('\n'))
  const { at } = Cells.prototype
  let looks = 0
  Cells.prototype.at = function(row) {
    looks += 1
    return at.call(this, row)
  }
  t.teardown(() => {
    Cells.prototype.at = at
  })
  t.equal(store.counter('calls').value, (3_000 * 2_999) / 2 - 3_000)
  t.ok(looks < 10, `${looks} cells were looked at`)
  await store.close()
})

test('refuses a number type that the store was not given', (t) => {
  const decimal = { ...integer, name: 'decimal' }
  t.throws(() => newStore().counter('n', decimal), /ERR_OPTION: this store counts in integer, bigint, not in an object/)
  t.end()
})
