/**
 * Tests each limit of buffered events at its value and one above.
 */
import { createBus, link, type Bus, type Json } from '../../../../index.js'
import type { Limits } from '../../../../lib/base/limits.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer } from '../../../support/stores.js'
import { edge } from '../../../support/limits.js'

/** A bus or a flood on a clock, with nobody to send to. */
function lonely(bounds: Partial<Limits>): { clock: Clock; bus: Bus } {
  const clock = new Clock()
  return { clock, bus: createBus({ host: 'a', time: clock, now: clock.date, limits: bounds }) }
}

/** What a host that comes now hears of what a bus keeps. */
function keptBy(clock: Clock, bus: Bus): Json[][] {
  const heard: Json[][] = []
  const late = createBus({ host: 'late', time: clock, now: clock.date, replay: true })
  late.onAny((event, ...args) => heard.push([event, ...args]))
  link(bus, late)
  clock.run(3_000)
  return heard
}

edge(
  'bufferMax',
  'so many events are kept for those who are away; with one more the oldest is dropped, and emit says so',
  (t) => {
    const { clock, bus } = lonely({ bufferMax: 3 })
    const dropped: Json[][] = []
    bus.stream.on('drop', (event) => dropped.push(event))
    t.deepEqual([1, 2, 3].map((n) => bus.emit('n', n)), [true, true, false], 'false from the bound on')
    t.deepEqual(dropped, [])
    bus.emit('n', 4)
    t.deepEqual(dropped, [['n', 1]])
    t.deepEqual(keptBy(clock, bus), [['n', 2], ['n', 3], ['n', 4]])
  }
)

edge(
  'bufferBytesMax',
  'so many bytes of events are kept for a peer that does not take them; beyond it emit throws, and nothing is emitted',
  (t) => {
    const { clock, bus } = lonely({ bufferMax: 1, bufferBytesMax: 3 * (300 + '["n",1]'.length) })
    const hand = new FakePeer(bus.createStream(), { deaf: true }).hello('b').say({ a: {}, u: 0 })
    clock.run(100)
    for (const n of [1, 2, 3]) bus.emit('n', n)
    t.throws(() => bus.emit('n', 4), /ERR_FULL/)
    hand.stop()
    clock.run(2_000)
    t.doesNotThrow(() => bus.emit('n', 4), 'nobody is to be served any more')
  }
)

edge('bufferMs', 'an event lives so long, and up to a sixteenth of it longer; then it is kept no more', (t) => {
  for (const [ms, left] of [[16_000, 1], [17_000, 0]] as const) {
    const { clock, bus } = lonely({ bufferMs: 16_000 })
    bus.emit('n', 1)
    clock.run(ms - 1)
    t.equal(keptBy(clock, bus).length, left, `after ${ms} ms`)
  }
})
