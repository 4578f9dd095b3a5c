/**
 * Writes the README's wins and losses. Each ratio divides two figures of docs/reference/benchmarks.md.
 */
import { plannedOf } from './planning.js'
import type { Result } from './results.js'
import { ratioOf, ratioText } from './rounded.js'

/** `row` and `ours` name a line of the benchmark page, and `rivals` some of its other products. */
type Claim = {
  what: string
  row: string
  ours: string
  rivals: string[]
  as: 'as many as' | 'as long as with' | 'as much CPU as'
}

const claims: readonly Claim[] = [
  {
    what: 'Changes a second from one host to another, over TCP',
    row: 'store',
    ours: 'ours',
    rivals: ['Yjs', 'Loro', 'scuttlebutt', 'TinyBase'],
    as: 'as many as'
  },
  {
    what: 'Writes a second, when eight hosts all write at full speed',
    row: 'saturated',
    ours: 'ours',
    rivals: ['epidemic-broadcast-trees', 'scuttlebutt'],
    as: 'as many as'
  },
  {
    what: 'Delivering a single change',
    row: 'latency',
    ours: 'ours: p50, µs',
    rivals: ['epidemic-broadcast-trees'],
    as: 'as long as with'
  },
  {
    what: 'Starting with 30,000 signed items',
    row: 'social',
    ours: 'ours at 30,000: a start, ms',
    rivals: ['ssb-db2'],
    as: 'as much CPU as'
  },
  {
    what: 'Showing the first hashtag after that start',
    row: 'social',
    ours: 'ours at 30,000: the first hashtag, ms',
    rivals: ['ssb-db2'],
    as: 'as much CPU as'
  },
  {
    what: 'Opening a list of 300,000 records',
    row: 'records',
    ours: 'ours at 300,000: CPU of the first window, ms',
    rivals: ['TinyBase', 'Yjs'],
    as: 'as much CPU as'
  }
]

/** Returns the wins and the losses as two lists. The ratio decides in which list a rival stands. */
export function headlineOf(results: readonly Result[]): string {
  const listOf = (isWin: boolean): string[] => claims.flatMap((claim) => itemOf(results, claim, isWin))
  return ['pull-gossip is faster at these:', '', ...listOf(true), '', 'It is slower at these:', '', ...listOf(false)].join('\n')
}

function itemOf(results: readonly Result[], { what, row, ours, rivals, as }: Claim, isWin: boolean): string[] {
  const planned = plannedOf(results, row, ours)
  const ratios = rivals.flatMap((rival) => {
    const other = planned?.others.get(rival)
    if (planned === undefined || other === undefined) return []
    const ratio = ratioOf(planned.ours, other)
    const isBetter = as === 'as many as' ? ratio > 1 : ratio < 1
    return isBetter === isWin ? [`${ratioText(ratio)} times ${as} ${rival}`] : []
  })
  return ratios.length === 0 ? [] : [`- ${what}: ${new Intl.ListFormat('en').format(ratios)}.`]
}
