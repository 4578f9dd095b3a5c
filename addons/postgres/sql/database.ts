/**
 * Connects to PostgreSQL, and runs statements with timeouts, retries and coded errors.
 */
import { GossipError } from '../../../lib/base/errors.js'
import { ignore } from '../../../lib/base/pull.js'
import { realTime } from '../../../lib/base/time.js'
import { failureOf, stateOf } from './failures.js'
import { prepare } from './install-schema.js'
import { labelOf, openPool, type OpenPool, type Source } from './pools.js'

/**
 * A set of connections. Polls and admissions have one each, with a short timeout, because all users
 * wait for them. So a queue of loads does not look like a dead database, and a dead connection is soon replaced.
 */
export type Lane = 'rooms' | 'polls' | 'admissions'

export const usualTimeouts = {
  /** For a statement about rooms. */
  statementMs: 20_000,
  /** For a poll, or a statement about admissions. */
  promptMs: 5_000,
  /** A write waits so long for a room that another server holds, as in a large compaction. */
  lockMs: 8_000,
  /** A write whose server has not asked for its commit after this time is rolled back. */
  abandonedMs: 5_000
}

export type DatabaseSettings = typeof usualTimeouts & { schema: string }

const roomConnectionsMax = 7

/** Where the default isolation is stricter than usual, a statement may lose a race this often. */
const triesMax = 20
const serializationFailure = '40001'
const lockTimeout = '55P03'

/** This user's statements on the functions of the schema $1, at any server, that have run for over $2 ms. */
const oldStatements = `pg_stat_activity where datname = current_database() and usename = session_user and state = 'active'
  and starts_with(query, 'select ') and strpos(query, $1 || '.') > 0 and query_start < now() - $2 * interval '1 ms'`

export class Database {
  readonly schemaName: string
  /** The schema's name in quotes, for statements. */
  readonly schema: string
  readonly #pools: Record<Lane, OpenPool>

  private constructor(readonly label: string, private readonly settings: DatabaseSettings, pools: Record<Lane, OpenPool>) {
    this.schemaName = settings.schema
    this.schema = `"${settings.schema}"`
    this.#pools = pools
  }

  /** @internal Without `canCreate`, missing tables are an error. */
  static async open(source: Source, settings: DatabaseSettings, canCreate: boolean): Promise<Database> {
    const { statementMs, promptMs } = settings
    const poolOf = (connectionsMax: number, timeoutMs: number): Promise<OpenPool> =>
      openPool(source, { connectionsMax, timeoutMs, hasLateWork: () => database.#hasWorkOlderThan(timeoutMs / 2) })
    const database: Database = new Database(labelOf(source), settings, {
      rooms: await poolOf(roomConnectionsMax, statementMs),
      admissions: await poolOf(1, promptMs),
      polls: await openPool(source, { connectionsMax: 1, timeoutMs: promptMs, hasLateWork: async () => false })
    })
    try {
      await prepare(database, canCreate)
      return database
    } catch (error) {
      await database.close()
      throw error
    }
  }

  /** Why no room can be read or written, although polls may work; else null. */
  get fault(): Error | null {
    if (!this.#pools.rooms.isStalled) return null
    const problem = `PostgreSQL (${this.label}) finishes no statement about rooms; writes stay unconfirmed`
    return new GossipError('ERR_DISK', `${problem}. Check its disk, and its synchronous standby.`)
  }

  /** Runs one statement as a transaction. If it rejects, the statement may still have been committed. */
  async query<Row>(text: string, values: unknown[] = [], lane: Lane = 'rooms'): Promise<Row[]> {
    for (let tries = 1;; tries += 1) {
      try {
        return (await this.#pools[lane].query(text, values)).rows as Row[]
      } catch (error) {
        const state = stateOf(error)
        if (state === lockTimeout) await this.#endAbandonedWrites(lane)
        if (state !== serializationFailure || tries === triesMax) throw failureOf(error, this.label)
      }
    }
  }

  /** Like `query`, but waits `lockMs` for a lock. Each try is short, so that other rooms get the connection in between. */
  async write<Row>(text: string, values: unknown[]): Promise<Row[]> {
    const endAt = realTime.now() + this.settings.lockMs
    for (;;) {
      try {
        return await this.query(text, values)
      } catch (error) {
        if (stateOf((error as Error).cause) !== lockTimeout || realTime.now() >= endAt) throw error
      }
    }
  }

  async close(): Promise<void> {
    await Promise.all(Object.values(this.#pools).map((pool) => pool.end()))
  }

  /**
   * Frees the locks of servers that have vanished between a write and its last message, which asks for
   * the commit. No timeout of PostgreSQL 15 covers that wait. Such a write was never confirmed.
   * All servers need the same database user, so that they may end each other's connections.
   */
  async #endAbandonedWrites(lane: Lane): Promise<void> {
    const text =
      `select pg_terminate_backend(pid) from ${oldStatements} and wait_event = 'ClientRead' and backend_xid is not null`
    // The caller reports the lock that stays.
    await this.#pools[lane].query(text, [this.schema, this.settings.abandonedMs]).catch(ignore)
  }

  /** It asks about all servers, because a pooler hides which process runs a statement. */
  #hasWorkOlderThan(ms: number): Promise<boolean> {
    const text = `select from ${oldStatements} and wait_event_type is distinct from 'Client'`
    return this.query(text, [this.schema, ms], 'polls').then((rows) => rows.length > 0, () => false)
  }
}
