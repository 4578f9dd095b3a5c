/**
 * Tests `drained()` and the pull-stream of a bus.
 */
import pull from 'pull-stream'
import test from 'tape'
import { createBus, createFlood, createGossip, limits, link } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { thrown } from '../../../support/thrown.js'
import { busAt } from './buses.js'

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
