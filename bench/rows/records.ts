/**
 * Measures long lists of records under a window of 50 rows, beside TinyBase's mergeable store and Yjs.
 */
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, verdict, type Figure, type Outcome } from '../figures.js'
import type { Deeds, System } from '../processes/records.js'
import { gzippedBytes, pages } from './size.js'

const open = 'CPU of the first window, ms'
const edit = 'CPU of an edit, µs'
const longest = 'longest turn, ms'
const memory = 'heap, bytes a row'

type Case = { system: System; size: number }

function titleOf({ system, size }: Case): string {
  return `${system} at ${size.toLocaleString('en')}`
}

async function measure(bench: Bench, { system, size }: Case): Promise<Record<string, number>> {
  const host = await bench.fork<Deeds>('records', 'alpha')
  host.deadlineMs = 300_000
  const { openMs, editUs, turnMs, rowBytes } = await host.do('measure', system, size)
  return { [open]: openMs, [edit]: editUs, [longest]: turnMs, [memory]: rowBytes }
}

async function addedBytes(): Promise<number> {
  const page = pages['ours, groups']
  const more = "import { records } from '../dist/esm/lib/records/index.js'; globalThis.kept.push(records)"
  return await gzippedBytes(`${page}; ${more}`) - await gzippedBytes(page)
}

export async function records(bench: Bench): Promise<Outcome> {
  const small: Case = { system: 'ours', size: bench.size(30_000, 3_000) }
  const large: Case = { system: 'ours', size: 10 * small.size }
  const timeline: Case = { ...small, system: 'our timeline' }
  const rivals = (['TinyBase', 'yjs'] as const).filter((rival) => bench.canRun(rival, rival.toLowerCase()))
  const all = [small, large, timeline, ...rivals.flatMap((system) => [{ ...small, system }, { ...large, system }])]
  const cases = new Map(all.map((one) => [titleOf(one), one]))
  const { figures, notes } = await bench.interleaved([...cases.keys()], '', (title) => measure(bench, cases.get(title) as Case))
  const figureOf = (one: Case, part: string): Figure | undefined => figures.get(`${titleOf(one)}: ${part}`)
  const besideRivals = rivals.flatMap((system) => [edit, open, memory].flatMap((part) => (
    ratio(`${part.split(',')[0]}: ${titleOf(large)} / ${system}`, figureOf(large, part), figureOf({ ...large, system }, part))
  )))
  return {
    row: 'records',
    title: 'long lists of records',
    figures: [...figures.values()],
    notes,
    verdicts: [
      ...ratio(`an edit: ${titleOf(large)} / ${titleOf(small)}`, figureOf(large, edit), figureOf(small, edit), atMost(2)),
      ...ratio('the first window: a timeline / one list', figureOf(timeline, open), figureOf(small, open), atMost(2)),
      ...[small, large, timeline].flatMap((one) => plain(`${titleOf(one)}: ${longest}`, figureOf(one, longest), atMost(50))),
      verdict('added to a page with groups, bytes gzipped', [await addedBytes()], atMost(6_000)),
      ...besideRivals
    ]
  }
}
