/**
 * Decides for which changes a peer needs the right `delete`, besides `write`.
 *
 * Ordinary writes leave markers too. Those need no further right, because they do only what a
 * decrement or an overwrite can do.
 */
import { cancelPart, readQuoted } from '../../kinds/counter-markers.js'
import { CounterKind } from '../../kinds/counter.js'
import { highestStamp, type RegisterKind } from '../../kinds/register.js'
import { readAuthor } from '../../log/author.js'
import { latest } from '../../log/expire-time.js'
import { isMarkerKind, unmarked } from '../../log/marker-names.js'
import { rowOf } from '../../log/row-names.js'
import type { Incoming } from '../../replica/incoming.js'
import { isListed } from '../../replica/name-visibility.js'
import type { Replica } from '../../replica/replica.js'
import type { Permit } from './access.js'

export function needsDeleteRight(replica: Replica, change: Incoming, permit: Permit): boolean {
  const { kind } = change.kind
  if (kind === 'register' || kind === '-register') return deletesRow(replica, change)
  if (!isMarkerKind(kind)) return endsLastingUse(replica, change)
  const marked = replica.kind(unmarked(kind))
  return !(marked instanceof CounterKind) || deletesCounts(replica, marked, change, permit)
}

/**
 * Whether a change lets the cells that were written to last end with a use (log/uses.ts), although their name never
 * expires. They are safe once a cell spans all time, for as long as that cell does.
 */
function endsLastingUse(replica: Replica, { kind, author, seq, text, part, expire, known }: Incoming): boolean {
  const name = kind.startOf && replica.log.names.find(kind.kind, text)
  if (name === undefined || latest(latest(expire, known), name.expiry?.expire ?? null) !== 0) return false
  if (expire === 0 && kind.startOf?.(part) === 0) return false
  const held = name.find(author, part)
  if (held?.expire === 0 && replica.lifetimes.startOf(held) === 0) return held.seq < seq
  return expire !== null && (name.expiry === null || name.expiry.uses?.list.length === 0) && isListed(replica, name)
}

/** A deletion clears and marks a row and its edits. Once the row is gone, every editor sweeps its own edits. */
function deletesRow(replica: Replica, { kind: { kind }, text, body }: Incoming): boolean {
  const { names } = replica.log
  const row = Array.isArray(body) && body.length === 1 ? rowOf(text) : undefined
  if (row === undefined || (replica.kind('register') as RegisterKind).latest(names.find('register', row)) === null) return false
  if (isMarkerKind(kind)) return true
  // An `extend` writes a clear with the stamp 0. An edit's clear that loses changes nothing.
  const [stamp] = body as [number]
  return stamp > 0 && (text === row || stamp >= highestStamp(names.find(kind, text)?.cells() ?? []))
}

/** A reset's quote is a deletion too if it would hide the future counts of a host for which the peer may not write. */
function deletesCounts<N>({ log }: Replica, kind: CounterKind<N>, { text, part, body }: Incoming, permit: Permit): boolean {
  if (part === cancelPart) return false
  const quote = kind.markers.decode(body, part)
  const { id: first, part: at } = readQuoted(part)
  return quote?.isReset !== true || [[first, quote.totals] as const, ...quote.more].some(([id, totals]) => {
    const [quoted, author] = [readAuthor(id), log.author(id)]
    const held = author && log.names.find(kind.kind, text)?.find(author, at)
    return quoted !== null && !kind.isZero(kind.above(totals, held?.body)) && !permit.canWrite(quoted, kind.kind, text)
  })
}
