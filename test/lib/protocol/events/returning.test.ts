/**
 * Tests that a reconnecting host asks all its peers for missed events, including peers that have
 * not answered its hello yet.
 */
import test from 'tape'
import type { StreamOptions } from '../../../../index.js'
import { Network } from '../../../../addons/entries/sim.js'

/** What a host hears, and is told as gaps, that missed 50 events. Their emitter, 200 ms away, keeps them all. A host nearby, whose answer comes first, keeps 5. */
function missed(emitterStream: StreamOptions = {}): { heard: number; gaps: [number, number][] } {
  const network = new Network({ links: { redialMs: 20, latencyMs: 5 } })
  const emitter = network.add('emitter')
  network.add('near', { limits: { bufferMax: 5 } })
  const away = network.add('away')
  const found = { heard: 0, gaps: [] as [number, number][] }
  network.watch({
    hear: (host) => {
      if (host === away) found.heard += 1
    },
    gap: (host, { from, to }) => {
      if (host === away) found.gaps.push([from, to])
    }
  })
  network.link('emitter', 'near')
  const links = [network.link('emitter', 'away', { latencyMs: 200, streams: [emitterStream, {}] }), network.link('near', 'away')]
  network.run(2_000)
  emitter.bus.emit('n', 0)
  network.run(2_000)
  for (const link of links) link.cut()
  for (let i = 1; i <= 50; i += 1) {
    emitter.bus.emit('n', i)
    network.run(10)
  }
  network.run(2_000)
  for (const link of links) link.heal()
  network.run(5_000)
  return found
}

test('a reconnecting host misses no event that the emitter still holds, even when another host answers first', (t) => {
  t.deepEqual(missed(), { heard: 51, gaps: [] })
  t.end()
})

test('a reconnecting host does not wait for a peer that sends it no changes', (t) => {
  t.deepEqual(missed({ send: false }), { heard: 6, gaps: [[2, 46]] })
  t.end()
})
