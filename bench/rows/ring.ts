/**
 * Eight hosts, a ring and a chord from each to the third after it: 16 links. Each message is a change of a name of its own, which says
 * when it was written; every other host notes when it came.
 */
import type { Bench } from '../bench.js'
import { atMost, plain, quantile, ratio, type Outcome } from '../figures.js'
import { DeadlineError, type Host } from '../host.js'
import type { SystemName } from '../systems.js'

const [size, chord] = [8, 3]
const networks: SystemName[] = ['ours', 'scuttlebutt', 'EBT', 'gossipsub unsigned']

/** No rival: it promises nothing. It says what copies cost on this machine. */
const least = 'the least a flood does'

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

/** Every host writes `each` at that rate, where it had written `before`, until all hold all. */
async function spread(hosts: readonly Host[], rate: number, prefix: string, each: number, before: number): Promise<void> {
  const all = before + each
  const reached = hosts.map((host) => host.do('reach', all * (hosts.length - 1), all * hosts.length))
  await Promise.all(
    hosts.map((host, i) => host.do('offer', { count: each, prefix: `${prefix}${i}.`, rate: rate / hosts.length, timed: true }))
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

async function offered(
  hosts: readonly Host[],
  rate: number,
  seconds: number,
  warmSeconds: number
): Promise<Record<string, number>> {
  const [warm, each] = [warmSeconds, seconds].map((span) => Math.floor((rate * span) / hosts.length)) as [number, number]
  await Promise.all(hosts.map((host) => host.do('listenToNews')))
  // What is measured is no compiler: at this rate V8 optimizes ours for some forty seconds, a third of all CPU in the first ten and a twelfth after twenty.
  await spread(hosts, rate, 'warm', warm, 0)
  await Promise.all(hosts.map((host) => host.do('arrivals')))
  const before = await spent(hosts)
  await spread(hosts, rate, '', each, warm)
  const after = await spent(hosts)
  const last = new Map<string, { at: number; hosts: number }>()
  for (const arrivals of await Promise.all(hosts.map((host) => host.do('arrivals')))) {
    for (const [name, ns] of arrivals) {
      const known = last.get(name)
      last.set(name, { at: Math.max(ns, known?.at ?? 0), hosts: (known?.hosts ?? 0) + 1 })
    }
  }
  const delays = [...last].map(([name, { at }]) => at / 1e6 - Number(name.split(':')[1]) / 1e3)
  const grown = (what: keyof Spent): number => after.reduce((all, one, i) => all + one[what] - (before[i]?.[what] ?? 0), 0)
  const messages = each * hosts.length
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
 * At 1,000 messages a second: copies, delay to the last host, bytes. On a slow machine, a rival may
 * not keep up with that rate. That is a result, so it gets a remark, and the row does not fail.
 */
export async function ring(bench: Bench): Promise<Outcome> {
  const rivals = bench.present(networks.slice(1))
  const [seconds, warmSeconds] = [bench.size(10, 3), bench.size(30, 3)]
  const tooSlow = new Set<SystemName>()
  const { figures, notes } = await bench.interleaved(['ours', ...rivals, least], 'ms', async (system) => {
    if (tooSlow.has(system)) return {}
    const hosts = await ringOf(bench, system)
    try {
      return await offered(hosts, 1_000, seconds, warmSeconds)
    } catch (error) {
      if (system === 'ours' || !(error instanceof DeadlineError)) throw error
      tooSlow.add(system)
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
      ...[p50, p99, cpu].flatMap((part) => ratio(`${part}: ours / EBT`, of('ours', part), of('EBT', part))),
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
