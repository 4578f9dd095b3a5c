/**
 * Measures the README's chain of three hosts over TCP: the CPU of all three processes for one write,
 * until the last host holds it.
 */
import type { Bench } from '../bench.js'
import { atMost, ratio, type Outcome } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Host } from '../host.js'
import type { Deeds, Work } from '../processes/pipeline.js'

const rivals = ['yjs', 'Redis'] as const

const cases = [
  { part: 'a value of 100 bytes', count: 50_000, bytes: 100 },
  { part: 'a value of 1.5 kB', count: 15_000, bytes: 1_500 },
  { part: 'a value of 13 kB', count: 2_000, bytes: 13_000 },
  { part: 'a sliding increment', count: 100_000, bytes: null }
]

type Chain = {
  writer: Host<Deeds>
  /** Reads what has arrived at the end of the chain. */
  reader: Host<Deeds>
  /** The CPU of the three processes so far. */
  cpuMs(): Promise<number>
  end(): Promise<unknown>
}

export async function pipeline(bench: Bench): Promise<Outcome> {
  const { figures, notes } = await bench.interleaved(bench.present(['ours', ...rivals]), 'µs of CPU', async (system) => {
    const measured: Record<string, number> = {}
    for (const { part, count, bytes } of cases) {
      measured[part] = await inFolder(async (folder) => {
        const chain = await (system === 'Redis' ? redisChain(bench, folder) : peerChain(bench, system))
        return writeUs(chain, bench.size(count, count / 10), bytes)
      })
    }
    return measured
  })
  return {
    row: 'pipeline',
    title: "CPU of all processes for one write in the README's chain of three hosts",
    figures: [...figures.values()],
    notes,
    verdicts: cases.flatMap(({ part }) =>
      rivals.flatMap((rival) => (
        ratio(`${part}: ours / ${rival}`, figures.get(`ours: ${part}`), figures.get(`${rival}: ${part}`), atMost(1))
      ))
    )
  }
}

async function peerChain(bench: Bench, system: string): Promise<Chain> {
  const start = (name: string) => bench.fork<Deeds>('pipeline', name, system)
  const hosts = await Promise.all([start('alpha'), start('beta'), start('gamma')])
  const [writer, relay, reader] = hosts
  await relay.do('connect', await writer.do('listen'))
  await reader.do('connect', await relay.do('listen'))
  return {
    writer,
    reader,
    cpuMs: async () => await writer.do('cpuMs') + await relay.do('cpuMs') + await reader.do('cpuMs'),
    end: () => Promise.all(hosts.map((host) => host.end()))
  }
}

/** A client, a server and its replica. The client that checks the replica is not counted. */
async function redisChain(bench: Bench, folder: string): Promise<Chain> {
  const start = (name: string) => bench.fork<Deeds>('pipeline', name, 'Redis')
  const [writer, reader] = await Promise.all([start('writer'), start('reader')])
  const flags = ['--dir', folder, '--repl-diskless-sync-delay', '0']
  const primary = await bench.server('Redis', flags)
  const replica = await bench.server('Redis', [...flags, '--replicaof', '127.0.0.1', String(primary.port)])
  await Promise.all([writer.do('connect', primary.port), reader.do('connect', replica.port)])
  return {
    writer,
    reader,
    cpuMs: async () => await writer.do('cpuMs') + primary.cpuMs() + replica.cpuMs(),
    end: () => Promise.all([writer, reader, primary, replica].map((one) => one.end()))
  }
}

/** The CPU of one write. Half as many writes before it warm the processes up. */
async function writeUs(chain: Chain, count: number, bytes: number | null): Promise<number> {
  const deliver = async (work: Work): Promise<void> => {
    await chain.writer.do('write', work)
    await chain.reader.do('reach', work)
  }
  await deliver({ prefix: 'warm', count: count / 2, bytes })
  const work = { prefix: 'n', count, bytes }
  const beforeMs = await chain.cpuMs()
  await deliver(work)
  const spentMs = await chain.cpuMs() - beforeMs
  const held = await chain.reader.do('held', work)
  if (held !== count) throw new Error(`the last host holds ${held} of ${count} writes`)
  await chain.end()
  return spentMs * 1_000 / count
}
