/**
 * Tests buses and floods with journals: which events are delivered after a restart, and which are
 * kept or dropped.
 */
import { join } from 'node:path'
import test from 'tape'
import {
  createBus,
  createFlood,
  createGossip,
  createStore,
  link,
  type Bus,
  type BusOptions,
  type Core,
  type Flood,
  type FloodOptions,
  type Gap,
  type Json
} from '../../../../index.js'
import { openJournal } from '../../../../addons/entries/journal.js'
import { createBus as createNodeBus } from '../../../../addons/entries/node.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock } from '../../../support/clock.js'
import { rejected } from '../../../addons/journal/places.js'
import { thrown } from '../../../support/thrown.js'
import { scratchFolder } from '../../../support/scratch.js'

const root = scratchFolder()

type Told = { heard: Json[][]; gaps: [from: number, to: number][] }

/** Successive runs of a host that crashes, all with the same journal storage. */
class Host {
  readonly shelf: Shelf

  constructor(private readonly clock: Clock, readonly name: string, { seed = 1, writeMs = 0.01 } = {}) {
    this.shelf = new Shelf(new Chance(seed), { writeMs })
  }

  bus(options: BusOptions = {}): Told & { bus: Bus } {
    this.shelf.crash()
    const bus = createBus({
      host: this.name,
      journal: this.shelf.open(this.clock),
      time: this.clock,
      now: this.clock.date,
      ...options
    })
    const told: Told = { heard: [], gaps: [] }
    bus.onAny((event, ...args) => told.heard.push([event, ...args]))
    bus.stream.on('gap', ({ from, to }: Gap) => told.gaps.push([from, to]))
    return { ...told, bus }
  }

  flood(options: FloodOptions = {}): { flood: Flood; messages: Json[]; dropped: Json[] } {
    this.shelf.crash()
    const [messages, dropped]: [Json[], Json[]] = [[], []]
    const flood = createFlood({
      host: this.name,
      journal: this.shelf.open(this.clock),
      time: this.clock,
      now: this.clock.date,
      onMessage: (message) => messages.push(message),
      onDrop: (message) => dropped.push(message),
      ...options
    })
    return { flood, messages, dropped }
  }
}

test('continues the event numbers after a crash, and delivers earlier events to hosts that were away', (t) => {
  const clock = new Clock()
  const a = new Host(clock, 'a')
  const b = createBus({ host: 'b', time: clock, now: clock.date })
  const heard: Json[] = []
  b.on('n', (n) => heard.push(n))
  const gaps: Gap[] = []
  b.stream.on('gap', (gap) => gaps.push(gap))
  const first = a.bus()
  const cut = link(first.bus, b)
  clock.run(100)
  first.bus.emit('n', 1)
  clock.run(500)
  cut()
  first.bus.emit('n', 2)
  clock.run(100)
  const second = a.bus()
  second.bus.emit('n', 3)
  clock.run(100)
  const third = a.bus()
  link(third.bus, b)
  third.bus.emit('n', 4)
  clock.run(3_000)
  t.deepEqual([heard, gaps], [[1, 2, 3, 4], []])
  t.end()
})

test('delivers missed events immediately, even after a gap, when the bus is created on a host in sync', (t) => {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
  const a = createBus({ host: 'a', time: clock, now: clock.date, bufferMax: 5 })
  const start = (): Core => createGossip({ host: 'b', journal: shelf.open(clock), time: clock, now: clock.date })
  const before = start()
  createBus({ gossip: before })
  const cut = link(a, before)
  clock.run(1_000)
  a.emit('n', 1)
  clock.run(1_000)
  cut()
  shelf.crash()
  for (let n = 2; n <= 11; n += 1) a.emit('n', n)
  const core = start()
  link(a, core)
  clock.run(1_000)
  t.ok(core.coherent)
  const heard: Json[] = []
  const bus = createBus({ gossip: core })
  bus.on('n', (n) => heard.push(n))
  bus.stream.on('gap', ({ from, to }) => heard.push([from, to]))
  clock.run(100)
  t.deepEqual(heard, [[2, 6], 7, 8, 9, 10, 11])
  t.end()
})

test('delivers the events after two gaps of one emitter immediately', (t) => {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
  const options = { time: clock, now: clock.date, limits: { bufferMax: 3 } }
  const core = createGossip({ host: 'a', ...options })
  const a = createBus({ gossip: core })
  const start = (): Core => {
    shelf.crash()
    return createGossip({ host: 'b', journal: shelf.open(clock), ...options })
  }
  createBus({ gossip: start() })
  clock.run(100)
  const emit = (from: number, to: number): void => {
    for (let n = from; n <= to; n += 1) a.emit('n', n)
  }
  emit(1, 4)
  // No bus receives the following events.
  const cut = link(core, start())
  clock.run(3_000)
  cut()
  emit(5, 9)
  const again = start()
  const heard: Json[] = []
  const bus = createBus({ gossip: again })
  bus.on('n', (n) => heard.push(n))
  bus.stream.on('gap', ({ from, to }) => heard.push([from, to]))
  link(core, again)
  clock.run(1_000)
  t.deepEqual(heard, [[1, 1], 2, 3, 4, [5, 6], 7, 8, 9])
  t.end()
})

test('starts with its larger old events when limits were lowered, and its peers miss only those', (t) => {
  const clock = new Clock()
  const a = new Host(clock, 'a')
  const b = new Host(clock, 'b').bus()
  const large = a.bus({ limits: { bodyBytesMax: 100_000 } })
  const cut = link(large.bus, b.bus)
  clock.run(100)
  cut()
  large.bus.emit('large', 'x'.repeat(50_000))
  large.bus.emit('n', 2)
  clock.run(100)
  const { bus } = a.bus()
  link(bus, b.bus)
  clock.run(1_000)
  bus.emit('n', 3)
  clock.run(1_000)
  t.deepEqual([b.heard, b.gaps], [[['n', 2], ['n', 3]], [[1, 1]]])
  t.end()
})

test('delivers missed events once after a restart, and reports a gap for events that no host keeps', (t) => {
  const clock = new Clock()
  const a = createBus({ host: 'a', time: clock, now: clock.date, bufferMax: 3 })
  const b = new Host(clock, 'b')
  const first = b.bus()
  const cut = link(a, first.bus)
  for (const n of [1, 2]) a.emit('n', n)
  clock.run(1_000)
  cut()
  for (const n of [3, 4]) a.emit('n', n)
  clock.run(100)
  const second = b.bus()
  const again = link(a, second.bus)
  clock.run(3_000)
  again()
  for (const n of [5, 6, 7, 8, 9]) a.emit('n', n)
  const third = b.bus()
  link(a, third.bus)
  clock.run(10_000)
  t.deepEqual([first.heard, second.heard, third.heard].map((heard) => heard.map(([, n]) => n)), [[1, 2], [3, 4], [7, 8, 9]])
  t.deepEqual([first.gaps, second.gaps, third.gaps], [[], [], [[5, 6]]])
  t.end()
})

test('does not deliver an event again when its listener ended the bus', (t) => {
  const clock = new Clock()
  const a = createBus({ host: 'a', time: clock, now: clock.date })
  const b = new Host(clock, 'b')
  const first = b.bus()
  first.bus.on('n', () => {
    void first.bus.end()
  })
  link(a, first.bus)
  clock.run(100)
  a.emit('n', 1)
  clock.run(1_000)
  const second = b.bus()
  link(a, second.bus)
  clock.run(1_000)
  a.emit('n', 2)
  clock.run(1_000)
  t.deepEqual([first.heard, second.heard], [[['n', 1]], [['n', 2]]])
  t.end()
})

test('still skips events from before its start when the host crashed before its first event', (t) => {
  const clock = new Clock()
  const a = createGossip({ host: 'a', time: clock, now: clock.date })
  const emitter = createBus({ gossip: a })
  const clicks = createStore({ gossip: a }).counter('clicks')
  const emit = (n: number): void => {
    for (let i = 0; i < 5; i += 1) clicks.increment()
    clock.run(100)
    emitter.emit('n', n)
    clock.run(100)
  }
  for (let n = 1; n <= 5; n += 1) emit(n)
  const b = new Host(clock, 'b')
  const first = b.bus()
  const cut = link(a, first.bus)
  clock.run(1_000)
  cut()
  const second = b.bus()
  link(a, second.bus)
  clock.run(1_000)
  emit(6)
  t.deepEqual([first.heard, first.gaps, second.heard, second.gaps], [[], [], [['n', 6]], []])
  t.end()
})

test('delivers the first event again when the host crashed during it', (t) => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const clock = new Clock()
    const a = createBus({ host: 'a', time: clock, now: clock.date })
    clock.run(1_000)
    const b = new Host(clock, 'b', { seed, writeMs: 100 })
    const first = b.bus()
    first.bus.on('n', () => b.shelf.crash())
    clock.run(1_000)
    const cut = link(a, first.bus)
    while (!a.coherent || !a.peers().some(({ synced }) => synced)) clock.run(1)
    a.emit('n', 1)
    while (first.heard.length === 0) clock.run(1)
    const second = b.bus()
    cut()
    a.emit('n', 2)
    link(a, second.bus)
    clock.run(5_000)
    t.deepEqual([second.heard, second.gaps], [[['n', 1], ['n', 2]], []], `seed ${seed}`)
  }
  t.end()
})

test('delivers the first event again after a crash when the bus is created after the first peer connected', (t) => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const clock = new Clock()
    const a = createBus({ host: 'a', time: clock, now: clock.date })
    clock.run(1_000)
    const { shelf } = new Host(clock, 'b', { seed, writeMs: 100 })
    const start = (): Core => createGossip({ host: 'b', journal: shelf.open(clock), time: clock, now: clock.date })
    const first = start()
    const cut = link(a, first)
    clock.run(2_000)
    const before: Json[] = []
    createBus({ gossip: first }).on('n', (n) => {
      before.push(n)
      shelf.crash()
    })
    a.emit('n', 1)
    while (before.length === 0) clock.run(1)
    cut()
    const second = start()
    const heard: Json[] = []
    createBus({ gossip: second }).on('n', (n) => heard.push(n))
    link(a, second)
    clock.run(5_000)
    t.deepEqual(heard, [1], `seed ${seed}`)
  }
  t.end()
})

test('resumes at the position before the shutdown when the bus is created after the first peer connected', async (t) => {
  for (const replay of [false, true]) {
    const clock = new Clock()
    const a = createBus({ host: 'a', time: clock, now: clock.date })
    const b = new Host(clock, 'b')
    const first = b.bus()
    const cut = link(a, first.bus)
    clock.run(1_000)
    a.emit('n', 1)
    a.emit('n', 2)
    clock.run(1_000)
    void first.bus.end()
    clock.run(1_000)
    cut()
    a.emit('n', 3)
    const core = createGossip({ host: 'b', journal: b.shelf.open(clock), time: clock, now: clock.date })
    link(a, core)
    clock.run(1_000)
    const heard: Json[] = []
    const gaps: Gap[] = []
    const second = createBus({ gossip: core, replay })
    second.on('n', (n) => heard.push(n))
    second.stream.on('gap', (gap) => gaps.push(gap))
    const third = createBus({ gossip: core })
    third.on('n', (n) => heard.push(`third ${String(n)}`))
    clock.run(1_000)
    a.emit('n', 4)
    clock.run(1_000)
    t.deepEqual([first.heard.length, heard, gaps], [2, [3, 4, 'third 4'], []], `replay ${String(replay)}`)
  }
})

test('delivers no event twice after a shutdown, and resolves settled when the bus is on disk', async (t) => {
  const path = join(root, 'bus')
  const a = createBus({ host: 'a' })
  const heard: Json[][] = []
  for (let start = 0; start < 4; start += 1) {
    const bus = start % 2 === 0
      ? createBus({ host: 'b', journal: await openJournal(path) })
      : createNodeBus({ host: 'b', journal: path })
    bus.onAny((event, ...args) => heard.push([event, ...args]))
    const cut = link(a, bus)
    a.emit('n', start)
    await a.settled()
    bus.emit('mine', start)
    t.deepEqual(await bus.settled({ disk: true }), [])
    cut()
    await bus.end()
  }
  t.deepEqual(heard, [0, 1, 2, 3].map((n) => ['n', n]))
  await a.end()
})

test('emits and appends nothing while the disk is full', (t) => {
  const clock = new Clock()
  const host = new Host(clock, 'a')
  const gossip = createGossip({
    host: 'a',
    journal: host.shelf.open(clock),
    time: clock,
    now: clock.date,
    limits: { diskRetryMs: 50 }
  })
  const [bus, flood, store] = [createBus({ gossip }), createFlood({ gossip }), createStore({ gossip })]
  bus.emit('n')
  clock.run(100)
  host.shelf.full = true
  store.counter('x').increment()
  clock.run(10)
  t.deepEqual([thrown(() => bus.emit('n')), thrown(() => flood.append('m'))], ['ERR_DISK', 'ERR_DISK'])
  host.shelf.full = false
  clock.run(100)
  bus.emit('n')
  flood.append('m')
  clock.run(100)
  const again = host.bus()
  t.equal(again.bus['core'].replica.eventBuffer?.topicNamed('bus').number, 2)
  t.end()
})

test('restores the messages and ids of a flood after a crash, within its capacity and without delivering them again', (t) => {
  const clock = new Clock()
  const host = new Host(clock, 'a')
  const options: FloodOptions = { capacity: 3, id: (message) => JSON.stringify(message) }
  const first = host.flood(options)
  for (const n of [1, 2, 3, 4]) first.flood.append(n)
  clock.run(1_000)
  const second = host.flood(options)
  t.deepEqual([Object.values(second.flood.data), second.messages, second.dropped], [[2, 3, 4], [], []])
  second.flood.append(3)
  second.flood.append(5)
  t.deepEqual([Object.values(second.flood.data), second.messages, second.dropped], [[3, 4, 5], [5], [2]])
  clock.run(1_000)
  const b = createFlood({ host: 'b', replay: true, time: clock, now: clock.date })
  const third = host.flood(options)
  link(third.flood, b)
  clock.run(3_000)
  t.deepEqual(Object.values(b.data), [3, 4, 5])
  t.end()
})

test('restores the flood messages of other hosts in order of receipt after a crash', (t) => {
  const clock = new Clock()
  const host = new Host(clock, 'a')
  const b = createFlood({ host: 'b', time: clock, now: clock.date })
  const first = host.flood()
  link(first.flood, b)
  clock.run(100)
  for (const [flood, message] of [[b, 'theirs'], [first.flood, 'mine'], [b, 'theirs again']] as const) {
    flood.append(message)
    clock.run(1_000)
  }
  const second = host.flood()
  t.deepEqual([Object.values(second.flood.data), second.messages], [['theirs', 'mine', 'theirs again'], []])
  t.end()
})

test('expires events while a host is down, and does not resend events that it had dropped', (t) => {
  const clock = new Clock()
  const a = createBus({ host: 'a', time: clock, now: clock.date, bufferTimeout: 16_000 })
  const b = new Host(clock, 'b')
  const first = b.bus({ bufferMax: 2, bufferBytesMax: 1_000 })
  const cut = link(a, first.bus)
  for (let n = 1; n <= 9; n += 1) a.emit('n', n, 'x'.repeat(300))
  clock.run(2_000)
  cut()
  clock.run(100)
  const second = b.bus({ bufferMax: 2, bufferBytesMax: 1_000 })
  const before = a['core'].statistics().sentChanges
  link(a, second.bus)
  clock.run(3_000)
  t.deepEqual([first.heard.length, second.heard, second.gaps, a['core'].statistics().sentChanges - before], [9, [], [], 0])
  clock.run(30_000)
  const third = b.bus()
  t.equal(third.bus['core'].replica.log.size, 0)
  t.end()
})

test('delivers new events of an emitter after all its earlier events have expired', (t) => {
  const clock = new Clock()
  const limits = { graceMs: 1_000, skewMsMax: 100 }
  const a = createBus({ host: 'a', time: clock, now: clock.date, bufferMax: 1, bufferTimeout: 1_000, limits })
  for (const n of [1, 2, 3]) a.emit('n', n)
  clock.run(60_000)
  const b = createBus({ host: 'b', time: clock, now: clock.date, limits })
  const heard: Json[] = []
  b.on('n', (n) => heard.push(n))
  link(a, b)
  clock.run(1_000)
  a.emit('n', 4)
  clock.run(1_000)
  t.deepEqual(heard, [4])
  t.end()
})

test('delivers new events, and no event twice, after an old journal was restored', (t) => {
  const clock = new Clock()
  const a = new Host(clock, 'a')
  const b = createBus({ host: 'b', time: clock, now: clock.date })
  const heard: Json[] = []
  const gaps: Gap[] = []
  b.on('n', (n) => heard.push(n))
  b.stream.on('gap', (gap) => gaps.push(gap))
  const first = a.bus()
  const cut = link(first.bus, b)
  first.bus.emit('n', 'one')
  clock.run(500)
  const backup = a.shelf.copy()
  first.bus.emit('n', 'two')
  clock.run(500)
  cut()
  a.shelf.putBack(backup, true)
  const messages: Json[] = []
  const gossip = createGossip({ host: 'a', journal: a.shelf.open(clock), time: clock, now: clock.date })
  const second = createBus({ gossip, echo: true })
  second.on('n', (n) => messages.push(n))
  const flood = createFlood({ gossip })
  second.emit('n', 'three')
  flood.append('kept')
  clock.run(100)
  link(second, b)
  clock.run(5_000)
  second.emit('n', 'four')
  clock.run(3_000)
  t.deepEqual([heard, gaps], [['one', 'two', 'three', 'four'], []])
  t.deepEqual(messages.filter((message) => message !== 'two'), ['three', 'four'], 'here each is heard once')
  t.deepEqual(Object.values(flood.data), ['kept'])
  t.end()
})

test('requires the option host when there is a journal', async (t) => {
  const journal = await openJournal(join(root, 'none'))
  t.equal(thrown(() => createBus({ journal })), 'ERR_OPTION')
  t.equal(thrown(() => createFlood({ journal })), 'ERR_OPTION')
  t.equal(thrown(() => createNodeBus({ journal: join(root, 'none') })), 'ERR_OPTION')
  t.equal(await rejected(createBus().settled({ disk: true })), 'ERR_OPTION')
  await new Promise((resolve) => journal.close(resolve))
})
