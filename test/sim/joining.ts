/**
 * Plays a host that joins while events flow, and that gets only the newest ones. A listener with a sound link to
 * the emitter must still hear every event.
 */
import { Network } from '../../lib/sim/network.js'

export function joiningHost(seed: number): string[] {
  const network = new Network({ seed, hosts: { limits: { bufferMax: 2 } } })
  const { chance } = network
  const link = (a: string, b: string): unknown => network.link(a, b, { latencyMs: chance.pick([1, 5, 30, 80]) })
  const [emitter, listener] = [network.add('emitter'), network.add('listener')]
  link('emitter', 'listener')
  let [emitted, heard] = [0, 0]
  listener.bus.on('tick', () => heard += 1)
  network.run(1_000)
  const [joinsAt, stepMs] = [chance.whole(1, 5), chance.pick([2, 10, 40])]
  for (let step = 0; step < 20; step += 1) {
    if (step === joinsAt) {
      network.add('joiner')
      for (const other of ['emitter', 'listener']) link('joiner', other)
    }
    for (let i = chance.whole(0, 5); i > 0; i -= 1) emitter.bus.emit('tick', emitted += 1)
    network.run(stepMs)
  }
  network.run(2_000)
  return heard === emitted ? [] : [`the listener heard ${heard} of ${emitted} events`]
}
