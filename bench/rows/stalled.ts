/**
 * A peer that is stopped, as a machine is that swaps, while the other end goes on writing to 1,000 names: what that costs the writer.
 */
import type { Bench } from '../bench.js'
import { atMost, plain, type Outcome } from '../figures.js'
import { pair } from './pair.js'

const names = 1_000
const mebi = 1 << 20

export async function stalled(bench: Bench): Promise<Outcome> {
  const few = bench.size(1_000_000, 200_000)
  const subjects = bench.present(['ours', 'scuttlebutt', 'axon', 'masterless', 'EBT'])
  const { figures, notes } = await bench.interleaved(subjects, 'MiB', async (system) => {
    const count = system === 'ours' ? few : few / 5
    const { a, b } = await pair(bench, system)
    const before = await a.do('usage')
    b.signal('SIGSTOP')
    await a.do('offer', { count, names, heedless: true })
    const after = await a.do('usage')
    b.signal('SIGCONT')
    await b.do('reach', 20_000 + count, 2 * names)
    return (after.heapBytes + after.outsideBytes - before.heapBytes - before.outsideBytes) / mebi
  })
  return {
    row: 'stalled',
    title: `a stopped peer and ${few.toLocaleString('en')} updates (rivals: a fifth) of ${names.toLocaleString('en')} names`,
    figures: [...figures.values()],
    notes,
    verdicts: plain('ours, heap grown, MiB', figures.get('ours'), atMost(8))
  }
}
