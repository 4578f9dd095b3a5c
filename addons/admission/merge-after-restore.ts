/**
 * Merges the admissions that a restore has lost with those that were stored since. It uses no IO.
 *
 * 1. A token that either side has withdrawn or replaced stays invalid.
 * 2. A room that either side has retired stays retired. An end wins over a move.
 * 3. Otherwise the lost side wins a conflict, because it would have refused the newer request.
 * 4. A group keeps one current room: the rooms of the losing move end.
 * 5. Each running server merges what it remembers. The result of one is newer to the next.
 */
import { AdmissionLedger, type Change, type OwnerEntry, type Quota, type RoomEntry } from './ledger.js'

const dataOrder: readonly RoomEntry['data'][] = ['kept', 'released', 'deleted']

/** One continuation of the common records, with the entries that it has written for each name. */
class MergeSide {
  readonly owners = new Map<string, OwnerEntry[]>()
  readonly rooms = new Map<string, RoomEntry[]>()

  constructor(changes: readonly Change[]) {
    for (const { owners = [], rooms = [] } of changes) {
      for (const entry of owners) this.owners.set(entry.name, [...this.owners.get(entry.name) ?? [], entry])
      for (const entry of rooms) this.rooms.set(entry.room, [...this.rooms.get(entry.room) ?? [], entry])
    }
  }

  /** Returns the rooms that have replaced this one, in order. */
  successorsOf({ next }: RoomEntry): RoomEntry[] {
    const successors: RoomEntry[] = []
    let entry = this.rooms.get(next ?? '')?.at(-1)
    while (entry !== undefined) {
      successors.push(entry)
      entry = this.rooms.get(entry.next ?? '')?.at(-1)
    }
    return successors
  }
}

/** Returns the change to store behind `newer`. Both `lost` and `newer` continue `common`. */
export function mergeLost(common: readonly Change[], lost: readonly Change[], newer: readonly Change[]): Change {
  const base = new AdmissionLedger()
  for (const change of common) base.apply(change)
  const lostSide = new MergeSide(lost)
  const newerSide = new MergeSide(newer)
  const owners = [...lostSide.owners].map(([name, entries]) => {
    return mergeOwner(base.owner(name), entries, newerSide.owners.get(name)?.at(-1))
  })
  return { owners, rooms: mergeRooms(base, lostSide, newerSide) }
}

function mergeOwner(base: OwnerEntry, lost: OwnerEntry[], newer: OwnerEntry | undefined): OwnerEntry {
  const last = lastOf(lost)
  if (newer === undefined) return last
  const isKnownToken = newer.tokenHash !== null && [base, ...lost].some(({ tokenHash }) => tokenHash === newer.tokenHash)
  const newBounds = Object.entries(newer.quota).filter(([name, bound]) => bound !== base.quota[name as keyof Quota])
  return {
    name: last.name,
    tokenHash: isKnownToken ? last.tokenHash : newer.tokenHash,
    quota: { ...last.quota, ...Object.fromEntries(newBounds) }
  }
}

function mergeRooms(base: AdmissionLedger, lost: MergeSide, newer: MergeSide): RoomEntry[] {
  const merged = new Map<string, RoomEntry>()
  const rivals: RoomEntry[] = []
  for (const [room, entries] of lost.rooms) {
    const ours = lastOf(entries)
    const theirs = newer.rooms.get(room)?.at(-1)
    if (theirs === undefined) merged.set(room, ours)
    else if (isNewerWinning(room, base, lost, newer)) {
      merged.set(room, theirs)
      if (ours.next !== theirs.next) rivals.push(...rivalsOf(ours, lost, newer))
    } else {
      merged.set(room, ours)
      if (ours.next !== theirs.next) rivals.push(...rivalsOf(theirs, newer, lost))
    }
  }
  for (const entry of rivals) {
    merged.set(entry.room, { ...entry, state: 'ended', ticket: null, next: null, data: 'released', isUnfetched: true })
  }
  return [...merged.values()]
}

/** Decides about a room that both sides have changed. */
function isNewerWinning(room: string, base: AdmissionLedger, lost: MergeSide, newer: MergeSide): boolean {
  const known = [base.room(room) ?? [], lost.rooms.get(room) ?? []].flat()
  const written = newer.rooms.get(room) ?? []
  const ours = lastOf(known)
  const theirs = lastOf(written)
  const isKnown = ({ id, owner }: RoomEntry): boolean => known.some((entry) => entry.id === id && entry.owner === owner)
  // Another holder of the ticket had the forgotten room admitted.
  if (base.room(room) === undefined && !written.some(isKnown)) return false
  if (ours.state === theirs.state && ours.next === theirs.next) {
    const lead = dataOrder.indexOf(theirs.data) - dataOrder.indexOf(ours.data)
    return lead === 0 ? !isKnown(theirs) : lead > 0
  }
  if (theirs.state === 'ended') return true
  // A replacement by a forgotten room could close a circle.
  return ours.state === 'current' && !newer.successorsOf(theirs).some((entry) => lost.rooms.has(entry.room))
}

/** Returns the rooms to which only the losing side has moved a group. A renewed group has another id, and goes on. */
function rivalsOf(entry: RoomEntry, loser: MergeSide, winner: MergeSide): RoomEntry[] {
  return loser.successorsOf(entry).filter(({ id, room }) => id === entry.id && !winner.rooms.has(room))
}

function lastOf<Entry>(entries: readonly Entry[]): Entry {
  return entries.at(-1) as Entry
}
