/**
 * Turns what a room's log lacks into rows. It does no IO.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import { forEachInSteps, portionSteps, type Work } from '../../../lib/base/slices.js'
import { jsonOf } from '../../../lib/protocol/lives/timeline.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { boxKeyOf, type BoxId } from '../../../lib/protocol/sync/forget-boxes.js'
import type { StoredState } from './stored-state.js'
import { ownerOf } from './owner.js'
import {
  keyOf,
  lineText,
  RowBuilder,
  type Call,
  type Claim,
  type Extension,
  type RowHead,
  type Run,
  type RunHead
} from './row.js'

export class RowPacker {
  /** Whether this server has emitted an event in the room. */
  hasEmitted = false
  readonly owner: string
  #hasExpiries = false
  /** The names whose expiry may have moved since the last rows, by `keyOf`. */
  readonly #turned = new Set<string>()

  constructor(private readonly replica: Replica) {
    this.owner = ownerOf(replica)
  }

  /** Makes the next rows hold this name's expiry, if that has moved. */
  noteTurn(kind: string, text: string): void {
    this.#turned.add(keyOf(kind, text))
  }

  /** Makes all later rows say that the room has had expiries. */
  noteExpiries(): void {
    this.#hasExpiries = true
  }

  get hasExpiries(): boolean {
    return this.#hasExpiries
  }

  /** Returns rows with these calls and all that the stored state lacks, and enters that there. They may be none. */
  *missing(stored: StoredState, calls: Call[]): Work<string[]> {
    const rows = new RowBuilder(() => this.#head())
    const [claims, extensions] = yield* this.#addChanges(rows, stored, false)
    const forgotten = this.#takeForgotten(stored)
    const isEmpty = rows.isEmpty && claims.length + extensions.length + calls.length + forgotten.length === 0
    return isEmpty ? [] : rows.end(claims, extensions, calls, forgotten)
  }

  /** Returns the rows of a compaction: the `carried` runs, the calls, and all of memory. `stored` must be new. */
  *all(stored: StoredState, carried: readonly Run[], calls: Call[]): Work<string[]> {
    const rows = new RowBuilder(() => ({ ...this.#head(), isCompaction: true }))
    const copied = new Set<string>()
    for (const run of carried) {
      const { lines, ...head } = run
      yield* forEachInSteps(lines, 3, (line) => {
        const text = JSON.stringify(line)
        const key = run.author + run.kind + text
        if (!copied.has(key)) rows.add(run, () => head, text)
        copied.add(key)
      })
    }
    const [claims, extensions] = yield* this.#addChanges(rows, stored, true)
    return rows.end(claims, extensions, calls)
  }

  #head(): RowHead {
    const { clock, limits: { graceMs, skewMsMax } } = this.replica
    return { at: clock(), owner: this.owner, expiry: this.#hasExpiries ? { graceMs, skewMsMax } : undefined }
  }

  /** The claims are taken in the same turn as the last change, so they cover no change that is missing. */
  *#addChanges(rows: RowBuilder, stored: StoredState, isCompaction: boolean): Work<[Claim[], Extension[]]> {
    const { log, lifetimes } = this.replica
    for (;;) {
      let steps = 0
      const isAll = log.arrivals.after(stored.passedTo, (change) => {
        const isDue = !stored.has(change.arrival) && !lifetimes.isOver(change.name)
        stored.pass(change.arrival)
        if (isDue) {
          const chars = this.#addChange(rows, stored, change, isCompaction ? change.name.expiry?.storedSince : null)
          steps += 2 + chars / 500
        } else steps += 0.25
        return steps < portionSteps
      })
      if (isAll) break
      yield steps
    }
    const claims = this.takeClaims(stored)
    stored.passAll(log)
    const extensions = this.takeExtensions(stored)
    return [claims, extensions]
  }

  /** Returns the length of the line. */
  #addChange(rows: RowBuilder, stored: StoredState, change: Change, since?: number | null): number {
    const { replica, replica: { signing } } = this
    const { author, seq, name, part, expire, body } = change
    const kind = replica.kind(name.kind)
    const known = name.expiry?.expire ?? null
    // Every server can seal the changes of the servers' identity again.
    const seal = signing === null || author.id.startsWith(signing.identity) ? undefined : signing.seals.at(change)
    const bodyText = kind.encodeText?.(body) ?? JSON.stringify(kind.encode(body, part))
    const line = lineText(seq, name.text, part, bodyText, expire, known, seal && signing?.seals.placeOf(change), since)
    const field = seal?.field ?? undefined
    const headOf = (): RunHead => ({ author: author.id, kind: name.kind, timeline: this.timelineOf(author), seal: field })
    // A seal or a timeline may grow between two slices, and then begins another run.
    rows.add(field ?? `${author.id} ${name.kind} ${author.timeline?.starts.at(-1)?.[0]}`, headOf, line)
    this.#remember(stored, change)
    if (known !== null) stored.ends.set(keyOf(name.kind, name.text), known)
    this.#hasExpiries ||= (known ?? expire) !== null
    this.hasEmitted ||= kind.isEvent === true && author === replica.own
    return line.length
  }

  /** A member may have sent a forgotten box again. */
  #remember({ forgotten }: StoredState, { author, seq, name, part }: Change): void {
    const { forgottenBoxes } = this.replica
    if (forgottenBoxes.size + forgotten.size === 0) return
    for (const boxes of [forgottenBoxes, forgotten]) boxes.delete(boxKeyOf(author.id, seq, name.text, part))
  }

  private timelineOf({ timeline }: Author): RunHead['timeline'] {
    return timeline === null ? undefined : jsonOf(timeline)
  }

  private takeClaims(stored: StoredState): Claim[] {
    const claims: Claim[] = []
    for (const author of this.replica.log.movedSince(stored.moves, true)) {
      const { id, held } = author
      const covered = stored.heldOf(author)
      if (held.missing(covered) === 0) continue
      claims.push([id, held.have, held.ranges()])
      covered.raise(held.have)
      for (const [from, to] of held.ranges()) covered.addRange(from, to, Infinity)
    }
    return claims
  }

  #takeForgotten(stored: StoredState): BoxId[] {
    const { erasures, forgottenBoxes } = this.replica
    if (stored.erasures === erasures.count) return []
    stored.erasures = erasures.count
    const keys = [...forgottenBoxes].filter((key) => !stored.forgotten.has(key))
    for (const key of keys) stored.forgotten.add(key)
    return keys.map((key) => parseJson(key) as BoxId)
  }

  /** A duplicate can extend a name, and a name extends the markers of its deletion. Neither stores a change. */
  private takeExtensions({ ends }: StoredState): Extension[] {
    const { log, lifetimes } = this.replica
    const extensions: Extension[] = []
    for (const key of this.#turned) {
      const [kind, text] = parseJson(key) as [string, string]
      const name = log.names.find(kind, text)
      const end = name === undefined || name.isEmpty || lifetimes.isOver(name) ? null : name.expiry?.expire ?? null
      if (end === null) ends.delete(key)
      else if (end !== ends.get(key)) {
        extensions.push([kind, text, end])
        ends.set(key, end)
        this.#hasExpiries = true
      }
    }
    this.#turned.clear()
    return extensions
  }
}
