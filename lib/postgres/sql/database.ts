/**
 * Connects to PostgreSQL, creates the tables, and runs statements with coded errors.
 */
import { misuse } from '../../base/errors.js'
import { checkVersion, failureOf } from './failures.js'
import { labelOf, openPool, type OpenPool, type PostgresPool } from './pools.js'
import { installSql } from './schema.js'

const connectionsMax = 8
const statementMsMax = 20_000
const pollMsMax = 5_000
const releaseMin = 15

/** Where the default isolation is stricter than usual, a statement may lose a race this often. */
const triesMax = 20
const serializationFailure = '40001'

export class Database {
  /** The schema's name in quotes, for statements. */
  readonly schema: string
  readonly #pool: OpenPool
  readonly #pollPool: OpenPool

  private constructor(readonly label: string, name: string, pool: OpenPool, pollPool: OpenPool) {
    this.schema = `"${name}"`
    this.#pool = pool
    this.#pollPool = pollPool
  }

  /** Without `canCreate`, missing tables are an error. */
  static async open(source: string | PostgresPool, schema: string, canCreate: boolean): Promise<Database> {
    const pool = await openPool(source, connectionsMax, statementMsMax)
    const database = new Database(labelOf(source), schema, pool, await openPool(source, 1, pollMsMax))
    try {
      await database.#install(schema, canCreate)
      return database
    } catch (error) {
      await database.close()
      throw error
    }
  }

  /** Runs one statement as a transaction. If it rejects, the statement may still have been committed. */
  query<Row>(text: string, values: unknown[] = []): Promise<Row[]> {
    return this.#run(this.#pool, text, values)
  }

  /** Like `query`, on a connection of its own. So a queue of loads does not look like a dead database. */
  poll<Row>(text: string, values: unknown[]): Promise<Row[]> {
    return this.#run(this.#pollPool, text, values)
  }

  async close(): Promise<void> {
    await Promise.all([this.#pool.end(), this.#pollPool.end()])
  }

  async #run<Row>(pool: OpenPool, text: string, values: unknown[]): Promise<Row[]> {
    for (let tries = 1;; tries += 1) {
      try {
        return (await pool.query(text, values)).rows as Row[]
      } catch (error) {
        if ((error as { code?: string }).code !== serializationFailure || tries === triesMax) throw failureOf(error, this.label)
      }
    }
  }

  async #install(name: string, canCreate: boolean): Promise<void> {
    const { label, schema } = this
    type Found = { release: number; encoding: string; installed: boolean }
    const [{ release, encoding, installed }] = await this.query(
      `select current_setting('server_version_num')::integer / 10000 as release, current_setting('server_encoding') as encoding,
        exists (select from pg_tables where schemaname = $1 and tablename = 'schema_version') as installed`,
      [name]
    ) as [Found]
    // The text 'f' would count as true, and hide a restore.
    if (typeof installed !== 'boolean' || typeof release !== 'number')
      throw misuse('the pool must parse boolean and integer as pg does by default: pass a Pool with the usual parsers')
    if (release < releaseMin)
      throw misuse(`PostgreSQL (${label}) is of version ${release}, and rooms need ${releaseMin} or later`)
    if (encoding !== 'UTF8' && encoding !== 'SQL_ASCII') {
      throw misuse(`PostgreSQL (${label}) has the encoding ${encoding}, which cannot hold all text: create a database in UTF8`)
    }
    if (!installed && !canCreate) throw misuse(`PostgreSQL (${label}) has no rooms in the schema ${schema}: check both names`)
    if (!installed) await this.query(installSql(name))
    const [found] = await this.query<{ version: number }>(`select max(number) as version from ${schema}.schema_version`)
    checkVersion(found?.version, schema)
  }
}
