/**
 * How long a server takes from its start to its first answer, and the CPU until then.
 *
 * Ours has a code cache from its second start on. A new container has none.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atMost, ratio, type Outcome } from '../figures.js'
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
  const of = (name: string) => figures.get(`${name}: until its first answer`)
  return {
    row: 'start',
    title: 'a server from its start to its first answer',
    figures: [...figures.values()],
    notes,
    verdicts: (['ours', 'ours without its code cache'] as const).flatMap((name) => {
      return ratio(`${name} / node:http alone`, of(name), of('node:http alone'), atMost(2.5))
    })
  }
}
