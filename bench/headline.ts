/**
 * Writes the README's wins and losses. Each ratio divides two figures of docs/reference/benchmarks.md.
 */
import { plannedOf } from './planning.js'
import type { Result } from './results.js'
import { ratioOf, ratioText, standingOf, type Standing } from './rounded.js'

/** `row` and `ours` name lines of the benchmark page, and `rivals` some of their other products. */
type Claim = {
  what: string
  row: string
  /** Several lines give a range of ratios. */
  ours: string[]
  rivals: string[]
  as: 'as many as' | 'as long as with' | 'as much CPU as' | 'as much traffic as'
}

const claims: readonly Claim[] = [
  {
    what: 'Changes a second from one host to another, over TCP',
    row: 'store',
    ours: ['ours'],
    rivals: ['Yjs', 'Loro', 'scuttlebutt', 'TinyBase'],
    as: 'as many as'
  },
  {
    what: 'Writes a second, when eight hosts all write at full speed',
    row: 'saturated',
    ours: ['ours'],
    rivals: ['epidemic-broadcast-trees', 'scuttlebutt'],
    as: 'as many as'
  },
  {
    what: 'Delivering a single change',
    row: 'latency',
    ours: ['ours: p50, µs', 'ours: p50 of rare changes, µs'],
    rivals: ['epidemic-broadcast-trees'],
    as: 'as long as with'
  },
  {
    what: 'Reaching all of eight hosts at 1,000 writes a second, for the slowest 1 % of writes',
    row: 'ring',
    ours: ['ours: p99, ms'],
    rivals: ['epidemic-broadcast-trees'],
    as: 'as long as with'
  },
  {
    what: 'Reconnecting after one of 3,000 writers has written',
    row: 'reconnect',
    ours: ['ours: 3,000 writers, 1 changed, both ways'],
    rivals: ['Yjs', 'epidemic-broadcast-trees'],
    as: 'as much traffic as'
  },
  {
    what: "A hub's write that 1,000 peers confirm",
    row: 'hub',
    ours: ['ours: a write that all confirm, cold', 'ours: a write that all confirm, warm'],
    rivals: ['Socket.IO'],
    as: 'as much CPU as'
  },
  {
    what: 'Keeping 1,000 idle peers connected',
    row: 'peers',
    ours: ['ours'],
    rivals: ['Redis', 'NATS'],
    as: 'as much CPU as'
  },
  {
    what: "A page's first sync of 30,000 encrypted messages",
    row: 'join',
    ours: ['a group: join'],
    rivals: ['Yjs without encryption'],
    as: 'as much CPU as'
  },
  {
    what: 'Starting with 30,000 signed items',
    row: 'social',
    ours: ['ours at 30,000: a start, ms'],
    rivals: ['ssb-db2'],
    as: 'as much CPU as'
  },
  {
    what: 'Showing the first hashtag after that start',
    row: 'social',
    ours: ['ours at 30,000: the first hashtag, ms'],
    rivals: ['ssb-db2'],
    as: 'as much CPU as'
  },
  {
    what: 'Indexing replies and hashtags in the background after that start',
    row: 'social',
    ours: ['ours at 30,000: background work for threads, ms', 'ours at 30,000: background work for hashtags, ms'],
    rivals: ['ssb-db2'],
    as: 'as much CPU as'
  },
  {
    what: 'Opening a list of 300,000 records',
    row: 'records',
    ours: ['ours at 300,000: CPU of the first window, ms'],
    rivals: ['TinyBase', 'Yjs'],
    as: 'as much CPU as'
  }
]

/** Returns the wins and the losses as two lists. Ties, and figures that were not measured, are left out. */
export function headlineOf(results: readonly Result[]): string {
  const listOf = (standing: Standing): string => claims.flatMap((claim) => itemOf(results, claim, standing)).join('\n')
  return ['pull-gossip does better at these:', listOf('better than'), 'It does worse at these:', listOf('worse than')].join(
    '\n\n'
  )
}

function itemOf(results: readonly Result[], claim: Claim, standing: Standing): string[] {
  const phrases = claim.rivals.flatMap((rival) => {
    const ratios = ratiosTo(rival, results, claim, standing)
    if (ratios.length === 0) return []
    const ends = new Set([Math.min(...ratios), Math.max(...ratios)].map(ratioText))
    return [`${[...ends].join(' to ')} times ${claim.as} ${rival}`]
  })
  return phrases.length === 0 ? [] : [`- ${claim.what}: ${new Intl.ListFormat('en').format(phrases)}.`]
}

function ratiosTo(rival: string, results: readonly Result[], { row, ours, as }: Claim, standing: Standing): number[] {
  return ours.flatMap((subject) => {
    const planned = plannedOf(results, row, subject)
    const other = planned?.others.get(rival)
    if (planned === undefined || other === undefined) return []
    return standingOf(planned.ours, other, as === 'as many as') === standing ? [ratioOf(planned.ours, other)] : []
  })
}
