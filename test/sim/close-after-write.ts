/**
 * Plays hosts that close right after a write. It lists what a healthy peer lacks then without being named, and who is named without reason.
 */
import { Chance } from '../../addons/sim/chance.js'
import { Network } from '../../addons/sim/network.js'

const peerNames = ['near', 'far', 'narrow', 'gone']
const closeMs = 1_000

/** A host of a few peers writes, perhaps in the middle of older traffic, and stops in the same turn; one of its peers no longer answers. */
export function leavingHost(seed: number): string[] {
  const chance = new Chance(seed)
  const network = new Network({
    seed,
    hosts: { limits: { closeMs, haveMs: chance.pick([20, 1_000]), batchBytes: chance.pick([200, 65_536]) } }
  })
  const leaver = network.add('leaver')
  const streams = (host: string): [object, object] => [
    { host, expected: true, delayMs: chance.pick([0, 0, 5_000]) },
    { host: 'leaver' }
  ]
  for (const name of peerNames) network.add(name)
  network.link('leaver', 'near', { latencyMs: 1, streams: streams('near') })
  network.link('leaver', 'far', { latencyMs: { mean: 20 }, streams: streams('far') })
  network.link('narrow', 'leaver', {
    latencyMs: 5,
    bytesPerMs: 20,
    windowBytes: 400,
    streams: [{ host: 'leaver' }, { host: 'narrow' }]
  })
  const lost = network.link('leaver', 'gone', { streams: streams('gone') })
  let missing: string[] = []
  let closedAt = Infinity
  leaver.core.on('undelivered', (hosts) => {
    missing = hosts
    closedAt = network.clock.now()
  })
  const counts = chance.whole(0, 19)
  for (let i = 0; i < counts; i += 1) network.host(chance.pick(['near', 'far'])).store.counter(`before ${i}`).increment()
  network.run(chance.pick([10, 500, 2_000]))
  lost.silence(true, true)
  for (let i = 0; i <= counts; i += 1) leaver.store.counter(`last ${i}`).increment()
  leaver.bus.emit('last')
  const dueAt = network.clock.now() + closeMs
  void leaver.stop()
  network.run(3_000)
  // Only a write that no peer has confirmed may prolong the close, and the healthy peers confirm at once.
  if (closedAt > dueAt) return ['the close takes longer than closeMs']
  return peerNames.flatMap((name) => {
    const { store } = network.host(name)
    const holds = store.counter(`last ${counts}`).value === 1 && store.counter('last 0').value === 1
    if (!holds && name !== 'gone') return [`${name} lacks what was written before the stop`]
    if (holds === missing.includes(name))
      return [`${name} ${holds ? 'holds all, and was' : 'lacks something, and was not'} told as undelivered`]
    return []
  })
}
