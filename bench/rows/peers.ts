/**
 * CPU of a server with 1,000 clients that say nothing. Ours are hosts, which ping each other every five seconds.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atMost, plain, type Outcome } from '../figures.js'
import type { Deeds } from '../processes/crowd.js'
import { servers } from '../server.js'

export async function peers(bench: Bench): Promise<Outcome> {
  const count = bench.size(1_000, 200)
  const seconds = bench.size(30, 10)
  const limits = ['inboundMax', 'inboundAddressMax', 'peersMax'].flatMap((name) => ['--limit', `${name}=${2 * count}`])
  const names = servers().filter((name) => name !== 'ours without its code cache')
  const { figures, notes } = await bench.together(names, 'CPU-ms a second', async (name) => {
    const server = await bench.server(name, name === 'ours' ? limits : [])
    await (await bench.fork<Deeds>('crowd', name)).do('connect', server.port, count)
    // What was written while they came is compared and counted.
    await setTimeout(5_000)
    const beforeMs = server.cpuMs()
    await setTimeout(seconds * 1_000)
    return (server.cpuMs() - beforeMs) / seconds
  })
  return {
    row: 'peers',
    title: `a server with ${count.toLocaleString('en')} idle clients`,
    figures: [...figures.values()],
    notes,
    verdicts: plain('ours, CPU-ms a second', figures.get('ours'), atMost(100))
  }
}
