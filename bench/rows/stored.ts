/**
 * Measures data on a disk, beside Redis: the CPU of a restart, and of writing large values.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, type Outcome } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Host } from '../host.js'
import type { Deeds } from '../processes/stored.js'

/** The names that a killed host has written since its image, as a share of those in the image. */
const tailShare = 1 / 50

/** A writer, and the processes that keep its data. */
type Keepers = {
  writer: Host<Deeds>
  /** The CPU that it took to load the folder. */
  loadMs: number
  /** The CPU of all these processes so far. */
  cpuMs(): Promise<number>
  end(): Promise<unknown>
}

type Start = (bench: Bench, folder: string, copies: number) => Promise<Keepers>

/** A host with a journal. A second copy is a peer with a journal of its own. */
const startOurs: Start = async (bench, folder, copies) => {
  const hosts: Host<Deeds>[] = []
  let [address, loadMs] = ['', 0]
  for (let i = 0; i < copies; i += 1) {
    const host = await bench.fork<Deeds>('stored', `host${i}`, 'ours')
    const beforeMs = await host.do('cpuMs')
    address = await host.do('open', join(folder, host.name), address)
    loadMs = await host.do('cpuMs') - beforeMs
    hosts.unshift(host)
  }
  return {
    writer: hosts[0] as Host<Deeds>,
    loadMs,
    cpuMs: async () => sumOf(await Promise.all(hosts.map((host) => host.do('cpuMs')))),
    end: () => Promise.all(hosts.map((host) => host.end()))
  }
}

/** A client and a server with these flags. A second copy is a replica. */
const redisWith = (flags: string[]): Start => async (bench, folder, copies) => {
  const startIn = (name: string, ...more: string[]) => {
    mkdirSync(join(folder, name), { recursive: true })
    return bench.server('Redis', ['--dir', join(folder, name), '--repl-diskless-sync-delay', '0', ...flags, ...more])
  }
  const writer = await bench.fork<Deeds>('stored', 'client', 'Redis')
  const primary = await startIn('primary')
  const replica = copies === 1 ? null : await startIn('replica', '--replicaof', '127.0.0.1', String(primary.port))
  await writer.do('open', `redis://127.0.0.1:${primary.port}`, replica === null ? '' : `redis://127.0.0.1:${replica.port}`)
  return {
    writer,
    loadMs: primary.cpuMs(),
    cpuMs: async () => await writer.do('cpuMs') + primary.cpuMs() + (replica?.cpuMs() ?? 0),
    end: () => Promise.all([writer.end(), primary.end(), replica?.end()])
  }
}

/**
 * Redis loads a snapshot, which is its fastest way to start. Ours starts three times: without an image,
 * as after an upgrade; from an image of everything; and after a kill, with a fiftieth more names in the tail.
 */
export async function restart(bench: Bench): Promise<Outcome> {
  const [counters, sessions] = [bench.size(1_000_000, 100_000), bench.size(30_000, 3_000)]
  const [ofCounters, ofSessions] = [
    `${counters.toLocaleString('en')} counters`,
    `${sessions.toLocaleString('en')} sessions of 2 kB`
  ]
  const { figures, notes } = await bench.interleaved(bench.present(['ours', 'Redis']), 'ms of CPU', async (system) => {
    const start = system === 'ours' ? startOurs : redisWith([])
    const loadsOf = (part: string, count: number, fill: (writer: Host<Deeds>, count: number) => Promise<void>) =>
      inFolder(async (folder): Promise<Record<string, number>> => {
        const loadMs = async (names: number, then?: (writer: Host<Deeds>) => Promise<void>): Promise<number> => {
          const keepers = await start(bench, folder, 1)
          await checkSize(keepers, names)
          await then?.(keepers.writer)
          await keepers.end()
          return keepers.loadMs
        }
        await loadMs(0, (writer) => fill(writer, count).then(() => writer.do('save')))
        if (system !== 'ours') return { [part]: await loadMs(count) }
        const journal = join(folder, 'host0')
        rmSync(join(journal, 'journal.image'), { force: true })
        return {
          [`${part}, without an image`]: await loadMs(count, (writer) => writer.do('imaged', journal)),
          [part]: await loadMs(count, (writer) => fill(writer, count * tailShare)),
          [`${part}, after a kill`]: await loadMs(count + count * tailShare)
        }
      })
    return {
      ...await loadsOf(ofCounters, counters, (writer, count) => writer.do('counters', count)),
      ...await loadsOf(ofSessions, sessions, (writer, count) => writer.do('sessions', count, 2_000))
    }
  })
  const toRedis = (part: string, when = '') =>
    [`${part}${when}: ours / Redis`, figures.get(`ours: ${part}${when}`), figures.get(`Redis: ${part}`)] as const
  return {
    row: 'restart',
    title: 'CPU to load what is on the disk',
    figures: [...figures.values()],
    notes,
    verdicts: [
      ...ratio(...toRedis(ofCounters), atMost(0.5)),
      ...ratio(...toRedis(ofSessions), atMost(1.5)),
      ...[ofCounters, ofSessions].flatMap((part) => ratio(...toRedis(part, ', after a kill'))),
      ...ratio(...toRedis(ofCounters, ', without an image'), atMost(2)),
      ...ratio(...toRedis(ofSessions, ', without an image')),
      ...plain(`${ofSessions}, without an image, ms`, figures.get(`ours: ${ofSessions}, without an image`), atMost(900))
    ]
  }
}

/** Both systems append to a file, and sync it once a second. Neither has to compact it. */
export async function values(bench: Bench): Promise<Outcome> {
  const totalBytes = bench.size(32_000_000, 4_000_000)
  const cases = [1, 2].flatMap((copies) => [2_000, 16_000].map((bytes) => (
    { copies, bytes, part: `${bytes / 1_000} kB, ${copies === 1 ? 'one copy' : 'two copies'}` }
  )))
  const { figures, notes } = await bench.interleaved(bench.present(['ours', 'Redis']), 'µs of CPU', async (system) => {
    const start = system === 'ours' ? startOurs : redisWith(['--appendonly', 'yes', '--auto-aof-rewrite-percentage', '0'])
    const measured: Record<string, number> = {}
    for (const { copies, bytes, part } of cases) {
      measured[part] = await inFolder(async (folder) => writeUs(await start(bench, folder, copies), totalBytes / bytes, bytes))
    }
    return measured
  })
  return {
    row: 'values',
    title: 'CPU of all processes for one write of a session',
    figures: [...figures.values()],
    notes,
    verdicts: cases.flatMap(({ part }) => (
      ratio(`${part}: ours / Redis`, figures.get(`ours: ${part}`), figures.get(`Redis: ${part}`), atMost(2))
    ))
  }
}

/** The CPU of one write. As many writes before it warm the processes up. */
async function writeUs(keepers: Keepers, count: number, bytes: number): Promise<number> {
  await keepers.writer.do('sessions', count, bytes)
  const beforeMs = await keepers.cpuMs()
  await keepers.writer.do('sessions', count, bytes)
  const spentMs = await keepers.cpuMs() - beforeMs
  await checkSize(keepers, 2 * count)
  await keepers.end()
  return spentMs * 1_000 / count
}

async function checkSize({ writer }: Keepers, count: number): Promise<void> {
  const size = await writer.do('size')
  if (size !== count) throw new Error(`${size} of ${count} names are held`)
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, one) => sum + one, 0)
}
