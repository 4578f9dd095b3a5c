/**
 * Measures long lists of records under a window of 50 rows, and under views, beside TinyBase's mergeable store and Yjs.
 */
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, type Outcome } from '../figures.js'
import type { Deeds, System, ThreadSystem } from '../processes/records.js'

const open = 'CPU of the first window, ms'
const edit = 'CPU of an edit, µs'
const longest = 'longest turn, ms'
const memory = 'heap, bytes a row'
const index = 'CPU of the first views, ms'
const insert = 'CPU of an insert under views, µs'
const indexMemory = 'heap of the index, bytes a row'

async function measure(bench: Bench, system: System, size: number): Promise<Record<string, number>> {
  const host = await bench.fork<Deeds>('records', 'alpha')
  host.deadlineMs = 300_000
  const { openMs, editUs, turnMs, rowBytes } = await host.do('measure', system, size)
  return { [open]: openMs, [edit]: editUs, [longest]: turnMs, [memory]: rowBytes }
}

type Part = Pick<Outcome, 'figures' | 'notes' | 'verdicts'>

async function views(bench: Bench, size: number, hasTinyBase: boolean): Promise<Part> {
  const ours: ThreadSystem[] = ['our views']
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

export async function records(bench: Bench): Promise<Outcome> {
  const size = bench.size(30_000, 3_000)
  const rivals = (['TinyBase', 'yjs'] as const).filter((rival) => bench.canRun(rival, rival.toLowerCase()))
  const { figures, notes } = await bench.interleaved(['ours', ...rivals], '', (system) => measure(bench, system, size))
  const viewed = await views(bench, size, rivals.includes('TinyBase'))
  return {
    row: 'records',
    title: 'long lists of records',
    figures: [...figures.values(), ...viewed.figures],
    notes: [...notes, ...viewed.notes],
    verdicts: [...plain(`ours: ${longest}`, figures.get(`ours: ${longest}`), atMost(50)), ...viewed.verdicts]
  }
}
