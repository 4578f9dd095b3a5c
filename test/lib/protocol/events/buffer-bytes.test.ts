/**
 * Tests `bufferBytesMax`, at the host that emits and at a relay.
 */
import test from 'tape'
import { link, type Bus } from '../../../../index.js'
import { busAt } from '../../host/bus/buses.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { thrown } from '../../../support/thrown.js'

const emit = (bus: Bus, n: number): unknown => bus.emit('page', n, 'x'.repeat(1_000))

test('refuses an event when the buffer is full, and drains when the peer has the others', async (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a', { bufferBytesMax: 5_000 }), busAt(clock, 'b')]
  link(a.bus, b.bus)
  clock.run(100)
  for (const n of [0, 1, 2]) emit(a.bus, n)
  t.equal(thrown(() => emit(a.bus, 3)), 'ERR_FULL')
  const heardAtDrain: number[] = []
  void a.bus.drained().then(() => heardAtDrain.push(b.heard.length))
  await runPromises()
  clock.run(100)
  await runPromises()
  t.deepEqual(heardAtDrain, [3])
  emit(a.bus, 4)
  clock.run(100)
  t.deepEqual([b.heard.map(([, n]) => n), b.gaps, a.dropped], [[0, 1, 2, 4], [], []])
})

test('delivers all events at a host, and keeps few, when a burst exceeds its buffer', (t) => {
  const clock = new Clock()
  const [a, relay, late] = [busAt(clock, 'a'), busAt(clock, 'relay', { bufferBytesMax: 5_000 }), busAt(clock, 'late')]
  const unlink = link(a.bus, relay.bus)
  clock.run(100)
  const all = Array.from({ length: 10 }, (_, n) => n)
  for (const n of all) emit(a.bus, n)
  clock.run(100)
  unlink()
  link(relay.bus, late.bus)
  clock.run(2_000)
  t.deepEqual([relay.heard.map(([, n]) => n), relay.gaps], [all, []])
  t.deepEqual([late.heard.map(([, n]) => n), late.gaps.map(({ from, to }) => [from, to])], [[7, 8, 9], [[1, 7]]])
  t.end()
})
