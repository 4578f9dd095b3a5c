/**
 * Tests the listeners and iterators of single names, and `store.entries()`.
 */
import { Readable } from 'node:stream'
import { inspect } from 'node:util'
import test from 'tape'
import { bigint, createStore, link, type Numbers, type Store } from '../../../../index.js'
import { budget, distinct, slidingWindow } from '../../../../addons/entries/kinds.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { slow } from '../../../support/slow.js'

const kinds = [budget, distinct, slidingWindow]

test('calls a listener with the value once a turn, for local and remote writes', (t) => {
  const clock = new Clock()
  const [alpha, beta] = ['alpha', 'beta'].map((host) => storeAt(clock, host, { kinds })) as [Store, Store]
  link(alpha, beta)
  const told: unknown[] = []
  const listener = (value: number): void => {
    told.push(value)
  }
  beta.counter('n').on('change', listener)
  beta.counter('big', bigint).on('change', (value) => told.push(value))
  beta.register('r').on('change', (value) => told.push(value))
  beta.set('s').on('change', (value) => told.push(value))
  beta.use(budget, 'b').on('change', (value) => told.push(value))
  beta.use(distinct, 'd').on('change', (value) => told.push(value))
  beta.use(slidingWindow, 'w').on('change', (value) => told.push(value))
  const heard = (run: () => void): unknown[] => {
    told.length = 0
    run()
    clock.run(100)
    return [...told]
  }
  clock.run(100)
  t.deepEqual(
    heard(() => {
      for (let i = 0; i < 5; i += 1) alpha.counter('n').increment()
    }),
    [5]
  )
  t.deepEqual(
    heard(() => {
      beta.counter('n').decrement()
    }),
    [4],
    'also what is written here'
  )
  t.deepEqual(
    heard(() => {
      alpha.counter('big', bigint).increment(2n ** 70n)
    }),
    [2n ** 70n]
  )
  t.deepEqual(
    heard(() => {
      alpha.register('r').write({ on: true })
    }),
    [{ on: true }]
  )
  t.deepEqual(
    heard(() => {
      alpha.register('r').clear()
    }),
    [undefined]
  )
  t.deepEqual(
    heard(() => {
      alpha.set('s').add('x')
    }),
    [['x']]
  )
  t.deepEqual(
    heard(() => {
      alpha.use(budget, 'b').grant(3)
    }),
    [{ available: 0, left: 3 }]
  )
  t.deepEqual(
    heard(() => {
      alpha.use(distinct, 'd').add('x')
    }),
    [1]
  )
  t.deepEqual(
    heard(() => {
      alpha.use(slidingWindow, 'w').add(2)
    }),
    [2]
  )
  t.deepEqual(
    heard(() => {
      alpha.counter('other').increment()
    }),
    [],
    'nothing of other names'
  )
  t.deepEqual(
    heard(() => {
      beta.counter('n').off('change', listener)
      alpha.counter('n').increment()
    }),
    [],
    'nothing more when it is off'
  )
  t.deepEqual(
    heard(() => {
      beta.counter('n').on('change', listener)
      alpha.counter('n', { expire: clock.date() + 50 }).increment()
    }),
    [6, 0],
    'that it has ended'
  )
  t.equal(thrown(() => beta.counter('n').on('changed' as 'change', listener)), 'ERR_OPTION')
  t.equal(thrown(() => beta.counter('n').on('change', null as unknown as typeof listener)), 'ERR_OPTION')
  t.end()
})

test('skips a listener that an earlier listener has removed', (t) => {
  const clock = new Clock()
  const calls = storeAt(clock, 'alpha').counter('calls')
  const gone = (): void => t.fail('it was called')
  calls.on('change', () => calls.off('change', gone)).on('change', gone)
  calls.increment()
  clock.run(1)
  t.equal(calls.value, 1)
  t.end()
})

test("emits a listener's exception as error, and calls the other listeners", (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha')
  const [told, errors]: [number[], unknown[]] = [[], []]
  store.on('error', (error) => errors.push(error))
  store.counter('n').on('change', () => {
    throw new Error('oh')
  }).on('change', (value) => told.push(value))
  store.counter('n').increment()
  clock.run(1)
  t.deepEqual([told, errors.map(String)], [[1], ['Error: oh']])
  t.end()
})

test('ends an iterator by its signal, by break, and on close', async (t) => {
  const store = createStore({ host: 'alpha' })
  const calls = store.counter('calls')
  const abort = new AbortController()
  const seen: number[] = []
  const reading = (async () => {
    for await (const value of calls.changes({ signal: abort.signal })) {
      seen.push(value)
      if (value === 2) abort.abort()
      else calls.increment()
    }
  })()
  calls.increment()
  await reading
  t.deepEqual(seen, [1, 2])
  const one = calls.changes()
  const next = one.next()
  calls.increment(5)
  t.equal((await next).value, 7)
  t.equal((await one.return()).done, true)
  const rest = (async () => {
    for await (const _ of calls.changes()) t.fail('nothing changed')
  })()
  await store.close()
  await rest
  for await (const _ of calls.changes()) t.fail('it is closed')
  for await (const _ of calls.changes({ signal: AbortSignal.abort() })) t.fail('it was aborted')
  t.equal(thrown(() => calls.changes({ signal: {} as AbortSignal })), 'ERR_OPTION')
})

const half: Numbers<number> = {
  name: 'half',
  zero: 0,
  add: (a, b) => a + b,
  subtract: (a, b) => a - b,
  compare: (a, b) => a - b,
  encode: (n) => 2 * n,
  decode: (json) => Number(json) / 2
}

test('lists the entries of all kinds in order, with their values', async (t) => {
  let now = Date.now()
  const store = createStore({ host: 'alpha', kinds, numbers: [half], now: () => now })
  store.counter('calls').increment(3)
  store.counter('calls', bigint).increment(4n)
  store.counter('calls', half).increment(1.5)
  store.register('calls').write([1])
  store.set('calls').add('x')
  store.use(budget, 'quota').grant(5)
  store.use(slidingWindow, 'recent').add(6)
  store.use(distinct, 'callers').add('ann')
  store.counter('ended', { expire: now + 1 }).increment()
  now += 1
  const all = []
  for await (const { kind, name, value } of store.entries()) all.push([kind, name, value])
  t.deepEqual(all, [
    ['distinct', 'callers', 1],
    ['counter', 'calls', 3],
    ['counter:bigint', 'calls', 4n],
    ['counter:half', 'calls', 1.5],
    ['register', 'calls', [1]],
    ['set', 'calls', ['x']],
    ['budget', 'quota', { available: 5, left: 5 }],
    ['window', 'recent', 6]
  ])
  t.deepEqual(all.map(([kind, name]) => ({ kind, name })), store.names(), 'as names has them')
  for await (const { name } of store.entries('call')) t.ok(name.startsWith('call'), name)
  t.equal(thrown(() => store.entries(1 as unknown as string)), 'ERR_OPTION')
  await store.close()
})

test('does not block other work while it lists many entries', slow, async (t) => {
  const store = createStore({ host: 'alpha' })
  const count = 100_000
  for (let i = 0; i < count; i += 1) store.counter(`calls/${(i * 7_919) % count}`).increment(i + 1)
  let [most, last, told, before] = [0, 0, 0, '']
  const others = (): void => {
    most = Math.max(most, told - last)
    last = told
    if (told < count) setImmediate(others)
  }
  setImmediate(others)
  let isSorted = true
  for await (const { name } of store.entries('calls/')) {
    if (told % 1_000 === 0) store.counter(`new/${told}`).increment()
    if (name <= before) isSorted = false
    before = name
    told += 1
  }
  t.deepEqual([told, isSorted], [count, true])
  t.ok(most <= 250, `others wait for ${most} names at most`)
  await store.close()
})

test('prints and serializes a handle as its name and reading', (t) => {
  const store = createStore({ host: 'alpha', kinds })
  store.counter('calls').increment(5)
  store.set('tags').add('red')
  store.use(budget, 'ann').grant(3)
  t.equal(inspect(store.counter('calls')), "{ name: 'calls', coherent: true, value: 5 }")
  t.equal(inspect(store.counter('big', bigint)), "{ name: 'big', coherent: true, value: 0n }")
  t.equal(
    JSON.stringify([store.counter('calls'), store.set('tags')]),
    '[{"name":"calls","coherent":true,"value":5},{"name":"tags","coherent":true,"value":["red"]}]'
  )
  t.equal(JSON.stringify(store.use(budget, 'ann')), '{"name":"ann","coherent":true,"value":{"available":3,"left":3}}')
  t.equal(JSON.stringify(store.register('never')), '{"name":"never","coherent":true}')
  t.end()
})

test('releases an idle iterator immediately when it ends, and yields changes since its creation', async (t) => {
  const store = createStore({ host: 'α' })
  const calls = store.counter('calls')
  const values = calls.changes()
  calls.increment(3)
  t.deepEqual(await values.next(), { value: 3, done: false })
  const next = values.next()
  t.deepEqual(await values.return(), { value: undefined, done: true })
  t.deepEqual(await next, { value: undefined, done: true })
  t.ok(store.valueListeners.isIdle, 'nobody listens any longer')
  const readers = Array.from({ length: 3 }, () => Readable.from(calls.changes()).resume())
  for (const reader of readers) reader.destroy()
  await new Promise(setImmediate)
  t.ok(store.valueListeners.isIdle, 'nor do streams that were given up')
  const aborted = calls.changes({ signal: AbortSignal.abort() })
  t.deepEqual([await aborted.next(), store.valueListeners.isIdle], [{ value: undefined, done: true }, true])
  await store.close()
})

test("lists a window's count only when it has the default span", async (t) => {
  const store = storeAt(new Clock(), 'alpha', { kinds })
  store.use(slidingWindow, 'hour', { spanMs: 3_600_000 }).add(5)
  store.use(slidingWindow, 'minute').add(7)
  const values: unknown[] = []
  for await (const { name, value } of store.entries()) values.push([name, value])
  t.deepEqual(values, [['hour', undefined], ['minute', 7]])
})

test("keeps a register's value when its check gives anything falsy for a new one", (t) => {
  const store = storeAt(new Clock(), 'alpha')
  store.register('motd').write('good')
  for (const answer of [false, null, undefined, 0, '']) {
    const check = (value: unknown): value is string => (value === 'good' || answer) as boolean
    t.equal(thrown(() => store.register('motd', { check }).write('bad')), 'ERR_OPTION')
  }
  t.equal(store.register('motd').value, 'good')
  t.end()
})
