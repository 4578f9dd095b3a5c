/**
 * Finds the lines of a log that a scrub must remove: those that were deleted, replaced or have expired.
 *
 * Each server with the room learns of a deletion, and wants to scrub. Only the first finds such lines.
 */
import { forEachInSteps, type Work } from '../../../lib/base/slices.js'
import { eventKind } from '../../../lib/protocol/kinds/event.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { Line, Row, Run } from './row.js'

export class ObsoleteLines {
  private constructor(private readonly ids: ReadonlySet<string>) {}

  /** The replica must have read the rows. */
  static *find(rows: readonly Row[], replica: Replica): Work<ObsoleteLines> {
    const ids = new Set<string>()
    const arrivals = new Set<number>()
    const now = replica.clock()
    yield* forEachLine(rows, (run, line) => {
      const isCarriedEvent = run.kind === eventKind && (run.carriedUntil ?? 0) > now
      if (isCarriedEvent) return
      const cell = liveCellOf(replica, run, line)
      // Two lines of one seq may have different contents.
      if (cell === undefined || arrivals.has(cell.arrival)) ids.add(idOf(run, line))
      else arrivals.add(cell.arrival)
    })
    return new ObsoleteLines(ids)
  }

  *areGoneFrom(rows: readonly Row[]): Work<boolean> {
    if (this.ids.size === 0) return true
    let isFound = false
    yield* forEachLine(rows, (run, line) => {
      isFound ||= this.ids.has(idOf(run, line))
    })
    return !isFound
  }
}

function liveCellOf({ log, lifetimes }: Replica, run: Run, [seq, text, part]: Line): Change | undefined {
  const author = log.author(run.author)
  const cell = author && log.names.find(run.kind, text)?.find(author, part)
  return cell?.seq === seq && !lifetimes.isOver(cell.name) ? cell : undefined
}

function idOf({ author }: Run, [seq]: Line): string {
  return `${author} ${seq}`
}

function* forEachLine(rows: readonly Row[], visit: (run: Run, line: Line) => void): Work {
  for (const { runs } of rows) for (const run of runs) yield* forEachInSteps(run.lines, 1, (line) => visit(run, line))
}
