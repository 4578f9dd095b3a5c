/**
 * Finds the expiry that holds for each line, before any line is replayed.
 *
 * A line knows only its name's expiry at the time of writing. By today's clock it may look expired,
 * although a later line has extended the name. Or it may look endless, although the name has ended
 * since. So each line gets the last expiry of its *use* of the name. A use lasts until the name is
 * over, which the core decides (`Lifetimes.overAt`).
 */
import { forEachInSteps, type Work } from '../../../lib/base/slices.js'
import { latest, momentOf, type Expire } from '../../../lib/protocol/log/expire-time.js'
import type { Lifetimes } from '../../../lib/protocol/replica/lifetime.js'
import { fieldsOf, keyOf, type Line, type Row } from './row.js'

export type Use = {
  readonly kind: string
  readonly text: string
  readonly beganAt: number
  end: Expire
  /** Like `Expiry.since`, by the rows' times. It is later than `beganAt` if the name was written again after its expiry. */
  since: number
  /** Whether the expiry has moved after `since`. */
  isExtended: boolean
}

export class LineExpiries {
  /** The latest use of each name that may have an expiry. */
  readonly uses = new Map<string, Use>()
  readonly #useOfLine = new Map<Line, Use>()

  constructor(private readonly lifetimes: Pick<Lifetimes, 'overAt'>) {}

  /** Call it once, with the rows in the log's order. */
  *fold(rows: readonly Row[]): Work {
    const texts = yield* this.#expiringTexts(rows)
    if (texts.size === 0) return
    for (const { runs, extensions = [], at } of rows) {
      for (const { kind, lines } of runs) {
        yield* forEachInSteps(lines, 1, (line) => {
          const { text, known } = fieldsOf(line)
          if (!texts.has(text)) return
          const use = this.extend(kind, text, known, at)
          const since = line[7]
          if (since !== undefined && known === use.end) {
            use.since = Math.min(use.since, since)
            use.isExtended = true
          }
          this.#useOfLine.set(line, use)
        })
      }
      yield* forEachInSteps(extensions, 1, ([kind, text, end]) => this.extend(kind, text, end, at))
    }
  }

  /** The last expiry of the line's use of its name. */
  endOf(line: Line): Expire {
    return this.#useOfLine.get(line)?.end ?? fieldsOf(line).known
  }

  *#expiringTexts(rows: readonly Row[]): Work<Set<string>> {
    const texts = new Set<string>()
    for (const { runs, extensions = [] } of rows.filter(({ expiry }) => expiry !== undefined)) {
      for (const [, text] of extensions) texts.add(text)
      for (const { lines } of runs) {
        yield* forEachInSteps(lines, 0.1, (line) => {
          const { text, known } = fieldsOf(line)
          if (known !== null) texts.add(text)
        })
      }
    }
    return texts
  }

  /** Returns the use to which an expiry belongs that a server knew at that time. */
  private extend(kind: string, text: string, end: Expire, at: number): Use {
    const { lifetimes, uses } = this
    const key = keyOf(kind, text)
    const last = uses.get(key)
    const fresh: Use = { kind, text, beganAt: at, end, since: at, isExtended: false }
    // A row of an ended use may be committed after the first row of the next use.
    if (Math.max(at, last?.beganAt ?? at) >= lifetimes.overAt(kind, end)) return fresh
    const use = last === undefined || at >= lifetimes.overAt(kind, last.end) ? fresh : last
    if (latest(use.end, end) !== use.end) {
      use.isExtended = use.end !== null && at < momentOf(use.end)
      if (!use.isExtended) use.since = at
    }
    use.end = latest(use.end, end)
    uses.set(key, use)
    return use
  }
}
