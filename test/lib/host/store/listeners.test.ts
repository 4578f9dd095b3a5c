/**
 * Tests every call from inside every event. The call must work as usual, the hosts must agree
 * afterwards, and every close must finish.
 */
import test from 'tape'
import {
  createBus,
  createStore,
  isGossipError,
  link,
  type Bus,
  type BusEvents,
  type Store,
  type StoreEvents
} from '../../../../index.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer } from '../../../support/stores.js'
import { made } from '../../../sim/world.js'
import { slow } from '../../../support/slow.js'

const limits = { graceMs: 1_000, skewMsMax: 100, pingMs: 500, timeoutMs: 4_000, haveMs: 20, askMs: 200, diskRetryMs: 100 }

/** A store that everything happens to, its peer, and others that may be linked meanwhile. */
type Scene = { clock: Clock; a: Store; b: Store; c: Store; cut: () => void; closed: Promise<void> | null }

/** What is called, and what a call may be refused with wherever it comes. */
const calls: Record<string, (scene: Scene) => unknown> = {
  'close()': (scene) => (scene.closed = scene.a.close()),
  'close({ leave })': (scene) => (scene.closed = scene.a.close({ leave: true })),
  'the peer closes': ({ b }) => b.close(),
  increment: ({ a }) => a.counter('calls').increment(),
  'increment of what was changed': ({ a }) => a.counter('both').increment(),
  write: ({ a }) => a.register('state').write('x'),
  'add, delete and clear': ({ a }) => {
    const set = a.set('members')
    set.add('ann')
    set.add('bob')
    set.delete('ann')
    set.clear()
    set.add('cid')
  },
  extend: ({ a }) => a.counter('calls').extend('never'),
  'link to another': ({ a, c }) => link(a, c),
  'link to the same': ({ a, b }) => link(a, b),
  cut: ({ cut }) => cut(),
  createStream: ({ a }) => a.createStream({ host: 'd' }),
  expect: ({ a }) => a.expect('d'),
  forget: ({ a }) => a.forget('b'),
  settled: ({ a }) => a.settled({ timeoutMs: 100 }),
  prove: ({ a }) => a.prove('both', { timeoutMs: 100 }),
  'read({ peers })': ({ a }) => a.counter('both').read({ peers: 1, timeoutMs: 100 }),
  reauthorize: ({ a }) => a.reauthorize(),
  'on and off': ({ a }) => {
    const listener = (): void => {}
    a.on('change', listener).off('change', listener)
  },
  look: ({ a }) => [a.names(), a.explain('both'), a.peers(), a.doubts(), a.statistics(), a.coherent]
}

const refusals = new Set(['ERR_CLOSED', 'ERR_DISK', 'ERR_TIMEOUT', 'ERR_PEERS'])

/** What listeners throw on purpose. */
const planned = new Error('thrown on purpose')

/** Whether a promise is kept within two and a half seconds of virtual time. */
async function isOverSoon(clock: Clock, promise: Promise<void>): Promise<boolean> {
  const state = { over: false }
  void promise.then(() => {
    state.over = true
  })
  for (let i = 0; i < 5 && !state.over; i += 1) {
    clock.run(500)
    await new Promise(setImmediate)
  }
  return state.over
}

/** Everything that can happen to a store, in turn. Steps that a closed store refuses are left out. */
function live(scene: Scene, shelf: Shelf): void {
  const { clock, a, b } = scene
  const attempt = (act: () => unknown): void => {
    try {
      act()
    } catch (error) {
      if (!isGossipError(error) || !refusals.has(error.code)) throw error
    }
  }
  const step = (ms: number, ...acts: (() => unknown)[]): void => {
    if (scene.closed === null) acts.forEach(attempt)
    clock.run(ms)
  }
  const join = (): void => {
    scene.cut = link(a, b)
  }
  step(10, () => a.counter('both').increment(), () => a.register('brief').write(1, { expire: clock.date() + 500 }))
  step(600, join)
  step(100, () => b.counter('both').increment(2), () => a.counter('a name that is too long for the peer').increment())
  const { log, own } = replicaOf(a)
  step(0, () => {
    const hand = new FakePeer(a.createStream('hand')).hello()
    clock.run(10)
    hand.say({ ...made(1, [99], ['forged'], [[1, 0]]), s: [1, own.id] })
    clock.run(100)
    hand.stop()
  })
  const lost = [...log.cells()].find(({ author, name }) => author.host === 'b' && name.text === 'both')
  if (lost !== undefined) log.drop(lost)
  step(5_000)
  shelf.full = true
  step(500, () => a.counter('both').increment())
  shelf.full = false
  step(1_000)
  step(100, () => scene.cut())
  step(3_000, join)
}

const events: readonly (keyof StoreEvents)[] = [
  'change',
  'expire',
  'connect',
  'sync',
  'disconnect',
  'coherent',
  'incoherent',
  'refused',
  'differs',
  'unwritable',
  'writable',
  'impostor',
  'error',
  'undelivered'
]

/** Plays all of it, and makes a call from within the first of an event, or from within all; tells what went wrong. */
async function play(event: keyof StoreEvents, call: (scene: Scene) => unknown, always: boolean): Promise<string[]> {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1))
  const [a, b, c] = ['a', 'b', 'c'].map((host) => createStore({
    host,
    time: clock,
    now: clock.date,
    // While a change is refused, a difference is not reported.
    limits: { ...limits, ...(host === 'b' && event !== 'differs' ? { nameBytesMax: 20 } : {}) },
    ...(host === 'a' && event.endsWith('writable') ? { journal: shelf.open(clock) } : {})
  })) as [Store, Store, Store]
  const scene: Scene = { clock, a, b, c, cut: () => {}, closed: null }
  const faults = new Set<string>()
  const recordError = (error: unknown): void => {
    if (isGossipError(error) ? !refusals.has(error.code) : error !== planned) faults.add(String(error))
  }
  a.on('error', recordError)
  // A close in the middle of all this does lose writes.
  for (const store of [a, b, c]) store.on('undelivered', () => {})
  let met = 0
  let inside = false
  a.on(event, () => {
    met += 1
    if (inside || (met > 1 && !always) || met > 50) return
    inside = true
    try {
      void Promise.resolve(call(scene)).catch(recordError)
    } catch (error) {
      recordError(error)
    }
    inside = false
  })
  if (event === 'error')
    a.once('change', () => {
      throw planned
    })
  live(scene, shelf)
  if (event === 'undelivered') a.expect('e')
  const isOpen = scene.closed === null
  if (isOpen && event !== 'undelivered' && b.peers().some(({ connected }) => connected)) {
    const told = [a, b].map((
      store
    ) => [
      store.counter('both').value,
      store.counter('calls').value,
      store.register('state').value,
      store.set('members').values()
    ])
    if (JSON.stringify(told[0]) !== JSON.stringify(told[1])) faults.add(`they differ: ${JSON.stringify(told)}`)
  }
  if (!isOpen && a.peers().some(({ connected }) => connected)) faults.add('it is closed, and connected')
  for (const store of [a, b, c]) {
    if (!await isOverSoon(clock, store.close())) faults.add(`${store.host} does not close`)
  }
  if (met === 0) faults.add('it did not happen')
  if (clock.pending > 0) faults.add(`${clock.pending} timers are left`)
  return [...faults]
}

for (const event of events) {
  test(`allows every call inside ${event}`, slow, async (t) => {
    for (const [name, call] of Object.entries(calls)) {
      for (const always of [false, true])
        t.deepEqual(await play(event, call, always), [], `${name}${always ? ', each time' : ''}`)
    }
  })
}

/** A bus that everything happens to, and its peer. */
type Hall = { bus: Bus; other: Bus; cut: () => void }

const busCalls: Record<string, (hall: Hall) => unknown> = {
  'end()': ({ bus }) => bus.end(),
  'the peer ends': ({ other }) => other.end(),
  emit: ({ bus }) => bus.emit('word', 'from within'),
  'once, on and off': ({ bus }) => {
    const listener = (): void => {}
    bus.once('word', listener).on('word', listener).off('word', listener).onAny(listener).offAny(listener)
  },
  'drained and settled': ({ bus }) => Promise.all([bus.drained(), bus.settled({ timeoutMs: 100 })]),
  link: ({ bus, other }) => link(bus, other),
  cut: ({ cut }) => cut(),
  look: ({ bus }) => [bus.peers(), bus.doubts(), bus.coherent]
}

/** What a bus can tell of itself. */
const busEvents: readonly (keyof BusEvents)[] = [
  'connect',
  'peerid',
  'initialized',
  'acknowledge',
  'disconnect',
  'reconnect',
  'hear',
  'gap',
  'drop',
  'overflow',
  'error',
  'undelivered',
  'end'
]

/** Plays all that can happen to a bus, and makes a call from within an event; tells what went wrong. */
async function playBus(event: keyof BusEvents, call: (hall: Hall) => unknown): Promise<string[]> {
  const clock = new Clock()
  const bounds = { time: clock, now: clock.date, limits: { ...limits, bufferMax: 3 } }
  const [bus, other] = [createBus({ host: 'a', echo: true, ...bounds }), createBus({ host: 'b', ...bounds })]
  const faults = new Set<string>()
  const recordError = (error: unknown): void => {
    // This bus drops events while its peer is away, which `settled` reports.
    if (isGossipError(error) ? !refusals.has(error.code) && error.code !== 'ERR_UNSENT' : error !== planned)
      faults.add(String(error))
  }
  const hall: Hall = { bus, other, cut: () => {} }
  bus.stream.on('error', recordError)
  let met = 0
  bus.stream.on(event, () => {
    met += 1
    if (met > 1) return
    try {
      void Promise.resolve(call(hall)).catch(recordError)
    } catch (error) {
      recordError(error)
    }
  })
  const emit = (from: Bus, count: number): void => {
    try {
      for (let i = 0; i < count; i += 1) from.emit('word', i)
    } catch (error) {
      recordError(error)
    }
    clock.run(3_000)
  }
  bus.stream.source(null, () => {})
  hall.cut = link(bus, other)
  clock.run(1_000)
  emit(bus, 1)
  bus.on('word', () => {
    if (event === 'error') throw planned
  })
  emit(other, 2)
  hall.cut()
  clock.run(100)
  emit(other, 5)
  emit(bus, 5)
  try {
    hall.cut = link(bus, other)
  } catch (error) {
    recordError(error)
  }
  clock.run(10_000)
  bus.stream.source(null, () => {})
  hall.cut()
  clock.run(100)
  emit(bus, 1)
  for (const one of [bus, other]) {
    if (!await isOverSoon(clock, one.end())) faults.add(`${one.host} does not end`)
  }
  if (met === 0) faults.add('it did not happen')
  if (clock.pending > 0) faults.add(`${clock.pending} timers are left`)
  return [...faults]
}

for (const event of busEvents) {
  test(`allows every call inside ${event} of a bus`, async (t) => {
    for (const [name, call] of Object.entries(busCalls)) t.deepEqual(await playBus(event, call), [], name)
  })
}
