/**
 * Measures queries among 100,000 and 1,000,000 counters, beside Redis with the structures that its
 * users would choose: a hash for a room, and sorted sets for a top ten and for an order of names.
 */
import type { Bench } from '../bench.js'
import { atMost, median, plain, ratio, type Figure, type Outcome } from '../figures.js'
import type { Deeds } from '../processes/query.js'

const [read, write, added] = ['20 names by prefix, p50, µs', 'CPU of a ranked write, µs', 'a ranked write / a plain one']
const [longest, memory] = ['longest turn of the first queries, ms', 'index, bytes a name']

/** Plain and ranked writes take this many turns, of `writes` each. */
const [turns, writes] = [11, 10_000]

async function measure(bench: Bench, system: string, size: number): Promise<Record<string, number>> {
  const redis = system === 'Redis' ? await bench.server('Redis') : null
  const host = await bench.fork<Deeds>('query', 'alpha', system, String(redis?.port ?? 0))
  const cpuMs = async (): Promise<number> => await host.do('cpuMs') + (redis?.cpuMs() ?? 0)
  await host.do('fill', size)
  const readUs = await host.do('readRooms', 3_000)
  const rankMs = await host.do('first', 'rank')
  const costs: [plainUs: number, rankedUs: number][] = []
  for (let i = 0; i < turns; i += 1) {
    const costOf = async (isRanked: boolean): Promise<number> => {
      const beforeMs = await cpuMs()
      await host.do('add', i * writes, writes, isRanked)
      return (await cpuMs() - beforeMs) * 1_000 / writes
    }
    costs.push([await costOf(false), await costOf(true)])
  }
  const bytes = await host.do('bytes')
  const indexMs = await host.do('first', 'index')
  return {
    [read]: readUs,
    [write]: median(costs.map(([, rankedUs]) => rankedUs)),
    [added]: median(costs.map(([plainUs, rankedUs]) => rankedUs / plainUs)),
    [longest]: Math.max(rankMs, indexMs),
    [memory]: (await host.do('bytes') - bytes) / size
  }
}

export async function query(bench: Bench): Promise<Outcome> {
  const sizes = [100_000, 1_000_000].slice(0, bench.size(2, 1))
  const subjectOf = (system: string, size: number): string => `${system} at ${size.toLocaleString('en')}`
  const cases = new Map(
    sizes.flatMap((size) => bench.present(['ours', 'Redis']).map((system) => [subjectOf(system, size), { system, size }]))
  )
  const { figures, notes } = await bench.interleaved([...cases.keys()], '', (subject) => {
    const { system, size } = cases.get(subject) as { system: string; size: number }
    return measure(bench, system, size)
  })
  const figureOf = (system: string, size: number, part: string): Figure | undefined =>
    figures.get(`${subjectOf(system, size)}: ${part}`)
  const verdicts = sizes.flatMap((size) => {
    const titleOf = (part: string): string => `${part.split(',')[0]} at ${size.toLocaleString('en')}`
    return [
      ...[read, write, memory].flatMap((part) => (
        ratio(`${titleOf(part)}: ours / Redis`, figureOf('ours', size, part), figureOf('Redis', size, part), atMost(1))
      )),
      ...plain(titleOf(added), figureOf('ours', size, added), atMost(1.2)),
      ...plain(`${titleOf(longest)}, ms`, figureOf('ours', size, longest), atMost(50))
    ]
  })
  const growth = ratio(
    '20 names by prefix: 1,000,000 / 100,000',
    figureOf('ours', 1_000_000, read),
    figureOf('ours', 100_000, read),
    atMost(1.3)
  )
  return {
    row: 'query',
    title: 'queries among many counters',
    figures: [...figures.values()],
    notes,
    verdicts: [...verdicts, ...growth]
  }
}
