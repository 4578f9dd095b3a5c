/**
 * Validates the message `members`, which carries entries of the member list.
 */
import { isCount, urisMax } from '../limits.js'
import { isHost } from '../log/author.js'
import { isList, isToken, isUri, must, type Fields } from './checks.js'
import type { MemberRow } from './message.js'

/** The states of an entry. Of two entries with the same count, the later state wins. */
export const entryStates = ['there', 'missing', 'closed', 'left'] as const

export type EntryState = (typeof entryStates)[number]

export type ParsedMembers = { type: 'members'; rows: MemberRow[]; seen: string | null }

export function parseMembers({ members, seen }: Fields): ParsedMembers {
  must(isList(members, isRow), 'members')
  must(seen === undefined || isToken(seen), 'members.seen')
  return { type: 'members', rows: members, seen: seen ?? null }
}

/** A later version may add states, and items at the end. */
function isRow(row: unknown): row is MemberRow {
  if (!Array.isArray(row)) return false
  const [host, count, ageMs, state, uris] = row as unknown[]
  if (!isHost(host) || !isCount(count) || !isCount(ageMs)) return false
  return row.length === 3 || (isToken(state) && isList(uris, isUri) && uris.length <= urisMax)
}
