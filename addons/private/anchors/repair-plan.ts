/**
 * Decides whether a difference is worth an exchange. The state travels in the member's own anchor,
 * and so outlives a restart.
 */
import { minuteOf, type Anchor, type Notes } from './anchor.js'
import type { AnchorComparison } from './comparison.js'
import type { Scope } from './repair-exchange.js'
import type { Estimate } from './offline-writes.js'

/** A difference that may be none causes an exchange after so many visits without a match. */
const unsureVisits = 8

/** The author of an anchor that is this many minutes old may never return. */
const awayMinutes = 60

/** The pause before all is sent again for such an author: a multiple of its anchor's age, up to a week. */
const pauseFactor = 4
const pauseMinutesMax = 7 * 24 * 60

export class RepairPlan {
  suspicion: Notes['suspicion']
  resent: Notes['resent']

  constructor(own: Anchor | undefined) {
    this.suspicion = own?.suspicion ?? null
    this.resent = own?.resent ?? null
  }

  isKeptIn(own: Anchor | undefined): boolean {
    return JSON.stringify([own?.suspicion, own?.resent]) === JSON.stringify([this.suspicion, this.resent])
  }

  /** Remembers a difference, because the next write makes its anchor incomparable. A match ends it. */
  note(found: AnchorComparison): void {
    const { others } = found
    const [difference] = others.flatMap((anchor) => found.differenceTo(anchor) ?? [])
    if (difference === undefined) {
      if (others.length > 0) this.forget()
    } else if (this.suspicion?.[2] !== true) this.suspicion = [difference.residue, 0, true]
  }

  forget(): void {
    this.suspicion = this.resent = null
  }

  /**
   * Returns what to exchange at a visit that began with own writes, and has no comparable anchor.
   *
   * Concurrent writes to one name give another residue at each visit, and a hole gives the same.
   * A member on the other side of a hole finds the opposite residue, and notes it in its anchor.
   * Without new evidence, the number of visits between two exchanges doubles.
   */
  afterVisit({ differences, isExact }: Estimate, anchors: readonly Anchor[]): Scope | null {
    const difference = differences.find((one) => one !== null)
    if (difference === undefined) {
      if (differences.length > 0) this.forget()
      return this.suspicion === null ? null : this.#countVisit(this.suspicion[0])
    }
    const { residue, isInExpiring } = difference
    const hasReturned = residue === this.suspicion?.[0]
    const isConfirmed = !isInExpiring && anchors.some(({ suspicion }) => suspicion?.[0] === -residue >>> 0)
    if (!isExact && !hasReturned && !isConfirmed) return this.#countVisit(residue) ?? (isInExpiring ? 'expiring' : null)
    // Names that expire also differ at an honest pub, and their exchange may mend only the other member.
    const isSure = !isInExpiring || hasReturned
    this.suspicion = [residue, 0, isSure]
    return isSure ? 'all' : 'expiring'
  }

  #countVisit(residue: number): 'all' | null {
    const [, before = 0, isSure = false] = this.suspicion ?? []
    const visits = before + 1
    this.suspicion = [residue, visits, isSure]
    return Number.isInteger(Math.log2(visits)) && (isSure || visits >= unsureVisits) ? 'all' : null
  }

  /** Whether an anchor's author holds less and is away, and this peer has lately been sent all for it. */
  isServed(anchor: Anchor, found: AnchorComparison, peer: string): boolean {
    const [host, at = 0] = this.resent ?? []
    const age = ageOfPoorer(anchor, found, at)
    const pause = Math.min(pauseFactor * age, pauseMinutesMax)
    return host === peer && age >= awayMinutes && found.minute >= at && found.minute < at + pause
  }

  /** Call when a peer has answered an exchange of all changes. */
  noteExchange(found: AnchorComparison, peer: string): void {
    const { differing, minute } = found
    // Each note is an anchor, which wakes the other members. They must not wake each other for ever.
    if (Math.abs(minute - (this.resent?.[1] ?? Infinity)) < awayMinutes) return
    if (differing.some((anchor) => ageOfPoorer(anchor, found, minute) >= awayMinutes)) this.resent = [peer, minute]
  }
}

/** The age of an anchor at a minute; 0 unless it has fewer cells than this host. */
function ageOfPoorer(anchor: Anchor, found: AnchorComparison, minute: number): number {
  return anchor.cells < found.holdings.cells ? minute - (minuteOf(anchor) ?? minute) : 0
}
