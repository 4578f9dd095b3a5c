/**
 * Connects to PostgreSQL, creates the tables, and runs statements with coded errors.
 */
import { failureOf } from './failures.js'
import { prepare } from './install.js'
import { labelOf, openPool, type OpenPool, type PostgresPool } from './pools.js'

const connectionsMax = 8
const statementMsMax = 20_000
const pollMsMax = 5_000

/** Where the default isolation is stricter than usual, a statement may lose a race this often. */
const triesMax = 20
const serializationFailure = '40001'

export class Database {
  /** The schema's name in quotes, for statements. */
  readonly schema: string
  readonly #pool: OpenPool
  readonly #pollPool: OpenPool

  private constructor(readonly label: string, readonly schemaName: string, pool: OpenPool, pollPool: OpenPool) {
    this.schema = `"${schemaName}"`
    this.#pool = pool
    this.#pollPool = pollPool
  }

  /** Without `canCreate`, missing tables are an error. */
  static async open(source: string | PostgresPool, schema: string, canCreate: boolean): Promise<Database> {
    const pool = await openPool(source, connectionsMax, statementMsMax)
    const database = new Database(labelOf(source), schema, pool, await openPool(source, 1, pollMsMax))
    try {
      await prepare(database, canCreate)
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
}
