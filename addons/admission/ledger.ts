/**
 * Holds a pub's owners and rooms in memory, and defines the records from which they are built.
 */
import { GossipError } from '../../lib/base/errors.js'
import { isObject } from '../../lib/base/json.js'
import { parseJson } from '../../lib/base/parse-json.js'

/** The bounds of one owner. */
export type Quota = {
  /** Rooms, including replaced ones that are not deleted yet. A move may take one more. Default: 50. */
  roomsMax: number
  /** The memory of each of those rooms, as the limit `bytesMax` counts it. Default: 32 MiB. */
  bytesMax: number
  /** New rooms within 24 hours, including those of moves and renewals. Moves have a reserve beyond it. Default: 100. */
  dailyMax: number
}

/** `quota` has only what differs from the pub's. */
export type OwnerEntry = Readonly<{ name: string; tokenHash: string | null; quota: Partial<Quota> }>

export type RoomEntry = Readonly<{
  room: string
  /** The name of the group's first room. */
  id: string
  owner: string
  /** Null after the release, and for a room that is served only while the operator lists its ticket. */
  ticket: string | null
  state: 'current' | 'moved' | 'renewed' | 'ended'
  /** The room that has replaced this one. */
  next: string | null
  /** A released room is still to be deleted. */
  data: 'kept' | 'released' | 'deleted'
  /** Set if a replay, a merge or the operator has retired the room. No owner has fetched it, or has chosen to delete it. */
  isUnfetched?: true
  /** Set by a restore. The pub serves the room to nobody until its owner or the operator confirms that it has not moved. */
  isHeld?: true
}>

/** One atomic step. Its entries replace those of the same names. With `admission`, each new room counts toward `dailyMax`. */
export type Change = { owners?: OwnerEntry[]; rooms?: RoomEntry[]; admission?: { owner: string; at: number } }

/** Only a record with a held room has format 2, because a reader of format 1 would serve that room. */
const formats: readonly unknown[] = [1, 2]
const dayMs = 86_400_000

export function recordOf(change: Change): string {
  return JSON.stringify({ format: change.rooms?.some(({ isHeld }) => isHeld) ? 2 : 1, ...change })
}

/** @throws GossipError `ERR_JOURNAL` */
export function changeIn(record: string): Change {
  let change: unknown = null
  try {
    change = parseJson(record)
  } catch {
    // The parser's message may quote a ticket.
  }
  if (isObject(change) && formats.includes(change['format'])) return change
  const [problem, remedy] = isObject(change) ? ['have a newer format', 'Update pull-gossip'] : ['are damaged', 'Restore a backup']
  throw new GossipError('ERR_JOURNAL', `the pub's admissions ${problem}; nothing was changed. ${remedy}.`)
}

export class AdmissionLedger {
  readonly #rooms = new Map<string, RoomEntry>()
  readonly #owners = new Map<string, OwnerEntry>()
  readonly #ownerNames = new Set<string>()
  readonly #ownersByHash = new Map<string, string>()
  readonly #keptByOwner = new Map<string, Set<RoomEntry>>()
  readonly #released = new Set<RoomEntry>()
  /** The instants of each owner's latest admissions. */
  readonly #admittedAt = new Map<string, number[]>()

  /** The rooms that were ever admitted. */
  get size(): number {
    return this.#rooms.size
  }

  apply({ owners = [], rooms = [], admission }: Change): void {
    const added = rooms.filter(({ room }) => !this.#rooms.has(room))
    for (const entry of owners) this.#putOwner(entry)
    for (const entry of rooms) this.#putRoom(entry)
    if (admission === undefined) return
    this.#admittedAt.set(admission.owner, [...this.admissionsOf(admission.owner, admission.at), ...added.map(() => admission.at)])
  }

  room(name: string): RoomEntry | undefined {
    return this.#rooms.get(name)
  }

  /** An owner that an application's login names needs no entry of its own. */
  owner(name: string): OwnerEntry {
    return this.#owners.get(name) ?? { name, tokenHash: null, quota: {} }
  }

  /** The people that have, or had, a token, a quota or a group. */
  get ownerNames(): ReadonlySet<string> {
    return this.#ownerNames
  }

  holderOf(tokenHash: string): string | null {
    return this.#ownersByHash.get(tokenHash) ?? null
  }

  /** The rooms that count toward an owner's `roomsMax`. */
  keptBy(owner: string): RoomEntry[] {
    return [...this.#keptByOwner.get(owner) ?? []]
  }

  /** The present room of each group that has an owner. */
  current(): RoomEntry[] {
    return [...this.#rooms.values()].filter(({ state }) => state === 'current')
  }

  released(): RoomEntry[] {
    return [...this.#released]
  }

  /** The admissions within a day of `now`. Those of a clock that was far ahead block no owner. */
  admissionsOf(owner: string, now: number): number[] {
    return (this.#admittedAt.get(owner) ?? []).filter((at) => Math.abs(now - at) < dayMs)
  }

  #putOwner(entry: OwnerEntry): void {
    const { tokenHash: oldHash } = this.owner(entry.name)
    if (oldHash !== null) this.#ownersByHash.delete(oldHash)
    if (entry.tokenHash !== null) this.#ownersByHash.set(entry.tokenHash, entry.name)
    this.#owners.set(entry.name, entry)
    this.#ownerNames.add(entry.name)
  }

  #putRoom(entry: RoomEntry): void {
    const old = this.#rooms.get(entry.room)
    if (old !== undefined) {
      this.#keptByOwner.get(old.owner)?.delete(old)
      this.#released.delete(old)
    }
    this.#rooms.set(entry.room, entry)
    if (entry.data === 'released') this.#released.add(entry)
    if (entry.data !== 'kept') return
    const kept = this.#keptByOwner.get(entry.owner) ?? new Set()
    kept.add(entry)
    this.#keptByOwner.set(entry.owner, kept)
    this.#ownerNames.add(entry.owner)
  }
}
