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

/** How many single changes are timed, and the pause before each. */
const [singleChangesCount, quietMs] = [9, 1_000]

async function siteOf(bench: Bench, system: string): Promise<Site> {
  const server = await bench.fork<SiteDeeds>('site', 'site', system)
  return { server, visitors: await bench.fork<VisitorDeeds>('visitors', 'visitors', system, String(await server.do('port'))) }
}

/** Visits that each add one. Bytes are those of both directions, with the HTTP upgrade. */
export async function visits(bench: Bench): Promise<Outcome> {
  const { figures, notes } = await bench.interleaved(bench.present(['ours', 'socket.io', 'yjs']), '', async (system) => {
    // Each visit makes the document of yjs larger, so fewer visits favour it.
    const count = bench.size(2_000, 400) / (system === 'yjs' ? 10 : 1)
    const site = await siteOf(bench, system)
    await visit(site, count)
    return visit(site, count)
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
      ])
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

const [share, fresh] = ['% of a core', 'seconds between two values']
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
    return { ...await constantChange(bench, site, most), ...await singleChanges(site, most) }
  })
  const of = (system: string, what: string) => figures.get(`${system}: ${partOf(most, what)}`)
  const last = (what: string, at: number) => plain(partOf(most, what), of('ours', what), atMost(at))
  const toRival = (what: string) => ratio(`${what}: ours / socket.io`, of('ours', what), of('socket.io', what), atMost(1.1))
  return {
    row: 'watchers',
    title: 'clients that watch a counter which changes 100 times a second, or once',
    figures: [...figures.values()],
    notes,
    verdicts: [...last(share, 60), ...last(fresh, 1), ...toRival(reach), ...toRival(reachCpu)]
  }
}

/** Changes the counter 100 times a second. */
async function constantChange(bench: Bench, { server, visitors }: Site, count: number): Promise<Record<string, number>> {
  await visitors.do('watch', count)
  // These changes warm both processes up.
  await server.do('change', 100, bench.size(8, 1))
  // That is long enough for several rounds and heartbeats.
  const seconds = bench.size(10, 3)
  const [before, updates] = [await server.do('spent'), await visitors.do('updates')]
  await server.do('change', 100, seconds)
  return {
    [partOf(count, share)]: ((await server.do('spent')).cpuMs - before.cpuMs) / seconds / 10,
    [partOf(count, fresh)]: seconds * count / (await visitors.do('updates') - updates)
  }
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
