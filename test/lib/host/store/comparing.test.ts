/**
 * Tests that handles and their results compare as their number, and are otherwise as they look.
 */
import { format, inspect, isDeepStrictEqual } from 'node:util'
import test from 'tape'
import { bigint, createStore, link, type Numbers } from '../../../../index.js'
import { createClient } from '../../../../addons/entries/client.js'
import { distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../../addons/entries/kinds.js'

/** TypeScript refuses these comparisons, but JavaScript runs them. */
const isOne = (given: unknown): boolean => (given as number) > 0 && (given as number) < 2

test('compares a handle and its results as the value when that is a number', async (t) => {
  const kinds = [distinct, expiringCounter, expiringRegister, slidingWindow]
  const [store, peer] = [createStore({ host: 'a', kinds }), createStore({ host: 'b', kinds })]
  const [counter, big, register] = [store.counter('n'), store.counter('n', bigint), store.register('n')]
  const [window, callers] = [store.use(slidingWindow, 'n'), store.use(distinct, 'n')]
  const [period, cached] = [store.use(expiringCounter, 'n', { ttlMs: 1e6 }), store.use(expiringRegister, 'n', { ttlMs: 1e6 })]
  callers.add('ann')
  const results = [counter.increment(), big.increment(), register.write(1), window.add(), period.increment(), cached.write(1)]
  const handles = [counter, big, register, window, callers, period, cached]
  t.deepEqual([...results, ...handles, ...handles.map((one) => one.read())].filter((one) => !isOne(one)), [])
  link(store, peer)
  t.ok(isOne(await counter.read({ peers: 1 })))
  t.deepEqual([isOne(counter.decrement()), isOne(counter), isOne(results[0])], [false, false, true])
  await Promise.all([store.close(), peer.close()])
})

test('compares like the value when a counter has a number class', (t) => {
  class Amount {
    constructor(readonly n: number) {}
    valueOf(): string {
      return String(this.n)
    }
  }
  const amounts: Numbers<Amount> = {
    name: 'amounts',
    zero: new Amount(0),
    add: (a, b) => new Amount(a.n + b.n),
    subtract: (a, b) => new Amount(a.n - b.n),
    compare: (a, b) => a.n - b.n,
    encode: ({ n }) => n,
    decode: (json) => new Amount(Number(json))
  }
  const counter = createStore({ host: 'a', numbers: [amounts] }).counter('n', amounts)
  t.ok(isOne(counter.increment(new Amount(1))) && isOne(counter))
  t.end()
})

test('treats a result like a plain object when it is printed, copied or compared deeply', (t) => {
  const store = createStore({ host: 'a' })
  const [result, plain] = [store.counter('n').increment(), { coherent: true, value: 1 }]
  t.ok(isDeepStrictEqual(result, plain))
  const views: ((one: object) => unknown)[] = [inspect, JSON.stringify, structuredClone, (one) => ({ ...one })]
  for (const view of views) t.deepEqual(view(result), view(plain))
  t.deepEqual([store.set('n'), store.register('n').write({ valueOf: 1 }), store.register('n')].map(Number), [NaN, NaN, NaN])
  t.end()
})

test('prints the value when a handle or a result is put into a text, also after the store has closed', async (t) => {
  const store = createStore({ host: 'a' })
  const [counter, register] = [store.counter('n'), store.register('r')]
  const results = [counter.increment(42), store.counter('n', bigint).increment(7n), register.write('hello')]
  const line = `42 7 { coherent: true, value: 'hello' } 42 {"name":"r","coherent":true,"value":"hello"}`
  t.equal(format('%s %s %s %s %s', ...results, counter, register), line)
  t.equal(`${counter} ${results[0]}`, '42 42')
  await store.close()
  t.match(format('%s %s', counter, register), /^42 .*"hello"/)
})

test("prints a client's handles when nobody has subscribed to them", async (t) => {
  const client = createClient({ connect: () => new Promise<string>(() => {}) })
  const [counter, set] = [client.counter('n'), client.set('s')]
  const line = '{"name":"n","coherent":false,"value":0} {"name":"s","coherent":false,"value":[]}'
  t.equal(format('%s %s', counter, set), line)
  await client.close()
  t.equal(format('%s %s', counter, set), line)
})

test('prints a counter without throwing when its number type has no JSON', (t) => {
  const fail = (): never => {
    throw new Error('no conversion')
  }
  const cycle: Record<string, unknown> = {}
  cycle['self'] = cycle
  const texts = [{ cents: 5n }, cycle, { toJSON: fail }, { valueOf: fail }].map((zero: object) => {
    const same = (): object => zero
    const odd: Numbers<object> = { name: 'odd', zero, add: same, subtract: same, compare: () => 0, encode: () => 0, decode: same }
    return format('%s', createStore({ host: 'a', numbers: [odd] }).counter('n', odd))
  })
  t.deepEqual(texts, ['{"name":"n","coherent":true,"value":{"cents":"5"}}', ...Array(3).fill('[object Object]')])
  t.end()
})

test('adds and compares a handle like any object when its value is no number', (t) => {
  const store = createStore({ host: 'a' })
  const [first, second] = [store.set('a'), store.set('b')] as unknown as [string, string]
  t.deepEqual([first + '', first < second], ['[object Object]', false])
  t.end()
})
