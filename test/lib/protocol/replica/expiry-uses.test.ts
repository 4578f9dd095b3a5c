/**
 * Tests the uses of an expiring counter or set: when their cells and quotes are kept, dropped and sent again.
 */
import test from 'tape'
import type { Store, StoreOptions } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Network } from '../../../../addons/sim/network.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, join, storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { visitsOf } from '../../../support/work.js'

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000]
const pings = { pingMs: minute, timeoutMs: 5 * minute }

/** Hosts with journals. They have no audits, which would hide a change that is not sent. */
class Net {
  readonly clock = new Clock()
  readonly #chance = new Chance(1)
  readonly #shelves = new Map<string, Shelf>()

  start(host: string, options: Partial<StoreOptions> = {}, shelf = this.#shelves.get(host) ?? new Shelf(this.#chance)): Store {
    this.#shelves.set(host, shelf)
    const all = { audit: false, journal: shelf.open(this.clock), random: () => this.#chance.next(), ...options }
    const store = storeAt(this.clock, host, { ...all, limits: { ...pings, ...options.limits } })
    return store.on('undelivered', () => {}).on('refused', () => {}).on('obstacle', () => {}).on('filling', () => {})
  }

  stop(store: Store): void {
    void store.close()
    this.clock.run(5 * second)
  }

  /** Lets `store` dial `server`. Returns a function that cuts the line. */
  dial(store: Store, server: Store): () => void {
    const streams = [store.createStream({ id: server.host, onEnd() {} }), server.createStream({ onEnd() {} })] as const
    join(...streams)
    this.clock.run(second)
    return () => streams.forEach(({ source }) => source(true, () => {}))
  }

  /** Counts with twenty minutes to live, and lets `ms` pass. */
  count(store: Store, n: number, ms = second, name = 'n'): void {
    store.counter(name).increment(n, { expire: store.now() + 20 * minute })
    this.clock.run(ms)
  }

  /** Counts 1 every quarter of an hour. */
  keepAlive(store: Store, times: number): void {
    for (let i = 0; i < times; i += 1) this.count(store, 1, 15 * minute)
  }

  reset(store: Store): void {
    store.counter('n').reset()
    this.clock.run(second)
  }
}

const valuesOf = (...stores: Store[]): number[] => stores.map((store) => store.counter('n').value)
const cellsOf = (...stores: Store[]): number[] => stores.map((store) => store.statistics().cells)

test('keeps the counts and elements of several offline starts when the hub has kept them alive', (t) => {
  const net = new Net()
  const hub = net.start('hub')
  let edge = net.start('edge')
  const cut = net.dial(edge, hub)
  const write = (store: Store, n: number, element: string): void => {
    store.set('s').add(element, { expire: store.now() + 20 * minute })
    net.count(store, n)
  }
  write(edge, 100, 'online')
  cut()
  for (let start = 0; start < 5; start += 1) {
    write(edge, 1_000, `offline ${start}`)
    net.clock.run(2 * minute)
    net.stop(edge)
    for (let i = 0; i < 6; i += 1) {
      write(hub, 1, 'hub')
      net.clock.run(10 * minute)
    }
    edge = net.start('edge')
  }
  net.dial(edge, hub)
  t.deepEqual([hub, edge].map((store) => [store.counter('n').value, store.set('s').size]), [[5_130, 7], [5_130, 7]])
  t.end()
})

for (const [expect, cells] of [[['hub'], 1], [[], 0]] as const) {
  test(`${cells > 0 ? 'keeps' : 'frees'} an unsent count a month after the last sync when it expects ${expect.length} peers`, (t) => {
    const net = new Net()
    const first = net.start('edge')
    net.dial(first, net.start('hub'))()
    net.count(first, 1)
    net.stop(first)
    const edge = net.start('edge', { expect })
    net.clock.run(29 * day)
    t.deepEqual(cellsOf(edge), [1])
    net.clock.run(2 * day)
    t.deepEqual(cellsOf(edge), [cells])
    t.end()
  })
}

test('keeps its earlier counts when it counts offline without an expiry, in a counter that the hub has kept alive', (t) => {
  const net = new Net()
  const [hub, edge, lives] = [net.start('hub'), net.start('edge'), [] as unknown[]]
  const cut = net.dial(edge.on('life', (life) => lives.push(life)), hub)
  const count = (n: number): void => {
    edge.counter('n').increment(n)
    edge.counter('n').extend(edge.now() + 20 * minute)
    net.clock.run(second)
  }
  count(100)
  cut()
  net.keepAlive(hub, 4)
  count(1_000)
  net.dial(edge, hub)
  t.deepEqual([valuesOf(hub, edge), lives.length], [[1_104, 1_104], 1])
  t.end()
})

test('keeps unsent counts only in half of its space', (t) => {
  const net = new Net()
  const edge = net.start('edge', { expect: ['hub'], limits: { cellsMax: 20 } })
  for (let i = 0; i < 40; i += 1) net.count(edge, 1, hour, `n${i}`)
  t.deepEqual(cellsOf(edge), [9])
  t.end()
})

test('keeps few cells when short processes start a counter again and again', (t) => {
  const net = new Net()
  const cells = Array.from({ length: 30 }, () => {
    const job = net.start('job')
    job.counter('n').increment(1, { expire: job.now() + minute })
    const [count] = cellsOf(job)
    net.stop(job)
    net.clock.run(2 * minute)
    return count as number
  })
  t.ok(Math.max(...cells) <= 5, `${cells.join()} cells`)
  t.end()
})

test('gives every host the counts and resets of an ended use when a late write joins it to the next', (t) => {
  const net = new Net()
  const [hub, ann, bob] = ['hub', 'ann', 'bob'].map((host) => net.start(host)) as [Store, Store, Store]
  const cuts = [ann, bob].map((store) => net.dial(store, hub))
  net.count(ann, 500)
  net.reset(hub)
  net.count(ann, 100)
  for (const cut of cuts) cut()
  net.clock.run(15 * minute)
  net.count(bob, 10, 15 * minute)
  // Only Bob's count bridges the gap before this use, so the hub drops the first one.
  net.keepAlive(hub, 3)
  t.deepEqual([valuesOf(hub), cellsOf(hub)], [[3], [1]])
  net.dial(bob, hub)
  net.dial(ann, hub)
  net.clock.run(5 * second)
  t.deepEqual(valuesOf(hub, ann, bob), [113, 113, 113])
  t.end()
})

test('lets no cell of a dropped use circle when the lines of a ring are slower than skewMsMax', (t) => {
  const network = new Network()
  const limits = { graceMs: second, skewMsMax: 100 }
  const [ann, bob] = ['ann', 'bob', 'cat'].map((host) => network.add(host, { limits }).store) as [Store, Store]
  for (const [a, b] of [['ann', 'bob'], ['bob', 'cat'], ['cat', 'ann']] as const) network.link(a, b, { latencyMs: 500 })
  const start = ann.now()
  ann.set('s').add('old', { expire: start + second })
  network.run(2 * second)
  ann.set('s').add('new', { expire: start + hour })
  network.run(10 * second)
  let arrivals = 0
  network.watch({ change: () => arrivals += 1 })
  const old = { s: [1, ann.replica.own.id], k: 'set', q: [1], n: ['s'], p: [`@${start}.1=old`], c: [[1, {}]] }
  new FakePeer(bob.createStream({ onEnd() {} })).hello('late').say({ ...old, e: [[start + second, start + hour]] })
  network.run(minute)
  t.deepEqual([arrivals, cellsOf(ann, bob)], [1, [1, 1]])
  t.end()
})

for (const restarts of [false, true]) {
  test(`forwards a late quote only when a write brings its use back to a relay${restarts ? ' that has restarted' : ''}`, (t) => {
    const net = new Net()
    let relay = net.start('relay')
    const leaf = net.start('leaf')
    const [start, end] = [relay.now(), relay.now() + 20 * minute]
    const cell = { s: [2, 'bob~1'], k: 'counter', n: ['n'], p: [`@${start}.1`] }
    const quote = { s: [1, 'ann~1'], k: '-counter', q: [1], n: ['n'], p: [`bob~1@${start}.1`], c: [[500, 0]] }
    const visit = (): FakePeer => new FakePeer(relay.createStream({ onEnd() {} })).hello('ann')
    net.dial(leaf, relay)
    visit().say({ ...cell, q: [1], c: [500], e: [end] }).say({ ...quote, e: [end] })
      // A lasting count keeps Ann in the hosts' vectors.
      .say({ s: 1, k: 'counter', q: [2], n: ['other'], c: [1] })
    net.clock.run(30 * minute)
    net.keepAlive(relay, 3)
    if (restarts) {
      net.stop(relay)
      relay = net.start('relay')
      net.dial(leaf, relay)
    }
    const expire = relay.now() + minute
    const ann = visit().say({ ...quote, e: [[end, expire]] })
    net.clock.run(second)
    t.deepEqual(cellsOf(relay, leaf), [3, 2])
    ann.say({ ...cell, q: [2], c: [510], e: [expire] })
    net.clock.run(second)
    t.deepEqual(valuesOf(relay, leaf), [13, 13])
    t.end()
  })
}

test('passes on a counter that a relay has kept, when its hub returns and has kept it alive', (t) => {
  const net = new Net()
  const [hub, relay, leaf] = ['hub', 'relay', 'leaf'].map((host) => net.start(host)) as [Store, Store, Store]
  const cut = net.dial(relay, hub)
  net.dial(leaf, relay)
  net.count(relay, 100)
  cut()
  net.keepAlive(hub, 5)
  t.deepEqual(cellsOf(relay, leaf), [1, 0])
  net.dial(relay, hub)
  t.deepEqual(valuesOf(hub, relay, leaf), [105, 105, 105])
  t.end()
})

test('passes on a counter that a relay has kept, when it has just expired at the hub and is then extended', (t) => {
  const net = new Net()
  const [hub, relay, leaf] = ['hub', 'relay', 'leaf'].map((host) => net.start(host)) as [Store, Store, Store]
  const cut = net.dial(relay, hub)
  net.dial(leaf, relay)
  net.count(relay, 100)
  cut()
  net.keepAlive(hub, 5)
  net.clock.run(10 * minute)
  net.dial(relay, hub)
  hub.counter('n').extend(hub.now() + hour)
  net.clock.run(second)
  t.deepEqual(valuesOf(hub, relay, leaf), [105, 105, 105])
  t.end()
})

test('resolves settled() when a host gets its own dropped write back from its hub', async (t) => {
  const net = new Net()
  const [hub, ann, bob] = ['hub', 'ann', 'bob'].map((host) => net.start(host)) as [Store, Store, Store]
  net.dial(ann, hub)
  const cut = net.dial(bob, hub)
  net.count(ann, 100)
  cut()
  net.keepAlive(bob, 8)
  net.dial(bob, hub)
  const settled = ann.settled({ timeoutMs: minute })
  net.clock.run(2 * minute)
  t.deepEqual([await settled, valuesOf(ann)], [['hub'], [108]])
})

for (const limits of [{ cellsMax: 6 }, { bytesMax: 2_700 }]) {
  test(`starts all counters again when both hosts are at ${Object.keys(limits).join()}, and their clocks differ`, (t) => {
    const net = new Net()
    const [hub, edge] = [net.start('hub', { limits }), net.start('edge', { limits, now: () => net.clock.date() + 30 * second })]
    net.dial(edge, hub)
    const names = [...'abcdef']
    for (const amount of [100, 20, 3]) {
      for (const name of names) net.count(edge, amount, 0, name)
      t.equal(thrown(() => edge.counter('more').increment()), 'ERR_FULL')
      net.clock.run(2 * minute)
      t.deepEqual([names.map((name) => hub.counter(name).value), cellsOf(hub, edge)], [names.map(() => amount), [6, 6]])
      net.clock.run(18 * minute + second)
    }
    t.end()
  })
}

test('drops the quotes of each use, and keeps those from before the first expiry', (t) => {
  const net = new Net()
  const [hub, ann] = [net.start('hub', { audit: true }), net.start('ann', { audit: true })]
  net.dial(ann, hub)
  hub.counter('n').increment(5)
  net.reset(hub)
  net.count(hub, 1, hour)
  const lasting = cellsOf(hub, ann)
  for (let use = 0; use < 6; use += 1) {
    net.count(hub, 10)
    net.reset(ann)
    net.count(hub, 2)
    t.deepEqual([valuesOf(hub, ann), ann.coherent], [[2, 2], true])
    net.clock.run(25 * minute)
  }
  net.clock.run(hour)
  t.deepEqual([lasting, cellsOf(hub, ann), ann.statistics().differences], [[1, 1], [1, 1], 0])
  t.end()
})

test('drops a quote that arrives after its use was dropped', (t) => {
  const net = new Net()
  const hub = net.start('hub')
  const [start, end] = [hub.now(), hub.now() + 20 * minute]
  net.clock.run(2 * hour)
  net.count(hub, 1)
  const quote = { s: [1, 'ann~1'], k: '-counter', q: [1], n: ['n'], p: [`bob~1@${start}.1`], c: [[5, 0]] }
  new FakePeer(hub.createStream({ onEnd() {} })).hello('ann').say({ ...quote, e: [[end, hub.now() + minute]] })
  net.clock.run(second)
  t.deepEqual(cellsOf(hub), [2])
  net.keepAlive(hub, 2)
  t.deepEqual([valuesOf(hub), cellsOf(hub)], [[3], [1]])
  t.end()
})

for (const isLasting of [false, true]) {
  const quoteText = `a late quote ${isLasting ? 'without' : 'with'} an expiry`
  test(`shows no reset count when it cleans up between ${quoteText} and the write that brings its use back`, (t) => {
    const net = new Net()
    const hub = net.start('hub')
    const [start, end] = [hub.now(), hub.now() + 20 * minute]
    net.clock.run(2 * hour)
    net.count(hub, 1, 10 * minute)
    // The hub visits the counter again when its first count would have expired.
    net.count(hub, 1, 10 * minute - second)
    const expire = hub.now() + 10 * minute
    const quote = { s: [1, 'ann~1'], k: '-counter', q: [1], n: ['n'], p: [`bob~1@${start}.1`], c: [[500, 0]] }
    const ann = new FakePeer(hub.createStream({ onEnd() {} })).hello('ann')
    ann.say(isLasting ? quote : { ...quote, e: [[end, expire]] })
    net.clock.run(2 * second)
    ann.say({ s: [2, 'bob~1'], k: 'counter', q: [9], n: ['n'], p: [`@${start}.1`], c: [510], e: [expire] })
    net.clock.run(second)
    t.deepEqual(valuesOf(hub), [12])
    t.end()
  })
}

test('refuses a cell whose start is not before its expiry', (t) => {
  const net = new Net()
  const [hub, codes] = [net.start('hub'), [] as string[]]
  const end = hub.now() + minute
  const peer = new FakePeer(hub.on('refused', ({ code }) => codes.push(code)).createStream({ onEnd() {} })).hello('ann')
  peer.say({
    s: [1, 'ann~1'],
    k: 'counter',
    q: [1, 1],
    n: ['n', 'n'],
    p: [`@${end - 1}.1`, `@${end}.2`],
    c: [1, 10],
    e: [end, end]
  })
  net.clock.run(second)
  t.deepEqual([valuesOf(hub), codes], [[1], ['body']])
  t.end()
})

for (const resetter of ['edge', 'hub'] as const) {
  test(`counts each write of a use once when a host starts from a backup, and the ${resetter} has reset`, (t) => {
    const net = new Net()
    const shelf = new Shelf(new Chance(2))
    const hub = net.start('hub')
    let edge = net.start('edge', {}, shelf)
    let cut = net.dial(edge, hub)
    net.count(edge, 1)
    const backup = shelf.copy()
    net.count(edge, 10)
    if (resetter === 'hub') net.reset(hub)
    net.count(edge, 100)
    cut()
    net.stop(edge)
    shelf.putBack(backup, true)
    edge = net.start('edge')
    net.count(edge, 1_000)
    if (resetter === 'edge') net.reset(edge)
    net.count(edge, 10_000)
    cut = net.dial(edge, hub)
    net.clock.run(5 * second)
    const value = resetter === 'hub' ? 11_100 : 10_110
    t.deepEqual(valuesOf(hub, edge), [value, value])
    t.end()
  })
}

for (const aheadMs of [30 * minute, 3 * hour]) {
  test(`has all counts and resets again when its clock was ${aheadMs / minute} minutes ahead while it counted`, (t) => {
    const net = new Net()
    let offsetMs = 0
    const [hub, edge] = [net.start('hub'), net.start('edge', { now: () => net.clock.date() + offsetMs })]
    const streams = [edge.createStream({ onEnd() {} }), hub.createStream({ onEnd() {} })] as const
    join(...streams)
    net.count(edge, 1)
    net.reset(hub)
    net.count(hub, 10)
    net.count(edge, 100)
    for (const { source } of streams) source(true, () => {})
    offsetMs = aheadMs
    net.count(edge, 1_000, 5 * minute)
    offsetMs = 0
    net.count(edge, 10_000)
    net.dial(edge, hub)
    net.clock.run(5 * second)
    t.deepEqual(valuesOf(hub, edge), [11_110, 11_110])
    net.clock.run(16 * minute)
    t.deepEqual(valuesOf(hub), valuesOf(edge))
    t.end()
  })
}

test('keeps one cell in a use when its clock is ahead, and it often takes that use for ended', (t) => {
  const net = new Net()
  const [hub, edge] = [net.start('hub'), net.start('edge', { now: () => net.clock.date() + 10 * minute })]
  net.count(hub, 100)
  net.dial(edge, hub)
  net.clock.run(15 * minute)
  for (let i = 0; i < 8; i += 1) net.count(edge, 1, 25 * minute)
  t.deepEqual([valuesOf(hub), cellsOf(hub)], [[108], [2]])
  t.end()
})

test('gives an export a version that 0.19.0 refuses only once a cell has a start', async (t) => {
  const store = storeAt(new Clock(), 'a')
  const exported = async (): Promise<string> => {
    let text = ''
    await store.exportTo({ write: (chunk, done) => done(void (text += chunk)), end: (done) => done() })
    return text
  }
  store.counter('lasting').increment()
  store.register('r').write(1, { expire: store.now() + hour })
  t.match(await exported(), /^{[^\n]*"version":1,/)
  store.counter('n').increment(7, { expire: store.now() + hour })
  const [text, copy] = [await exported(), storeAt(new Clock(), 'b')]
  t.match(text, /^{[^\n]*"version":3,/)
  await copy.importFrom([text])
  t.deepEqual(valuesOf(copy), [7])
})

test('gives an export that version when a cell with a start has joined a use without one', async (t) => {
  const net = new Net()
  const [hub, fresh] = [net.start('hub'), net.start('fresh')]
  hub.counter('n').increment()
  net.count(hub, 1)
  net.count(fresh, 1)
  net.dial(fresh, hub)
  let text = ''
  const exported = hub.exportTo({ write: (chunk, done) => done(void (text += chunk)), end: (done) => done() })
  net.clock.run(second)
  await exported
  t.match(text, /^{[^\n]*"version":3,/)
  t.end()
})

test('sends the newest expiring counters first to a peer that asks for that', (t) => {
  const net = new Net()
  const [hub, page] = [net.start('hub'), net.start('page', { newestFirst: true })]
  for (let i = 0; i < 500; i += 1) net.count(hub, 1, 0, `n${i}`)
  const names: string[] = []
  net.clock.run(second)
  net.dial(page.on('change', ({ name }) => names.push(name)), hub)
  t.deepEqual([names.length, names[0]], [500, `n${500 - 128}`])
  t.end()
})

const writeLate = (store: Store, options = {}): void => {
  store.counter('n').increment(10, options)
  store.set('s').add('late', options)
}

/** What a host does just before a window ends, and what the next window then shows. */
const lateWrites: Record<string, [write: (store: Store, expire: number) => void, shown: unknown]> = {
  writes: [(store, expire) => writeLate(store, { expire }), [1, ['new']]],
  'writes without an expiry': [(store) => writeLate(store), [1, ['new']]],
  'deletes and writes': [(store) => {
    for (const [kind, name] of [['counter', 'n'], ['set', 's']] as const) store.delete({ kind, name })
    writeLate(store)
  }, [0, []]]
}

for (const [action, [write, shown]] of Object.entries(lateWrites)) {
  test(`starts a fixed window from empty when a host whose clock is behind ${action} after the next window has arrived`, (t) => {
    const net = new Net()
    const [ahead, behind] = [net.start('ahead', { now: () => net.clock.date() + 200 }), net.start('behind')]
    net.dial(ahead, behind)
    const end = behind.now() + minute
    ahead.counter('n').increment(100, { expire: end })
    ahead.set('s').add('old', { expire: end })
    net.clock.run(minute - 150)
    ahead.counter('n').increment(1, { expire: end + minute })
    ahead.set('s').add('new', { expire: end + minute })
    net.clock.run(100)
    write(behind, end)
    net.clock.run(second)
    for (const store of [ahead, behind]) t.deepEqual([store.counter('n').value, store.set('s').values()], shown)
    t.end()
  })
}

test('keeps the last thousand ended uses of a counter while its peer stays away', (t) => {
  const net = new Net()
  const edge = net.start('edge', { expect: ['hub'] })
  const cells = Array.from({ length: 1_003 }, () => {
    edge.counter('n').increment(1, { expire: edge.now() + second })
    net.clock.run(second / 2)
    const [count] = cellsOf(edge)
    net.clock.run(second)
    return count
  })
  t.deepEqual(cells.slice(-4), [1_000, 1_001, 1_001, 1_001])
  t.end()
})

/** Each step is a part, and the expiry on the wire. All but the last may pass. */
const wipes: Record<string, (now: number) => [part: string, expire: unknown][]> = {
  'a use that ends': (now) => [[`@${now}.1`, [now + second, 0]]],
  'a start, to put an ended use before it': (now) => [[`@${now}.1`, 0]],
  'an ended use, after it has said never for no cell': (now) => [['', [null, 0]], [`@${now - 9}.2`, now - 5]],
  'an end, by overwriting its own never': (now) => [['', 0], ['', now - 5]]
}

for (const [how, stepsAt] of Object.entries(wipes)) {
  test(`refuses a visitor without the right to delete when it gives a lasting counter ${how}`, (t) => {
    const net = new Net()
    const hub = net.start('hub', { authorize: () => ({ write: true, expire: true, delete: false, relay: false }) })
    const codes: string[] = []
    hub.on('refused', ({ code }) => codes.push(code)).counter('n').increment(100)
    const visitor = new FakePeer(hub.createStream({ id: 'ann', onEnd() {} })).hello('ann')
    for (const [i, [part, expire]] of stepsAt(hub.now()).entries()) {
      t.deepEqual(codes, [])
      visitor.say({ s: [1, 'ann~1'], k: 'counter', q: [i + 1], n: ['n'], p: [part], c: [0], e: [expire] })
      net.clock.run(2 * second)
    }
    t.deepEqual([valuesOf(hub), codes], [[100], ['right']])
    t.end()
  })
}

test('needs no audit when a late write joins two uses', (t) => {
  const net = new Net()
  const [hub, ann, bob] = ['hub', 'ann', 'bob'].map((host) => net.start(host, { audit: true })) as [Store, Store, Store]
  const cut = net.dial(ann, hub)
  net.count(hub, 100, 10 * minute)
  cut()
  net.count(ann, 10, 15 * minute)
  net.dial(bob, hub)
  bob.counter('n').increment(1, { expire: bob.now() + day })
  net.clock.run(4 * minute)
  net.dial(ann, hub)
  net.clock.run(10 * minute)
  const all = [hub, ann, bob]
  t.deepEqual([valuesOf(...all), all.map((store) => store.statistics().audits)], [[111, 111, 111], [0, 0, 0]])
  t.end()
})

test('brings no ended use back when it deletes a counter whose next use has not arrived yet', (t) => {
  const net = new Net()
  const hub = net.start('hub')
  const now = hub.now()
  const ended = { s: [1, 'ann~1'], k: 'counter', q: [1], n: ['n'], p: [`@${now - 2 * minute}.1`], c: [100] }
  new FakePeer(hub.createStream({ onEnd() {} })).hello('ann').say({ ...ended, e: [[now - minute, now + minute]] })
  net.clock.run(second)
  hub.delete({ kind: 'counter', name: 'n' })
  t.deepEqual([valuesOf(hub), cellsOf(hub)], [[0], [1]])
  t.end()
})

for (const [restarts, hasStart] of [[false, true], [true, true], [false, false], [true, false]]) {
  const total = `an earlier total ${hasStart ? 'of its own' : 'without a start'}`
  test(`keeps all counts of a host that gets ${total} back, ${restarts ? 'restarts, ' : ''}and counts again`, (t) => {
    const net = new Net()
    let host = net.start('host')
    const [early, late] = [net.start('early'), net.start('late')]
    // A host that is cut off from all would keep its counts.
    net.dial(host, net.start('other'))
    const [cutEarly, cutLate] = [net.dial(early, host), net.dial(late, host)]
    if (!hasStart) host.counter('n').increment(1)
    net.count(host, hasStart ? 3 : 2)
    cutEarly()
    net.count(host, 1_000)
    cutLate()
    for (let i = 0; i < 5; i += 1) {
      net.count(early, 1)
      net.keepAlive(late, 1)
    }
    net.dial(early, host)
    if (restarts) {
      net.stop(host)
      host = net.start('host')
      net.dial(early, host)
    }
    net.count(host, 1)
    net.dial(late, host)
    t.deepEqual(valuesOf(host, early, late), [1_014, 1_014, 1_014])
    t.end()
  })
}

test('keeps one cell when it restarts between its counts, and a peer keeps the counter alive', (t) => {
  const net = new Net()
  const hub = net.start('hub')
  for (let start = 0; start < 4; start += 1) {
    const edge = net.start('edge')
    net.dial(edge, hub)
    net.count(edge, 1)
    net.keepAlive(hub, 3)
    net.stop(edge)
  }
  t.deepEqual([valuesOf(hub), cellsOf(hub)], [[16], [2]])
  t.end()
})

test('keeps one cell when it is down for longer than its counts live, and a peer keeps the counter alive', (t) => {
  const net = new Net()
  const hub = net.start('hub')
  for (const quarters of [2, 8, 2, 8]) {
    const edge = net.start('edge', { expect: ['hub'] })
    net.dial(edge, hub)
    net.count(edge, 1)
    net.stop(edge)
    net.keepAlive(hub, quarters)
  }
  t.deepEqual([valuesOf(hub), cellsOf(hub)], [[24], [2]])
  t.end()
})

const floods: Record<string, (i: number, count: number) => [start: number, expire: number]> = {
  'one after the other': (i) => [10 * i, 10 * i + 5],
  'that have ended': (i) => [10 * i - minute, 10 * i + 5 - minute],
  'and then joins them': (i, count) =>
    2 * i < count ? [10 * i - minute, 10 * i + 5 - minute] : [10 * (count - i - 1) - minute, minute]
}

for (const [how, spanOf] of Object.entries(floods)) {
  test(`does work in proportion to the uses of a counter when a peer sends many ${how}`, (t) => {
    const [few, many] = [100, 400].map((count) => {
      const clock = new Clock()
      const [store, now] = [storeAt(clock, 'hub', { limits: pings }), clock.date()]
      const peer = new FakePeer(store.createStream()).hello('eve').say({ a: {}, y: true })
      return visitsOf(() => {
        for (let seq = 1; seq <= count; seq += 1) {
          const [start, expire] = spanOf(seq - 1, count)
          const cell = { q: [seq], n: ['n'], p: [`@${now + start}.${seq}`], c: [1], e: [now + expire] }
          peer.say({ s: seq === 1 ? [1, 'eve~1'] : 1, k: 'counter', ...cell })
        }
        t.deepEqual(cellsOf(store), [count])
        clock.run(2 * minute)
      })
    }) as [number, number]
    t.ok(many < 6 * few, `${few} and ${many} visits`)
    t.end()
  })
}

test('extends a counter when a peer whose clock is ahead has begun a later use', (t) => {
  const net = new Net()
  const [host, fast] = [net.start('host'), net.start('fast', { now: () => net.clock.date() + 50 * second })]
  for (const store of [host, fast]) store.counter('n').increment(1, { expire: store.now() + 30 * second })
  net.dial(fast, host)
  host.counter('n').extend(host.now() + 60 * second)
  net.clock.run(55 * second)
  t.deepEqual([host, fast].map((store) => store.counter('n').value), [2, 0])
  t.end()
})

for (const overMs of [10 * second, 70 * second]) {
  test(`brings back no count without an expiry when a peer resends it ${overMs} ms after its use is over`, (t) => {
    const net = new Net()
    const [hub, ann] = [net.start('hub'), net.start('ann', { now: () => net.clock.date() - 50 * second })]
    const { graceMs, skewMsMax } = hub.replica.limits
    const overAt = net.clock.date() + 20 * minute + 2 * graceMs + skewMsMax
    ann.counter('n').increment(500)
    net.count(hub, 100)
    const cut = net.dial(ann, hub)
    net.clock.run(25 * minute)
    net.count(hub, 1, 2 * minute)
    cut()
    ann.counter('n').increment(10, { expire: ann.now() + day })
    hub.counter('n').increment(1, { expire: hub.now() + day })
    net.clock.run(overAt + overMs - net.clock.date())
    net.dial(ann, hub)
    net.clock.run(5 * minute)
    t.deepEqual(valuesOf(hub, ann), [12, 12])
    t.end()
  })
}

for (const kind of ['counter', 'set'] as const) {
  test(`keeps a write without an expiry when an offline host brings a use of the ${kind} that is long over`, (t) => {
    const net = new Net()
    const [hub, other, away] = [net.start('hub'), net.start('other'), net.start('away')]
    const write = (store: Store, n: number, expire?: number): unknown =>
      kind === 'set' ? store.set('n').add(`${n}`, { expire }) : store.counter('n').increment(n, { expire })
    const shown = (store: Store): number => [store[kind]('n').value].flat().reduce<number>((sum, n) => sum + Number(n), 0)
    net.dial(away, hub)()
    write(away, 100, away.now() + 20 * minute)
    net.clock.run(2 * hour)
    write(hub, 1)
    write(other, 10, other.now() + 20 * minute)
    net.dial(other, hub)
    write(away, 1_000, away.now() + 20 * minute)
    // The old use must reach the hub before the hub's write makes its holder drop it.
    join(away.createStream({ onEnd() {} }), hub.createStream({ send: false, onEnd() {} }))
    net.clock.run(5 * minute)
    t.deepEqual([hub, other].map(shown), [1_011, 1_011])
    t.end()
  })
}

test('keeps the unsent counts of an ended use when another edge, which has kept it alive, returns just afterwards', (t) => {
  const net = new Net()
  const [hub, ann, bob] = [net.start('hub'), net.start('ann'), net.start('bob')]
  for (const edge of [ann, bob]) net.dial(edge, hub)()
  net.count(ann, 100)
  net.keepAlive(bob, 8)
  net.count(ann, 1_000)
  net.dial(ann, hub)
  net.clock.run(10 * second)
  net.dial(bob, hub)
  net.clock.run(5 * minute)
  t.deepEqual(valuesOf(hub, ann, bob), [1_108, 1_108, 1_108])
  t.end()
})

test('neither blames the clocks nor waits when a peer drops an unsent count of a use that is over', async (t) => {
  const net = new Net()
  const [hub, edge, heard] = [net.start('hub'), net.start('edge'), [] as unknown[]]
  edge.on('obstacle', ({ obstacle }) => heard.push(obstacle)).on('undelivered', () => heard.push('undelivered'))
  net.dial(edge, hub)()
  net.count(edge, 100, 2 * hour)
  net.count(edge, 1_000)
  net.dial(edge, hub)
  const settled = edge.settled().then(() => 'settled')
  net.clock.run(second)
  t.equal(await Promise.race([settled, new Promise((resolve) => setImmediate(resolve, 'waiting'))]), 'settled')
  net.stop(edge)
  t.deepEqual([heard, valuesOf(hub)], [[], [1_000]])
  t.end()
})

test('drops a large use that is over in linear time, if the set has an element without an expiry', (t) => {
  const visitsFor = (count: number): number => {
    const net = new Net()
    const [hub, other, away] = [net.start('hub'), net.start('other'), net.start('away')]
    const add = (store: Store, total: number): void => {
      for (let i = 0; i < total; i += 1) store.set('n').add(`${store.host} ${i}`, { expire: store.now() + 20 * minute })
    }
    net.dial(away, hub)()
    add(away, count)
    net.clock.run(2 * hour)
    add(hub, count)
    other.set('n').add('lasting')
    net.dial(other, hub)
    away.set('n').add('new', { expire: away.now() + 20 * minute })
    const visits = visitsOf(() => {
      join(away.createStream({ onEnd() {} }), hub.createStream({ send: false, onEnd() {} }))
      net.clock.run(second)
    })
    t.equal(hub.set('n').size, count + 2)
    return visits
  }
  const ratio = visitsFor(800) / visitsFor(200)
  t.ok(ratio < 6, `four times the elements take ${ratio.toFixed(1)} times the work`)
  t.end()
})
