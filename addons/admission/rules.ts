/**
 * Decides which rooms a pub serves, and what each request changes. It uses no IO.
 *
 * A decision returns a change, or null if the request was applied before. It throws a refusal.
 */
import { defaultBytesMax } from '../private/pub-room-options.js'
import type { Change, AdmissionLedger, Quota, RoomEntry } from './ledger.js'
import { refused, type Replacement, type Standing } from './messages.js'

export const defaultQuota: Readonly<Quota> = { roomsMax: 50, bytesMax: defaultBytesMax, dailyMax: 100 }

const defaultAdmittedMax = 100_000

/** Beyond `dailyMax`, an owner has one move for each group, and at least so many. */
const spareMovesMin = 10

/** What a pub's operator has set. `listed` returns the ticket of a room that needs no admission. */
export type Policy = {
  quota: Quota
  admittedMax?: number | undefined
  /** The largest room that the storage can hold. A higher quota counts as this one. */
  highestBytesMax?: number | undefined
  listed(room: string): string | undefined
  now(): number
}

/** A room that a member asks for. `isStored`: whether the pub has data under that name. */
export type Candidate = { room: string; ticket: string; isStored: boolean }

export class AdmissionRules {
  constructor(readonly ledger: AdmissionLedger, private readonly policy: Policy) {}

  get highestBytesMax(): number {
    return this.policy.highestBytesMax ?? Infinity
  }

  /** The ticket with which a room can be loaded. */
  ticketOf(room: string): string | undefined {
    const entry = this.ledger.room(room)
    return entry === undefined || entry.data === 'kept' ? entry?.ticket ?? this.policy.listed(room) : undefined
  }

  /** Whether each holder of the ticket may use the room, unless it is held. */
  isServed(room: string): boolean {
    return !this.isRetired(room) && this.ticketOf(room) !== undefined
  }

  isHeld(room: string): boolean {
    return this.ledger.room(room)?.isHeld === true && !this.isRetired(room)
  }

  isRetired(room: string): boolean {
    return (this.ledger.room(room)?.state ?? 'current') !== 'current'
  }

  bytesMaxOf(room: string): number {
    return this.quotaOf(this.ledger.room(room)?.owner).bytesMax
  }

  quotaOf(owner: string | undefined): Quota {
    const quota = { ...this.policy.quota, ...owner === undefined ? {} : this.ledger.owner(owner).quota }
    return { ...quota, bytesMax: Math.min(quota.bytesMax, this.highestBytesMax) }
  }

  admissionsOf(owner: string): number {
    return this.ledger.admissionsOf(owner, this.policy.now()).length
  }

  stateOf(id: string, room: string, isStored: boolean): Standing['state'] {
    if (!this.#isKnown(room, isStored)) return 'unknown'
    const entry = this.ledger.room(room)
    if ((entry?.id ?? room) !== id) return 'foreign'
    if (entry !== undefined && entry.state !== 'current') return entry.state
    return this.isServed(room) ? 'current' : 'unlisted'
  }

  /** Whether the operator has listed a room's ticket, and the pub knows no earlier room of its group. */
  isListedAlone(room: string): boolean {
    return this.policy.listed(room) !== undefined && (this.ledger.room(room)?.id ?? room) === room
  }

  admit(owner: string | null, fresh: Candidate): Change | null {
    if (this.isServed(fresh.room)) return this.#confirm(owner, fresh.room)
    if (this.#isKnown(fresh.room, fresh.isStored)) throw refused('retired')
    if (owner === null) throw refused('token')
    this.#checkNewGroup(owner)
    return this.#admission(owner, fresh.room, fresh, [])
  }

  replace(asker: string | null, room: string, fresh: Candidate, how: Replacement): Change | null {
    const old = this.#owned(asker, room)
    const state = how === 'move' ? 'moved' : 'renewed'
    // Only a device's backup repeats a renewal that was uploaded. A second copy would double the counts.
    const isCopied = how === 'renew' && fresh.isStored
    if (old.state === state && old.next === fresh.room && !isCopied) return null
    this.#checkReplacement(old, [fresh])
    this.#checkCounts(old.owner, how, 1)
    return this.#admission(old.owner, how === 'move' ? old.id : fresh.room, fresh, [this.#retired(old, state, fresh)])
  }

  /**
   * Does what an admission of `first` and moves through `between` to `last` would do, or nothing.
   *
   * Single requests would leave the room of a removed member open between two of them.
   *
   * The check of `dailyMax` counts each earlier secret of the group as one room.
   */
  replay(asker: string | null, first: Candidate, between: Candidate[], last: Candidate): Change | null {
    if (asker === null) throw refused('token')
    if (!this.#isKnown(first.room, first.isStored)) {
      this.#checkUnknown([...between, last])
      this.#checkNewGroup(asker)
      this.#checkCounts(asker, 'move', between.length + 2)
      return this.#admission(asker, first.room, last, passed([first, ...between], last, first.room, asker))
    }
    const old = this.#owned(asker, first.room)
    if (old.state === 'moved' && this.stateOf(old.id, last.room, last.isStored) === 'current')
      return this.#confirm(asker, last.room)
    this.#checkReplacement(old, [...between, last])
    this.#checkCounts(asker, 'move', between.length + 1)
    const revived: RoomEntry = { ...this.#retired(old, 'moved', between[0] ?? last), isUnfetched: true }
    return this.#admission(asker, old.id, last, [revived, ...passed(between, last, old.id, asker)])
  }

  release(asker: string | null, room: string): Change | null {
    const entry = this.#owned(asker, room)
    if (entry.state === 'current') throw refused('taken')
    return entry.data === 'kept' ? { rooms: [released(entry)] } : null
  }

  end(asker: string | null, room: string): Change | null {
    const entry = this.#owned(asker, room)
    if (entry.state === 'ended') return null
    if (entry.state !== 'current') throw refused('retired')
    return { rooms: [{ ...entry, state: 'ended' as const }, ...this.#keptBefore(entry)].map(released) }
  }

  /** Gives a group to another owner, with the rooms of its unfinished moves. No quota refuses that. */
  reassign(room: string, owner: string): Change {
    const entry = this.ledger.room(room) ?? current(room, room, owner, null)
    return { rooms: [entry, ...this.#keptBefore(entry)].map((one) => ({ ...one, owner })) }
  }

  /** Holds all groups, because a backup may have the room of a member who was removed since. */
  holdAll(): Change | null {
    const rooms = this.ledger.current().filter(({ isHeld }) => !isHeld).map((entry): RoomEntry => ({ ...entry, isHeld: true }))
    return rooms.length === 0 ? null : { rooms }
  }

  endHolds(entries: RoomEntry[]): Change | null {
    const rooms = entries.filter(({ isHeld }) => isHeld).map(({ isHeld: _, ...entry }) => entry)
    return rooms.length === 0 ? null : { rooms }
  }

  /** Ends a room's hold at its owner's request. An owner who knew of a later move would ask for the new room instead. */
  #confirm(asker: string | null, room: string): Change | null {
    return this.isHeld(room) ? this.endHolds([this.#owned(asker, room)]) : null
  }

  #isKnown(room: string, isStored: boolean): boolean {
    return isStored || this.ledger.room(room) !== undefined || this.policy.listed(room) !== undefined
  }

  #isAtQuota(owner: string, spare: number): boolean {
    return this.ledger.keptBy(owner).length >= this.quotaOf(owner).roomsMax + spare
  }

  #owned(asker: string | null, room: string): RoomEntry {
    if (asker === null) throw refused('token')
    if (!this.#isKnown(room, false)) throw refused('unknown')
    const entry = this.ledger.room(room)
    if (entry?.owner !== asker) throw refused('owner')
    return entry
  }

  #checkUnknown(candidates: Candidate[]): void {
    if (candidates.some(({ room, isStored }) => this.#isKnown(room, isStored))) throw refused('taken')
  }

  #checkNewGroup(owner: string): void {
    if (this.#isAtQuota(owner, 0)) throw refused('rooms')
    this.#checkCounts(owner, 'admit', 1)
  }

  #checkReplacement(old: RoomEntry, later: Candidate[]): void {
    if (!this.isServed(old.room)) throw refused('retired')
    this.#checkUnknown(later)
    // Even an owner above a lowered quota has the spare room, and so can remove a member.
    const isSpareUsed = this.ledger.keptBy(old.owner).some((entry) => entry.state !== 'current')
    if (isSpareUsed && this.#isAtQuota(old.owner, 1)) throw refused('rooms')
  }

  /** Refuses `added` more rooms beyond `admittedMax` or `dailyMax`. Each has a reserve, so that owners can still remove members. */
  #checkCounts(owner: string, how: Replacement | 'admit', added: number): void {
    const { admittedMax = defaultAdmittedMax } = this.policy
    const spareRooms = how === 'admit' ? 0 : Math.ceil(admittedMax / 10)
    if (this.ledger.size + added > admittedMax + spareRooms) throw refused('full')
    const groups = this.ledger.keptBy(owner).filter(({ state }) => state === 'current')
    const spareMoves = how === 'move' ? Math.max(spareMovesMin, groups.length) : 0
    if (this.admissionsOf(owner) + added > this.quotaOf(owner).dailyMax + spareMoves) throw refused('daily')
  }

  #retired(old: RoomEntry, state: 'moved' | 'renewed', next: Candidate): RoomEntry {
    return { ...old, state, next: next.room, ticket: this.ticketOf(old.room) ?? null }
  }

  #admission(owner: string, id: string, { room, ticket }: Candidate, retired: RoomEntry[]): Change {
    return { rooms: [...retired, current(room, id, owner, ticket)], admission: { owner, at: this.policy.now() } }
  }

  /** The kept rooms from which replacements have led to this one. */
  #keptBefore({ owner, room }: RoomEntry): RoomEntry[] {
    return this.ledger.keptBy(owner).filter((entry) => {
      let { next } = entry
      while (next !== null && next !== room) next = this.ledger.room(next)?.next ?? null
      return next === room
    })
  }
}

function current(room: string, id: string, owner: string, ticket: string | null): RoomEntry {
  return { room, id, owner, ticket, state: 'current', next: null, data: 'kept' }
}

/** The entries of the rooms that a replay passes on its way to `last`. They never have data at this pub. */
function passed(way: Candidate[], last: Candidate, id: string, owner: string): RoomEntry[] {
  return way.map(({ room }, i) => {
    const next = way[i + 1] ?? last
    return { room, id, owner, ticket: null, state: 'moved', next: next.room, data: 'deleted', isUnfetched: true }
  })
}

function released(entry: RoomEntry): RoomEntry {
  return { ...entry, ticket: null, data: 'released' }
}
