/**
 * Defines `roomsInPostgres`, its options, and the start of rooms on it.
 */
import { messageOf } from '../../lib/base/errors.js'
import { inspect } from '../../lib/base/inspectable.js'
import { isWhole } from '../../lib/base/limits.js'
import { checkOptions, type Rules } from '../../lib/base/option-rules.js'
import { realTime, steady } from '../../lib/base/time.js'
import { warn } from '../../lib/base/warn.js'
import type { Closable, RoomsOptions } from '../rooms/options.js'
import type { Rooms, ServingPlatform } from '../rooms/rooms.js'
import { ChangeFeed } from './change-feed.js'
import { unsupported } from './shared-loader.js'
import { SharedRooms } from './shared-rooms.js'
import { Database, usualTimeouts } from './sql/database.js'
import { upgrade } from './sql/install-schema.js'
import { labelOf, sourceOf, type PostgresPool } from './sql/pools.js'
import { RoomTables } from './sql/room-tables.js'
import { DatabaseUrl } from './url/database-url.js'

/** The options of `roomsInPostgres`. */
export type PostgresOptions = {
  /** The schema of the tables. Default: `gossip`. */
  schema?: string | undefined
  /** The pause between two polls for other servers' writes, while this server has users. Default: 50. At most 2,000. */
  pollMs?: number | undefined
}

/** Users set the first two, and tests all. */
const defaults = {
  schema: 'gossip',
  pollMs: 50,
  unusedMs: 2_000,
  staleMs: 5_000,
  compactBytesMin: 32_000,
  checksClock: true,
  ...usualTimeouts
}

/** @internal */
export type Settings = typeof defaults

const rules: Rules<PostgresOptions> = {
  // Statements cannot take a schema's name as a parameter.
  schema: ['1–63 ASCII letters, digits, _ or -', (name) => typeof name === 'string' && /^[\w-]{1,63}$/.test(name)],
  pollMs: ['a whole number from 1 to 2000', (ms) => isWhole(ms) && ms <= 2_000]
}

/** A place for rooms in PostgreSQL. Create it with `roomsInPostgres`. */
export class PostgresStorage {
  readonly isShared = true
  /** @internal Names the database, without a password. */
  readonly label: string
  /** @internal Null for the application's pool. */
  readonly url: DatabaseUrl | null
  /** @internal The caller must close the result. A closure, so that no printed object shows the URL. */
  readonly connect: (canCreate?: boolean) => Promise<Database>
  /** @internal */
  readonly settings: Settings

  /** @internal */
  constructor(given: string | PostgresPool, settings: Partial<Settings>) {
    const source = sourceOf(given)
    this.url = source instanceof DatabaseUrl ? source : null
    this.label = labelOf(source)
    this.settings = { ...defaults, ...settings }
    this.connect = (canCreate = true) => Database.open(source, this.settings, canCreate)
    if (this.url?.hasBareAt === true)
      warn(`the URL of PostgreSQL (${this.label}): psql and pg_dump misread an @ in the user or password: write it as %40`)
  }

  /** @internal */
  [inspect](): unknown {
    return { database: this.label, schema: this.settings.schema }
  }

  /** @internal `createRooms` calls it. */
  async startRooms<Store extends Closable>(given: RoomsOptions, platform: ServingPlatform<Store>): Promise<Rooms<Store>> {
    if (given.restored === true) throw unsupported('option restored', 'they notice a restored database by themselves')
    if (given.limits?.roomsMax !== undefined) throw unsupported('limit roomsMax', "limit a user's rooms with allow")
    const { settings } = this
    const tables = new RoomTables(await this.connect(), settings.checksClock)
    try {
      const feed = new ChangeFeed(tables, settings, given.time ?? realTime, steady(given.now ?? Date.now))
      await feed.poll()
      await tables.checkRights()
      await tryUpgrade(tables.database)
      return new SharedRooms(given, platform, { tables, feed, compactBytesMin: settings.compactBytesMin })
    } catch (error) {
      await tables.database.close()
      throw error
    }
  }
}

/** A server works with any revision, so a failure does not stop its start. */
async function tryUpgrade(database: Database): Promise<void> {
  try {
    await upgrade(database)
  } catch (error) {
    const { cause = error } = error as Error
    warn(
      `the schema ${database.schema} in PostgreSQL (${database.label}) was not upgraded: ${messageOf(cause)}. ` +
        'This server works with its older functions. Run `pull-gossip journal upgrade` as their owner, with the right CREATE'
    )
  }
}

/**
 * Keeps rooms in PostgreSQL, so that any number of servers can serve any room. Pass the result to
 * `createRooms` as `journal`, which connects and creates the tables.
 *
 * `source` is a URL, which needs the package `pg`, or a `Pool` of that package, which stays open.
 *
 * @example
 * ```ts
 * import { roomsInPostgres } from 'pull-gossip/postgres'
 * import { createRooms } from 'pull-gossip/rooms'
 *
 * const url = process.env.ROOMS_DATABASE_URL
 * const rooms = await createRooms({ host: 'pub', journal: url ? roomsInPostgres(url) : 'rooms' })
 * await rooms.open('lunch')
 * console.log(await rooms.exists('lunch')) // prints: true
 * await rooms.close()
 * ```
 *
 * @throws GossipError `ERR_OPTION`
 */
export function roomsInPostgres(source: string | PostgresPool, options: PostgresOptions = {}): PostgresStorage {
  checkOptions(options, rules, 'roomsInPostgres')
  const { schema = defaults.schema, pollMs = defaults.pollMs } = options
  return new PostgresStorage(source, { schema, pollMs })
}
