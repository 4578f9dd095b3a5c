/**
 * Tests the stores for rate limits by the calls that limiters make, in virtual time.
 */
import test from 'tape'
import type { Store } from '../../../index.js'
import { fastifyRateLimitStore, rateLimitStore, type RateLimitStore } from '../../../addons/entries/rate-limit.js'
import { Chance, Network, type HostOptions } from '../../../addons/entries/sim.js'
import { expiringCounter } from '../../../addons/entries/kinds.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { codeOf, thrown } from '../../support/thrown.js'

const windowMs = 60_000
const kinds = [expiringCounter]

function limiterOf(store: Store, ms = windowMs, prefix = ''): RateLimitStore {
  const limiter = rateLimitStore(store, { prefix })
  limiter.init({ windowMs: ms })
  return limiter
}

/** Makes `count` hits, and returns the total of the last. */
function hits(limiter: RateLimitStore, count: number, key = 'ann'): number | undefined {
  return Array.from({ length: count }, () => limiter.increment(key).totalHits).at(-1)
}

/** Three linked hosts. `at` returns a limiter on the present store of a host. */
function threeHosts(optionsOfC: HostOptions = {}): { network: Network; at: (host: string) => RateLimitStore } {
  const network = new Network({ hosts: { kinds } })
  network.add('a')
  network.add('b')
  network.add('c', optionsOfC)
  for (const [one, other] of [['a', 'b'], ['b', 'c'], ['c', 'a']] as const) network.link(one, other)
  network.run(1_000)
  return { network, at: (host) => limiterOf(network.host(host).store) }
}

test('answers like INCR with PEXPIRE, whatever calls and pauses follow each other', slow, (t) => {
  for (const ms of [1, 7, 1_000, windowMs, 86_400_000]) {
    const [clock, chance] = [new Clock(), new Chance(ms)]
    const store = storeAt(clock, 'a', { kinds })
    const limiter = limiterOf(store, ms)
    let model: { totalHits: number; endAt: number } | undefined
    const wrong: string[] = []
    for (let step = 0; step < 1_000; step += 1) {
      clock.run(chance.pick([0, 0, 0, 1, Math.ceil(ms / 5), ms - 1, ms]))
      if (model !== undefined && model.endAt <= store.now()) model = undefined
      const call = chance.pick(['increment', 'increment', 'increment', 'increment', 'decrement', 'resetKey'] as const)
      const answer = limiter[call]('ann') ?? limiter.get('ann')
      if (call === 'increment') model = { totalHits: (model?.totalHits ?? 0) + 1, endAt: model?.endAt ?? store.now() + ms }
      else if (call === 'resetKey') model = undefined
      else if (model !== undefined) model.totalHits = Math.max(0, model.totalHits - 1)
      const expected = model ? `${model.totalHits} until ${model.endAt}` : 'none'
      const actual = answer ? `${answer.totalHits} until ${answer.resetTime.getTime()}` : 'none'
      if (actual !== expected) wrong.push(`step ${step}, ${call}: ${actual} instead of ${expected}`)
    }
    t.deepEqual(wrong.slice(0, 3), [], `a window of ${ms} ms`)
  }
  t.end()
})

test('counts each key separately when keys are empty, long, not valid Unicode or look like names', slow, (t) => {
  const store = storeAt(new Clock(), 'a', { kinds })
  const limiter = limiterOf(store)
  const long = 'x'.repeat(100_000)
  const keys = ['', '\0', '\n', '__proto__', '/', '#', '\ud800', '\ud801', '\ufffd', '😀'.repeat(33), long, `${long}y`]
  for (let length = 120; length < 260; length += 1) keys.push('k'.repeat(length))
  t.deepEqual(new Set(keys.map((key) => hits(limiter, 2, key))), new Set([2]))
  const endings = store.names().flatMap(({ name }) => [name, name.slice(-64), name.slice(-65)])
  t.deepEqual(endings.filter((key) => !keys.includes(key) && limiter.get(key) !== undefined), [])
  t.equal(hits(limiterOf(store, windowMs, long), 1), 1, 'a long prefix')
  t.end()
})

test('counts separately when limiters differ in prefix or window', (t) => {
  const store = storeAt(new Clock(), 'a', { kinds })
  const limiters = [limiterOf(store), limiterOf(store, 1_000), limiterOf(store, windowMs, 'login:'), limiterOf(store)]
  t.deepEqual(limiters.map((limiter) => hits(limiter, 1)), [1, 1, 1, 2])
  t.equal(new Set(limiters.map(({ prefix }) => prefix)).size, 3, 'and shows that in the property prefix')
  t.end()
})

test('adds up the hits of three hosts, and keeps them when a host is killed and replaced', (t) => {
  const { network, at } = threeHosts()
  for (const host of ['a', 'b', 'c']) hits(at(host), 2)
  network.run(1_000)
  network.restart('b')
  network.run(5_000)
  t.equal(hits(at('b'), 1), 7)
  network.run(windowMs - 6_000)
  t.deepEqual(['a', 'b', 'c'].map((host) => at(host).get('ann')), [undefined, undefined, undefined], 'the window ends everywhere')
  t.end()
})

test('counts on each side of a split, and adds both sides up afterwards', (t) => {
  const { network, at } = threeHosts()
  hits(at('a'), 1)
  network.run(1_000)
  network.part(['a', 'b'], ['c'])
  t.deepEqual([hits(at('a'), 4), hits(at('c'), 3)], [5, 4])
  network.heal()
  network.run(10_000)
  t.deepEqual(['a', 'b', 'c'].map((host) => at(host).get('ann')?.totalHits), [8, 8, 8])
  t.end()
})

test('loses no hit when hosts with different clocks begin a window at the same time', (t) => {
  for (let offsetMs = 0; offsetMs < windowMs; offsetMs += 5_000) {
    const { network, at } = threeHosts({ aheadMs: 10_000 })
    network.run(offsetMs)
    hits(at('a'), 2)
    hits(at('c'), 3)
    network.run(1_000)
    t.deepEqual(['a', 'b', 'c'].map((host) => at(host).get('ann')?.totalHits), [5, 5, 5], `after ${offsetMs} ms`)
  }
  t.end()
})

test('grants no extra hits when two hosts reset a key at the same time', (t) => {
  const { network, at } = threeHosts()
  hits(at('a'), 5)
  network.run(1_000)
  at('b').resetKey('ann')
  at('c').resetKey('ann')
  network.run(1_000)
  t.deepEqual([at('a').get('ann'), hits(at('a'), 1), hits(at('a'), 1)], [undefined, 1, 2])
  t.end()
})

test('grants no extra hits when two hosts refund the same hit', (t) => {
  const { network, at } = threeHosts()
  hits(at('a'), 1)
  network.run(1_000)
  at('b').decrement('ann')
  at('c').decrement('ann')
  network.run(1_000)
  t.deepEqual([at('a').get('ann')?.totalHits, hits(at('a'), 1), hits(at('a'), 1)], [0, 1, 2])
  t.end()
})

test('counts each route of Fastify separately, also when its window changes from hit to hit', (t) => {
  const store = storeAt(new Clock(), 'a', { kinds })
  const global = new (fastifyRateLimitStore(store))({ timeWindow: () => 0 })
  const routeOf = (method: string, url: string): typeof global => global.child({ routeInfo: { method, url } })
  const stores = [global, global, routeOf('GET', '/a'), routeOf('GET', '/b'), routeOf('PUT', '/a'), routeOf('GET', '/a')]
  const counts: unknown[] = []
  stores.forEach((one, i) => one.incr('ann', (_, result) => counts.push(result?.current), windowMs - i))
  t.deepEqual(counts, [1, 2, 1, 1, 1, 2])
  t.end()
})

test('counts a limiter of fastify.rateLimit(options) apart from the global one', (t) => {
  const global = new (fastifyRateLimitStore(storeAt(new Clock(), 'a', { kinds })))({ timeWindow: windowMs })
  const counts: unknown[] = []
  for (const one of [global, global.child({ timeWindow: windowMs, routeInfo: {} })]) {
    one.incr('ann', (_, result) => counts.push(result?.current), windowMs)
  }
  t.deepEqual(counts, [1, 1])
  t.end()
})

test('refuses a second limiter without a prefix, and shares a count between equal prefixes', (t) => {
  const store = storeAt(new Clock(), 'a', { kinds })
  const api = rateLimitStore(store)
  t.throws(() => rateLimitStore(store), /ERR_OPTION.*prefix/)
  const [login, twin] = [limiterOf(store, windowMs, 'login:'), limiterOf(store, windowMs, 'login:')]
  t.deepEqual([hits(api, 10), hits(login, 1), hits(twin, 1)], [10, 1, 2])
  t.end()
})

test('refuses a second limiter of Fastify with the same window, unless it has a name', (t) => {
  const store = storeAt(new Clock(), 'a', { kinds })
  const register = (prefix?: string, timeWindow = windowMs) => new (fastifyRateLimitStore(store, { prefix }))({ timeWindow })
  const global = register()
  const limiterFor = (groupId?: string) => global.child({ timeWindow: windowMs, routeInfo: {}, groupId })
  const all = [
    global,
    register('login:'),
    register(undefined, 1_000),
    limiterFor(),
    limiterFor('a'),
    limiterFor('b'),
    limiterFor('b')
  ]
  t.throws(() => register(), /ERR_OPTION.*prefix/)
  t.throws(() => limiterFor(), /ERR_OPTION.*groupId/)
  const counts: unknown[] = []
  for (const one of all) one.incr('ann', (_, result) => counts.push(result?.current), windowMs)
  t.deepEqual(counts, [1, 1, 1, 1, 1, 1, 2])
  t.end()
})

test('keeps the window of Fastify when version 8 or 9 passes the limit in its place', (t) => {
  const Store = fastifyRateLimitStore(storeAt(new Clock(), 'a', { kinds }))
  const global = new Store({ timeWindow: windowMs })
  const ttls: unknown[] = []
  for (const one of [global, global.child({ timeWindow: 1_000 })]) one.incr('ann', (_, result) => ttls.push(result?.ttl), 5)
  t.deepEqual(ttls, [windowMs, 1_000])
  t.throws(() => new Store({ timeWindow: undefined }), /ERR_OPTION.*timeWindow/, 'a text that Fastify could not parse')
  t.end()
})

test("accepts each window that the limiters' own stores accept", (t) => {
  const windows = [[1_000 / 3, 334], ['60000', 60_000], [0, 1], [Infinity, 316_224_000_000]] as [number, number][]
  for (const [given, ms] of windows) {
    const store = storeAt(new Clock(), 'a', { kinds })
    const ttls: unknown[] = [limiterOf(store, given).increment('ann').resetTime.getTime() - store.now()]
    new (fastifyRateLimitStore(store))({ timeWindow: () => given }).incr('ann', (_, result) => ttls.push(result?.ttl), given)
    t.deepEqual(ttls, [ms, ms], String(given))
  }
  t.end()
})

test('reports a refund that fails, and does not throw', (t) => {
  const store = storeAt(new Clock(), 'a', { kinds })
  const limiter = limiterOf(store)
  hits(limiter, 2)
  void store.close()
  const warnings = t.capture(console, 'warn')
  limiter.decrement('ann')
  const errors: string[] = []
  store.on('error', (error) => errors.push(codeOf(error)))
  limiter.decrement('ann')
  t.deepEqual([warnings().map(({ args }) => String(args).includes('ERR_CLOSED')), errors], [[true], ['ERR_CLOSED']])
  t.equal(limiter.get('ann')?.totalHits, 2)
  t.end()
})

test('keeps its keys from a peer that is not a server', (t) => {
  const network = new Network({ hosts: { kinds } })
  const { store } = network.add('server', { authorize: () => ({ server: false }) })
  const page = network.add('page')
  network.link('server', 'page')
  hits(limiterOf(store), 1)
  hits(limiterOf(store), 1, 'x'.repeat(1_000))
  store.counter('votes').increment()
  network.run(1_000)
  t.deepEqual(page.store.names().map(({ name }) => name), ['votes'])
  t.end()
})

test('throws ERR_FULL for a new key when the store is full, counts known keys, and recovers', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { kinds, limits: { cellsMax: 10 } })
  const limiter = limiterOf(store)
  for (let key = 0; key < 10; key += 1) limiter.increment(String(key))
  t.equal(thrown(() => limiter.increment('new')), 'ERR_FULL')
  t.equal(hits(limiter, 1, '0'), 2)
  const answers: string[] = []
  new (fastifyRateLimitStore(store))({}).incr('new', (error) => answers.push(codeOf(error)), windowMs)
  t.deepEqual(answers, ['ERR_FULL'], 'Fastify gets it by its callback')
  clock.run(windowMs + 60_000)
  t.equal(hits(limiter, 1, 'new'), 1)
  t.end()
})

test('refuses what is not a store or lacks the kind, an unknown option and a window that is not valid', (t) => {
  const store = storeAt(new Clock(), 'a', { kinds })
  for (const create of [rateLimitStore, fastifyRateLimitStore]) {
    t.throws(() => create({ store } as never), /ERR_OPTION: the first argument of \w+ must be a store, such as node.store/)
    t.throws(() => create(store, { resetExpiryOnChange: true } as never), /ERR_OPTION: .*resetExpiryOnChange/)
    t.throws(() => create(storeAt(new Clock(), 'b')), /ERR_OPTION: .*expiring-counter.*kinds/)
    t.throws(() => create(store, { prefix: 1 } as never), /ERR_OPTION: prefix must be a string/)
  }
  for (const ms of [-1, NaN, '1m' as never, '' as never]) {
    t.equal(thrown(() => hits(limiterOf(store, ms), 1)), 'ERR_OPTION', String(ms))
  }
  t.end()
})

test('lets the last server close with undelivered hits, but not with other writes', async (t) => {
  for (const hasOwnWrite of [false, true]) {
    const store = storeAt(new Clock(), 'last', { kinds, expect: ['first'] })
    hits(limiterOf(store), 1)
    if (hasOwnWrite) store.counter('orders').increment()
    t.equal(await store.close().then(() => 'resolves', codeOf), hasOwnWrite ? 'ERR_UNSENT' : 'resolves')
  }
})
