/**
 * Tests that a joining host, which lacks older events, causes no gap at other hosts.
 */
import test from 'tape'
import { Network } from '../../../../addons/entries/sim.js'
import { gapAfterMs, joiningBehindRelays, joiningHost } from '../../../sim/join-during-events.js'
import { faultsIn, seedsOf, toldOf } from '../../../sim/seeds.js'
import { slow } from '../../../support/slow.js'

test('delivers every event over a sound link when another host joins', (t) => {
  const seeds = seedsOf(400)
  t.deepEqual(faultsIn(seeds, joiningHost), [], toldOf(seeds))
  t.end()
})

test('delivers every event behind relays when another host joins', slow, (t) => {
  const seeds = seedsOf(300)
  t.deepEqual(faultsIn(seeds, joiningBehindRelays), [], toldOf(seeds))
  t.end()
})

test('reports a true gap after about a second when another peer might have brought the events', (t) => {
  t.ok(gapAfterMs() <= 1_500)
  t.end()
})

/** Plays a relay that needs about a second for ten events. Returns the gaps, and when the last event is heard. */
function behindSlowRelay(events: number): { gaps: number; doneAfterS: number } {
  const network = new Network({ hosts: { limits: { bufferMax: 2, batchBytes: 1_000 } }, links: { latencyMs: 5 } })
  const [emitter, listener] = [network.add('emitter'), network.add('listener')]
  network.add('relay')
  network.link('emitter', 'relay')
  network.link('relay', 'listener', { bytesPerMs: 11, windowBytes: 2_000 })
  const found = { gaps: 0, doneAfterS: Infinity }
  network.watch({ gap: (host) => found.gaps += host === listener ? 1 : 0 })
  network.run(1_000)
  const startedAt = network.clock.now()
  listener.bus.on('last', () => found.doneAfterS = (network.clock.now() - startedAt) / 1_000)
  for (let i = 1; i <= events; i += 1) emitter.bus.emit(i < events ? 'tick' : 'last', 'x'.repeat(1_000))
  network.run(100)
  network.add('joiner')
  network.link('joiner', 'emitter')
  network.run(100)
  network.link('joiner', 'listener')
  network.run(30_000)
  return found
}

test('waits for a slow relay while it brings missing events, but only for ten seconds', slow, (t) => {
  t.equal(behindSlowRelay(50).gaps, 0)
  const { gaps, doneAfterS } = behindSlowRelay(400)
  t.ok(gaps > 0 && doneAfterS < 20, `${gaps} gaps, and the last event after ${doneAfterS} s`)
  t.end()
})

test('delivers the events after a true gap when they would expire during the wait', (t) => {
  const network = new Network({ hosts: { limits: { bufferMax: 2, bufferMs: 600 } }, links: { latencyMs: 5, redialMs: 20 } })
  const [emitter, listener] = [network.add('emitter'), network.add('listener')]
  network.add('bystander')
  network.link('listener', 'bystander')
  const link = network.link('emitter', 'listener')
  const heard: unknown[] = []
  listener.bus.on('tick', (number) => heard.push(number))
  network.run(1_000)
  link.cut()
  network.run(100)
  for (let number = 1; number <= 10; number += 1) emitter.bus.emit('tick', number)
  network.run(10)
  link.heal()
  network.run(5_000)
  t.deepEqual(heard, [9, 10])
  t.end()
})
