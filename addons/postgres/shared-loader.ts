/**
 * Moves rooms between PostgreSQL and memory. It keeps nothing of a room that is not loaded.
 *
 * Only `drop` deletes. A room that is empty here may have rows of another server.
 */
import { misuse, type GossipError } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { realTime } from '../../lib/base/time.js'
import type { Core } from '../../lib/host/core/core.js'
import type { CoreOptions } from '../../lib/host/core/options.js'
import { HostClock, loadStore } from '../rooms/loaded-store.js'
import { coreOptionsOf, type Load, type RoomLoader } from '../rooms/loader.js'
import { PerRoomQueues } from '../rooms/loads/per-room-queues.js'
import type { RoomOptions, RoomsOptions } from '../rooms/options.js'
import { highestBytesMax, type Sharing } from '../rooms/storage/shared-storage.js'
import { RoomComparisons } from './room-comparisons.js'
import { RoomLogJournal } from './room-log-journal.js'
import type { LogContext } from './room-log.js'
import { AdmissionTable } from './sql/admission-table.js'

const usualBytesMax = 64 << 20

export class SharedLoader implements RoomLoader, Sharing {
  readonly shared: Sharing = this
  readonly admissions: AdmissionTable
  /** The journals of the rooms whose first read has begun. */
  readonly journals = new Map<string, RoomLogJournal>()
  readonly #work = new PerRoomQueues()
  readonly #clock: HostClock
  readonly #context: LogContext
  readonly #comparisons: RoomComparisons

  constructor(
    context: Omit<LogContext, 'slicer'>,
    private readonly given: RoomsOptions,
    private readonly createCore: (options: CoreOptions) => Core,
    onError: (error: unknown) => void
  ) {
    this.admissions = new AdmissionTable(context.tables.database)
    this.#clock = new HostClock(given.time ?? realTime, given.now ?? Date.now)
    this.#context = { ...context, slicer: this.#clock.slicer }
    this.#comparisons = new RoomComparisons(context.tables, onError)
  }

  /** Any room may exist. */
  has(): boolean {
    return true
  }

  names(): string[] {
    return [...this.journals.keys()]
  }

  /** Only `compare` knows digests. */
  digest(): string {
    return ''
  }

  load(name: string, options: RoomOptions): Promise<Load> {
    return this.#work.run([name], async () => {
      // A load reads only followed identities, so a graph would lack the follows of the others.
      if (options.signed?.hasGraph === true) throw unsupported('follow graph', "pass a list, or 'all', as follow")
      const journal = new RoomLogJournal(name, this.#context)
      const all = { ...coreOptionsOf(this.given, name, options), limits: limitsOf(options), journal }
      const store = await loadStore(this.createCore, all, { startState: undefined, clock: this.#clock })
      // A failed load rejects. The server at which the room filled up has raised that alarm.
      store.core.on('error', ignore).on('unwritable', ignore).on('filling', ignore)
      this.journals.set(name, journal)
      try {
        await journal.fill(store.core)
        return { store, isNew: false }
      } catch (error) {
        this.journals.delete(name)
        await store.close()
        throw error
      }
    })
  }

  unload(name: string, loading: Promise<Load>): Promise<void> {
    return this.#work.run([name], async () => {
      const load = await loading.catch(() => null)
      if (load === null) return
      const { digest, failure } = await load.store.close()
      const journal = this.journals.get(name)
      this.journals.delete(name)
      if (failure !== null) throw failure
      await journal?.handOn(digest)
    })
  }

  drop(name: string): Promise<void> {
    return this.#work.run([name], () => this.#context.tables.drop(name))
  }

  rename(): Promise<void> {
    return Promise.reject(unsupported('rename', 'export the room, import it under the new name, and drop it'))
  }

  /** Each statement has its own timeout. */
  giveUpOpening(): void {}

  async close(): Promise<void> {
    await this.#work.drained()
    this.#context.feed.stop()
    await this.#context.tables.database.close()
  }

  async refresh(name: string): Promise<void> {
    await this.journals.get(name)?.refresh()
  }

  isStored(name: string): boolean {
    return this.journals.get(name)?.isStored === true
  }

  async keep(name: string): Promise<void> {
    this.#context.feed.hurry()
    await this.journals.get(name)?.keep()
  }

  compare(...args: Parameters<Sharing['compare']>): void {
    this.#comparisons.add(...args)
  }
}

/** The error for a call or option that needs a storage of one server. */
export function unsupported(what: string, remedy: string): GossipError {
  return misuse(`rooms in PostgreSQL have no ${what}: ${remedy}`)
}

function limitsOf({ limits }: RoomOptions): RoomOptions['limits'] {
  const { bytesMax = usualBytesMax } = limits ?? {}
  if (bytesMax > highestBytesMax) throw unsupported(`bytesMax above ${highestBytesMax}`, 'split the data into several rooms')
  return { ...limits, bytesMax }
}
