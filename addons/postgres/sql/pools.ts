/**
 * Provides connections to PostgreSQL: from the application's pool, or from a URL with the package `pg`.
 */
import type { ClientConfig, Pool, PoolClient } from 'pg'
import { GossipError, misuse } from '../../../lib/base/errors.js'
import { hasCalls } from '../../../lib/base/option-rules.js'
import { ignore } from '../../../lib/base/pull.js'
import { realTime } from '../../../lib/base/time.js'
import { DatabaseUrl } from '../url/database-url.js'
import { requireChannelBinding } from './channel-binding.js'

/** What the rooms need of a `Pool` of the package `pg`. */
export type PostgresPool = { query(text: string, values?: unknown[]): Promise<{ rows: unknown[] }> }

/** @internal */
export type Source = DatabaseUrl | PostgresPool

export type OpenPool = PostgresPool & {
  /** Whether each connection waits for a statement that has timed out. */
  readonly isStalled: boolean
  /** Leaves the application's pool open. */
  end(): Promise<void>
}

export type PoolOptions = {
  connectionsMax: number
  timeoutMs: number
  /** Resolves with whether the database still works on a statement that has timed out. Never rejects. */
  hasLateWork(): Promise<boolean>
}

/** The pause between two calls of `hasLateWork`. */
const lateCheckMs = 1_000

/**
 * @internal
 * @throws GossipError `ERR_OPTION`, which never shows the password.
 */
export function sourceOf(given: string | PostgresPool): Source {
  if (typeof given === 'string') return new DatabaseUrl(given)
  if (!hasCalls(given, ['query'])) throw misuse('roomsInPostgres needs a URL as a string, or a Pool of the package pg')
  // A write inside the application's transaction would be confirmed before its commit.
  if ('connectionParameters' in given) throw misuse('roomsInPostgres needs a Pool of pg, not a single Client')
  return given
}

/** @internal Returns a name of the database for messages, without the password. */
export function labelOf(source: Source): string {
  return source instanceof DatabaseUrl ? source.label : "the application's pool"
}

/** @internal Returns a pool whose statements fail after `timeoutMs`. It connects on demand. */
export async function openPool(source: Source, options: PoolOptions): Promise<OpenPool> {
  const { connectionsMax, timeoutMs } = options
  if (!(source instanceof DatabaseUrl)) {
    return { query: (text, values) => within(timeoutMs, source.query(text, values)), isStalled: false, end: async () => {} }
  }
  const pg = await loadPg()
  const configOf = source.openConfig()
  // Each connection reads the certificates again, because they may have been renewed.
  class Client extends pg.Client {
    constructor(ofPool?: ClientConfig) {
      const config = configOf()
      super({ ...ofPool, ...config })
      // For an IP address, older versions of `pg` give TLS no name, and Node then checks "localhost".
      if (config.ssl) config.ssl.host = this.host
      // A connection that breaks fails its statement too.
      this.on('error', ignore)
      // `pg` leaves the socket open when it gives up a login, as for a missing password.
      this.connection.once('error', () => this.connection.stream.destroy())
      if (config.enableChannelBinding) requireChannelBinding(this)
    }
  }
  const pool = new pg.Pool({
    Client,
    fallback_application_name: 'pull-gossip',
    max: connectionsMax,
    connectionTimeoutMillis: timeoutMs,
    // An old `pg` gets the newest pool, which would call a method that its clients lack.
    allowExitOnIdle: 'unref' in pg.Client.prototype
  })
  // The pool replaces an idle connection that breaks. A lasting failure fails the next statement.
  pool.on('error', ignore)
  return new OwnPool(pool, options)
}

class OwnPool implements OpenPool {
  readonly #pool: Pool
  /** The connections whose statements have timed out, and have not ended. */
  readonly #late = new Set<PoolClient>()

  constructor(pool: Pool, private readonly options: PoolOptions) {
    this.#pool = pool
  }

  get isStalled(): boolean {
    return this.#late.size === this.options.connectionsMax
  }

  async query(text: string, values?: unknown[]): Promise<{ rows: unknown[] }> {
    const client = await this.#pool.connect()
    const statement = client.query(text, values)
    try {
      const result = await within(this.options.timeoutMs, statement)
      client.release()
      return result
    } catch (error) {
      // After any error, a new connection may reach a new primary.
      if (error instanceof Timeout) void this.#closeLate(client, statement)
      else client.release(true)
      throw error
    }
  }

  /** Idle connections do not keep the process alive, so the timer must do that until they have ended. */
  end(): Promise<void> {
    return within(this.options.timeoutMs, this.#pool.end()).catch(ignore)
  }

  /**
   * Closes a connection once the database no longer works on its statement.
   *
   * A commit that waits for a standby outlives its connection, so replacements would pile up. It
   * must not be cancelled: its rows would appear, and be confirmed, although the standby lacks them.
   */
  async #closeLate(client: PoolClient, statement: Promise<unknown>): Promise<void> {
    this.#late.add(client)
    const ended = statement.then(() => true, () => true)
    let hasEnded = false
    while (!hasEnded && !this.#pool.ending && await this.options.hasLateWork()) {
      hasEnded = await within(lateCheckMs, ended).catch(() => false)
    }
    this.#late.delete(client)
    client.release(true)
  }
}

async function loadPg(): Promise<Pick<typeof import('pg'), 'Client' | 'Pool' | 'defaults'>> {
  try {
    return (await import('pg')).default
  } catch (cause) {
    const [problem = ''] = (cause as Error).message.split('\n')
    const remedy = /^Cannot find (module|package) 'pg'/.test(problem)
      ? 'npm install pg, with --global if pull-gossip is global'
      : `it failed to load: ${problem}`
    throw new GossipError('ERR_OPTION', `PostgreSQL needs the package pg: ${remedy}; nothing was opened.`, { cause })
  }
}

class Timeout extends Error {}

function within<Result>(ms: number, work: Promise<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    const cancel = realTime.after(ms, () => reject(new Timeout(`timeout after ${ms} ms`)))
    work.then(resolve, reject).finally(cancel)
  })
}
