/**
 * Measures three users whose data lasts: on day 1, on day 365, and after a renewal. The three stages
 * take turns in one process, and a ratio is the median of its turns.
 */
import type { Bench } from '../bench.js'
import { atMost, median, plain, type Outcome } from '../figures.js'
import type { Deeds, Stage, UserName } from '../processes/year.js'

type Costs = Record<string, number>

const users: UserName[] = ['counters', 'set', 'deletions']
const stages: Stage[] = ['day 1', 'day 365', 'renewed']

const cellsAt = (stage: Stage): string => `cells a live name, ${stage}`
const ratioOf = (what: string, stage: Stage): string => `${what}, ${stage} / day 1`

/** Returns the medians of each stage's costs, and of their ratios. One more turn comes first, to warm up. */
async function byTurns(turns: number, costsAt: (stage: Stage) => Promise<Costs>): Promise<Costs> {
  const samples = new Map<string, number[]>()
  const add = (title: string, value: number): unknown => samples.set(title, [...samples.get(title) ?? [], value])
  for (let turn = 0; turn <= turns; turn += 1) {
    const [costs, first] = [{} as Record<Stage, Costs>, turn % stages.length]
    for (const stage of [...stages.slice(first), ...stages.slice(0, first)]) costs[stage] = await costsAt(stage)
    if (turn === 0) continue
    for (const [what, firstUs] of Object.entries(costs['day 1'])) {
      for (const stage of stages) add(`${what}, ${stage}, µs`, costs[stage][what] ?? NaN)
      for (const stage of stages.slice(1)) add(ratioOf(what, stage), (costs[stage][what] ?? NaN) / firstUs)
    }
  }
  return Object.fromEntries([...samples].map(([title, values]) => [title, median(values)]))
}

async function measure(bench: Bench, user: UserName): Promise<Record<string, number>> {
  const host = await bench.fork<Deeds>('year', user, user)
  await host.do('play', 'day 1', 0)
  for (let day = 0; day < bench.size(365, 30); day += 1) await host.do('play', 'day 365', day)
  await host.do('renew')
  const cells: Record<string, number> = {}
  for (const stage of stages) cells[cellsAt(stage)] = await host.do('cellsPerName', stage)
  const joins = await byTurns(3, (stage) => host.do('join', stage))
  return { ...cells, ...joins, ...await byTurns(15, (stage) => host.do('call', stage)) }
}

export async function year(bench: Bench): Promise<Outcome> {
  const { figures, notes } = await bench.interleaved(users, '', (user) => measure(bench, user))
  const calls = ['a call', 'a call, sent singly', 'a first call on a name']
  const aims = [...calls.map((what) => ratioOf(what, 'day 365')), cellsAt('renewed')]
  const titles = users.flatMap((user) => aims.map((aim) => `${user}: ${aim}`))
  const verdicts = titles.flatMap((title) => plain(title, figures.get(title), atMost(2)))
  return { row: 'year', title: 'lasting data after a year', figures: [...figures.values()], verdicts, notes }
}
