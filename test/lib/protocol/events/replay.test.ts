/**
 * Tests with which event a new bus starts, with and without `replay`.
 */
import test from 'tape'
import { createBus, createGossip, createStore, link, type Core, type Gap, type Json } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { busAt } from '../../host/bus/buses.js'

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

test('delivers an event when bufferTimeout is the largest safe integer', (t) => {
  const clock = new Clock()
  const options = { time: clock, now: clock.date, bufferTimeout: Number.MAX_SAFE_INTEGER }
  const [alpha, beta] = [createBus({ host: 'alpha', ...options }), createBus({ host: 'beta', ...options })]
  const heard: unknown[] = []
  beta.on('order', (id) => void heard.push(id))
  link(alpha, beta)
  clock.run(500)
  alpha.emit('order', 1)
  clock.run(500)
  t.deepEqual(heard, [1])
  t.end()
})
