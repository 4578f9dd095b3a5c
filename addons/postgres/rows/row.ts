/**
 * Defines the JSON in a row of a room's log, and splits lines into such rows.
 *
 * The column's type is `text`, because `jsonb` refuses the character NUL. The rows of one append
 * are stored together, or not at all.
 */
import type { TimelineJson } from '../../../lib/protocol/lives/timeline.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import type { Seq } from '../../../lib/protocol/log/seq-set.js'
import type { Identity } from '../../../lib/protocol/signed/identity.js'
import type { BoxId } from '../../../lib/protocol/sync/forget-boxes.js'
import type { SealField } from '../../../lib/protocol/wire/message.js'

/**
 * A change. `known` is its name's expiry at the writing server, and `place` its position in the seal. A compaction
 * adds `since` (`Expiry.storedSince`), because it replaces the rows whose times have shown that.
 */
export type Line = [
  seq: Seq,
  text: string,
  part: string,
  body: unknown,
  expire?: Expire,
  known?: Expire,
  place?: number,
  since?: number
]

type LineFields = { seq: Seq; text: string; part: string; body: unknown; expire: Expire; known: Expire; place: number }

/** What the lines of a run share. */
export type RunHead = {
  author: string
  kind: string
  timeline?: TimelineJson | undefined
  seal?: SealField | undefined
  /** Set if a compaction has copied the run (compaction-carry-over.ts): until when later ones copy it too. */
  carriedUntil?: number | undefined
}

export type Run = RunHead & { lines: Line[] }

/** An author's entry in the version vector. The log covers it, with the rows of this append. */
export type Claim = [author: string, have: Seq, ranges: [Seq, Seq][]]

/** An expiry that has moved without a change of its name. */
export type Extension = [kind: string, text: string, end: number]

/** A call of `follow` or `block`. Null ends the earlier one, but a list's takeover of a follow ends no block. */
export type Call = [identity: Identity, isFollowed: boolean | null, isTakeover?: true]

export type RowHead = {
  /** The writing server's clock. */
  at: number
  /** The host, with its mode and generation, as in a journal's entry `o`. */
  owner: string
  /** The writer's limits of that name. Set once the room has had any expiry. */
  expiry?: { graceMs: number; skewMsMax: number } | undefined
  isCompaction?: true | undefined
}

export type Row = RowHead & { runs: Run[]; claims?: Claim[]; extensions?: Extension[]; calls?: Call[]; forgotten?: BoxId[] }

/** A row ends at about this size, so that parsing it does not block the event loop. */
const rowCharsMax = 128_000

/** Identifies a name in maps. */
export function keyOf(kind: string, text: string): string {
  return JSON.stringify([kind, text])
}

export function fieldsOf([seq, text, part, body, expire = null, known = null, place = 0]: Line): LineFields {
  return { seq, text, part, body, expire, known, place }
}

/** Returns the JSON of a line, from that of its body. */
export function lineText(
  seq: Seq,
  text: string,
  part: string,
  body: string,
  expire: Expire,
  known: Expire,
  place?: number,
  since: number | null = null
): string {
  const last = since !== null ? `,${place ?? 0},${since}` : place !== undefined ? `,${place}` : ''
  const rest = last === '' && (expire ?? known) === null ? '' : `,${expire},${known}${last}`
  return `[${seq},${JSON.stringify(text)},${JSON.stringify(part)},${body}${rest}]`
}

/** Collects the lines of one append. */
export class RowBuilder {
  readonly #rows: string[] = []
  readonly #runs = new Map<unknown, { head: RunHead; lines: string[] }>()
  #chars = 0

  constructor(private readonly headOf: () => RowHead) {}

  get isEmpty(): boolean {
    return this.#rows.length + this.#runs.size === 0
  }

  /** Lines with the same `key` join one run, and must have the same head. */
  add(key: unknown, headOf: () => RunHead, line: string): void {
    if (this.#chars >= rowCharsMax) this.#endRow({})
    const run = this.#runs.get(key)
    if (run === undefined) this.#runs.set(key, { head: headOf(), lines: [line] })
    else run.lines.push(line)
    this.#chars += line.length
  }

  /** Returns the JSON of all rows: at least one. */
  end(claims: Claim[], extensions: Extension[], calls: Call[], forgotten: BoxId[] = []): string[] {
    const lists = Object.entries({ extensions, calls, forgotten }).filter(([, { length }]) => length > 0)
    this.#endRow({ claims, ...Object.fromEntries(lists) })
    return this.#rows
  }

  #endRow(more: Partial<Row>): void {
    const runs = [...this.#runs.values()].map(({ head, lines }) => withList(head, 'lines', lines))
    this.#rows.push(withList({ ...this.headOf(), ...more }, 'runs', runs))
    this.#runs.clear()
    this.#chars = 0
  }
}

/** Returns the JSON of an object with one more field, whose items are JSON already. */
function withList(fields: object, name: string, items: string[]): string {
  return `${JSON.stringify(fields).slice(0, -1)},"${name}":[${items.join()}]}`
}
