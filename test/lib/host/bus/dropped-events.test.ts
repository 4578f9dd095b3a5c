/**
 * `settled` and `end` confirm no event that the buffer has dropped before a peer had it.
 */
import test from 'tape'
import { createFlood, link, type Bus, type BusOptions } from '../../../../index.js'
import { memory } from '../../../../addons/entries/node.js'
import { Clock } from '../../../support/clock.js'
import { memberOf, next } from '../../../support/nodes.js'
import { FakePeer, join } from '../../../support/stores.js'
import { codeOf } from '../../../support/thrown.js'
import { visitsOf } from '../../../support/work.js'
import { busAt } from './buses.js'

const bufferMax = 10

const hostsOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `host-${i}`)

/** A shop whose buffer is small, and a peer that it has not met yet. */
function start(options: BusOptions = {}) {
  const clock = new Clock()
  const [{ bus: shop }, { bus: mail, heard }] = [busAt(clock, 'shop', { bufferMax, ...options }), busAt(clock, 'mail')]
  const emit = (count: number): void => {
    for (let i = 0; i < count; i += 1) shop.emit('order', i)
    clock.run(100)
  }
  const connect = (peer: Bus = mail, to: Bus = shop): () => void => {
    const cut = link(to, peer)
    clock.run(100)
    return cut
  }
  const outcomeOf = (promise: Promise<unknown>): Promise<unknown> => {
    const outcome = promise.then((hosts) => hosts ?? 'closed', ({ code }: { code: string }) => code)
    clock.run(2_000)
    return outcome
  }
  return { clock, shop, mail, heard, emit, connect, outcomeOf }
}

/** Like `start`, after the expected peer was away during `count` events. */
function afterOutage(count: number) {
  const all = start({ expect: ['mail'] })
  const cut = all.connect()
  all.emit(1)
  cut()
  all.emit(count)
  return all
}

test('rejects settled when an expected peer was away for one event more than the buffer holds', async (t) => {
  for (const [count, outcome] of [[bufferMax, ['mail']], [bufferMax + 1, 'ERR_UNSENT']] as const) {
    const { shop, heard, connect, outcomeOf } = afterOutage(count)
    connect()
    t.deepEqual([await outcomeOf(shop.settled()), heard.length], [outcome, 1 + bufferMax])
  }
})

test('rejects all pending calls, and confirms later events, when events were dropped', async (t) => {
  const { clock, shop, emit, connect, outcomeOf } = afterOutage(2 * bufferMax)
  const pending = [shop.settled(), shop.settled({ peers: 1 })].map(outcomeOf)
  connect()
  clock.run(2_000)
  t.deepEqual(await Promise.all(pending), ['ERR_UNSENT', 'ERR_UNSENT'])
  emit(1)
  t.deepEqual([await outcomeOf(shop.settled()), await outcomeOf(shop.end())], [['mail'], 'closed'])
})

test('rejects settled when events have expired while an expected peer was away', async (t) => {
  const { clock, shop, connect, outcomeOf } = afterOutage(1)
  const outcome = outcomeOf(shop.settled())
  clock.run(3_600_000)
  connect()
  t.equal(await outcome, 'ERR_UNSENT')
})

test('rejects settled when its event has expired during the wait for any peer', async (t) => {
  const { clock, shop, emit, connect, outcomeOf } = start()
  emit(1)
  const outcome = outcomeOf(shop.settled())
  clock.run(3_600_000)
  connect()
  emit(1)
  t.deepEqual([await outcome, await outcomeOf(shop.settled())], ['ERR_UNSENT', ['mail']])
})

test('rejects settled when events were dropped before the first hello', async (t) => {
  for (const expect of [[], ['mail']]) {
    const { shop, mail, emit, outcomeOf } = start({ expect })
    const stream = shop.createStream()
    emit(2 * bufferMax)
    join(stream, mail.createStream())
    t.equal(await outcomeOf(shop.settled()), 'ERR_UNSENT')
  }
})

test('rejects settled when events were dropped after they had been sent into a dead connection', async (t) => {
  for (const isNoticed of [true, false]) {
    const { clock, shop, emit, connect, outcomeOf } = start()
    const dead = new FakePeer(shop.createStream()).hello('mail').say({ a: {}, u: 0 })
    clock.run(100)
    emit(2 * bufferMax)
    if (isNoticed) dead.stop()
    connect()
    t.equal(await outcomeOf(shop.settled()), 'ERR_UNSENT')
  }
})

test('counts only the peers that have all events when settled waits for a number of them', async (t) => {
  const { clock, shop, emit, connect, outcomeOf } = start({ expect: ['mail'] })
  connect(busAt(clock, 'audit', { bufferMax }).bus)
  emit(2 * bufferMax)
  connect()
  const outcomes = [shop.settled({ peers: 1 }), shop.settled({ peers: 2 })].map(outcomeOf)
  t.deepEqual(await Promise.all(outcomes), [['audit'], 'ERR_UNSENT'])
})

test('resolves settled when the peer has got the dropped events through another host', async (t) => {
  const { clock, shop, mail, emit, connect, outcomeOf } = start({ expect: ['mail'] })
  const { bus: relay } = busAt(clock, 'relay')
  connect(relay)
  connect(mail, relay)
  emit(2 * bufferMax)
  connect()
  t.deepEqual(await outcomeOf(shop.settled()), ['mail', 'relay'])
})

test('resolves settled when a host joins, or restarts, after delivered events have left the buffer', async (t) => {
  const { clock, shop, emit, connect, outcomeOf } = start({ expect: ['mail'] })
  const cut = connect()
  emit(2 * bufferMax)
  await outcomeOf(shop.settled())
  cut()
  emit(1)
  connect(busAt(clock, 'mail').bus)
  connect(busAt(clock, 'new').bus)
  t.deepEqual(await outcomeOf(shop.settled()), ['mail', 'new'])
})

test('resolves settled and end when a visitor comes to a server that has emitted for nobody', async (t) => {
  const { shop, mail, emit, outcomeOf } = start()
  emit(2 * bufferMax)
  const [ours, theirs] = [shop.createStream(), mail.createStream()]
  theirs.sink(ours.source)
  const asDialled = (frame: unknown): unknown =>
    Array.isArray(frame) ? frame.map(asDialled) : frame instanceof Object && 'v' in frame ? { ...frame, f: ['dials'] } : frame
  ours.sink((abort, cb) => theirs.source(abort, (end, frame) => cb(end, asDialled(frame))))
  t.deepEqual([await outcomeOf(shop.settled()), await outcomeOf(shop.end())], [['mail'], 'closed'])
})

test('rejects end when no peer has a dropped event, and no settled has said so', async (t) => {
  for (const [count, outcome] of [[bufferMax, 'closed'], [bufferMax + 1, 'ERR_UNSENT']] as const) {
    const { shop, mail, connect, outcomeOf } = afterOutage(count)
    // A peer that has only met others in memory causes no error.
    new FakePeer(mail.createStream()).hello('elsewhere').stop()
    connect()
    t.equal(await outcomeOf(shop.end()), outcome)
  }
})

test("rejects a flood's settled when it has dropped messages", async (t) => {
  const { clock, outcomeOf } = start()
  const options = { time: clock, now: clock.date, capacity: 3 }
  const [ann, bob] = [createFlood({ host: 'ann', expect: ['bob'], ...options }), createFlood({ host: 'bob', ...options })]
  for (const message of [1, 2, 3, 4]) ann.append(message)
  link(ann, bob)
  t.equal(await outcomeOf(ann.settled()), 'ERR_UNSENT')
})

test('rejects settled when the first of many absent hosts has missed an event', async (t) => {
  const { shop, emit, connect, outcomeOf } = start({ expect: ['mail', ...hostsOf(500)] })
  emit(2 * bufferMax)
  connect()
  t.equal(await outcomeOf(shop.settled({ peers: 1 })), 'ERR_UNSENT')
})

test('resolves settled when a host is expected only after the dropped events were emitted', async (t) => {
  const { clock, shop, emit, connect, outcomeOf } = start()
  connect(busAt(clock, 'audit').bus)
  emit(2 * bufferMax)
  const [ours, theirs] = [shop.createStream({ host: 'mail' }), busAt(clock, 'mail').bus.createStream()]
  emit(bufferMax)
  join(ours, theirs)
  t.deepEqual(await outcomeOf(shop.settled()), ['audit', 'mail'])
})

test('emits and drops with the same work when many expected hosts are absent', (t) => {
  const [few, many] = [1, 500].map((count) => {
    const { shop } = start({ expect: hostsOf(count) })
    return visitsOf(() => {
      for (let i = 0; i < 10 * bufferMax; i += 1) shop.emit('order', i)
    })
  }) as [number, number]
  t.ok(many < 1.5 * few, `${many} and ${few} steps`)
  t.end()
})

test("rejects a node's settled when events were dropped before anyone answered at its address", async (t) => {
  const network = memory()
  const shop = memberOf(t, network, 'shop', { connect: 'memory://mail', limits: { bufferMax } }).on('backoff', () => {})
  for (let i = 0; i < 2 * bufferMax; i += 1) shop.bus.emit('order', i)
  await next(shop, 'backoff')
  memberOf(t, network, 'mail').bus.on('order', () => {})
  t.equal(await shop.bus.settled().catch(codeOf), 'ERR_UNSENT')
})
