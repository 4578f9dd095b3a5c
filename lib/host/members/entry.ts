/**
 * Defines an entry of the member list, and which of two entries about one host wins.
 *
 * Each member raises a *count* every `countMs`, and all members pass it on. So a recent count shows
 * that the member runs, and that links lead to it.
 */
import { entryStates, type EntryState } from '../../protocol/wire/parse-optional.js'

/** What the members tell each other about one host. An entry is never modified. */
export type MemberEntry = {
  readonly host: string
  readonly count: number
  /** When the host made this count, by this host's monotonic clock. */
  readonly madeAt: number
  readonly state: EntryState
  /** The addresses at which other members can dial the host. */
  readonly uris: readonly string[]
}

/** The interval between two counts of a member. Part of the protocol. */
export const countMs = 5_000

/** An older count no longer shows that its member is there. Part of the protocol. */
export const freshMs = 15_000

/** Whether `entry` replaces `known`. The higher count wins, and then the later state. */
export function isNewer(entry: MemberEntry, known: MemberEntry | undefined): boolean {
  if (known === undefined) return true
  return entry.count === known.count
    ? entryStates.indexOf(entry.state) > entryStates.indexOf(known.state)
    : entry.count > known.count
}

/** Whether the host stopped on purpose, or was removed. */
export function hasEnded({ state }: Pick<MemberEntry, 'state'>): boolean {
  return state === 'closed' || state === 'left'
}

export function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a === b || (a.length === b.length && a.every((item, i) => item === b[i]))
}
