/**
 * Eight hosts, a ring and a chord from each to the third after it: 16 links. Each message is a change of a name of its own, which says
 * when it was written; every other host notes when it came.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atMost, plain, quantile, ratio, type Outcome } from '../figures.js'
import { DeadlineError, type Host } from '../host.js'
import { nowNs } from '../system.js'
import type { SystemName } from '../systems.js'

const [size, chord] = [8, 3]
const networks: SystemName[] = ['ours', 'scuttlebutt', 'EBT', 'gossipsub unsigned']

/** No rival: it promises nothing. It says what copies cost on this machine. */
const least = 'the least a flood does'

/** A run takes over a minute, and no close comparison depends on these two. */
const runOnce: SystemName[] = ['gossipsub unsigned', least]

/** Joined hosts: a ring, and from each a chord. */
async function ringOf(bench: Bench, system: SystemName): Promise<Host[]> {
  const hosts = await Promise.all(Array.from({ length: size }, (_, i) => bench.start(system, `h${i}`)))
  const ports = await Promise.all(hosts.map((host) => host.do('listen')))
  for (const [i, host] of hosts.entries()) {
    await host.do('connect', ports[(i + 1) % size] ?? 0)
    await host.do('connect', ports[(i + chord) % size] ?? 0)
  }
  await Promise.all(hosts.map((host) => host.do('joined')))
  return hosts
}

/** Joined hosts, and how many changes each of them has written. */
type Ring = { hosts: readonly Host[]; written: number }

/** The hosts together write at that rate for so long. Resolves when all hosts hold all changes. */
async function spread(ring: Ring, rate: number, seconds: number): Promise<void> {
  const { hosts, written } = ring
  const each = Math.floor((rate * seconds) / hosts.length)
  const all = written + each
  for (const host of hosts) host.deadlineMs = (seconds + 50) * 1_000
  const reached = hosts.map((host) => host.do('reach', all * (hosts.length - 1), all * hosts.length))
  // The moment in each name keeps it apart from the names of earlier calls.
  await Promise.all(
    hosts.map((host, i) => host.do('offer', { count: each, prefix: `${i}.`, rate: rate / hosts.length, timed: true }))
  )
  await Promise.all(reached)
  ring.written = all
}

type Spent = { cpuMs: number; read: number; received: number }

/** What every host took until now. Memory is not tidied up: V8 would throw away code that it had just optimized, and compile it again while we measure. */
function spent(hosts: readonly Host[]): Promise<Spent[]> {
  return Promise.all(hosts.map(async (host) => {
    const [cpuMs, { read }, received] = await Promise.all([host.do('cpuMs'), host.do('traffic'), host.do('received')])
    return { cpuMs, read, received }
  }))
}

const [p50, p99, copies, cpu] = ['p50, ms', 'p99, ms', 'copies a message', 'CPU a message and host, µs']
const [slowP50, slowP99] = ['p50 at 250 a second, ms', 'p99 at 250 a second, ms']

/**
 * Writes at a rate, first to warm up and then to measure. There is no break between the two,
 * because a ping during a break makes our hosts hash all that the warm-up has written.
 */
async function offered(ring: Ring, rate: number, warmSeconds: number, seconds: number): Promise<Record<string, number>> {
  const { hosts } = ring
  const warm = setTimeout(warmSeconds * 1_000).then(async () => ({ startMs: nowNs() / 1e6, before: await spent(hosts) }))
  const [{ startMs, before }] = await Promise.all([warm, spread(ring, rate, warmSeconds + seconds)])
  const writtenMs = (name: string): number => Number(name.split(':')[1]) / 1e3
  const after = await spent(hosts)
  const last = new Map<string, { at: number; hosts: number }>()
  for (const arrivals of await Promise.all(hosts.map((host) => host.do('arrivals')))) {
    for (const [name, ns] of arrivals) {
      if (writtenMs(name) < startMs) continue
      const known = last.get(name)
      last.set(name, { at: Math.max(ns, known?.at ?? 0), hosts: (known?.hosts ?? 0) + 1 })
    }
  }
  const delays = [...last].map(([name, { at }]) => at / 1e6 - writtenMs(name))
  const messages = last.size
  const grown = (what: keyof Spent): number => after.reduce((all, one, i) => all + one[what] - (before[i]?.[what] ?? 0), 0)
  return {
    [p50]: quantile(delays, 0.5),
    [p99]: quantile(delays, 0.99),
    [copies]: grown('received') / messages,
    'bytes a message and host': grown('read') / messages / hosts.length,
    [cpu]: (grown('cpuMs') * 1e3) / messages / hosts.length,
    'not seen by all': messages - [...last.values()].filter((one) => one.hosts === hosts.length - 1).length
  }
}

/**
 * At 1,000 messages a second: copies, delay to the last host, bytes. Eight hosts then need most of
 * two cores, so the delay is mostly queueing. That is why the same hosts go on at 250 a second.
 *
 * On a slow machine, a rival may not keep up. That is a result, so it gets a remark, and the row
 * does not fail.
 */
export async function ring(bench: Bench): Promise<Outcome> {
  const rivals = bench.present(networks.slice(1))
  const finished = new Set<SystemName>()
  const { figures, notes } = await bench.interleaved(['ours', ...rivals, least], 'ms', async (system) => {
    if (finished.has(system)) return {}
    if (runOnce.includes(system)) finished.add(system)
    const hosts = await ringOf(bench, system)
    await Promise.all(hosts.map((host) => host.do('listenToNews')))
    const joined = { hosts, written: 0 }
    try {
      // What is measured is no compiler: at this rate V8 optimizes ours for some forty seconds, a
      // third of all CPU in the first ten and a twelfth after twenty.
      const fast = await offered(joined, 1_000, bench.size(30, 3), bench.size(30, 3))
      // An idle round of our pings lets hosts finish the hashing that belongs to the higher rate.
      await setTimeout(bench.size(6_000, 0))
      const slow = await offered(joined, 250, bench.size(2, 1), bench.size(20, 3))
      return { ...fast, [slowP50]: slow[p50] ?? NaN, [slowP99]: slow[p99] ?? NaN }
    } catch (error) {
      if (system === 'ours' || !(error instanceof DeadlineError)) throw error
      finished.add(system)
      bench.remarks.push(`${system} timed out before it had delivered all changes, and was not run again`)
      return {}
    }
  })
  const of = (subject: string, part: string) => figures.get(`${subject}: ${part}`)
  return {
    row: 'ring',
    title: '8 hosts, 16 links, 1,000 and 250 changes/s: to the last host',
    figures: [...figures.values()],
    notes,
    verdicts: [
      ...plain('copies a change of ours', of('ours', copies), atMost(25)),
      ...[p50, p99, slowP50, slowP99, cpu].flatMap((part) => ratio(`${part}: ours / EBT`, of('ours', part), of('EBT', part))),
      ...ratio(`CPU of ours / ${least}`, of('ours', cpu), of(least, cpu))
    ]
  }
}

/** Every host writes `each` as fast as it may, where it had written `before`, until all hold all; says how many were published a second. */
async function flood(hosts: readonly Host[], prefix: string, each: number, before: number): Promise<number> {
  const all = before + each
  const reached = hosts.map((host) => host.do('reach', all * (hosts.length - 1), all * hosts.length))
  const offers = await Promise.all(hosts.map((host, i) => host.do('offer', { count: each, prefix: `${prefix}${i}.`, turn: 100 })))
  const ends = await Promise.all(reached)
  return (each * hosts.length) / ((Math.max(...ends) - Math.min(...offers.map(({ from }) => from))) / 1e9)
}

/**
 * As many as the network takes: published messages a second until every host holds all. Each system has so many to take that it is busy for some
 * five seconds, and is as warm as half of that makes it: in less, compilers are measured.
 */
export async function saturated(bench: Bench): Promise<Outcome> {
  const subjects = bench.present(networks)
  const count = bench.size(320_000, 8_000)
  const fewer: Partial<Record<SystemName, number>> = { 'scuttlebutt': 0.1, 'EBT': 0.05, 'gossipsub unsigned': 0.02 }
  const { figures, notes } = await bench.interleaved(subjects, 'published/s', async (system) => {
    const hosts = await ringOf(bench, system)
    const each = Math.floor((count * (fewer[system] ?? 1)) / hosts.length)
    const warm = Math.floor(each / 2)
    await flood(hosts, 'warm', warm, 0)
    return flood(hosts, '', each, warm)
  })
  return {
    row: 'saturated',
    title: '8 hosts, 16 links, saturated',
    figures: [...figures.values()],
    notes,
    verdicts: ratio('ours / scuttlebutt, the flooding rival', figures.get('ours'), figures.get('scuttlebutt'), {
      sense: '>=',
      at: 10
    })
  }
}
