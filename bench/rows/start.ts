/**
 * How long a server takes from its start to its first answer, and the CPU until then.
 *
 * Ours has a code cache from its second start on. A new container has none.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import type { Outcome } from '../figures.js'
import { servers } from '../server.js'

export async function start(bench: Bench): Promise<Outcome> {
  // The cache is written after a second.
  const first = await bench.server('ours')
  await setTimeout(1_500)
  await first.end()
  const { figures, notes } = await bench.interleaved(servers(), 'ms', async (name) => {
    const server = await bench.server(name)
    return { 'until its first answer': server.startMs, 'CPU': server.cpuMs() }
  }, 9)
  return {
    row: 'start',
    title: 'a server from its start to its first answer',
    figures: [...figures.values()],
    notes,
    verdicts: []
  }
}
