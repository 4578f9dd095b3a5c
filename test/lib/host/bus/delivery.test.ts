/**
 * Tests that all other hosts receive the events of a bus once and in order, and what listeners get.
 */
import test from 'tape'
import { createBus, createFlood, createGossip, createStore, link, type Bus, type Json } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { codeOf } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { slow } from '../../../support/slow.js'
import { busAt } from './buses.js'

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

test('forwards events through a relay that has only a store and keeps at most bufferMax', slow, (t) => {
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
