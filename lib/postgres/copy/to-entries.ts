/**
 * Translates the rows of a room's log into the entries of a journal (`persistence/entries.ts`).
 *
 * It decodes no value, so it needs neither the room's options nor its keys. The journal's first load
 * drops the cells that others supersede.
 */
import { atOnce } from '../../base/slices.js'
import { offlineReplica } from '../../journal/renew/offline.js'
import { eventKind } from '../../protocol/kinds/event.js'
import { lastOf, readTimeline } from '../../protocol/lives/timeline.js'
import type { Expire } from '../../protocol/log/expire-time.js'
import { SeqSet } from '../../protocol/log/seq-set.js'
import { heldKey, lifeKey, nameKey, type Life } from '../../protocol/persistence/entries.js'
import { Expiries } from '../rows/expiries.js'
import { hostIn } from '../rows/owner.js'
import type { Line, Row, Run } from '../rows/row.js'

type Cell = { run: Run; line: Line; end: Expire }

/** Returns a journal of `owner` that begins a new life. */
export function entriesOf(rows: readonly Row[], owner: string, life: string): Map<string, string> {
  const entries = new Map<string, unknown>([
    [lifeKey, [owner, life, null, null, 0, null] satisfies Life],
    [heldKey(`${hostIn(owner)}~${life}`), [0, [], 0]]
  ])
  const seals = new Map<Run, number>()
  for (const [key, { run, line: [seq, text, , body, expire = null, , place], end }] of cellsOf(rows)) {
    const value = [seq, expire, body]
    if (run.kind === eventKind) value.push(entries.size)
    if (run.seal !== undefined) {
      const number = seals.get(run) ?? seals.size + 1
      seals.set(run, number)
      entries.set(`z${number}`, run.seal)
      value.push(`${number}.${place}`)
    }
    entries.set(key, value)
    if (end !== null) entries.set(nameKey({ kind: run.kind, text }), end)
  }
  for (const [author, { timeline }] of latestTimelines(rows)) entries.set(`b${author}`, timeline)
  for (const [author, held] of vectorOf(rows)) entries.set(heldKey(author), [held.have, held.ranges()])
  return new Map([...entries].map(([key, value]) => [key, JSON.stringify(value)]))
}

/** Returns the last line of each cell whose name is not over, by the cell's key. */
function cellsOf(rows: readonly Row[]): Map<string, Cell> {
  const { lifetimes } = offlineReplica({ host: 'copy', limits: rows.findLast(({ expiry }) => expiry !== undefined)?.expiry })
  const [expiries, cells] = [new Expiries(lifetimes), new Map<string, Cell>()]
  atOnce(expiries.fold(rows))
  for (const run of rows.flatMap(({ runs }) => runs)) {
    for (const line of run.lines) {
      const [seq, text, part] = line
      const [key, end] = [`c${JSON.stringify([run.kind, text, part, run.author])}`, expiries.endOf(line)]
      if (!lifetimes.isPast(run.kind, undefined, end) && seq >= (cells.get(key)?.line[0] ?? 0)) cells.set(key, { run, line, end })
    }
  }
  return cells
}

/** Returns for each author the run whose timeline has the latest start. */
function latestTimelines(rows: readonly Row[]): Map<string, Run> {
  const lastStartOf = (run: Run | undefined): number => {
    const timeline = readTimeline(run?.timeline)
    return timeline === null ? 0 : lastOf(timeline)[1]
  }
  const latest = new Map<string, Run>()
  for (const run of rows.flatMap(({ runs }) => runs)) {
    if (run.timeline !== undefined && lastStartOf(run) >= lastStartOf(latest.get(run.author))) latest.set(run.author, run)
  }
  return latest
}

function vectorOf(rows: readonly Row[]): Map<string, SeqSet> {
  const vector = new Map<string, SeqSet>()
  for (const [author, have, ranges] of rows.flatMap(({ claims = [] }) => claims)) {
    const held = vector.get(author) ?? new SeqSet()
    vector.set(author, held)
    held.raise(have)
    for (const [from, to] of ranges) held.take(from, to, Infinity)
  }
  return vector
}
