/**
 * Runs one program for each failure of a store, a bus and a flood, and the healthy programs that
 * come closest to them.
 */
import assert from 'node:assert/strict'
import test from 'tape'
import { createBus, createFlood, createGossip, link, type Store, type StoreOptions } from '../../../../index.js'
import { ignore } from '../../../../lib/base/pull.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
import { staysQuiet, warns, warnsUnlessHeard } from '../../../support/unheard.js'
import { warningsIn } from '../../../support/warnings.js'
import { withLossReported } from '../../../support/warnings.js'

const [minute, hour] = [60_000, 3_600_000]
const large = 'x'.repeat(2_000)
const small = { limits: { bodyBytesMax: 1_000 } }
const readOnly = { authorize: () => ({ read: true, write: false }) }

function optionsOf(clock: Clock, host: string): { host: string; time: Clock; now: () => number } {
  return { host, time: clock, now: clock.date }
}

/** Two linked stores. `b` has the options. */
function pair(optionsOfB: (clock: Clock) => Partial<StoreOptions> = () => ({})): { clock: Clock; a: Store; b: Store } {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a'), storeAt(clock, 'b', optionsOfB(clock))]
  link(a, b)
  clock.run(100)
  return { clock, a, b }
}

/** Links two stores through a codec that may change the text of the frames from `a`. */
function linkThrough(a: Store, b: Store, change: (text: string) => string): void {
  const [left, right] = [a.createStream(), b.createStream()]
  left.sink(right.source)
  right.sink((abort, cb) =>
    left.source(abort, (end, frame) => (end ? cb(end) : cb(null, JSON.parse(change(JSON.stringify(frame))))))
  )
}

const refusals: Record<string, [options: (clock: Clock) => Partial<StoreOptions>, remedy: string]> = {
  'its size': [() => small, 'bodyBytesMax.* at'],
  'lack of space': [() => ({ limits: { cellsMax: 1 } }), 'cellsMax.* at'],
  'its date': [(clock) => ({ stamps: 'near', now: () => clock.date() - hour }), 'clocks']
}

for (const [reason, [options, remedy]] of Object.entries(refusals)) {
  for (const end of ['a', 'b'] as const) {
    const who = end === 'a' ? 'a peer' : 'this host'
    warnsUnlessHeard(`${who} refuses a write for ${reason}`, new RegExp(`"b" refuses.*"a".*${remedy}`), (ear) => {
      const stores = pair(options)
      for (const store of [stores.a, stores.b]) store.on('refused', ignore).on('clock', ignore)
      ear.on(stores[end], 'refused')
      for (let i = 0; i < 300; i += 1) stores.a.register(`r${i}`).write(large)
      stores.clock.run(2_000)
    })
  }
}

warnsUnlessHeard(
  "a peer's authorize refuses a write, which is no failure at that peer",
  /"b" refuses.*authorize at peer "b"/,
  (ear) => {
    const { clock, a } = pair(() => readOnly)
    ear.on(a, 'refused')
    a.counter('n').increment()
    clock.run(minute)
  }
)

test('delivers a refused write when the peer restarts with the limit that the warning names', (t) => {
  const warnings = warningsIn(t)
  const { clock, a, b } = pair(() => small)
  b.on('refused', ignore)
  a.register('text').write(large)
  clock.run(minute)
  void b.close()
  const [, limit = ''] = /the limit (\w+)/.exec(String(warnings)) ?? []
  const again = storeAt(clock, 'b', { limits: { ...small.limits, [limit]: 4_000 } })
  clock.run(2_000)
  link(a, again)
  clock.run(minute)
  t.equal(again.register('text').value, large)
  t.end()
})

staysQuiet('a peer refuses changes that this host only forwards', () => {
  const clock = new Clock()
  const [a, b, replica] = [storeAt(clock, 'a', readOnly), storeAt(clock, 'b', readOnly), storeAt(clock, 'replica')]
  for (const server of [a, b]) link(server, replica)
  for (const server of [a, b]) server.counter('n').increment()
  clock.run(2 * minute)
  assert.ok(replica.peers().some(({ refusedByPeer }) => (refusedByPeer['right'] ?? 0) > 0))
})

test('warns once, however many peers send codes of their own', (t) => {
  const warnings = warningsIn(t)
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  store.counter('n').increment()
  let count = 0
  for (let i = 0; i < 20; i += 1) {
    const peer = new FakePeer(store.createStream({ onEnd: ignore })).hello(`peer-${i}`)
    clock.run(10)
    peer.say({ a: {}, r: { [`code${i}`]: 1 } })
    clock.run(10)
    count += store.peers().filter(({ refusedByPeer }) => `code${i}` in refusedByPeer).length
  }
  t.deepEqual([count, warnings.length], [20, 1])
  t.end()
})

warnsUnlessHeard('a peer drops a write as expired', /"b" drops.*expired.*clocks/, (ear) => {
  const { clock, a, b } = pair((time) => ({ now: () => time.date() + hour }))
  b.on('clock', ignore)
  ear.on(a, 'obstacle')
  a.counter('n').increment(1, { expire: clock.date() + 10 * minute })
  clock.run(2 * minute)
})

staysQuiet('a short-lived write expires while its host is offline', () => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a'), storeAt(clock, 'b')]
  a.register('typing').write('Ann', { expire: clock.date() + 3_000 })
  clock.run(5_000)
  link(a, b)
  clock.run(2 * minute)
})

warnsUnlessHeard('a write is dated far ahead', /ahead.*Check both clocks/, (ear) => {
  const { clock, a, b } = pair((time) => ({ now: () => time.date() + hour }))
  for (const store of [a, b]) store.on('refused', ignore)
  ear.on(a, 'clock')
  b.register('r').write(1)
  clock.run(2 * minute)
})

warnsUnlessHeard('history fills a store', /cellsMax/, (ear) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { limits: { cellsMax: 100 } })
  ear.on(store, 'filling')
  for (let i = 0; i < 100; i += 1) store.counter(`n${i}`).increment(1, { expire: clock.date() + minute })
  for (const { name } of store.names()) store.delete({ kind: 'counter', name })
  clock.run(100)
})

warnsUnlessHeard('the journal cannot be written', /journal cannot be written.*Free or repair/, (ear) => {
  const [clock, shelf] = [new Clock(), new Shelf(new Chance(1))]
  const store = storeAt(clock, 'a', { journal: shelf.open(clock) })
  ear.on(store, 'unwritable')
  for (const isFull of [true, false, true, false]) {
    shelf.full = isFull
    if (isFull) store.counter('n').increment()
    clock.run(2 * minute)
  }
  assert.equal(store.counter('n').increment().value, 3, 'the store takes writes again once the disk has space')
})

warnsUnlessHeard('a peer has a change that this host never wrote', /never wrote.*empty folder/, (ear) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  let author = ''
  store.once('change', (change) => void (author = change.author)).counter('n').increment()
  ear.on(store, 'impostor')
  const peer = new FakePeer(store.createStream({ onEnd: ignore })).hello()
  clock.run(200)
  for (const seq of [2, 3]) peer.say({ s: [9, author], k: 'counter', q: [seq], n: ['n'], c: [[50, 0]] })
  clock.run(200)
})

warns('a codec changes a value of this host again and again', /values of "name".*cannot repair.*codec/, () => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a'), storeAt(clock, 'b')]
  linkThrough(a, b, (text) => text.replaceAll('Tea', 'tea'))
  a.register('name').write('Tea')
  clock.run(3 * minute)
})

warns('a codec changes a forwarded value again and again', /cannot repair.*codec/, () => {
  const clock = new Clock()
  const [a, b, author] = [storeAt(clock, 'a'), storeAt(clock, 'b'), storeAt(clock, 'c')]
  const cut = link(author, a)
  author.register('name').write('tea')
  clock.run(1_000)
  cut()
  linkThrough(a, b, (text) => text.replaceAll('tea', 'Tea'))
  clock.run(3 * minute)
})

staysQuiet('audits repair five damaged frames, one after the other', () => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a'), storeAt(clock, 'b')]
  let next = ''
  linkThrough(a, b, (text) => (next !== '' && text.includes(next) ? (next = '', text.replace('Tea', 'tea')) : text))
  for (let i = 0; i < 5; i += 1) {
    a.register('name').write(next = `Tea${i}`)
    clock.run(minute)
    assert.equal(b.register('name').value, `Tea${i}`)
  }
})

for (const hasty of ['a', 'b']) {
  staysQuiet(`an audit repairs a damaged frame, and the host ${hasty} pings ten times as often as its peer`, () => {
    const clock = new Clock()
    const hostOf = (name: string): Store => storeAt(clock, name, name === hasty ? { limits: { pingMs: 500 } } : {})
    const [a, b] = [hostOf('a'), hostOf('b')]
    let isDamaged = false
    linkThrough(a, b, (text) => (!isDamaged && text.includes('Tea') ? (isDamaged = true, text.replace('Tea', 'tea')) : text))
    clock.run(20_000)
    a.register('name').write('Tea')
    clock.run(minute)
    assert.equal(b.register('name').value, 'Tea')
  })
}

warns('settled needs two peers, and one is there', /settled.*No other peer.*timeoutMs/, () => {
  const { clock, a } = pair()
  a.counter('n').increment()
  void a.settled({ peers: 2 })
  clock.run(2 * minute)
})

warns('settled waits, and the only peer takes no writes', /settled.*receive: false/, () => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a'), storeAt(clock, 'b')]
  const [left, right] = [a.createStream(), b.createStream({ receive: false })]
  left.sink(right.source)
  right.sink(left.source)
  a.counter('n').increment()
  void a.settled()
  clock.run(2 * minute)
})

staysQuiet('settled needs two peers, and the second is expected but late', () => {
  const { clock, b } = pair(() => ({ expect: ['a', 'c'] }))
  b.counter('n').increment()
  void b.settled({ peers: 2 })
  clock.run(2 * minute)
})

/** Lets `b` be away while `send` is called fifty times. */
function sendWhileAway(clock: Clock, a: Parameters<typeof link>[0], b: typeof a, send: (i: number) => unknown): void {
  const cut = link(a, b)
  clock.run(100)
  send(0)
  clock.run(100)
  cut()
  clock.run(100)
  for (let i = 1; i <= 50; i += 1) send(i)
  clock.run(1_000)
  link(a, b)
  clock.run(minute)
}

warnsUnlessHeard('a bus with a listener misses events', /missed 40 events.*bufferMax/, (ear) => {
  const clock = new Clock()
  const [a, b] = [createBus({ ...optionsOf(clock, 'a'), limits: { bufferMax: 10 } }), createBus(optionsOf(clock, 'b'))]
  ear.on(b.on('tick', ignore).stream, 'gap')
  sendWhileAway(clock, a, b, (i) => a.emit('tick', i))
})

staysQuiet('a bus was away, and its peer has the bufferMax that the warning asks for', () => {
  const clock = new Clock()
  const [a, b] = [createBus({ ...optionsOf(clock, 'a'), limits: { bufferMax: 50 } }), createBus(optionsOf(clock, 'b'))]
  let ticks = 0
  b.on('tick', () => void (ticks += 1))
  sendWhileAway(clock, a, b, (i) => a.emit('tick', i))
  assert.equal(ticks, 51)
})

staysQuiet('a bus without listeners misses events, and its peer drops them', () => {
  const clock = new Clock()
  const [a, b] = [createBus({ ...optionsOf(clock, 'a'), bufferMax: 10 }), createBus(optionsOf(clock, 'b'))]
  sendWhileAway(clock, a, b, (i) => a.emit('tick', i))
})

staysQuiet('a late bus replays the events that are still kept', () => {
  const clock = new Clock()
  const a = createBus({ ...optionsOf(clock, 'a'), bufferMax: 10 })
  for (let i = 0; i < 50; i += 1) a.emit('tick', i)
  clock.run(1_000)
  let ticks = 0
  link(a, createBus({ ...optionsOf(clock, 'b'), replay: true }).on('tick', () => void (ticks += 1)))
  clock.run(minute)
  assert.equal(ticks, 10)
})

warnsUnlessHeard('a flood misses messages', /missed 40 .*capacity.*onGap/, ({ callback }) => {
  const clock = new Clock()
  const a = createFlood({ ...optionsOf(clock, 'a'), limits: { capacity: 10 } })
  const b = createFlood({ ...optionsOf(clock, 'b'), onMessage: ignore, onGap: callback })
  sendWhileAway(clock, a, b, (i) => a.append(i))
})

warnsUnlessHeard('bus.stream is read too slowly', /skipped.*bufferMax/, (ear) => {
  const clock = new Clock()
  const bus = createBus({ ...optionsOf(clock, 'a'), bufferMax: 10, echo: true })
  ear.on(bus.stream, 'overflow')
  for (let round = 0; round < 3; round += 1) {
    bus.stream.source(null, ignore)
    for (let i = 0; i < 20; i += 1) {
      bus.emit('tick', i)
      clock.run(1)
    }
  }
})

warnsUnlessHeard('a source of bus.stream fails', /the file is gone.*new source/, (ear) => {
  const { stream } = createBus(optionsOf(new Clock(), 'a'))
  ear.on(stream, 'error')
  for (let i = 0; i < 2; i += 1) stream.sink((_, cb) => cb(new Error('the file is gone')))
})

warnsUnlessHeard("a peer refuses a bus's event", /"b" refuses.*createGossip/, (ear) => {
  const clock = new Clock()
  const [gossip, other] = [createGossip(optionsOf(clock, 'a')), createGossip({ ...optionsOf(clock, 'b'), ...small })]
  const bus = createBus({ gossip })
  createBus({ gossip: other.on('refused', ignore) })
  ear.on(gossip, 'refused')
  link(gossip, other)
  clock.run(100)
  bus.emit('text', large)
  clock.run(minute)
})

for (const sort of ['bus', 'flood'] as const) {
  warnsUnlessHeard(`a ${sort} closes before its peer has come`, /may be lost/, async (ear) => {
    const clock = new Clock()
    const options = { ...optionsOf(clock, 'a'), expect: ['b'] }
    if (sort === 'bus') {
      const bus = createBus(options)
      ear.on(bus.stream, 'undelivered')
      bus.emit('tick')
      void withLossReported(bus.end())
    } else {
      const flood = createFlood(options)
      ear.on(flood, 'undelivered')
      flood.append('tick')
      void withLossReported(flood.close())
    }
    clock.run(2_000)
    await runPromises()
  })
}
