/**
 * Tests that a bus reports a gap for the events that it will never receive.
 */
import test from 'tape'
import {
  createBus,
  createFlood,
  createGossip,
  createStore,
  limits,
  link,
  type Bus,
  type BusOptions,
  type Json,
  type Limits,
  type Store
} from '../../../../index.js'
import { eventName } from '../../../../lib/protocol/kinds/event.js'
import { heardAfterOutdatedClaim } from '../../../sim/event-order-stories.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer } from '../../../support/stores.js'
import { busAt } from '../../host/bus/buses.js'

test('delivers the newest 1,000 of 5,000 events emitted during a partition, and reports the rest as gap and drops', slow, (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a'), busAt(clock, 'b')]
  const cut = link(a.bus, b.bus)
  a.bus.emit('n', 'before')
  clock.run(1_000)
  cut()
  clock.run(100)
  for (let i = 1; i <= 5_000; i += 1) a.bus.emit('n', i)
  clock.run(1_000)
  link(a.bus, b.bus)
  clock.run(5_000)
  t.deepEqual(b.heard.slice(1).map(([, n]) => n), Array.from({ length: 1_000 }, (_, i) => i + 4_001))
  t.deepEqual(b.gaps.map(({ host, from, to }) => [host, from, to]), [['a', 2, 4_001]])
  t.deepEqual([a.dropped.length, a.dropped[0], a.dropped.at(-1)], [4_000, ['n', 1], ['n', 4_000]])
  t.end()
})

test('reports drops in the order of emission when events expire together', (t) => {
  const clock = new Clock()
  for (const count of [3, 20]) {
    const { bus, dropped } = busAt(clock, 'a', { expect: ['b'], bufferTimeout: 60_000 })
    for (let i = 1; i <= count; i += 1) bus.emit('n', i)
    clock.run(70_000)
    t.deepEqual(dropped.map(([, n]) => n), Array.from({ length: count }, (_, i) => i + 1))
  }
  t.end()
})

/**
 * The events and gaps that b gets when a, which keeps ten events, emits 13 during a partition.
 * `before` runs before the hosts first connect.
 */
function afterCut(before: (clock: Clock, a: Bus, store: Store) => void): Pick<ReturnType<typeof busAt>, 'heard' | 'gaps'> {
  const clock = new Clock()
  const gossip = createGossip({ host: 'a', time: clock, now: clock.date })
  const [a, store] = [createBus({ gossip, bufferMax: 10 }), createStore({ gossip })]
  clock.run(10)
  before(clock, a, store)
  const { bus, heard, gaps } = busAt(clock, 'b')
  const cut = link(a, bus)
  clock.run(1_000)
  cut()
  for (let i = 1; i <= 13; i += 1) {
    store.counter('calls').increment()
    a.emit('n', i)
  }
  link(a, bus)
  clock.run(5_000)
  return { heard, gaps }
}

/**
 * A bus that receives six events of a departed host. No peer has the change that was written just
 * before them.
 */
function orphaned(
  options: BusOptions,
  lifeMs = 60_000
): ReturnType<typeof busAt> & { clock: Clock; kept: () => number | undefined } {
  const clock = new Clock()
  const side = busAt(clock, 'b', options)
  const until = clock.date() + lifeMs
  const [seqs, parts] = [[2, 1, 1, 1, 1, 1], ['3', '4', '5', '6', '7', '8']]
  const peer = new FakePeer(side.bus.createStream()).hello().say({ a: {}, u: 0, y: true })
  clock.run(100)
  peer.say({
    s: [1, 'gone~1'],
    k: 'event',
    q: seqs,
    n: parts.map(() => eventName('bus', until)),
    p: parts,
    e: parts.map(() => until),
    c: parts.map((part) => ['n', Number(part)])
  })
  clock.run(100)
  peer.say({ a: { 1: [0, 2, 6] }, u: 6, y: true })
  clock.run(100)
  return { ...side, clock, kept: () => side.bus['core'].replica.eventBuffer?.open('bus', 1).counted }
}

test('holds events back for missing earlier ones, and delivers them once more than bufferMax events are held', (t) => {
  const [few, many] = [orphaned({ bufferMax: 3 }), orphaned({ bufferMax: 10 })]
  t.deepEqual([few.heard.map(([, n]) => n), few.gaps, few.kept()], [[3, 4, 5, 6, 7, 8], [], 3])
  t.deepEqual([many.heard, many.kept()], [[], 6], 'while there is room they wait, because their author may come back')
  t.end()
})

test('reports a gap when an event expires before it can be delivered', (t) => {
  const { clock, heard, gaps } = orphaned({}, 16_000)
  clock.run(30_000)
  t.deepEqual([heard, gaps.map(({ from, to }) => [from, to])], [[], [[3, 8]]])
  t.end()
})

test('delivers the first event of a host when an earlier change of that host was refused', (t) => {
  const clock = new Clock()
  const gossip = createGossip({ host: 'a', time: clock, now: clock.date })
  const [a, store] = [createBus({ gossip }), createStore({ gossip })]
  clock.run(10)
  const b = busAt(clock, 'b', { limits: { nameBytesMax: 20 } })
  link(a, b.bus)
  clock.run(1_000)
  store.counter('a name that is too long for b').increment()
  a.emit('n', 1)
  clock.run(5_000)
  t.deepEqual([b.heard, b.gaps], [[['n', 1]], []])
  t.end()
})

test('reports a gap for the missed first events of an emitter that it has never heard', (t) => {
  const last = Array.from({ length: 10 }, (_, i) => ['n', i + 4])
  const gapAfter = (before: Parameters<typeof afterCut>[0]): unknown => {
    const { heard, gaps } = afterCut(before)
    t.deepEqual(heard, last)
    return gaps.map(({ from, to }) => [from, to])
  }
  t.deepEqual(gapAfter(() => {}), [[1, 3]], 'of an emitter that had done nothing before')
  t.deepEqual(gapAfter((_, __, store) => store.set('tags').add('red')), [[1, 3]], 'of one that had written other changes')
  t.deepEqual(gapAfter((_, a) => [1, 2].forEach((i) => a.emit('before', i))), [[3, 5]], 'of one that had emitted before')
  const late = (clock: Clock, a: Bus): void => {
    a.emit('before')
    clock.run(2 * limits.bufferMs)
  }
  t.deepEqual(gapAfter(late), [], 'but not of one that last emitted so long ago that nobody knows how many events there were')
  t.end()
})

test('still delivers the events of an emitter after a forged event with a high number', (t) => {
  const clock = new Clock()
  const a = busAt(clock, 'a')
  clock.run(10)
  const b = busAt(clock, 'b')
  for (let i = 1; i <= 3; i += 1) a.bus.emit('before', i)
  const cut = link(a.bus, b.bus)
  clock.run(1_000)
  cut()
  const until = clock.date() + 60_000
  const { own } = a.bus['core'].replica
  new FakePeer(b.bus.createStream()).hello('peer').say({
    s: [1, own.id],
    k: 'event',
    q: [1],
    n: [eventName('bus', until)],
    p: ['1000000'],
    e: [until],
    c: [['forged']]
  })
  clock.run(1_000)
  a.bus.emit('after')
  link(a.bus, b.bus)
  clock.run(5_000)
  t.deepEqual([b.heard, b.gaps], [[['after']], []])
  t.end()
})

test('waits for events when a relay has stated them only after its claim', (t) => {
  t.deepEqual(heardAfterOutdatedClaim(), [1, 2, 3, 4])
  t.end()
})

test('asks other peers for events that one peer dropped, and reports a gap only when no peer has them', (t) => {
  const clock = new Clock()
  const [a, b, c] = [busAt(clock, 'a', { bufferMax: 10 }), busAt(clock, 'b'), busAt(clock, 'c')]
  const cut = link(a.bus, c.bus)
  link(a.bus, b.bus)
  clock.run(1_000)
  cut()
  clock.run(100)
  for (let i = 1; i <= 100; i += 1) a.bus.emit('n', i)
  clock.run(1_000)
  t.equal(b.heard.length, 100)
  link(a.bus, c.bus)
  link(b.bus, c.bus)
  clock.run(20_000)
  t.deepEqual([c.heard.length, c.gaps], [100, []], 'b had them')
  t.ok(c.heard.every(([, n], i) => n === i + 1), 'in order')
  t.end()
})

test('can report a gap for fewer than bufferMax missed events, for the reasons in the docs', (t) => {
  type Away = { clock: Clock; emit: (...args: Json[]) => void; flood: (message: string) => void; back: () => void }
  /**
   * The gaps at c, which is disconnected while `happens` runs. It is linked to a directly, or
   * through the relay b.
   */
  const gapsOf = (
    happens: (away: Away) => void,
    { a = {}, b = null, c = {} }: {
      a?: Partial<Limits>
      b?: Partial<Limits> | null
      c?: Partial<Limits> & { aheadMs?: number }
    } = {}
  ): unknown => {
    const clock = new Clock()
    const { aheadMs = 0, ...bounds } = c
    const core = createGossip({ host: 'a', time: clock, now: clock.date, limits: a })
    const [bus, flood] = [createBus({ gossip: core }), createFlood({ gossip: core })]
    const away = busAt(clock, 'c', { now: () => clock.date() + aheadMs, limits: bounds })
    const next = b === null ? core : createStore({ host: 'b', time: clock, now: clock.date, limits: b })
    if (next !== core) link(core, next)
    const cut = link(next, away.bus)
    clock.run(1_000)
    cut()
    clock.run(100)
    happens({
      clock,
      emit: (...args) => bus.emit('n', ...args),
      flood: (message) => {
        flood.append(message)
      },
      back: () => {
        link(core, away.bus)
      }
    })
    clock.run(1_000)
    link(next, away.bus)
    clock.run(5_000)
    bus.emit('last')
    clock.run(5_000)
    t.deepEqual(away.heard.at(-1), ['last'])
    return away.gaps.map(({ from, to }) => [from, to])
  }
  const text = 'x'.repeat(1_000)
  const ten = ({ emit }: Away): void => {
    for (let i = 0; i < 10; i += 1) emit(text)
  }
  const flooded = (away: Away): void => {
    ten(away)
    for (let i = 0; i < 10; i += 1) away.flood(text)
    away.emit(text)
  }
  const late = ({ clock, emit }: Away): void => {
    emit(1)
    clock.run(600_000)
  }
  t.deepEqual([gapsOf(ten), gapsOf(flooded), gapsOf(late)], [[], [], []], 'by default there is none')
  t.deepEqual(gapsOf(ten, { a: { bufferBytesMax: 10_000 } }), [[1, 3]], 'their bytes')
  t.deepEqual(gapsOf(flooded, { a: { bufferBytesMax: 20_000 } }), [[1, 1]], 'the bytes of floods')
  t.deepEqual(gapsOf(late, { c: { aheadMs: 360_000 } }), [[1, 1]], 'a clock that is six minutes ahead')
  t.deepEqual(gapsOf(ten, { c: { bodyBytesMax: 1_000 } }), [[1, 10]], 'their size')
  t.deepEqual(gapsOf(ten, { b: { bufferMax: 5 } }), [[1, 5]], 'a relay that keeps fewer, though the emitter keeps them')
  const direct = (away: Away): void => {
    ten(away)
    away.back()
  }
  t.deepEqual(gapsOf(direct, { b: { bufferMax: 5 } }), [], 'which is no gap for a host that is connected to the emitter before')
  t.deepEqual(
    gapsOf(flooded, { b: { bufferMax: 15 } }),
    [[1, 6]],
    'a relay that has only a store and keeps messages of floods, too'
  )
  t.end()
})

test('expires an event after bufferTimeout, and reports a gap to hosts that were away for longer', (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a', { bufferTimeout: 16_000 }), busAt(clock, 'b')]
  const cut = link(a.bus, b.bus)
  clock.run(1_000)
  cut()
  clock.run(100)
  a.bus.emit('old')
  clock.run(18_000)
  a.bus.emit('new')
  link(a.bus, b.bus)
  clock.run(3_000)
  t.deepEqual([b.heard, b.gaps.map(({ from, to }) => [from, to])], [[['new']], [[1, 1]]])
  t.deepEqual(a.dropped, [['old']])
  t.end()
})

test('keeps no position for an author when only expired events of it arrived', (t) => {
  const clock = new Clock()
  const gossip = createGossip({ host: 'a', time: clock, now: clock.date })
  const [store, bus] = [createStore({ gossip }), createBus({ gossip })]
  bus.onAny(() => {})
  const peer = new FakePeer(gossip.createStream()).hello('b').say({ a: {}, u: 0 })
  const until = clock.date() - 1
  const late = (i: number): object => ({
    s: [i, `b~${i}`],
    k: 'event',
    q: [2],
    n: [eventName('bus', until)],
    p: ['2'],
    e: [until],
    c: [['work', 1]]
  })
  for (let i = 1; i <= 100; i += 1) peer.say(late(i))
  t.equal(gossip.replica.eventBuffer?.topicNamed('bus').progress.size, 0)
  t.equal(store.statistics().recvChanges, 100, 'and all were taken')
  t.end()
})
