/**
 * Implements expiring counters and registers, whose names can be used again right after their end.
 *
 * Each cell holds one entry with its own end. The body is `[stamp, floor, endsAt, value]`, or
 * `[stamp, floor, endsAt]` after `clear`. An entry *counts* until its end, unless its stamp is at or
 * below the `floor` of another entry. A counter adds the entries that count; a register shows the
 * latest.
 *
 * So the value does not depend on whether a host still holds the entries of an earlier use. The
 * name's expiry only frees memory, and the name needs neither a grace period nor a block.
 *
 * An author's stamp, floor and `expire` never fall. A later change therefore supersedes all that its
 * predecessor did, and hosts hold the same cells in whatever order changes arrive.
 */
import { textOf, type Json } from '../../../lib/base/json.js'
import { isCount, type Limits } from '../../../lib/base/limits.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import { copyOf, isSame, type Change } from '../../../lib/protocol/log/change.js'
import { momentOf } from '../../../lib/protocol/log/expire-time.js'
import type { Folding } from '../../../lib/protocol/log/cached-fold.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { StampClock, stampsPerMs, type Stamp } from '../../../lib/protocol/kinds/hybrid-clock.js'
import { byBytes, bytesOf, memoryOf } from '../../../lib/base/utf8.js'
import type { splitBody } from '../../../lib/protocol/kinds/json-body.js'
import type { Erasure, Kind, Reduction } from '../../../lib/protocol/kinds/kind.js'
import { condensed, integer } from '../../../lib/protocol/kinds/numbers.js'

/** The content of one cell. */
export type ExpiringEntry<Value> = {
  /** When the use of the name began. */
  readonly stamp: Stamp
  /** Entries with this stamp or a lower one have ended. Less than `stamp`. */
  readonly floor: Stamp
  /** Milliseconds since 1970. Later than `stamp`. */
  readonly endsAt: number
  /** A count, or a register's JSON text; null after `clear`. */
  readonly value: Value | null
}

/** The entries of a name at one moment. */
export type Entries = {
  /** The highest stamp and the highest floor; 0 without entries. */
  readonly stamp: Stamp
  readonly floor: Stamp
  /** The changes whose entries count. Many of other authors are merged into a few. */
  readonly counting: Change[]
}

/** The highest stamp and floor of some cells, their lowest stamp, and their earliest `keptUntil`. */
type Bounds = { stamp: Stamp; floor: Stamp; lowest: Stamp; keptUntil: number }

/**
 * A few `cells` that read like many, except those of `own`. That holds under this floor, and for
 * times from `from` until before `until`.
 */
type Merged = { own: Author; floor: Stamp; from: number; until: number; cells: Change[] }

/** The most bytes of a body as JSON, without its value. */
const frameBytes = 53

export abstract class ExpiringKind<Value> implements Kind {
  abstract readonly kind: string
  readonly graces = 0
  /** `Kind` requires this, but it is never written: these kinds cannot be extended. */
  readonly empty = null
  readonly stamps: StampClock

  constructor(protected readonly limits: Limits) {
    this.stamps = new StampClock(limits)
  }

  decode(body: unknown, part: string): ExpiringEntry<Value> | undefined {
    if (part !== '' || !Array.isArray(body) || body.length > 4) return undefined
    const [stamp, floor, endsAt, json] = body as unknown[]
    if (!isCount(stamp) || !isCount(floor) || !isCount(endsAt) || floor >= stamp || stamp >= endsAt * stampsPerMs)
      return undefined
    const value = body.length === 3 ? null : this.decodeValue(json)
    return value === undefined ? undefined : { stamp, floor: floor + 0, endsAt, value }
  }

  encode(kept: unknown): Json {
    const { stamp, floor, endsAt, value } = kept as ExpiringEntry<Value>
    return value === null ? [stamp, floor, endsAt] : [stamp, floor, endsAt, this.encodeValue(value)]
  }

  bytes(kept: unknown): number {
    return frameBytes + bytesOf(String((kept as ExpiringEntry<Value>).value))
  }

  weight(kept: unknown): number {
    const { value } = kept as ExpiringEntry<Value>
    return 128 + (typeof value === 'string' ? memoryOf(value) : 0)
  }

  aheadMs(kept: unknown, now: number, name: string): number {
    return this.stamps.refusedMs((kept as ExpiringEntry<Value>).stamp, now, name)
  }

  retraction(): ExpiringEntry<Value> {
    return { stamp: 1, floor: 0, endsAt: 1, value: null }
  }

  reduces(_name: Name, { body }: Reduction): boolean {
    return (body as ExpiringEntry<Value>).value === null
  }

  superseded(change: Change): Change[] {
    if (change.name.isCrowded && isConcurrent(change, change.name.fold(bounding))) return []
    const others = change.name.cells().filter((other) => !isSame(other, change))
    const older = others.filter((other) => this.supersedes(change, other))
    return others.some((other) => this.supersedes(other, change)) ? [...older, change] : older
  }

  /**
   * Whether `old` can be dropped because of `change`. A change that set a later expiry stays, so
   * that new hosts learn that expiry.
   */
  supersedes(change: Change, old: Change): boolean {
    const { stamp, floor } = entryOf(change)
    if (keptUntil(old) * stampsPerMs <= stamp) return true
    return entryOf(old).stamp <= floor && keptUntil(old) <= keptUntil(change)
  }

  /** Reads a name at `now`, as the host that writes as `own`. */
  read(name: Name | undefined, own: Author, now: number): Entries {
    const mine = name?.find(own, '')
    // Peers refuse what this host wrote while its clock was far ahead. Its next write repairs that.
    const isRefused = mine !== undefined && this.aheadMs(mine.body, now, mine.name.text) > 0
    if (name?.isCrowded !== true || isRefused) {
      return this.entries(name?.cells().filter(({ author }) => author !== own || !isRefused) ?? [], now)
    }
    const { stamp, floor } = name.fold(bounding)
    const time = Math.max(now, stamp / stampsPerMs)
    const { cells } = name.fold(this.#merging(own, floor, time))
    return { stamp, floor, counting: this.#counting(mine === undefined ? cells : [...cells, mine], floor, time) }
  }

  /** Reads the cells of a name at `now`. A stamp of a faster clock ends entries early. */
  entries(cells: readonly Change[], now: number): Entries {
    let [stamp, floor] = [0, 0]
    for (const cell of cells) {
      stamp = Math.max(stamp, entryOf(cell).stamp)
      floor = Math.max(floor, entryOf(cell).floor)
    }
    return { stamp, floor, counting: this.#counting(cells, floor, Math.max(now, stamp / stampsPerMs)) }
  }

  #counting(cells: readonly Change[], floor: Stamp, time: number): Change[] {
    return this.winners(valuedAbove(cells, floor)).filter((cell) => entryOf(cell).endsAt > time)
  }

  #merging(own: Author, floor: Stamp, time: number): Folding<Merged> {
    const merged = (cells: Change[], since: number): Merged => {
      let [from, until] = [since, Infinity]
      for (const { endsAt } of cells.map(entryOf)) {
        if (endsAt > time) until = Math.min(until, endsAt)
        else from = Math.max(from, endsAt)
      }
      return { own, floor, from, until, cells: this.merge(cells, time) }
    }
    return {
      key: 'entries',
      of: (cells) => merged(valuedAbove(cells, floor).filter(({ author }) => author !== own), 0),
      join: (parts) => merged(parts.flatMap(({ cells }) => cells), Math.max(...parts.map(({ from }) => from))),
      holds: (kept) => kept.own === own && kept.floor === floor && kept.from <= time && time < kept.until
    }
  }

  /** A few cells that give the same value at `time`, and the same first and last end. */
  protected merge(cells: Change[], _time: number): Change[] {
    return this.winners(cells)
  }

  /** Chooses among concurrent entries. Their ends must play no part, or a loser would show later. */
  protected winners(cells: Change[]): Change[] {
    return cells
  }

  /** Returns undefined if the JSON is not a valid value. */
  abstract decodeValue(json: unknown): Value | undefined

  protected abstract encodeValue(value: Value): Json
}

export class ExpiringCounterKind extends ExpiringKind<number> {
  readonly kind = 'expiring-counter'

  decodeValue(json: unknown): number | undefined {
    return Number.isSafeInteger(json) ? (json as number) + 0 : undefined
  }

  /** The new author writes only what was counted since `was`, if that is the same entry. */
  reissue(kept: unknown, was: unknown): unknown {
    const [entry, before] = [kept as ExpiringEntry<number>, was as ExpiringEntry<number> | undefined]
    if (entry.value === null || before?.stamp !== entry.stamp || before.endsAt !== entry.endsAt) return entry
    return { ...entry, value: entry.value - (before.value ?? 0) }
  }

  protected override merge(cells: Change[], time: number): Change[] {
    const counting = cells.filter((cell) => entryOf(cell).endsAt > time)
    if (counting.length <= 2) return counting
    counting.sort((a, b) => entryOf(a).endsAt - entryOf(b).endsAt)
    const [first, last] = [counting[0], counting.at(-1)] as [Change, Change]
    const sums = condensed(integer, counting.map((cell) => entryOf<number>(cell).value ?? 0))
    return [withValue(first, 0), ...sums.map((sum) => withValue(last, sum))]
  }

  protected encodeValue(value: number): Json {
    return value
  }
}

export class ExpiringRegisterKind extends ExpiringKind<string> {
  readonly kind = 'expiring-register'

  /** The limits of a value. A host that does not know this kind limits the whole body. */
  get valueLimits(): [bytesMax: number, depthMax: number] {
    return [this.limits.bodyBytesMax - frameBytes, this.limits.depthMax - 1]
  }

  decodeValue(json: unknown): string | undefined {
    return textOf(json, ...this.valueLimits)
  }

  encodeText(kept: unknown): string {
    const { stamp, floor, endsAt, value } = kept as ExpiringEntry<string>
    return `[${stamp},${floor},${endsAt}${value === null ? '' : `,${value}`}]`
  }

  decodeText(text: string, part: string, split: typeof splitBody): unknown {
    const body = split(text, 3, ...this.valueLimits)
    const cleared = this.decode(body?.numbers, part)
    return cleared && { ...cleared, value: body?.value ?? null }
  }

  erases({ body }: Change, before: unknown): Erasure {
    const [old, entry] = [before as ExpiringEntry<string>, body as ExpiringEntry<string>]
    if (old.value === null) return 'nothing'
    if (entry.value === null || old.endsAt * stampsPerMs <= entry.stamp) return 'deleted'
    return old.value === entry.value ? 'nothing' : 'overwritten'
  }

  /** Concurrent entries have one stamp, so their authors' ids decide. */
  protected override winners(cells: Change[]): Change[] {
    return cells.sort((a, b) => byBytes(b.author.id, a.author.id)).slice(0, 1)
  }

  protected encodeValue(text: string): Json {
    return parseJson(text) as Json
  }
}

export function entryOf<Value>({ body }: Change): ExpiringEntry<Value> {
  return body as ExpiringEntry<Value>
}

function valuedAbove(cells: readonly Change[], floor: Stamp): Change[] {
  return cells.filter((cell) => entryOf(cell).value !== null && entryOf(cell).stamp > floor)
}

function withValue(cell: Change, value: number): Change {
  return { ...copyOf(cell), body: { ...entryOf(cell), value } }
}

const bounding: Folding<Bounds> = {
  key: 'bounds',
  of: (cells) =>
    bounding.join(cells.map((cell) => {
      const { stamp, floor } = entryOf(cell)
      return { stamp, floor, lowest: stamp, keptUntil: keptUntil(cell) }
    })),
  join: (parts) => {
    const all = { stamp: 0, floor: 0, lowest: Infinity, keptUntil: Infinity }
    for (const part of parts) {
      all.stamp = Math.max(all.stamp, part.stamp)
      all.floor = Math.max(all.floor, part.floor)
      all.lowest = Math.min(all.lowest, part.lowest)
      all.keptUntil = Math.min(all.keptUntil, part.keptUntil)
    }
    return all
  }
}

/** Whether no cell within these bounds can supersede a change, or be superseded by it. */
function isConcurrent(change: Change, others: Bounds): boolean {
  const { stamp, floor } = entryOf(change)
  return others.keptUntil * stampsPerMs > stamp && others.lowest > floor &&
    keptUntil(change) * stampsPerMs > others.stamp && stamp > others.floor
}

/** The time until which a change keeps its name. A forged `expire` may be before the entry's end. */
function keptUntil(change: Change): number {
  return Math.max(momentOf(change.expire), entryOf(change).endsAt)
}
