/**
 * Measures a site with one live counter: what a visit costs its server, and what watching clients cost.
 */
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atLeast, atMost, median, plain, ratio, type Outcome } from '../figures.js'
import type { Host } from '../host.js'
import type { Deeds as SiteDeeds } from '../processes/site.js'
import type { Deeds as VisitorDeeds } from '../processes/visitors.js'

type Site = { server: Host<SiteDeeds>; visitors: Host<VisitorDeeds> }

const [rate, cpu, bytes] = ['visits/s', 'server CPU a visit, ms', 'bytes a visit']

const waitSecondsMax = 20

/** How many single changes are timed, and the pause before each. */
const [singleChangesCount, quietMs] = [9, 1_000]

async function siteOf(bench: Bench, system: string): Promise<Site> {
  const server = await bench.fork<SiteDeeds>('site', 'site', system)
  return { server, visitors: await bench.fork<VisitorDeeds>('visitors', 'visitors', system, String(await server.do('port'))) }
}

/** Visits that each add one. Bytes are those of both directions, with the HTTP upgrade. */
export async function visits(bench: Bench): Promise<Outcome> {
  const earlier = bench.size(100_000, 5_000)
  const later = `after ${earlier.toLocaleString('en')} visits, `
  const { figures, notes } = await bench.interleaved(bench.present(['ours', 'socket.io', 'yjs']), '', async (system) => {
    // Each visit makes the document of yjs larger, so fewer visits favour it.
    const count = bench.size(2_000, 400) / (system === 'yjs' ? 10 : 1)
    const site = await siteOf(bench, system)
    await visit(site, count)
    const first = await visit(site, count)
    if (system !== 'ours') return first
    for (let part = 0; part < 5; part += 1) await site.server.do('fill', earlier / 5)
    const last = await visit(site, count)
    return { ...first, ...Object.fromEntries(Object.entries(last).map(([part, value]) => [later + part, value])) }
  })
  const of = (system: string, part: string) => figures.get(`${system}: ${part}`)
  return {
    row: 'visits',
    title: 'visits of pages that read a counter and add one',
    figures: [...figures.values()],
    notes,
    verdicts: [
      ...['socket.io', 'yjs'].flatMap((rival) => [
        ...ratio(`${rate}: ours / ${rival}`, of('ours', rate), of(rival, rate), atLeast(1)),
        ...ratio(`${bytes}: ours / ${rival}`, of('ours', bytes), of(rival, bytes), atMost(1))
      ]),
      ...plain(later + cpu, of('ours', later + cpu), atMost(2)),
      ...plain(later + bytes, of('ours', later + bytes), atMost(1_000)),
      ...ratio(`${later}CPU / that of the first visits`, of('ours', later + cpu), of('ours', cpu), atMost(1.25))
    ]
  }
}

async function visit({ server, visitors }: Site, count: number): Promise<Record<string, number>> {
  const [votes, before, startedAt] = [await server.do('count'), await server.do('spent'), performance.now()]
  await visitors.do('visit', count)
  const [seconds, after] = [(performance.now() - startedAt) / 1_000, await server.do('spent')]
  const counted = await server.do('count') - votes
  if (counted !== count) throw new Error(`${counted} of ${count} visits were counted`)
  return { [rate]: count / seconds, [cpu]: (after.cpuMs - before.cpuMs) / count, [bytes]: (after.bytes - before.bytes) / count }
}

const [share, fresh, wait] = ['% of a core', 'seconds between two values', 'seconds for a new visit']
const [reach, reachCpu] = ['ms until the last has one change', 'server CPU of one change, ms']

const partOf = (count: number, what: string): string => `${count.toLocaleString('en')} clients, ${what}`

/** Clients that watch a counter: under constant change, and then for single changes beside Socket.IO. */
export async function watchers(bench: Bench): Promise<Outcome> {
  const most = bench.size(10_000, 1_600)
  const { figures, notes } = await bench.interleaved(bench.present(['ours', 'socket.io']), '', async (system) => {
    const site = await siteOf(bench, system)
    if (system !== 'ours') {
      await site.visitors.do('watch', most)
      return singleChanges(site, most)
    }
    const measured = { ...await constantChange(bench, site, most), ...await singleChanges(site, most) }
    return { ...measured, [partOf(most, wait)]: await lateVisit(bench, site.server) }
  })
  const of = (system: string, what: string) => figures.get(`${system}: ${partOf(most, what)}`)
  const last = (what: string, at: number) => plain(partOf(most, what), of('ours', what), atMost(at))
  const toRival = (what: string) => ratio(`${what}: ours / socket.io`, of('ours', what), of('socket.io', what), atMost(1.1))
  return {
    row: 'watchers',
    title: 'clients that watch a counter which changes 100 times a second, or once',
    figures: [...figures.values()],
    notes,
    verdicts: [...last(share, 60), ...last(fresh, 1), ...last(wait, 1), ...toRival(reach), ...toRival(reachCpu)]
  }
}

/** Changes the counter 100 times a second, while the number of clients doubles four times. */
async function constantChange(bench: Bench, { server, visitors }: Site, most: number): Promise<Record<string, number>> {
  const measured: Record<string, number> = {}
  let connected = 0
  for (const count of [16, 8, 4, 2, 1].map((part) => most / part)) {
    await visitors.do('watch', count - connected)
    connected = count
    // The last step is long enough for several rounds and heartbeats.
    const seconds = count === most ? bench.size(10, 3) : 2
    const [before, updates] = [await server.do('spent'), await visitors.do('updates')]
    await server.do('change', 100, seconds)
    measured[partOf(count, share)] = ((await server.do('spent')).cpuMs - before.cpuMs) / seconds / 10
    measured[partOf(count, fresh)] = seconds * count / (await visitors.do('updates') - updates)
  }
  return measured
}

/** The medians of some changes, each at an idle server. */
async function singleChanges({ server, visitors }: Site, count: number): Promise<Record<string, number>> {
  const [spansMs, costsMs]: [number[], number[]] = [[], []]
  // Earlier changes may still be on their way.
  await setTimeout(2 * quietMs)
  for (let i = 0; i < singleChangesCount; i += 1) {
    await setTimeout(quietMs)
    const [updates, beforeMs, startedAt] = [await visitors.do('updates'), await server.do('cpuMs'), performance.now()]
    await Promise.all([visitors.do('reach', updates + count), server.do('add')])
    spansMs.push(performance.now() - startedAt)
    costsMs.push(await server.do('cpuMs') - beforeMs)
  }
  return { [partOf(count, reach)]: median(spansMs), [partOf(count, reachCpu)]: median(costsMs) }
}

/** The seconds of one visit while the counter changes, but at most `waitSecondsMax`. */
async function lateVisit(bench: Bench, server: Host<SiteDeeds>): Promise<number> {
  // The process of the watchers is busy, so the visitor gets its own.
  const visitor = await bench.fork<VisitorDeeds>('visitors', 'visitor', 'ours', String(await server.do('port')))
  const changed = server.do('change', 100, waitSecondsMax + 1)
  await setTimeout(1_000)
  const startedAt = performance.now()
  await Promise.race([visitor.do('visit', 1), changed])
  return (performance.now() - startedAt) / 1_000
}
