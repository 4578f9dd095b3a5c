/**
 * Decides which rooms are in memory, and when each is put away.
 *
 * No request waits for space: a room that may go makes way at once, or else the request is refused.
 * The candidates stand in queues, so that no event looks at all rooms.
 */
import { DeadlineHeap, type Due } from '../../lib/base/deadline-heap.js'
import { GossipError, shown } from '../../lib/base/errors.js'
import { alarmOf, type Alarm } from '../../lib/base/time.js'
import { heapProblem, heapRemedy } from '../../lib/protocol/replica/quota.js'
import { Room, type RoomContext, type RoomListener } from './room.js'

/** An idle room's unfinished session gets this much longer. A slow link would otherwise begin it again for ever. */
const unfinishedMs = 10_000
const recheckMs = 1_000

/** A search for a finished room looks at this many. */
const searchedMax = 32

/** Held rooms leave this share of `openMax` to the others, which could otherwise never sync. */
const spareShare = 1 / 32

/** A room of this size takes several milliseconds to load. */
const largeBytes = 256 << 10

/** From this fill of the heap on, each search for space frees this share of the rooms' bytes, before writes are refused. */
const [tightFill, freedShare] = [0.8, 1 / 16]

/** `bytes` is the room's part of the total, and `at` the next check for idleness. */
type Entry = Due & { readonly room: Room; bytes: number; changedAt: number; readonly hasReturned: boolean }

export class RoomCache {
  readonly counts = { loads: 0, evictions: 0, failures: 0 }
  bytes = 0
  readonly #entries = new Map<string, Entry>()
  /** The rooms that may go, with the start of their turn, oldest first. */
  readonly #turns = new Map<Room, number>()
  /** The loaded ones among them without a session. */
  readonly #unused = new Set<Room>()
  /** The loaded ones among them whose sessions this host has all opened. */
  readonly #ours = new Set<Room>()
  readonly #held = new Set<Room>()
  /** The rooms that are being loaded. The index may not have them yet. */
  readonly #loading = new Set<Room>()
  /** The last rooms that were put away as idle after a change, each with that time. */
  readonly #departed = new Map<string, number>()
  readonly #idle = new DeadlineHeap<Entry>()
  readonly #alarm: Alarm
  /** The room that the application has opened or closed last. */
  #latest = ''
  #isClosed = false

  /** @param onChange is called after a turn in which a room has stored changes */
  constructor(
    private readonly context: RoomContext,
    private readonly onChange: (name: string) => void,
    private readonly heapFill = (): number => 0
  ) {
    this.#alarm = alarmOf(context.time, () => this.#ring(), true)
  }

  get size(): number {
    return this.#entries.size
  }

  rooms(): Room[] {
    return [...this.#entries.values()].map(({ room }) => room)
  }

  /** Counts the rooms at this host, with those that are being created. */
  countAll(): number {
    const { loader } = this.context
    return (loader.count?.() ?? 0) + [...this.#loading].filter(({ name }) => !loader.has(name)).length
  }

  /** Returns a room that is in memory, or is being loaded. */
  find(name: string): Room | undefined {
    return this.#entries.get(name)?.room
  }

  isHeld(name: string): boolean {
    return (this.find(name)?.holds ?? 0) > 0
  }

  digest(name: string): string {
    const { loader } = this.context
    const room = this.find(name)
    if (room === undefined) return loader.digest(name)
    // On a shared storage, other servers may have stored more.
    if (room.digest !== '' || loader.shared !== null) return room.digest
    return room.store?.presentDigest ?? ''
  }

  /** Returns a room for a session, and begins its load if needed. Returns null if it gets no place. */
  take(name: string): Room | null {
    const hasSpace = this.#entries.has(name) || this.#makeSpace(1)
    // Making space runs listeners, which may have opened this room, or closed all.
    return hasSpace && !this.#isClosed ? this.find(name) ?? this.#add(name) : null
  }

  /**
   * Returns a room for the application, which must release it. It gets a place even above the limits.
   *
   * @throws GossipError `ERR_FULL` if the heap is full, and no room can make way.
   */
  hold(name: string): Room {
    if (this.find(name) === undefined && !this.#makeSpace(1) && this.heapFill() >= 1)
      throw new GossipError('ERR_FULL', `${heapProblem}; room ${shown(name)} was not opened. ${heapRemedy}`)
    const room = this.find(name) ?? this.#add(name)
    this.#latest = name
    room.hold()
    return room
  }

  release(room: Room): void {
    this.#latest = room.name
    room.release()
    this.#makeSpace(0, room)
  }

  /** Ends a room's sessions, and closes it. A failure is reported. */
  putAway(room: Room): void {
    if (!this.#close(room)) return
    for (const visit of [...room.visits]) visit.shut()
  }

  /** Puts away the rooms that only `warmMs` keeps, so that their next use asks for their options. */
  cool(): void {
    const { time, limits: { idleMs } } = this.context
    for (const room of [...this.#unused]) if (room.canGo && time.now() >= room.usedAt + idleMs) this.putAway(room)
  }

  /** Closes all rooms, whose sessions first send what their peers lack. Resolves with the first failure. */
  async close(): Promise<{ error: unknown } | null> {
    this.#isClosed = true
    this.#alarm(Infinity)
    let failure: { error: unknown } | null = null
    await Promise.all(
      this.rooms().map((room) => {
        this.#remove(room)
        // An open store refuses writes from this turn on.
        void room.store?.close()
        return room.close().catch((error: unknown) => {
          failure ??= { error }
          this.context.report('error', error, room.name)
        })
      })
    )
    return failure
  }

  /** Chooses the room that makes way: one without a session, else a finished one, else one that has had its turn. */
  private victim(spared: Room | undefined): Room | undefined {
    const { time, limits: { turnMs } } = this.context
    const isFinished = (room: Room): boolean => [...room.visits].every((visit) => visit.isDone())
    const hasHadTurn = (room: Room): boolean => time.now() - (this.#turns.get(room) as number) >= turnMs
    return firstOf(this.#unused, spared, () => true) ?? firstOf(this.#ours, spared, isFinished) ??
      firstOf(this.#turns.keys(), spared, hasHadTurn)
  }

  /** Puts rooms away until `more` rooms fit, and returns whether they do. */
  #makeSpace(more: number, spared?: Room): boolean {
    const { openMax, loadedBytesMax } = this.context.limits
    const spare = Math.floor(openMax * spareShare)
    const isOver = (): boolean => this.size + more > Math.max(openMax, this.#held.size + spare) || this.bytes > loadedBytesMax
    const wantedBytes = this.heapFill() < tightFill ? Infinity : this.bytes * (1 - freedShare)
    while (isOver() || this.bytes > wantedBytes) {
      const victim = this.victim(spared)
      if (victim === undefined) return !isOver() && this.heapFill() < 1
      this.counts.evictions += 1
      this.putAway(victim)
    }
    return true
  }

  #add(name: string): Room {
    const room = new Room(name, this.context, this.#listener)
    const hasReturned = room.usedAt < (this.#departed.get(name) ?? -Infinity) + this.context.limits.warmMs
    this.#departed.delete(name)
    this.#entries.set(name, { room, bytes: 0, changedAt: -Infinity, hasReturned, at: 0, heapIndex: -1 })
    this.#file(room)
    return room
  }

  /** Closes a room, and leaves its sessions to end by themselves. Returns whether it had a place. */
  #close(room: Room): boolean {
    if (!this.#remove(room)) return false
    room.close().catch((error: unknown) => this.context.report('error', error, room.name))
    return true
  }

  /** Returns whether the room had a place. */
  #remove(room: Room): boolean {
    const entry = this.#entryOf(room)
    if (entry === undefined) return false
    this.#entries.delete(room.name)
    this.bytes -= entry.bytes
    this.#idle.remove(entry)
    for (const queue of [this.#turns, this.#unused, this.#ours, this.#held, this.#loading]) queue.delete(room)
    return true
  }

  #entryOf(room: Room): Entry | undefined {
    const entry = this.#entries.get(room.name)
    return entry?.room === room ? entry : undefined
  }

  readonly #listener: RoomListener = {
    state: (room) => this.#file(room),
    loaded: (room, hasFailed) => {
      this.counts[hasFailed ? 'failures' : 'loads'] += 1
      if (!hasFailed) this.#weigh(room)
      // Each session learns of the failure from `ready`, so that it can tell its peer why it ends.
      else this.#close(room)
    },
    closed: (room) => void this.#close(room),
    saved: (room) => {
      this.#file(room)
      this.#makeSpace(0, this.find(this.#latest))
    },
    changed: (room) => {
      const entry = this.#entryOf(room)
      if (entry !== undefined) entry.changedAt = room.usedAt
      this.#weigh(room)
      this.onChange(room.name)
    }
  }

  #weigh(room: Room): void {
    const entry = this.#entryOf(room)
    if (entry === undefined) return
    const bytes = room.store?.bytes ?? 0
    this.bytes += bytes - entry.bytes
    entry.bytes = bytes
    this.#makeSpace(0, room)
  }

  /** Puts a room into the queues that fit its state. It keeps its position in those that have it. */
  #file(room: Room): void {
    const entry = this.#entryOf(room)
    if (entry === undefined) return
    const { time, limits: { idleMs } } = this.context
    const { canGo, visits, peerVisits } = room
    const canClose = canGo && room.phase === 'loaded'
    if (!canGo) this.#turns.delete(room)
    else if (!this.#turns.has(room)) this.#turns.set(room, time.now())
    include(this.#held, room, room.holds > 0)
    include(this.#loading, room, room.phase !== 'loaded')
    include(this.#unused, room, canClose && visits.size === 0)
    include(this.#ours, room, canClose && visits.size > 0 && peerVisits === 0)
    // Only the end that has opened a session ends it for idleness.
    if (canClose && (visits.size === 0 || visits.size > peerVisits)) this.#checkAt(entry, room.usedAt + idleMs)
    else this.#idle.remove(entry)
  }

  #checkAt(entry: Entry, at: number): void {
    this.#idle.set(entry, at)
    this.#alarm(at)
  }

  #ring(): void {
    const now = this.context.time.now()
    for (const entry of this.#idle.dueAt(now)) if (entry.heapIndex >= 0) this.#checkIdle(entry, now)
    this.#alarm(this.#idle.first?.at ?? Infinity)
  }

  #checkIdle(entry: Entry, now: number): void {
    const { room } = entry
    const { idleMs } = this.context.limits
    const overMs = now - room.usedAt - idleMs
    if (overMs < 0 || !room.canGo) return this.#file(room)
    for (const visit of [...room.visits]) if (visit.isOurs && (visit.isDone() || overMs >= unfinishedMs)) visit.shut()
    if (room.visits.size === 0 && room.canGo) this.#retire(entry, now)
    else if (entry.heapIndex >= 0) this.#checkAt(entry, now + Math.min(recheckMs, idleMs))
  }

  /** Puts an idle room away, unless memory is free and another load is likely or costly. */
  #retire(entry: Entry, now: number): void {
    const { room, bytes, changedAt, hasReturned } = entry
    const { warmMs, openMax, loadedBytesMax } = this.context.limits
    const isFree = this.size <= openMax / 2 && this.bytes <= loadedBytesMax / 2
    const isWorthIt = (hasReturned || bytes >= largeBytes) && room.store?.hasDeleted === false
    if (isFree && isWorthIt && now < changedAt + warmMs)
      return this.#checkAt(entry, changedAt + warmMs)
    if (changedAt > -Infinity) this.#departed.set(room.name, now)
    if (this.#departed.size > openMax) this.#departed.delete(this.#departed.keys().next().value as string)
    this.putAway(room)
  }
}

function include<Item>(set: Set<Item>, item: Item, isIncluded: boolean): void {
  if (isIncluded) set.add(item)
  else set.delete(item)
}

/** Returns the first room that fits, among the first few. */
function firstOf(rooms: Iterable<Room>, spared: Room | undefined, fits: (room: Room) => boolean): Room | undefined {
  let count = 0
  for (const room of rooms) {
    if (room !== spared && room.canGo && fits(room)) return room
    count += 1
    if (count === searchedMax) break
  }
  return undefined
}
