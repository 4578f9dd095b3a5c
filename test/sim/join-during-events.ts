/**
 * Plays a host that joins while events flow, and that gets only the newest ones. A listener with sound links to
 * the emitter must still hear every event, also behind relays.
 */
import { Network } from '../../addons/sim/network.js'

export function joiningHost(seed: number, relays = 0): string[] {
  const network = new Network({ seed, hosts: { limits: { bufferMax: 2 } } })
  const { chance } = network
  const link = (a: string, b: string): unknown => network.link(a, b, { latencyMs: chance.pick([1, 5, 30, 80]) })
  const [emitter, listener] = [network.add('emitter'), network.add('listener')]
  const route = ['emitter', ...Array.from({ length: relays }, (_, i) => network.add(`relay${i}`).name), 'listener']
  route.slice(1).forEach((host, i) => link(route[i] as string, host))
  let [emitted, heard] = [0, 0]
  listener.bus.on('tick', () => heard += 1)
  network.run(1_000)
  const [joinsAt, stepMs] = [chance.whole(1, 5), chance.pick([2, 10, 40])]
  const [meets, counts] = relays === 0 ? ['listener', false] : [chance.pick(route.slice(2)), chance.odds(0.5)]
  for (let step = 0; step < 20; step += 1) {
    if (step === joinsAt) {
      network.add('joiner')
      for (const other of ['emitter', meets]) link('joiner', other)
    }
    for (let i = chance.whole(0, 5); i > 0; i -= 1) {
      emitter.bus.emit('tick', emitted += 1)
      // Superseded changes leave holes that only a claim closes.
      if (counts) emitter.store.counter('ticks').increment()
    }
    network.run(stepMs)
  }
  network.run(3_000)
  const lag = network.host('emitter').store.peers().reduce((sum, peer) => sum + peer.lag, 0)
  return heard === emitted && lag === 0 ? [] : [`the listener heard ${heard} of ${emitted} events, and the lag is ${lag}`]
}

export function joiningBehindRelays(seed: number): string[] {
  return joiningHost(seed, 1 + seed % 3)
}

/**
 * Plays a true gap: the emitter drops events during a partition, and the listener has a second peer. Returns how long
 * after the partition the gap is reported and all is acknowledged; `Infinity` if that takes over 3 s.
 */
export function gapAfterMs(): number {
  const network = new Network({ hosts: { limits: { bufferMax: 2 } }, links: { latencyMs: 5, redialMs: 20 } })
  const [emitter, listener] = [network.add('emitter'), network.add('listener')]
  network.add('bystander')
  network.link('listener', 'bystander')
  const link = network.link('emitter', 'listener')
  let gaps = 0
  listener.bus.on('tick', () => {})
  network.watch({ gap: (host) => gaps += host === listener ? 1 : 0 })
  network.run(1_000)
  link.cut()
  network.run(100)
  for (let i = 0; i < 10; i += 1) emitter.bus.emit('tick')
  network.run(100)
  link.heal()
  for (let ms = 0; ms <= 3_000; ms += 100) {
    if (gaps === 1 && emitter.store.peers().every(({ lag }) => lag === 0)) return ms
    network.run(100)
  }
  return Infinity
}
