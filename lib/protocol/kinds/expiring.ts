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
import { textOf, type Json } from '../../base/json.js'
import { isCount, type Limits } from '../../base/limits.js'
import { isSame, type Change } from '../log/change.js'
import { momentOf } from '../log/expire-time.js'
import { StampClock, stampsPerMs, type Stamp } from './hybrid-clock.js'
import { byBytes, bytesOf, memoryOf } from '../../base/utf8.js'
import { splitBody } from './json-body.js'
import type { Kind } from './kind.js'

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
  /** The changes whose entries count. */
  readonly counting: Change[]
}

/** The most bytes of a body as JSON, without its value. */
const frameBytes = 53

export abstract class ExpiringKind<Value> implements Kind {
  abstract readonly kind: string
  readonly graces = 0
  /** `Kind` requires this, but it is never written: these kinds cannot be extended. */
  readonly empty = null
  readonly #stamps: StampClock

  constructor(protected readonly limits: Limits) {
    this.#stamps = new StampClock(limits)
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

  aheadMs(kept: unknown, now: number): number {
    return this.#stamps.aheadMs((kept as ExpiringEntry<Value>).stamp, now)
  }

  superseded(change: Change): Change[] {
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

  /** Reads the cells of a name at `now`. A stamp of a faster clock ends entries early. */
  entries(cells: readonly Change[], now: number): Entries {
    let [stamp, floor] = [0, 0]
    for (const cell of cells) {
      stamp = Math.max(stamp, entryOf(cell).stamp)
      floor = Math.max(floor, entryOf(cell).floor)
    }
    const time = Math.max(now, stamp / stampsPerMs)
    const valued = cells.filter((cell) => entryOf(cell).value !== null && entryOf(cell).stamp > floor)
    return { stamp, floor, counting: this.winners(valued).filter((cell) => entryOf(cell).endsAt > time) }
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

  decodeText(text: string, part: string): unknown {
    const body = splitBody(text, 3, ...this.valueLimits)
    const cleared = this.decode(body?.numbers, part)
    return cleared && { ...cleared, value: body?.value ?? null }
  }

  erases(before: unknown, after: unknown): boolean {
    const [old, entry] = [before as ExpiringEntry<string>, after as ExpiringEntry<string>]
    return old.value !== null && (entry.value === null || old.endsAt * stampsPerMs <= entry.stamp)
  }

  /** Concurrent entries have one stamp, so their authors' ids decide. */
  protected override winners(cells: Change[]): Change[] {
    return cells.sort((a, b) => byBytes(b.author.id, a.author.id)).slice(0, 1)
  }

  protected encodeValue(text: string): Json {
    return JSON.parse(text) as Json
  }
}

export function entryOf<Value>({ body }: Change): ExpiringEntry<Value> {
  return body as ExpiringEntry<Value>
}

/** The time until which a change keeps its name. A forged `expire` may be before the entry's end. */
function keptUntil(change: Change): number {
  return Math.max(momentOf(change.expire), entryOf(change).endsAt)
}
