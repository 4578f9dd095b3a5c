/**
 * Tests that a peer which does not answer holds up another host's events for a bounded time.
 */
import test from 'tape'
import { link, type BusOptions } from '../../../../index.js'
import { busAt } from '../../host/bus/buses.js'
import { plant, replace } from '../../../sim/plant.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer } from '../../../support/stores.js'

type Scene = { clock: Clock; heard: () => unknown[]; emit: (value: string) => void; miss: (last: string) => void }

/** A reader has an emitter, and a third peer that answers nothing. `miss` causes a gap before an event. */
function sceneOf(third: 'mute' | 'deaf' | 'unnamed', options: BusOptions = {}): Scene {
  const clock = new Clock()
  const reader = busAt(clock, 'reader', { limits: { helloMs: 60_000 }, ...options })
  const { bus } = busAt(clock, 'emitter', { bufferMax: 1, ...options })
  let cut = link(reader.bus, bus)
  const peer = new FakePeer(reader.bus.createStream(), { deaf: third === 'deaf' })
  if (third !== 'unnamed') peer.hello().say({ a: {} })
  clock.run(1_000)
  const emit = (value: string): void => void bus.emit('n', value)
  const miss = (last: string): void => {
    cut()
    clock.run(100)
    for (const value of ['lost', 'lost', last]) emit(value)
    clock.run(100)
    cut = link(reader.bus, bus)
  }
  return { clock, emit, miss, heard: () => reader.heard.map(([, value]) => value) }
}

for (const third of ['mute', 'deaf', 'unnamed'] as const) {
  test(`waits ten seconds at the first gap, and not at the next, when a third peer is ${third}`, (t) => {
    const { clock, heard, miss } = sceneOf(third)
    miss('first')
    clock.run(9_000)
    t.deepEqual(heard(), [])
    clock.run(1_100)
    t.deepEqual(heard(), ['first'])
    miss('second')
    clock.run(1_100)
    t.deepEqual(heard(), ['first', 'second'])
    t.end()
  })
}

test('finds the planted bug: a peer that has missed a deadline is asked again', (t) => {
  t.teardown(plant([replace('whether a peer is overdue', () => () => false)]))
  const { clock, heard, miss } = sceneOf('mute')
  miss('first')
  clock.run(10_100)
  miss('second')
  clock.run(1_100)
  t.deepEqual(heard(), ['first'])
  t.end()
})

test('delivers a short-lived event before it expires when a third peer does not answer', (t) => {
  const { clock, heard, miss } = sceneOf('mute', { bufferTimeout: 4_000 })
  miss('first')
  clock.run(4_000)
  t.deepEqual(heard(), ['first'])
  t.end()
})

test('loses no later event when these would fill the buffer before a third peer answers', (t) => {
  const { clock, emit, heard, miss } = sceneOf('mute', { limits: { bufferBytesMax: 100_000 } })
  miss('first')
  for (let i = 0; i < 200; i += 1) {
    clock.run(20)
    emit('x'.repeat(1_000))
  }
  clock.run(11_000)
  t.equal(heard().length, 201)
  t.end()
})
