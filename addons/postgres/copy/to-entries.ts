/**
 * Translates the rows of a room's log into the entries of a journal. The journal's first load drops
 * the cells that others supersede.
 */
import { atOnce } from '../../../lib/base/slices.js'
import { offlineReplica } from '../../journal/renew/offline-replicas.js'
import { boxKind } from '../../../lib/protocol/kinds/json-body.js'
import { lastOf, readTimeline, type TimelineJson } from '../../../lib/protocol/lives/timeline.js'
import { SeqSet } from '../../../lib/protocol/log/seq-set.js'
import { buildRaw, type RawCell } from '../raw-entries.js'
import { callsIn, lastCallsIn } from '../rows/calls.js'
import { LineExpiries } from '../rows/expiries.js'
import { fieldsOf, type Claim, type Row } from '../rows/row.js'

/** Returns a journal of `owner` that begins a new life. */
export function entriesOf(rows: readonly Row[], owner: string, life: string): Map<string, string> {
  const entries = buildRaw({ owner, life, cells: cellsOf(rows), timelines: latestTimelines(rows), vector: vectorOf(rows) })
  for (const [identity, isFollowed] of callsIn(rows)) entries.set(`f${identity}`, String(isFollowed))
  for (const [identity, call] of lastCallsIn(rows)) if (call === null) entries.set(`e${identity}`, 'true')
  return entries
}

/** Returns the last line of each cell whose name is not over, unless it is a forgotten box. */
function cellsOf(rows: readonly Row[]): RawCell[] {
  const { lifetimes } = offlineReplica({ host: 'copy', limits: rows.findLast(({ expiry }) => expiry !== undefined)?.expiry })
  const expiries = new LineExpiries(lifetimes)
  atOnce(expiries.fold(rows))
  const cells = new Map<string, RawCell>()
  for (const { runs, forgotten = [] } of rows) {
    for (const { kind, author, seal, lines } of runs) {
      for (const line of lines) {
        const cell = { ...fieldsOf(line), kind, author, seal, end: expiries.endOf(line) }
        const key = JSON.stringify([kind, cell.text, cell.part, author])
        if (!lifetimes.isPast(kind, undefined, cell.end) && cell.seq >= (cells.get(key)?.seq ?? 0)) cells.set(key, cell)
      }
    }
    for (const [author, seq, text, part] of forgotten) {
      const key = JSON.stringify([boxKind, text, part, author])
      if (cells.get(key)?.seq === seq) cells.delete(key)
    }
  }
  return [...cells.values()]
}

/** Returns for each author the timeline with the latest start. */
function latestTimelines(rows: readonly Row[]): Map<string, TimelineJson> {
  const lastStartOf = (json: TimelineJson | undefined): number => {
    const timeline = readTimeline(json)
    if (timeline === null) return 0
    const [, firstSeq] = lastOf(timeline)
    return firstSeq
  }
  const latest = new Map<string, TimelineJson>()
  for (const { author, timeline } of rows.flatMap(({ runs }) => runs)) {
    if (timeline !== undefined && lastStartOf(timeline) >= lastStartOf(latest.get(author))) latest.set(author, timeline)
  }
  return latest
}

function vectorOf(rows: readonly Row[]): Claim[] {
  const vector = new Map<string, SeqSet>()
  for (const [author, have, ranges] of rows.flatMap(({ claims = [] }) => claims)) {
    const held = vector.get(author) ?? new SeqSet()
    vector.set(author, held)
    held.raise(have)
    for (const [from, to] of ranges) held.addRange(from, to, Infinity)
  }
  return [...vector].map(([author, held]) => [author, held.have, held.ranges()])
}
