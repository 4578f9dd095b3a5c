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
const rivals: SystemName[] = ['scuttlebutt', 'EBT']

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

/** The hosts together write at that rate for so long. Resolves when all hosts hold all changes. */
async function spread(hosts: readonly Host[], rate: number, seconds: number): Promise<void> {
  const each = Math.floor((rate * seconds) / hosts.length)
  for (const host of hosts) host.deadlineMs = (seconds + 50) * 1_000
  const reached = hosts.map((host) => host.do('reach', each * (hosts.length - 1), each * hosts.length))
  await Promise.all(
    hosts.map((host, i) => host.do('offer', { count: each, prefix: `${i}.`, rate: rate / hosts.length, timed: true }))
  )
  await Promise.all(reached)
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

/**
 * Writes at a rate, first to warm up and then to measure. There is no break between the two,
 * because a ping during a break makes our hosts hash all that the warm-up has written.
 */
async function offered(
  hosts: readonly Host[],
  rate: number,
  warmSeconds: number,
  seconds: number
): Promise<Record<string, number>> {
  const warm = setTimeout(warmSeconds * 1_000).then(async () => ({ startMs: nowNs() / 1e6, before: await spent(hosts) }))
  const [{ startMs, before }] = await Promise.all([warm, spread(hosts, rate, warmSeconds + seconds)])
  const writtenMs = (name: string): number => Number(name.split(':')[1]) / 1e3
  const after = await spent(hosts)
  const last = new Map<string, number>()
  for (const arrivals of await Promise.all(hosts.map((host) => host.do('arrivals')))) {
    for (const [name, ns] of arrivals) {
      if (writtenMs(name) < startMs) continue
      last.set(name, Math.max(ns, last.get(name) ?? 0))
    }
  }
  const delays = [...last].map(([name, at]) => at / 1e6 - writtenMs(name))
  const messages = last.size
  const grown = (what: keyof Spent): number => after.reduce((all, one, i) => all + one[what] - (before[i]?.[what] ?? 0), 0)
  return {
    [p50]: quantile(delays, 0.5),
    [p99]: quantile(delays, 0.99),
    [copies]: grown('received') / messages,
    'bytes a message and host': grown('read') / messages / hosts.length,
    [cpu]: (grown('cpuMs') * 1e3) / messages / hosts.length
  }
}

/**
 * At 1,000 messages a second: copies, delay to the last host, bytes.
 *
 * On a slow machine, a rival may not keep up. That is a result, so it gets a remark, and the row
 * does not fail.
 */
export async function ring(bench: Bench): Promise<Outcome> {
  const finished = new Set<SystemName>()
  const { figures, notes } = await bench.interleaved(bench.present(['ours', ...rivals]), 'ms', async (system) => {
    if (finished.has(system)) return {}
    const hosts = await ringOf(bench, system)
    await Promise.all(hosts.map((host) => host.do('listenToNews')))
    try {
      // What is measured is no compiler: at this rate V8 optimizes ours for some forty seconds, a
      // third of all CPU in the first ten and a twelfth after twenty.
      return await offered(hosts, 1_000, bench.size(30, 3), bench.size(30, 3))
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
    title: '8 hosts, 16 links, 1,000 changes/s: to the last host',
    figures: [...figures.values()],
    notes,
    verdicts: [
      ...plain('copies a change of ours', of('ours', copies), atMost(25)),
      ...[p50, p99, cpu].flatMap((part) => ratio(`${part}: ours / EBT`, of('ours', part), of('EBT', part)))
    ]
  }
}
