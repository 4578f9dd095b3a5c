/**
 * Moves rooms between the disk and memory, and keeps their stored digests.
 *
 * A stored digest may be lost, but is never old: it is erased before a load, and stored after the
 * journal has closed. The load, close, drop and renaming of one name never overlap. They wait for no
 * other name.
 */
import { GossipError, shown } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { realTime } from '../../lib/base/time.js'
import type { Core } from '../../lib/host/core/core.js'
import { isGroupRoom } from '../../lib/host/core/group-part.js'
import type { LoadOptions } from '../../lib/host/core/loader.js'
import type { CoreOptions } from '../../lib/host/core/options.js'
import type { Journal } from '../../lib/protocol/persistence/journal.js'
import type { Report } from './events.js'
import { emptyDigest, HostClock, loadStore, type LoadedStore, type StartState } from './loaded-store.js'
import { PerRoomQueues } from './loads/per-room-queues.js'
import type { RoomOptions, RoomsOptions } from './options.js'
import { damagedError, refusedRoomError } from './storage/index-check.js'
import type { RoomIndex } from './storage/room-index.js'
import type { Sharing } from './storage/shared-storage.js'

/** `isNew` means that the load has created the room. */
export type Load = { store: LoadedStore; isNew: boolean }

/** The calls of a loader. A shared storage brings its own. */
export type RoomLoader = Pick<Loader, keyof Loader>

export class Loader {
  /** Null unless other servers use the storage too. */
  readonly shared: Sharing | null = null
  readonly #startStates = new Map<string, StartState>()
  readonly #clock: HostClock
  readonly #work = new PerRoomQueues()
  /** For each name, the drops and renamings that have not finished. */
  readonly #leaving = new Map<string, number>()
  /** For each journal that is being opened, a function that fails its load. */
  readonly #opening = new Set<() => void>()

  /** @param onName is called when a name may have appeared or gone */
  constructor(
    private readonly index: RoomIndex,
    private readonly given: RoomsOptions,
    private readonly createCore: (options: CoreOptions) => Core,
    private readonly report: Report,
    private readonly onName: (name: string) => void
  ) {
    this.#clock = new HostClock(given.time ?? realTime, given.now ?? Date.now)
  }

  has(name: string): boolean {
    return this.index.get(name) !== undefined && !this.#leaving.has(name)
  }

  /** The number of rooms. A shared storage does not know it. */
  count?(): number {
    return this.index.size
  }

  names(): string[] {
    const names = [...this.index.names()]
    return this.#leaving.size === 0 ? names : names.filter((name) => !this.#leaving.has(name))
  }

  /** The digest of a room that is not in memory. A room that does not exist equals an empty one. */
  digest(name: string): string {
    return this.#work.has(name) ? '' : this.index.get(name)?.digest ?? emptyDigest
  }

  /** Loads a room, and creates it if needed. */
  load(name: string, options: RoomOptions): Promise<Load> {
    return this.#work.run([name], async () => {
      const isNew = this.index.get(name) === undefined
      try {
        const store = await this.#loadStore(name, options).catch(async (error: unknown) => {
          if (!await this.index.discardIfCleared(name, error)) throw error
          return this.#loadStore(name, options)
        })
        return { store, isNew }
      } catch (error) {
        // The journal stays: it may have data that the index did not know of.
        if (isNew) await this.index.save(name, null).catch(ignore)
        throw error
      } finally {
        if (isNew) this.onName(name)
      }
    })
  }

  /**
   * Closes a room once its load has ended. Unless it `isKept`, a new room is removed if it is still
   * empty. Rejects if its journal or the index fails.
   */
  unload(name: string, loading: Promise<Load>, isKept: boolean): Promise<void> {
    return this.#work.run([name], async () => {
      const load = await loading.catch(() => null)
      if (load === null) return
      const { digest, startState, failure } = await load.store.close()
      if (startState === undefined) this.#startStates.delete(name)
      else this.#startStates.set(name, startState)
      if (failure !== null) throw failure
      if (digest === emptyDigest && load.isNew && !isKept) await this.#remove(name).finally(() => this.onName(name))
      else await this.index.closeRoom(name, digest)
    })
  }

  /** Removes a room that is not in memory, or is being closed. */
  drop(name: string): Promise<void> {
    return this.#leave(name, [name], () => this.#remove(name))
  }

  /** Renames a room that is not in memory, or is being closed. `check` may refuse it by throwing. */
  rename(from: string, to: string, check: (hasFrom: boolean, hasTo: boolean) => void): Promise<void> {
    return this.#leave(from, [from, to], async () => {
      check(this.index.get(from) !== undefined, this.index.get(to) !== undefined)
      const startState = this.#startStates.get(from)
      // A removed member may have deleted what the known authors have yet to write.
      await this.index.rename(from, to, isGroupRoom(to))
      this.#startStates.delete(from)
      if (startState !== undefined) this.#startStates.set(to, startState)
    })
  }

  /** Fails the loads whose journals have not opened yet. They have written nothing. */
  giveUpOpening(): void {
    for (const giveUp of this.#opening) giveUp()
  }

  /** Waits for all work, and frees the host's lock. */
  async close(): Promise<void> {
    await this.#work.drained()
    await this.index.close()
  }

  async #loadStore(name: string, options: RoomOptions): Promise<LoadedStore> {
    const wasClosed = this.index.get(name)?.size !== undefined
    const journal = await this.#openUnlessGivenUp(name)
    const all = { ...coreOptionsOf(this.given, name, options), journal, restored: this.isRestored(name) }
    let refusal: Error | null = null
    // No crash damages a closed journal. A room also counts as restored if its file has changed, so
    // only the user's option accepts damage.
    const checkRead = (): void => {
      const { damage } = journal
      if (damage == null || !(damage.isCorrupt || wasClosed) || this.given.restored === true) return
      refusal = refusedRoomError(name, damage)
      throw refusal
    }
    const before = { startState: this.#startStates.get(name), clock: this.#clock, checkRead }
    const store = await loadStore(this.createCore, all, before).catch(async (error: unknown) => {
      if (error === refusal) await this.index.refuseRoom(name).catch(ignore)
      throw error
    })
    if (journal.damaged) this.report('error', damagedError(name), name)
    return store
  }

  #openUnlessGivenUp(name: string): Promise<Journal> {
    return new Promise((resolve, reject) => {
      const giveUp = (): void => {
        this.#opening.delete(giveUp)
        reject(
          new GossipError('ERR_TIMEOUT', `the journal of room ${shown(name)} did not open, and the rooms closed without it.`)
        )
      }
      this.#opening.add(giveUp)
      this.openJournal(name).then((journal) => (this.#opening.has(giveUp) ? resolve(journal) : journal.close(ignore)), reject)
        .finally(() => this.#opening.delete(giveUp))
    })
  }

  /** Erases the stored digest first. */
  private openJournal(name: string): Promise<Journal> {
    return this.index.openRoom(name, (error) => this.report('error', error, name))
  }

  /** Whether the room has not been closed since the host started with `restored`. */
  private isRestored(name: string): boolean {
    return this.index.get(name)?.isRestored === true
  }

  async #remove(name: string): Promise<void> {
    this.#startStates.delete(name)
    if (this.index.get(name) !== undefined) await this.index.remove(name)
  }

  /** Hides `name` at once, so that no stream loads it again meanwhile. */
  async #leave(name: string, names: string[], work: () => Promise<void>): Promise<void> {
    this.#leaving.set(name, (this.#leaving.get(name) ?? 0) + 1)
    const done = this.#work.run(names, work)
    this.onName(name)
    try {
      await done
    } finally {
      const count = this.#leaving.get(name) as number
      if (count === 1) this.#leaving.delete(name)
      else this.#leaving.set(name, count - 1)
      for (const one of names) this.onName(one)
    }
  }
}

/** Returns the options of a room's core. */
export function coreOptionsOf(given: RoomsOptions, name: string, options: RoomOptions): LoadOptions {
  const { net = name, now = given.now, random = given.random, expireDefault: _, ...rest } = options
  return { ...rest, host: options.signed?.host ?? given.host, room: name, net, now, random, time: given.time }
}
