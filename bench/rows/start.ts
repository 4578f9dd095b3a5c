/**
 * How long a server takes from its start to its first answer, and the CPU until then.
 */
import type { Bench } from '../bench.js'
import { atMost, ratio, type Outcome } from '../figures.js'
import { servers } from '../server.js'

export async function start(bench: Bench): Promise<Outcome> {
  const { figures, notes } = await bench.interleaved(servers(), 'ms', async (name) => {
    const server = await bench.server(name)
    return { 'until its first answer': server.startMs, 'CPU': server.cpuMs() }
  }, 9)
  const of = (name: string) => figures.get(`${name}: until its first answer`)
  return {
    row: 'start', title: 'a server from its start to its first answer', figures: [...figures.values()], notes,
    verdicts: ratio('ours / node:http alone', of('ours'), of('node:http alone'), atMost(2.5))
  }
}
