/**
 * Reads from ssb-friends whom this peer follows, and which identities block which.
 *
 * The streams of ssb-friends only tell that something has changed. They leave out identities that
 * became unreachable, and replay old unfollows while ssb-db2 rebuilds its indexes. So each change
 * leads to a *reading* of the whole list.
 *
 * After a start or a reset, a reading waits until the index has caught up with the log. Other
 * readings do not wait, because a busy index may stay a little behind for hours.
 */
import { ignore, type Source } from '../../../lib/base/pull.js'
import { pump } from '../../../lib/base/pump.js'
import type { Time } from '../../../lib/base/time.js'
import { isIdentity, type Identity } from '../../../lib/protocol/signed/identity.js'
import type { Friends, Graph, Hops, Peer } from './peer-types.js'

/** The time between two readings. A reading visits every identity within reach. */
const pauseMs = 250

/** A wait this long for a complete reading is reported. */
export const stallMs = 60_000

/** The value of a block in the graph. */
export const block = -1

export type GraphListener = {
  /**
   * Takes a reading. `distances` is valid only during the call. Unless `isComplete`, a rebuild may
   * have begun, and a missing identity proves nothing. A complete reading then follows.
   */
  read(distances: Hops, isComplete: boolean): void
  /** An identity has begun or ceased to block another. */
  reblock(): void
  /** No reading was complete for `stallMs`. */
  stall(): void
  fail(error: Error): void
}

const nobody: ReadonlySet<string> = /* @__PURE__ */ new Set()

export class FollowGraph {
  /** The blockers of each blocked identity. The sets are replaced, never modified. */
  readonly #blockers = new Map<string, ReadonlySet<string>>()
  /** The identities that this peer blocks; with `isPublicOnly`, those that it is known to block publicly. */
  readonly #blocked = new Set<string>()
  /** The results of `withOwnBlocks`, until this peer's blocks change. */
  #unions = new WeakMap<ReadonlySet<string>, ReadonlySet<string>>()
  readonly #streams: Source<unknown>[] = []
  #state: 'idle' | 'pausing' | 'reading' | 'closed' = 'idle'
  /**
   * What is known of the index. It is `drained` once `hops` has answered without a sign of a rebuild
   * since the call. It is `whole` after a complete reading.
   */
  #index: 'unknown' | 'asked' | 'drained' | 'whole' = 'unknown'
  /** Whether another reading must follow. */
  #isDue = false
  #cancelPause = ignore
  /** Null unless a complete reading is awaited. */
  #cancelStall: (() => void) | null = null

  constructor(
    private readonly friends: Friends,
    private readonly peer: Pick<Peer, 'id' | 'db'>,
    private readonly time: Time,
    /** Whether `withOwnBlocks` must leave out private blocks. */
    private readonly isPublicOnly: boolean,
    private readonly listener: GraphListener
  ) {}

  /** Begins the first reading, and listens for changes. */
  open(): void {
    const { friends, peer } = this
    this.#state = 'reading'
    this.#watch()
    // Only a load or a reset sends the whole list, which has the own identity.
    this.#listen(friends.hopStream({ old: false, live: true }), (distances) => {
      if (peer.id in distances) this.#noteReset()
    })
    if (friends.graphStream === undefined) return this.#read()
    // The first item is the whole graph, once the index has loaded.
    let isFirst = true
    this.#listen(friends.graphStream({ old: true, live: true }), (edges) => {
      this.#takeEdges(edges)
      if (isFirst) this.time.soon(() => this.#read())
      isFirst = false
    })
  }

  blockersOf(identity: string): ReadonlySet<string> {
    return this.#blockers.get(identity) ?? nobody
  }

  /** Adds those whom this peer blocks to a result of `blockersOf`. Returns the same object until either changes. */
  withOwnBlocks(blockers: ReadonlySet<string>): ReadonlySet<string> {
    if (this.#blocked.size === 0) return blockers
    const union = this.#unions.get(blockers) ?? new Set([...blockers, ...this.#blocked])
    this.#unions.set(blockers, union)
    return union
  }

  /** Those whom this peer blocks, but whom `withOwnBlocks` leaves out. */
  privatelyBlocked(): Identity[] {
    const own = this.isPublicOnly ? [...this.#blockers].filter(([, blockers]) => blockers.has(this.peer.id)) : []
    return own.map(([id]) => id).filter(isIdentity).filter((id) => !this.#blocked.has(id))
  }

  close(): void {
    this.#state = 'closed'
    this.#cancelPause()
    this.#cancelStall?.()
    for (const read of this.#streams.splice(0)) read(true, ignore)
  }

  /** How many scans of the log ssb-db2 runs. Undefined if the database does not tell. */
  get #scans(): number | undefined {
    return this.peer.db?.getIndexingActive?.().value
  }

  #listen<Item>(read: Source<Item>, take: (item: Item) => void): void {
    const onItem = (item: unknown, next: () => void): void => {
      // Any change may be part of a rebuild, unless the database tells otherwise.
      if (this.#scans === undefined) this.#index = 'unknown'
      else if (this.#scans > 0 && this.#index === 'whole') this.#index = 'drained'
      take(item as Item)
      this.#isDue = true
      if (this.#state === 'idle') this.#pause(0)
      next()
    }
    this.#streams.push(read)
    pump(read, () => this.#state === 'closed', onItem, (end) => {
      if (end !== true) this.listener.fail(end)
    })
  }

  /** A write of the index that ends during a reset makes `hops` answer too early. The pause lets it end. */
  #noteReset(): void {
    this.#index = 'unknown'
    if (this.#state !== 'reading') this.#pause(pauseMs)
  }

  #watch(): void {
    this.#cancelStall ??= this.time.after(stallMs, () => this.listener.stall(), true)
  }

  #pause(ms: number): void {
    this.#state = 'pausing'
    this.#cancelPause()
    this.#cancelPause = this.time.after(ms, () => {
      if (this.#isDue) this.#read()
      else this.#state = 'idle'
    })
  }

  #read(): void {
    if (this.#state === 'closed') return
    this.#state = 'reading'
    this.#isDue = false
    this.#watch()
    if (this.#index === 'unknown') {
      this.#index = 'asked'
      return this.friends.hops((error, distances) => this.#takeReading(error, distances))
    }
    const current = this.friends.hopStream({ old: true, live: false })
    current(
      null,
      (end, distances = {}) => this.#takeReading(end === true ? new Error('hopStream sent no list') : end || null, distances)
    )
  }

  #takeReading(error: Error | null, distances: Hops): void {
    if (this.#state === 'closed') return
    if (this.#index === 'asked') this.#index = error ? 'unknown' : 'drained'
    this.#pause(pauseMs)
    if (error) return this.listener.fail(error)
    const isComplete = this.#index !== 'unknown' && (this.#scans ?? 0) === 0
    this.#isDue ||= !isComplete
    this.listener.read(distances, isComplete)
    if (isComplete) this.#noteComplete()
  }

  #noteComplete(): void {
    this.#cancelStall?.()
    this.#cancelStall = null
    if (this.#index === 'whole') return
    this.#index = 'whole'
    if (this.#blockers.size > 0) this.friends.graph?.((failure, graph) => this.#dropBlocks(failure, graph))
  }

  /** A block counts at once, because data that was sent cannot be taken back. */
  #takeEdges(edges: Graph): void {
    const changed = new Map<string, Set<string>>()
    for (const [source, values = {}] of Object.entries(edges)) {
      if (!isIdentity(source)) continue
      for (const target in values) {
        const isBlock = values[target] === block && target !== source
        if (isBlock === this.blockersOf(target).has(source) || (!isBlock && !this.#admitUnblock(source))) continue
        const blockers = changed.get(target) ?? new Set(this.blockersOf(target))
        if (isBlock) blockers.add(source)
        else blockers.delete(source)
        changed.set(target, blockers)
      }
    }
    this.#setBlockers(changed)
    if (!this.isPublicOnly) return
    for (const [target, value] of Object.entries(edges[this.peer.id] ?? {})) if (value === block) this.#askIfPublic(target)
  }

  /** The graph does not tell which blocks are private. A block counts as private if ssb-friends cannot tell. */
  #askIfPublic(dest: string): void {
    const take = (isPrivate: boolean): void => void this.time.soon(() => this.#takeOwnBlock(dest, isPrivate))
    try {
      this.friends.isBlocking?.({ source: this.peer.id, dest, details: true }, (error, details) => {
        if (error || !details) take(true)
        else if (details.response) take(details.private)
      })
    } catch {
      take(true)
    }
  }

  #takeOwnBlock(dest: string, isPrivate: boolean): void {
    if (this.#state === 'closed' || !this.blockersOf(dest).has(this.peer.id)) return
    this.#setOwnBlock(dest, !isPrivate)
    this.listener.reblock()
  }

  /**
   * Returns false if the whole graph must decide after the next reading. The edge may be a replay, or
   * a private block of this peer may override it.
   */
  #admitUnblock(source: string): boolean {
    if (this.#index === 'whole' && source === this.peer.id) this.#index = 'drained'
    return this.#index === 'whole'
  }

  #dropBlocks(error: Error | null, graph: Graph): void {
    if (error) return this.listener.fail(error)
    if (this.#state === 'closed' || this.#index !== 'whole') return
    const changed = new Map<string, Set<string>>()
    for (const [blocked, blockers] of this.#blockers) {
      const left = [...blockers].filter((source) => graph[source]?.[blocked] === block)
      if (left.length < blockers.size) changed.set(blocked, new Set(left))
    }
    this.#setBlockers(changed)
  }

  #setBlockers(changed: ReadonlyMap<string, ReadonlySet<string>>): void {
    for (const [blocked, blockers] of changed) {
      if (blockers.size === 0) this.#blockers.delete(blocked)
      else this.#blockers.set(blocked, blockers)
      const isOwn = blockers.has(this.peer.id)
      if (!isOwn || !this.isPublicOnly) this.#setOwnBlock(blocked, isOwn)
    }
    if (changed.size > 0) this.listener.reblock()
  }

  /** ssb-friends also blocks feeds of other formats. A peer would end a session that names one. */
  #setOwnBlock(feed: string, isBlocked: boolean): void {
    if (this.#blocked.has(feed) === isBlocked || !isIdentity(feed)) return
    if (isBlocked) this.#blocked.add(feed)
    else this.#blocked.delete(feed)
    this.#unions = new WeakMap()
  }
}
