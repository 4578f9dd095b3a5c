/**
 * Implements the calls in which rooms in PostgreSQL differ from others, and passes the feed's news
 * to the rooms and streams.
 *
 * `createRooms` has one result type for all storages. So `names`, `has` and `rename` exist, and fail.
 */
import { closedError, GossipError } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { trace } from '../common/trace.js'
import type { ConnectOptions, RoomsAddress, RoomsConnection } from '../rooms/connect.js'
import { withRoomLimits } from '../rooms/limits.js'
import { isRoomName, pageOf } from '../rooms/options.js'
import type { Closable, ListOptions, RoomRule, RoomsOptions, RoomsStreamOptions } from '../rooms/options.js'
import { Rooms, type OpenRoom, type ServingPlatform } from '../rooms/rooms.js'
import type { RoomsStream } from '../rooms/wire/rooms-stream.js'
import type { ChangeFeed } from './change-feed.js'
import type { LogContext } from './room-log.js'
import { SharedLoader, unsupported } from './shared-loader.js'
import type { News, RoomTables } from './sql/room-tables.js'

/** @internal */
export class SharedRooms<Store extends Closable = Closable> extends Rooms<Store> {
  declare readonly loader: SharedLoader
  readonly tables: RoomTables
  readonly feed: ChangeFeed

  /** The feed must have polled once. */
  constructor(given: RoomsOptions, platform: ServingPlatform<Store>, context: Omit<LogContext, 'slicer'>) {
    const onError = (error: unknown): void => this.report('error', error, null)
    super(
      given,
      withRoomLimits(given.limits),
      new SharedLoader(context, given, (all) => platform.createCore(all), onError),
      platform
    )
    this.tables = context.tables
    this.feed = context.feed
    this.feed.start({
      hasUsers: () => this.streams.open.size > 0 || this.cache.rooms().some(({ holds }) => holds > 0),
      polled: (heads, isBreak) => {
        if (isBreak) trace(given, 'polls after a break, and compares all rooms')
        if (heads.length > 0) trace(given, 'polls changes of', heads.map(([name]) => name))
        this.takeNews(heads, isBreak)
      },
      failed: (error, isFirst) => {
        trace(given, 'fails to poll', error.message)
        // If the database returns from a backup, an idle room may have the only copy of some writes.
        for (const room of this.cache.rooms()) room.use()
        if (isFirst) onError(error)
      },
      stale: (error) => this.sendUsersAway(error)
    })
  }

  /** Why this server is not ready for users; null if it is. */
  get fault(): Error | null {
    return this.feed.fault ?? this.tables.database.fault
  }

  /** The stored bytes of those rooms that exist. */
  sizes(names: readonly string[]): Promise<Map<string, number>> {
    return this.tables.sizes(names)
  }

  override async lend(name: string, onClose: () => void): Promise<OpenRoom<Store>> {
    if (this.loader.journals.has(name)) await this.loader.refresh(name)
    const store = await super.lend(name, onClose)
    try {
      await this.loader.keep(name)
      return store
    } catch (error) {
      store.close().catch(ignore)
      throw error
    }
  }

  override names(): string[] {
    throw unsupported('names()', 'use await rooms.list()')
  }

  override has(): boolean {
    throw unsupported('has(name)', 'use await rooms.exists(name)')
  }

  override async exists(name: string): Promise<boolean> {
    if (this.isClosed) throw closedError(this.host, 'no room was looked up')
    return isRoomName(name) && (await this.tables.digests([name])).size > 0
  }

  override async list(options: ListOptions = {}): Promise<string[]> {
    const { after, limit } = pageOf(options)
    if (this.isClosed) throw closedError(this.host, 'no room was listed')
    return this.tables.list(after, limit)
  }

  override rename(): Promise<void> {
    return this.loader.rename()
  }

  override createStream(options: RoomsStreamOptions): RoomsStream {
    refuseWant(options?.want)
    const { staleness: cause } = this.feed
    if (cause !== null && !this.isClosed) {
      throw new GossipError('ERR_PEERS', 'this server does not reach PostgreSQL; no stream was made.', { cause })
    }
    this.feed.hurry()
    return super.createStream(options)
  }

  override connect(address: RoomsAddress, options: ConnectOptions = {}): RoomsConnection {
    refuseWant(options?.want ?? true)
    return super.connect(address, options)
  }

  private takeNews(heads: News['heads'], isBreak: boolean): void {
    for (const journal of this.loader.journals.values()) {
      if (isBreak) journal.compareWithLog()
      else journal.readNewFollows()
    }
    // Users then compare their digests, and bring back what a restore has lost.
    if (isBreak) {
      for (const { link } of this.streams.open) link.serving.reviewAll()
    }
    for (const [name, appendId] of heads) this.takeHead(name, appendId)
  }

  private takeHead(name: string, appendId: string): void {
    const journal = this.loader.journals.get(name)
    const room = this.cache.find(name)
    if (journal === undefined) return this.streams.changed(name)
    // The watchers are told after the read, because a session that ends during it has not covered the rows.
    void journal.notice(appendId, room !== undefined && room.holds + room.visits.size > 0).then(() => this.streams.changed(name))
  }

  /** An unwritable room stays in memory, and ends the streams of its own stores. */
  private sendUsersAway(error: Error): void {
    this.report('error', error, null)
    for (const stream of [...this.streams.open]) stream.close()
    for (const [name, journal] of [...this.loader.journals]) {
      journal.onFault?.(error)
      this.clients?.dismiss(name)
    }
  }
}

function refuseWant(want: RoomRule | undefined): void {
  if (want) throw unsupported('option want', 'let the other host dial, and want the rooms')
}
