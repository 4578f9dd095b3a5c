/**
 * Tests that handles and their results compare as their number, and are otherwise as they look.
 */
import { format, inspect, isDeepStrictEqual } from 'node:util'
import test from 'tape'
import { bigint, createStore, link, type Numbers } from '../../../index.js'
import { distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../lib/entries/kinds.js'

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
  t.equal(format('%s %s %s', result, store.counter('n'), store.set('n')), '1 1 {"name":"n","coherent":true,"value":[]}')
  t.deepEqual([store.set('n'), store.register('n').write({ valueOf: 1 }), store.register('n')].map(Number), [NaN, NaN, NaN])
  t.end()
})
