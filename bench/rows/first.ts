/**
 * Measures the first sync of an empty host with one that holds a million names.
 */
import type { Bench } from '../bench.js'
import type { Outcome } from '../figures.js'
import { nowNs } from '../system.js'

export async function first(bench: Bench): Promise<Outcome> {
  const count = bench.size(1_000_000, 100_000)
  const { figures, notes } = await bench.interleaved(['ours'], 'names/s', async (system) => {
    const [full, empty] = [await bench.start(system, 'alpha'), await bench.start(system, 'beta')]
    await full.do('offer', { count })
    const port = await full.do('listen')
    const reached = empty.do('reach', count, count)
    const startNs = nowNs()
    await empty.do('connect', port)
    return count / ((await reached - startNs) / 1e9)
  })
  return {
    row: 'first',
    title: `first sync of ${count.toLocaleString('en')} names`,
    figures: [...figures.values()],
    notes,
    verdicts: []
  }
}
