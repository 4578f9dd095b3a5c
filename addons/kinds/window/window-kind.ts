/**
 * Implements sliding windows: how often something happened in the last minute, hour or day. That
 * length is the span.
 *
 * Time is cut into periods of one span, which start at multiples of the span. Each period has 60
 * steps (buckets), and each author counts in its own cell.
 *
 * Each period is a separate name in the log, `name:UNTIL`, where UNTIL is its expiry in base 36. It
 * expires one span after the period ends, when no window reaches back that far. So all hosts drop
 * it, even hosts that do not know this kind.
 *
 * The part is the span in milliseconds. The body is `[step, count, step, count, …]`, with ascending
 * steps.
 *
 * Hosts of all releases accept only a part that is a multiple of 60, from 1,200 on. So a span of 1, 5
 * or 10 seconds is "rounded": its part is the next multiple of 600. Its periods expire a millisecond
 * later, which gives them names that the span equal to that part never uses.
 */
import type { Json } from '../../../lib/base/json.js'
import { isCount } from '../../../lib/base/limits.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import type { Kind } from '../../../lib/protocol/kinds/kind.js'

/** The number of steps (buckets) in a span. */
export const steps = 60

/** The least part: about a second. */
const partMin = 1_200

/** The longest span: a leap year. */
const spanMsMax = 366 * 86_400_000

/** The part of a rounded span is a multiple of this. It is below a second, so no two spans share a part. */
const roundingMs = 600

/** The count for each step number. */
export type Counts = ReadonlyMap<number, number>

export class WindowKind implements Kind {
  readonly kind = 'window'
  readonly graces = 0
  readonly empty: Counts = new Map()

  decode(body: unknown, part: string): unknown {
    if (!isPart(Number(part)) || String(Number(part)) !== part) return undefined
    if (!Array.isArray(body) || body.length % 2 !== 0 || body.length > 2 * steps) return undefined
    const counts = new Map<number, number>()
    let last = -1
    for (let i = 0; i < body.length; i += 2) {
      const [at, count] = [body[i], body[i + 1]] as [unknown, unknown]
      if (!isCount(at) || !isCount(count) || at <= last || at >= steps || count === 0) return undefined
      counts.set(at, count)
      last = at
    }
    return counts
  }

  encode(kept: unknown): Json {
    return [...(kept as Counts)].sort(([a], [b]) => a - b).flat()
  }

  bytes(kept: unknown): number {
    return 2 + 20 * (kept as Counts).size
  }

  weight(kept: unknown): number {
    return 200 + 50 * (kept as Counts).size
  }

  /** The new author writes only the counts that were added since `was`. */
  reissue(kept: unknown, was: unknown): unknown {
    const before = (was as Counts | undefined) ?? this.empty
    const added = [...(kept as Counts)].map(([at, count]): [number, number] => [at, count - (before.get(at) ?? 0)])
    return new Map(added.filter(([, count]) => count > 0))
  }

  /** The counts of all authors for the span in `part`. Those of many authors are added up. */
  counts(name: Name | undefined, part: string): Counts[] {
    if (name?.isCrowded !== true) return bodiesOf(name?.cells(part) ?? [])
    return [name.fold({ key: part, of: (cells) => addUp(bodiesOf(cells.filter((cell) => cell.part === part))), join: addUp })]
  }
}

function bodiesOf(cells: readonly Change[]): Counts[] {
  return cells.map(({ body }) => body as Counts)
}

function addUp(all: readonly Counts[]): Counts {
  const sums = new Map<number, number>()
  for (const counts of all) for (const [at, count] of counts) sums.set(at, (sums.get(at) ?? 0) + count)
  return sums
}

/** Whether `ms` is a valid span: whole seconds, or any length that is a valid part. */
export function isSpan(ms: unknown): ms is number {
  return typeof ms === 'number' && (isPart(ms) || (ms > 0 && ms <= spanMsMax && ms % 1_000 === 0))
}

function isPart(ms: number): boolean {
  return ms >= partMin && ms <= spanMsMax && ms % steps === 0
}

/** The part of a span's cells. */
export function partOf(spanMs: number): string {
  return String(isPart(spanMs) ? spanMs : Math.ceil(spanMs / roundingMs) * roundingMs)
}

/** The span that a cell counts for. `text` is its name in the log. */
export function spanOf(text: string, part: string): number {
  const isRounded = parseInt(text.slice(text.lastIndexOf(':') + 1), 36) % 2 === 1
  return isRounded ? Math.floor(Number(part) / 1_000) * 1_000 : Number(part)
}

/** The name in the log for the period that starts at `fromMs`. */
export function windowName(name: string, fromMs: number, spanMs: number): string {
  return `${name}:${untilOf(fromMs, spanMs).toString(36)}`
}

/** The expiry of the period that starts at `fromMs`. It is odd only for a rounded span. */
export function untilOf(fromMs: number, spanMs: number): number {
  return fromMs + 2 * spanMs + (isPart(spanMs) ? 0 : 1)
}

/** The user's name of a window: the name in the log without `:UNTIL`. */
export function titleOf(text: string): string {
  return text.slice(0, Math.max(0, text.lastIndexOf(':'))) || text
}
