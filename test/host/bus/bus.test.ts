/**
 * Tests the bus: all other hosts receive a host's events once and in order, and report a gap for
 * events that they will never receive.
 */
import pull from 'pull-stream'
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
  type Core,
  type Gap,
  type Json,
  type Limits,
  type Store
} from '../../../index.js'
import { eventName } from '../../../lib/protocol/kinds/event.js'
import { Clock } from '../../support/clock.js'
import { codeOf, FakePeer } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'
import { slow } from '../../support/slow.js'

/** A bus on a virtual clock, with a record of its received events and gaps. */
function busAt(
  clock: Clock,
  host: string,
  options: BusOptions = {}
): { bus: Bus; heard: Json[][]; gaps: Gap[]; dropped: Json[][] } {
  const bus = createBus({ host, time: clock, now: clock.date, ...options })
  const heard: Json[][] = []
  const gaps: Gap[] = []
  const dropped: Json[][] = []
  bus.onAny((event, ...args) => heard.push([event, ...args]))
  bus.stream.on('gap', (gap) => gaps.push(gap))
  bus.stream.on('drop', (event) => dropped.push(event))
  return { bus, heard, gaps, dropped }
}

test('delivers an event once and in order to all hosts but the emitter, directly or through relays', (t) => {
  const clock = new Clock()
  const [a, b, c] = ['a', 'b', 'c'].map((host) => busAt(clock, host)) as [
    ReturnType<typeof busAt>,
    ReturnType<typeof busAt>,
    ReturnType<typeof busAt>
  ]
  link(a.bus, b.bus)
  link(b.bus, c.bus)
  link(c.bus, a.bus)
  link(a.bus, b.bus)
  for (let i = 0; i < 10; i += 1) a.bus.emit('count', i, { of: [i] })
  clock.run(1_000)
  const all = Array.from({ length: 10 }, (_, i) => ['count', i, { of: [i] }])
  t.deepEqual([a.heard, b.heard, c.heard], [[], all, all])
  c.bus.emit('back')
  clock.run(2_000)
  t.deepEqual([a.heard, b.heard.length, c.heard.length], [[['back']], 11, 10])
  t.end()
})

test('delivers 5,000 events of one tick to every connected host, and asks the emitter to wait', slow, async (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a'), busAt(clock, 'b')]
  link(a.bus, b.bus)
  clock.run(100)
  let went = 0
  for (let i = 0; i < 5_000; i += 1) if (a.bus.emit('n', i)) went += 1
  t.equal(went, 999, 'true below bufferMax')
  let drained = false
  void a.bus.drained().then(() => {
    drained = true
  })
  clock.run(2_000)
  await Promise.resolve()
  t.ok(drained, 'drained when it was served')
  t.deepEqual([b.heard.length, b.gaps, a.dropped.length], [5_000, [], 0])
  t.ok(b.heard.every(([, n], i) => n === i), 'in order')
  t.ok(a.bus.emit('n', 5_000), 'and emit says true again')
  t.end()
})

test('resolves drained() after ERR_FULL only when there is room for the refused event', async (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a', { bufferBytesMax: 5_000 }), busAt(clock, 'b')]
  link(a.bus, b.bus)
  clock.run(100)
  const page = 'x'.repeat(1_000)
  for (let n = 0; n < 3; n += 1) a.bus.emit('page', n, page)
  t.equal(thrown(() => a.bus.emit('page', 3, page)), 'ERR_FULL')
  let isDrained = false
  void a.bus.drained().then(() => {
    isDrained = true
  })
  await Promise.resolve()
  t.notOk(isDrained, 'a program that tries again at once would never let the socket have its turn')
  clock.run(100)
  await Promise.resolve()
  t.ok(isDrained)
  a.bus.emit('page', 3, page)
  clock.run(100)
  t.deepEqual(b.heard.map(([, n]) => n), [0, 1, 2, 3])
  t.end()
})

test('delivers the newest 1,000 of 5,000 events emitted during a partition, and reports the rest as gap and drops', (t) => {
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

test('delivers earlier events to a new host only with replay', (t) => {
  const clock = new Clock()
  const a = busAt(clock, 'a')
  for (let i = 1; i <= 5; i += 1) a.bus.emit('n', i)
  clock.run(1_000)
  const [late, old] = [busAt(clock, 'late'), busAt(clock, 'old', { replay: true })]
  link(a.bus, late.bus)
  link(a.bus, old.bus)
  clock.run(3_000)
  a.bus.emit('n', 6)
  clock.run(3_000)
  t.deepEqual(late.heard, [['n', 6]])
  t.deepEqual(old.heard.map(([, n]) => n), [1, 2, 3, 4, 5, 6])
  t.deepEqual([late.gaps, old.gaps], [[], []])
  t.end()
})

test('starts after the events that its host already holds, and misses no later event', (t) => {
  const clock = new Clock()
  const [a, b] = ['a', 'b'].map((host) => createGossip({ host, time: clock, now: clock.date })) as [Core, Core]
  const emitter = createBus({ gossip: a })
  const clicks = createStore({ gossip: a }).counter('clicks')
  const emit = (n: number): void => {
    for (let i = 0; i < 5; i += 1) clicks.increment()
    clock.run(100)
    emitter.emit('n', n)
    clock.run(100)
  }
  link(a, b)
  for (let n = 1; n <= 5; n += 1) emit(n)
  const late = createBus({ gossip: b })
  const heard: Json[] = []
  const gaps: Gap[] = []
  late.on('n', (n) => heard.push(n))
  late.stream.on('gap', (gap) => gaps.push(gap))
  emit(6)
  t.deepEqual([heard, gaps], [[6], []])
  t.end()
})

test('delivers all events of a host that started later', (t) => {
  const clock = new Clock()
  const a = busAt(clock, 'a')
  clock.run(10)
  const b = busAt(clock, 'b')
  b.bus.emit('early')
  clock.run(10)
  link(a.bus, b.bus)
  clock.run(1_000)
  t.deepEqual(a.heard, [['early']])
  t.end()
})

test('accepts any text as an event name, including names that objects and emitters use', (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a'), busAt(clock, 'b')]
  const heard: string[] = []
  link(a.bus, b.bus)
  const names = ['error', 'connect', '__proto__', 'constructor', 'end', '', 'toString']
  for (const name of names) b.bus.on(name, () => heard.push(name))
  for (const name of names) a.bus.emit(name, 1)
  clock.run(1_000)
  t.deepEqual(heard, names)
  t.end()
})

test('reports the error and calls the other listeners when a listener throws', (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a'), busAt(clock, 'b')]
  link(a.bus, b.bus)
  const errors: unknown[] = []
  const heard: Json[] = []
  b.bus.stream.on('error', (error) => errors.push(error))
  b.bus.on('n', () => {
    throw new Error('mine')
  })
  b.bus.on('n', (n) => heard.push(n))
  b.bus.once('n', (n) => heard.push(['once', n]))
  a.bus.emit('n', 1)
  a.bus.emit('n', 2)
  clock.run(1_000)
  t.deepEqual(heard, [1, ['once', 1], 2])
  t.deepEqual(errors.map((error) => (error as Error).message), ['mine', 'mine'])
  t.end()
})

test('refuses an argument that is not JSON, names its path, and emits nothing', (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a'), busAt(clock, 'b')]
  link(a.bus, b.bus)
  const cyclic: Record<string, unknown> = {}
  cyclic['self'] = cyclic
  const cases: [unknown[], string][] = [
    [[1, undefined], 'args[1] is undefined'],
    [[{ a: { 'b c': [1, () => 1] } }], 'args[0].a["b c"][1] is a function'],
    [[NaN], 'args[0] is NaN'],
    [[1n], 'args[0] is a bigint'],
    [[new Date(0)], 'args[0] is a Date'],
    [[[1, new Map()]], 'args[0][1] is a Map'],
    [[Symbol('x')], 'args[0] is a symbol'],
    [['x'.repeat(16_384)], 'args is over 16384 bytes of JSON'],
    [[cyclic], 'is nested deeper than']
  ]
  for (const [args, flaw] of cases) {
    let message = ''
    try {
      a.bus.emit('n', ...(args as Json[]))
    } catch (error) {
      message = codeOf(error) === 'ERR_OPTION' ? (error as Error).message : ''
    }
    t.ok(message.includes(flaw), `${flaw}: ${message}`)
  }
  a.bus.emit('n', 'fine')
  clock.run(1_000)
  t.deepEqual(b.heard, [['n', 'fine']])
  t.deepEqual(b.gaps, [])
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

test('keeps a flood, a bus and a store apart when they share the streams of one host', (t) => {
  const clock = new Clock()
  const sides = ['a', 'b'].map((host) => {
    const gossip = createGossip({ host, time: clock, now: clock.date })
    const heard: Json[] = []
    const store = createStore({ gossip })
    const bus = createBus({ gossip })
    bus.onAny((event, ...args) => heard.push(['bus', event, ...args]))
    const flood = createFlood({ gossip, echo: false, onMessage: (message) => heard.push(['flood', message]) })
    const changes: string[] = []
    store.on('change', ({ kind }) => changes.push(kind))
    return { gossip, store, bus, flood, heard, changes }
  })
  const [a, b] = sides as [(typeof sides)[0], (typeof sides)[0]]
  link(a.gossip, b.gossip)
  a.bus.emit('x', 1)
  a.flood.append('y')
  a.store.counter('z').increment()
  a.bus.emit('x', 2)
  clock.run(1_000)
  t.deepEqual(b.heard, [['bus', 'x', 1], ['flood', 'y'], ['bus', 'x', 2]])
  t.deepEqual(
    [b.store.counter('z').value, b.changes, b.store.names()],
    [1, ['counter'], [{ kind: 'counter', name: 'z' }]],
    'a store shows nothing of events'
  )
  t.equal(
    thrown(() => createBus({ gossip: a.gossip, channel: 'x' } as never)),
    'ERR_OPTION',
    'a channel is what the gossip was told'
  )
  void a.bus.end()
  t.equal(thrown(() => a.bus.emit('x')), 'ERR_CLOSED')
  a.flood.append('still')
  clock.run(1_000)
  t.deepEqual(b.heard.at(-1), ['flood', 'still'], 'the others go on')
  t.end()
})

test('forwards events through a relay that has only a store and keeps at most bufferMax', (t) => {
  const clock = new Clock()
  const [a, c] = [busAt(clock, 'a'), busAt(clock, 'c')]
  const relay = createStore({ host: 'b', time: clock, now: clock.date, limits: { bufferMax: 50 } })
  link(a.bus, relay)
  link(relay, c.bus)
  clock.run(100)
  for (let i = 0; i < 500; i += 1) {
    a.bus.emit('n', i)
    clock.run(1)
  }
  clock.run(1_000)
  t.deepEqual([c.heard.length, c.gaps, relay.statistics().cells], [500, [], 50])
  t.end()
})

test('yields received events from its stream, and emits the events that are written to it', (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a'), busAt(clock, 'b', { bufferMax: 3 })]
  link(a.bus, b.bus)
  pull(pull.values([['x', 1], ['y', 2, { z: null }]]), a.bus.stream)
  const read: unknown[] = []
  const overflow: number[] = []
  b.bus.stream.on('overflow', (count) => overflow.push(count))
  b.bus.stream.source(null, (_, event) => read.push(event))
  clock.run(1_000)
  t.deepEqual(read, [['x', 1]])
  for (let i = 0; i < 5; i += 1) a.bus.emit('n', i)
  clock.run(1_000)
  b.bus.stream.source(null, (_, event) => read.push(event))
  t.deepEqual([read[1], overflow], [['n', 2], [3]], 'who reads slowly loses the oldest, and is told')
  void b.bus.end()
  pull(
    b.bus.stream,
    pull.collect((error: unknown, rest: unknown) => {
      t.deepEqual([error, rest], [null, [['n', 3], ['n', 4]]], 'what was heard is read to its end')
      t.end()
    })
  )
})

test('reads one source after another into its stream, and reports the error when a source fails', (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a', { echo: true }), busAt(clock, 'b')]
  const told: unknown[] = []
  b.bus.stream.on('error', (error) => told.push((error as Error).message))
  pull(pull.values([['x']]), a.bus.stream.sink)
  pull(pull.values([['y']]), a.bus.stream.sink)
  pull(pull.error(new Error('the file is gone')), b.bus.stream.sink)
  pull(pull.values([['z'], [5]]), b.bus.stream.sink)
  pull(pull.values(['z']), b.bus.stream.sink)
  clock.run(10)
  t.deepEqual(a.heard, [['x'], ['y']])
  t.deepEqual(told, [
    'the file is gone',
    'ERR_OPTION: the name of an event must be a string, not 5; nothing was changed.',
    'ERR_OPTION: the sink of a bus takes [event, ...args], not "z"; nothing was changed.'
  ])
  const open = (): void => b.bus.stream.sink(() => {})
  open()
  t.throws(open, /ERR_BUSY/, 'while one is open there is no other')
  t.end()
})

test('resolves drained() once the events have expired when no host is connected', async (t) => {
  const clock = new Clock()
  const { bus } = busAt(clock, 'a', { bufferMax: 2, bufferTimeout: 1_000 })
  t.deepEqual([bus.emit('n', 1), bus.emit('n', 2)], [true, false])
  let isDrained = false
  void bus.drained().then(() => {
    isDrained = true
  })
  clock.run(900)
  await Promise.resolve()
  t.notOk(isDrained)
  clock.run(200 + limits.skewMsMax)
  await Promise.resolve()
  t.ok(isDrained)
  t.ok(bus.emit('n', 3), 'and emit says true again')
  t.end()
})

test('resolves drained() when the bus or flood ends while its core stays in use', async (t) => {
  const clock = new Clock()
  const gossip = createGossip({ host: 'a', time: clock, now: clock.date })
  const [bus, flood] = [createBus({ gossip, bufferMax: 1 }), createFlood({ gossip, capacity: 1 })]
  t.deepEqual([bus.emit('n', 1), flood.append(1)], [false, false])
  const waits = [bus.drained(), flood.drained()]
  await Promise.all([bus.end(), flood.close()])
  await Promise.all(waits)
  t.end()
})

test('delivers no waiting event when a listener ends the bus', (t) => {
  const clock = new Clock()
  const gossip = createGossip({ host: 'b', time: clock, now: clock.date })
  const { bus: a } = busAt(clock, 'a')
  link(a, gossip)
  clock.run(100)
  for (const n of [1, 2, 3]) a.emit('n', n)
  clock.run(100)
  const bus = createBus({ gossip, replay: true })
  const heard: Json[] = []
  bus.on('n', (n) => {
    heard.push(n)
    void bus.end()
  })
  clock.run(1_000)
  t.deepEqual(heard, [1])
  t.end()
})

test('delivers new events to a second bus of a host, and with replay the held events too', (t) => {
  const clock = new Clock()
  const gossip = createGossip({ host: 'b', time: clock, now: clock.date })
  const { bus: a } = busAt(clock, 'a')
  const heard: Record<string, Json[]> = { first: [], second: [], replayed: [] }
  const hear = (name: string, replay: boolean): void => void createBus({ gossip, replay }).on('n', (n) => heard[name]?.push(n))
  hear('first', false)
  link(a, gossip)
  clock.run(100)
  for (const n of [1, 2]) a.emit('n', n)
  clock.run(100)
  hear('second', false)
  hear('replayed', true)
  a.emit('n', 3)
  clock.run(100)
  t.deepEqual(heard, { first: [1, 2, 3], second: [3], replayed: [1, 2, 3] })
  t.end()
})

test('replays held events from before the first bus of its host', (t) => {
  const clock = new Clock()
  const gossip = createGossip({ host: 'b', time: clock, now: clock.date })
  const [one, other] = [busAt(clock, 'a', { bufferMax: 2 }), busAt(clock, 'c', { bufferMax: 2 })]
  link(one.bus, gossip)
  link(other.bus, gossip)
  clock.run(100)
  one.bus.emit('n', 1)
  clock.run(100)
  createBus({ gossip, bufferMax: 2 })
  clock.run(100)
  // The latest event of an author is held although the topic is full.
  for (const n of [2, 3, 4]) other.bus.emit('n', n)
  clock.run(1_000)
  const [heard, gaps]: [Json[], unknown[]] = [[], []]
  const second = createBus({ gossip, replay: true, bufferMax: 2 }).on('n', (n) => heard.push(n))
  second.stream.on('gap', ({ host, from, to }) => gaps.push([host, from, to]))
  clock.run(1_000)
  t.deepEqual([heard.sort(), gaps], [[1, 3, 4], [['c', 1, 1]]], 'and is told what is not')
  t.end()
})

test('replays an event that outlived a later one', (t) => {
  const clock = new Clock()
  const [a, b] = ['a', 'b'].map((host) => createGossip({ host, time: clock, now: clock.date })) as [Core, Core]
  const [lasting, brief] = [createBus({ gossip: a }), createBus({ gossip: a, bufferTimeout: 1_000 })]
  const before = createBus({ gossip: b })
  link(a, b)
  clock.run(100)
  lasting.emit('n', 1)
  brief.emit('n', 2)
  clock.run(5_000)
  void before.end()
  const heard: Json[] = []
  createBus({ gossip: b, replay: true }).on('n', (n) => heard.push(n))
  clock.run(1_000)
  t.deepEqual(heard, [1])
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

test('calls a pattern listener for matching events, with their names', (t) => {
  const { clock, a, b } = pairOfBuses()
  const heard: unknown[] = []
  const listener = (...args: unknown[]): void => {
    heard.push(args)
  }
  b.onAny('job.*', listener)
  clock.run(1_000)
  for (const name of ['job.start', 'job', 'jobs.start', 'job.', 'a job.start']) a.emit(name, 1)
  clock.run(1_000)
  t.deepEqual(heard, [['job.start', 1], ['job.', 1]])
  b.onAny('*.start', listener)
  b.offAny('job.*', listener)
  a.emit('job.start', 2)
  a.emit('job.', 2)
  clock.run(1_000)
  t.deepEqual(
    heard.splice(0),
    [['job.start', 1], ['job.', 1], ['job.start', 2]],
    'one pattern is heard no more, the other one is'
  )
  b.offAny(listener)
  a.emit('job.start', 3)
  clock.run(1_000)
  t.deepEqual(heard, [])
  t.throws(() => b.onAny('job.*', undefined as unknown as typeof listener), { code: 'ERR_OPTION' })
  t.end()
})

function pairOfBuses(): { clock: Clock; a: Bus; b: Bus } {
  const clock = new Clock()
  const [a, b] = ['a', 'b'].map((host) => createBus({ host, time: clock, now: clock.date })) as [Bus, Bus]
  link(a, b)
  return { clock, a, b }
}
