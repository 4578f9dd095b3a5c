/**
 * Drops the cells of a counter's or a set's earlier uses (log/uses.ts). The last use goes with the name (sweep.ts).
 *
 * An ended use stays as long as an expired name would, because a write that joins it to the next use may still
 * arrive. It goes sooner if three uses have ended, or if the store is full.
 */
import { countBefore } from '../../base/binary-search.js'
import { readQuoted } from '../kinds/counter-markers.js'
import type { Change, Origin } from '../log/change.js'
import { momentOf } from '../log/expire-time.js'
import { isMarkerKind } from '../log/marker-names.js'
import type { Expiry } from '../log/name-expiry.js'
import type { Name } from '../log/names.js'
import { oldestStartOf, outlasts, type Use, type Uses } from '../log/uses.js'
import { endsAt } from './lifetime.js'
import type { Replica } from './replica.js'

/** A name keeps at most so many uses before the one that it shows. */
const endedUsesMax = 2

/** The same for uses with unsent writes (unsent-writes.ts). */
const unsentUsesMax = 1_000

/** When a use of a name is over, by default the oldest; `Infinity` unless the name shows a later one. */
function overAtOf({ lifetimes }: Replica, { name, uses }: Expiry, index = 0): number {
  const ended = uses === null || uses.list.length < 2 ? 0 : uses.shownFrom(endsAt(name)) - index
  if (ended <= 0) return Infinity
  const { to } = (uses as Uses).list[index] as Use
  return ended > endedUsesMax ? to : lifetimes.overAt(name.kind, to)
}

/**
 * Whether this host may lack adds of a set's use with that start, although its vector covers them. That is so if it
 * may have dropped some before it got the set again. It cannot learn that it has all of them back: any peer may keep one alive.
 */
export function mayLackAdds({ clockSetback, lifetimes, limits }: Replica, name: Name, start: number): boolean {
  const expiry = lifetimes.hasUses(name.kind) ? name.expiry : null
  if (expiry === null) return false
  // The journal tells neither which names were dropped, nor how long the set's first cell took to arrive.
  const lostTo = Math.max(expiry.notes.lostTo, Math.min(clockSetback.loadedOverAt, expiry.since - limits.skewMsMax))
  return start < lostTo && (start > 0 || name.someCells(1, ({ expire }) => momentOf(expire) <= lostTo).length > 0)
}

/** When a use of a name may be dropped, if that is put off by `delayMs`. */
function useDropAt(replica: Replica, expiry: Expiry, index: number, delayMs = 0): number {
  // The cell that joins a use to the next one may follow those that have just arrived.
  const dueAt = Math.max(overAtOf(replica, expiry, index), expiry.uses?.list[index]?.heardAt ?? 0)
  return replica.clockSetback.dropAt(dueAt + replica.limits.skewMsMax + delayMs)
}

/**
 * When to drop the oldest uses of a name. Ask again when the use that the name shows has ended.
 *
 * A drop visits all cells of the name. So it waits a millisecond for each, and then takes all uses that are due. The
 * wait has a limit, because a name may gain cells faster than that.
 */
export function dropAtOf(replica: Replica, expiry: Expiry): number {
  return useDropAt(replica, expiry, 0, Math.min(expiry.name.size, replica.limits.skewMsMax / 4))
}

/** Drops up to `max` cells of so many of a name's oldest uses, which must have ended. Returns the number of dropped cells. */
export function dropUses(replica: Replica, expiry: Expiry, count: number, max = Infinity): number {
  if (count === 0) return 0
  const { clock, clockSetback, lifetimes, sessions, writer } = replica
  const { name } = expiry
  const { to } = (expiry.uses as Uses).list[count - 1] as Use
  const overAt = Math.min(overAtOf(replica, expiry, count - 1), clock())
  // A box without an expiry may be the quote of a later use.
  const dropped = name.someCells(max, (cell) => !outlasts(cell, to) && lifetimes.startOf(cell) < to)
  sessions.fastClocks.dropped(to, overAt)
  writer?.keepOwner()
  for (const cell of dropped) {
    clockSetback.note(cell.author, overAt)
    replica.drop(cell, true)
  }
  if (dropped.length < max) {
    lifetimes.forgetUses(expiry, count)
    dropStrayQuotes(replica, name)
  }
  return dropped.length
}

/** Whether a cell with that start can join the cells of a name that is over. Both must have a start. */
export function canFollow({ expiry }: Name, start = 0): boolean {
  return start > 0 && (expiry?.lastStart ?? 0) > 0
}

/** Call before a cell without a start is stored. It must not join an earlier use that has a start, and is over. */
export function dropOverUses(replica: Replica, expiry: Expiry): void {
  const list = expiry.uses?.list ?? []
  if (list[0]?.from !== 0)
    dropUses(replica, expiry, countOldest(list, (index) => replica.clock() >= overAtOf(replica, expiry, index)))
}

/** How many of a name's oldest uses may go at that time. One without a start would swallow a value that begins without one. */
export function countDueUses(replica: Replica, expiry: Expiry, at: number): number {
  if (at < dropAtOf(replica, expiry)) return 0
  const { list } = expiry.uses as Uses
  const due = list.slice(0, countOldest(list, (index) => at >= useDropAt(replica, expiry, index)))
  const sent = countBefore(due, ({ from, to }) => from === 0 || !replica.unsent.keeps(expiry.name, to))
  return Math.min(due.length, Math.max(sent, list.length - 1 - unsentUsesMax))
}

/** The number of uses before the first that fails a test. The last use must fail it. */
function countOldest(list: readonly Use[], test: (index: number) => boolean): number {
  return Math.max(0, list.findIndex((_, index) => !test(index)))
}

/** Call after a change was stored. If it has taken the space of ended uses (`Quota.exceeded`), they go now. */
export function makeSpaceInName(replica: Replica, change: Change): void {
  const { expiry } = change.name
  if (expiry?.uses == null || replica.quota.fillOf(change.author) <= 1) return
  dropUses(replica, expiry, countOldest(expiry.uses.list, (index) => overAtOf(replica, expiry, index) < Infinity))
}

/** Call for each received change, even a duplicate. If it is a peer's quote of an old use, that use's cells may follow. */
export function noteLateQuote({ clock, lifetimes }: Replica, change: Change, from: Origin): void {
  if (from === 0 || !isMarkerKind(change.name.kind)) return
  const { kind, expiry, twin } = change.name
  const start = lifetimes.startOf(change)
  const isStray = twin !== undefined && start < oldestStartOf(twin)
  if (!isStray && !lifetimes.isPast(kind, undefined, change.expire)) return
  const noted = expiry ?? twin?.expiry
  noted?.note('lateQuoteAt', clock())
  // Peers may have dropped that use, even if this host has never had it.
  twin?.expiry?.noteLost(start + 1)
}

/**
 * Drops the quotes of a counter's dropped uses, also those that have arrived since. A quote without a start
 * or an expiry stays, because it may be needed for a counter that lasts (kinds/counter-markers.ts).
 */
export function dropStrayQuotes(replica: Replica, name: Name): void {
  const { markers, expiry } = name
  if (markers === undefined || expiry === null || !name.kind.startsWith('counter')) return
  const { clock, lifetimes, limits, log } = replica
  if (clock() < (markers.expiry ?? expiry).notes.lateQuoteAt + limits.skewMsMax) return
  const keptFrom = name.isEmpty ? endsAt(name) : oldestStartOf(name)
  const isStray = (quote: Change): boolean => {
    const start = lifetimes.startOf(quote)
    if (start >= keptFrom || (quote.expire === null ? start === 0 : outlasts(quote, clock()))) return false
    const { id, part } = readQuoted(quote.part)
    const author = log.author(id)
    return author === undefined || name.find(author, part) === undefined
  }
  const strays = keptFrom === 0 ? [] : markers.someCells(Infinity, isStray)
  for (const quote of strays) replica.drop(quote, true)
  if (strays.length > 0) replica.removeEmpty(markers)
}
