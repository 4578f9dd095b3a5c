/**
 * Measures long lists of records under a window of 50 rows, and under views, beside TinyBase's mergeable store and Yjs.
 */
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, verdict, type Figure, type Outcome } from '../figures.js'
import type { Deeds, System, ThreadSystem } from '../processes/records.js'
import { gzippedBytes, pages } from './size.js'

const open = 'CPU of the first window, ms'
const edit = 'CPU of an edit, µs'
const longest = 'longest turn, ms'
const memory = 'heap, bytes a row'
const index = 'CPU of the first views, ms'
const insert = 'CPU of an insert under views, µs'
const indexMemory = 'heap of the index, bytes a row'
const beside = 'CPU of opening another list, ms'
const tick = 'CPU of ticking 4,000 rows under a subscriber, ms'
const quietTick = 'the same without a subscriber, ms'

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

type Part = Pick<Outcome, 'figures' | 'notes' | 'verdicts'>

async function views(bench: Bench, size: number, hasTinyBase: boolean): Promise<Part> {
  const ours: ThreadSystem[] = ['our views', "our timeline's views"]
  const rival: ThreadSystem = "TinyBase's indexes"
  const { figures, notes } = await bench.interleaved(hasTinyBase ? [...ours, rival] : ours, '', async (system) => {
    const host = await bench.fork<Deeds>('records', 'alpha')
    host.deadlineMs = 300_000
    const { openMs, insertUs, turnMs, rowBytes } = await host.do('measureViews', system, size)
    return { [index]: openMs, [insert]: insertUs, [longest]: turnMs, [indexMemory]: rowBytes }
  })
  const verdicts = ours.flatMap((system) => [
    ...plain(`${system}: ${longest}`, figures.get(`${system}: ${longest}`), atMost(50)),
    ...[index, insert, indexMemory].flatMap((part) => (
      ratio(`${part.split(',')[0]}: ${system} / TinyBase`, figures.get(`${system}: ${part}`), figures.get(`${rival}: ${part}`))
    ))
  ])
  return { figures: [...figures.values()], notes, verdicts }
}

async function otherLists(bench: Bench, size: number): Promise<Part> {
  const titles = ['beside a list', 'beside a timeline']
  const { figures, notes } = await bench.interleaved(titles, '', async (title) => {
    const host = await bench.fork<Deeds>('records', 'alpha')
    host.deadlineMs = 300_000
    const { besideMs, tickMs, quietTickMs } = await host.do('measureLists', size, title === 'beside a timeline')
    return { [beside]: besideMs, [tick]: tickMs, [quietTick]: quietTickMs }
  })
  const verdicts = titles.flatMap((title) => [
    ...plain(`${title}: ${beside}`, figures.get(`${title}: ${beside}`), atMost(20)),
    ...ratio(
      `${title}: ticking all rows with a subscriber / without`,
      figures.get(`${title}: ${tick}`),
      figures.get(`${title}: ${quietTick}`),
      atMost(3)
    )
  ])
  return { figures: [...figures.values()], notes, verdicts }
}

async function addedBytes(): Promise<number> {
  const page = pages['ours, groups']
  const more = "import { records } from '../dist/esm/addons/entries/records.js'; globalThis.kept.push(records)"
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
    ratio(
      `${part.split(',')[0]}: ${titleOf(large)} / ${system}`,
      figureOf(large, part),
      figureOf({ ...large, system }, part),
      system === 'TinyBase' && part === open ? atMost(2) : null
    )
  )))
  const parts = [await views(bench, small.size, rivals.includes('TinyBase')), await otherLists(bench, small.size)]
  return {
    row: 'records',
    title: 'long lists of records',
    figures: [...figures.values(), ...parts.flatMap((part) => part.figures)],
    notes: [...notes, ...parts.flatMap((part) => part.notes)],
    verdicts: [
      ...ratio(`an edit: ${titleOf(large)} / ${titleOf(small)}`, figureOf(large, edit), figureOf(small, edit), atMost(2)),
      ...ratio('the first window: a timeline / one list', figureOf(timeline, open), figureOf(small, open), atMost(2)),
      ...[small, large, timeline].flatMap((one) => plain(`${titleOf(one)}: ${longest}`, figureOf(one, longest), atMost(50))),
      verdict('added to a page with groups, bytes gzipped', [await addedBytes()], atMost(6_000)),
      ...besideRivals,
      ...parts.flatMap((part) => part.verdicts)
    ]
  }
}
