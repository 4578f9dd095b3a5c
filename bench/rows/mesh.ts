/**
 * Measures how soon hosts that know one address are one network, and how soon after half are killed.
 *
 * The first host starts alone, and then all others at once. The last host writes, and time ends when
 * all hold that write. Most of that time is the start of the processes, so the start and the rest are
 * also given separately. The killed half includes the first host. NATS keeps no message, so its
 * writer publishes again every few milliseconds.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, type Outcome } from '../figures.js'
import { freePorts } from '../loopback.js'
import type { Deeds } from '../processes/member.js'

type Member = {
  /** Writes a name, until `done` resolves if the system does not keep it. */
  write(name: string, done: Promise<unknown>): Promise<unknown>
  /** Resolves when this host has got the name. */
  hold(name: string): Promise<unknown>
  spent(): Promise<{ cpuMs: number; bytes?: number }>
  end(): Promise<void>
}

/** Starts a host that listens for other hosts at `port`, and knows the one at `seedPort`. */
type Start = (bench: Bench, port: number, seedPort: number) => Promise<Member>

const ours: Start = async (bench, port, seedPort) => {
  const host = await bench.fork<Deeds>('member', `h${port}`, String(port), String(seedPort))
  return {
    write: (name) => host.do('write', name),
    hold: (name) => host.do('hold', name),
    spent: () => host.do('spent'),
    end: () => host.end()
  }
}

const nats: Start = async (bench, port, seedPort) => {
  const routes = port === seedPort ? [] : ['--routes', `nats://127.0.0.1:${seedPort}`]
  const server = await bench.server('NATS', ['--cluster', `nats://127.0.0.1:${port}`, '--cluster_name', 'bench', ...routes])
  const client = await (await import('@nats-io/transport-node')).connect({
    servers: `127.0.0.1:${server.port}`,
    reconnect: false
  })
  return {
    write: async (name, done) => {
      do client.publish(name, '')
      while (await Promise.race([done.then(() => false), setTimeout(5, true)]))
    },
    hold: (name) =>
      new Promise((resolve) => {
        client.subscribe(name, { callback: resolve })
      }),
    spent: () => Promise.resolve({ cpuMs: server.cpuMs() }),
    end: () => server.end()
  }
}

/** The time in which links settle, and the time in which idle hosts are then watched: one heartbeat. */
const [settleMs, idleMs] = [3_000, 5_000]

const [formed, healed] = ['until all hold a first write, ms', 'a write after half are killed, ms']
const [started, afterStart] = ['of that, the start of all processes, ms', 'of that, after the start, ms']

export async function mesh(bench: Bench): Promise<Outcome> {
  const sizes = bench.quick ? [8] : [8, 30]
  const subjects = sizes.flatMap((size) => bench.present(['ours', 'NATS']).map((system) => `${system}, ${size} hosts`))
  const { figures, notes } = await bench.interleaved(subjects, 'ms', async (subject) => {
    const [system, size = ''] = subject.split(', ')
    const start = system === 'ours' ? ours : nats
    const [seedPort = 0, ...ports] = await freePorts(parseInt(size, 10))
    const startedAt = performance.now()
    const seed = await start(bench, seedPort, seedPort)
    const members = [seed, ...await Promise.all(ports.map((port) => start(bench, port, seedPort)))]
    const startMs = performance.now() - startedAt
    const formedMs = await spread(members, 'first') - startedAt
    await setTimeout(settleMs)
    const idle = await idleCost(members)
    await Promise.all(members.splice(0, members.length / 2).map((member) => member.end()))
    const killedAt = performance.now()
    const healedMs = await spread(members, 'second') - killedAt
    return { [formed]: formedMs, [started]: startMs, [afterStart]: formedMs - startMs, [healed]: healedMs, ...idle }
  })
  const verdicts = sizes.flatMap((size) => {
    const of = (system: string, part: string) => figures.get(`${system}, ${size} hosts: ${part}`)
    return [
      ...plain(`${size} hosts, ${formed}`, of('ours', formed), atMost(250 * size)),
      ...ratio(`${size} hosts, after the start: ours / NATS`, of('ours', afterStart), of('NATS', afterStart)),
      ...plain(`${size} hosts, ${healed}`, of('ours', healed), atMost(1_000))
    ]
  })
  return { row: 'mesh', title: 'hosts that know one address, each a process', figures: [...figures.values()], notes, verdicts }
}

/** Lets the last member write, and returns the time at which all members hold the write. */
async function spread(members: readonly Member[], name: string): Promise<number> {
  const held = Promise.all(members.map((member) => member.hold(name)))
  await Promise.all([held, members.at(-1)?.write(name, held)])
  return performance.now()
}

/** What an average member spends in a second without work. */
async function idleCost(members: readonly Member[]): Promise<Record<string, number>> {
  const total = async (): Promise<{ cpuMs: number; bytes: number }> => {
    const all = await Promise.all(members.map((member) => member.spent()))
    return { cpuMs: all.reduce((sum, one) => sum + one.cpuMs, 0), bytes: all.reduce((sum, one) => sum + (one.bytes ?? 0), 0) }
  }
  const before = await total()
  await setTimeout(idleMs)
  const after = await total()
  const each = (what: 'cpuMs' | 'bytes'): number => (after[what] - before[what]) / members.length / (idleMs / 1_000)
  return { 'idle CPU a host, ms/s': each('cpuMs'), ...(after.bytes > 0 ? { 'idle bytes/s a host': each('bytes') } : {}) }
}
