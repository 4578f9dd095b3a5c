/**
 * The longest turn of a web server's event loop, while its store with a million names does long work.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Bench } from '../bench.js'
import { atMost, plain, type Outcome } from '../figures.js'
import type { Host } from '../host.js'
import type { Deeds } from '../processes/paused.js'

type Site = Host<Deeds>

const turnMsMax = 50
const setSize = 40_000
const fullSetSize = 99_000

export async function pauses(bench: Bench): Promise<Outcome> {
  const count = bench.size(1_000_000, 200_000)
  const { figures, notes } = await bench.interleaved(['ours'], 'ms', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'pull-gossip-bench-'))
    const sites: Site[] = []
    const start = async (sort: 'plain' | 'signed', name: string): Promise<Site> => {
      const site = await bench.fork<Deeds>('paused', name, join(folder, name), sort)
      sites.push(site)
      return site
    }
    try {
      const turns = await measure(await start('plain', 'alpha'), await start('plain', 'beta'), count)
      await Promise.all(sites.map((site) => site.end()))
      const [ann, bob] = [await start('signed', 'ann'), await start('signed', 'bob')]
      await ann.do('count', 'vote/', count / 10)
      return { ...turns, 'signed catch-up': await longestTurn([ann, bob], () => firstSync(ann, bob)) }
    } finally {
      await Promise.all(sites.map((site) => site.end()))
      rmSync(folder, { recursive: true })
    }
  })
  return {
    row: 'pauses',
    title: `the longest turn of a web server with ${count.toLocaleString('en')} names`,
    figures: [...figures.values()],
    notes,
    verdicts: [...figures].flatMap(([key, figure]) => plain(`${key.slice('ours: '.length)}, ms`, figure, atMost(turnMsMax)))
  }
}

/** Plays each event, and returns its longest turn at either host. */
async function measure(alpha: Site, beta: Site, count: number): Promise<Record<string, number>> {
  const turns: Record<string, number> = {}
  const during = async (event: string, play: () => Promise<unknown>): Promise<void> => {
    turns[event] = await longestTurn([alpha, beta], play)
  }
  await alpha.do('count', 'customer/', count * 0.9)
  await alpha.do('count', 'former/', count * 0.1)
  await alpha.do('sessions', count / 100)
  const cells = await alpha.do('cells')
  await during('first sync', () => firstSync(alpha, beta))
  await during('audit', () => beta.do('lose', 'customer/7'))
  await during('rewrite', () => beta.do('compact'))
  await during('query', () => beta.do('query', 'customer/'))
  await during('large set', async () => {
    await alpha.do('fillSet', 'online', setSize)
    for (let from = 0; from < 1.5 * setSize; from += 10_000) await alpha.do('turnOver', setSize, from, 10_000)
  })
  await during('sweep', async () => {
    await alpha.do('expireSet')
    await alpha.do('count', 'visit/', count / 20, 3_000)
    await Promise.all([alpha, beta].map((site) => site.do('hold', 0, cells)))
  })
  await during('deleted set', async () => {
    await alpha.do('fillSet', 'visitors', fullSetSize)
    await alpha.do('deleteAll', 'visitors')
    await Promise.all([alpha, beta].map((site) => site.do('hold', 0, cells + 2)))
  })
  await during('deleteAll', () => alpha.do('deleteAll', 'former/'))
  return turns
}

async function firstSync(full: Site, empty: Site): Promise<void> {
  const cells = await full.do('cells')
  await empty.do('connect', (await full.do('addresses')).node)
  await empty.do('hold', cells, cells)
}

/** The web servers answer requests meanwhile. */
async function longestTurn(sites: readonly Site[], play: () => Promise<unknown>): Promise<number> {
  const longest = (): Promise<number[]> => Promise.all(sites.map((site) => site.do('longest')))
  const addresses = await Promise.all(sites.map((site) => site.do('addresses')))
  const over = new AbortController()
  const visit = async (url: string): Promise<void> => {
    for (; !over.signal.aborted; await setTimeout(20)) await (await fetch(url)).text()
  }
  await longest()
  await Promise.all([play().finally(() => over.abort()), ...addresses.map(({ web }) => visit(web))])
  return Math.max(...await longest())
}
