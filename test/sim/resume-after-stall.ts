/**
 * Plays a host whose link stalls, or whose process is paused, while its peer goes on writing. When the host is
 * coherent again, it must hold all those writes.
 */
import { Chance } from '../../addons/sim/chance.js'
import { Network } from '../../addons/sim/network.js'

const pingMs = 200

/** Returns the faults of one history. With `expectsAll`, the host relies on the member list. */
export function resumingHost(seed: number, expectsAll = false): string[] {
  const chance = new Chance(seed)
  const network = new Network({ seed, hosts: { limits: { pingMs, batchBytes: 500, roundMs: 100 } } })
  const journal = chance.odds(0.3) ? { writeMs: 5 } : undefined
  const reader = network.add('reader', { expect: expectsAll ? 'all' : ['writer'], journal })
  const { store } = network.add('writer', { journal, ...expectsAll ? { expect: 'all' } : {} })
  const link = network.link('reader', 'writer', { latencyMs: chance.pick([1, 30]), bytesPerMs: 20, windowBytes: 2_000 })
  network.run(1_000)
  const [outageMs, isPause, isBusy] = [chance.pick([1_000, 3_000]), chance.odds(0.4), chance.odds(0.3)]
  if (isPause) reader.pause(outageMs)
  else link.silence(chance.odds(0.5), true)
  // The first writes fit into the connection, and so do their claims.
  let count = 0
  for (const burst of [1, 1, chance.pick([0, 150]), 150]) {
    for (let i = 0; i < burst; i += 1) store.counter(`written/${count++}`).increment()
    network.run(outageMs / 4)
  }
  link.silence(false, false)
  const isCoherent = (): boolean => {
    // A busy writer always has more to send.
    if (isBusy) { for (let i = 0; i < 100; i += 1) store.counter(`written/${chance.whole(0, count - 1)}`).increment() }
    return reader.store.coherent
  }
  network.run(1)
  if (!network.until(isCoherent, 5_000, 5)) return [`the reader stays in doubt: ${JSON.stringify(reader.store.doubts())}`]
  const { length } = reader.store.names()
  return length === count ? [] : [`the reader is coherent with ${length} of ${count} counters`]
}
