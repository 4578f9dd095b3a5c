/**
 * Runs PostgreSQL inside this process. It has one connection, so races and restores need test/system/postgres.
 */
import { setFlagsFromString } from 'node:v8'
import { PGlite } from '@electric-sql/pglite'
import test from 'tape'
import type { PostgresPool } from '../../../addons/entries/postgres.js'

let database: PGlite | undefined

function start(): PGlite {
  // Optimising the WebAssembly costs more than all these tests.
  setFlagsFromString('--no-wasm-dynamic-tiering')
  setFlagsFromString('--no-wasm-tier-up')
  const started = new PGlite()
  test.onFinish(() => void started.close())
  return started
}

/** One database for all tests of this process. The first statement starts it. */
export const pglite: PostgresPool = {
  async query(text, values = []) {
    database ??= start()
    if (values.length > 0) return database.query(text, values)
    const results = await database.exec(text)
    return results.at(-1) ?? { rows: [] }
  }
}
