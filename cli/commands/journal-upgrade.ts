/**
 * Runs `pull-gossip journal upgrade`: brings a schema in PostgreSQL to this version's revision.
 */
import { roomsInPostgres } from '../../addons/entries/postgres.js'
import { upgrade } from '../../addons/postgres/sql/install-schema.js'
import { databaseUrlIn } from '../common/database-url.js'
import { exits, Failure } from '../common/exit-codes.js'
import { Terminal } from '../common/terminal.js'
import { plain } from '../common/text.js'
import { PubDatabase } from '../groups/storage.js'

export type UpgradeFlags = { schema?: string; json?: boolean }

export async function upgradeSchema(given: string, { schema, json = false }: UpgradeFlags): Promise<void> {
  const url = databaseUrlIn(given)
  if (url === null) throw new Failure('`journal upgrade` takes a postgres:// URL. A folder needs no upgrade.', exits.usage)
  const terminal = new Terminal(json)
  const storage = new PubDatabase(roomsInPostgres(url, { schema }), schema !== undefined)
  await storage.withDatabase(false, async (database, doubt) => {
    if (doubt !== null) terminal.note(doubt)
    const revision = await upgrade(database)
    const text = `the schema ${database.schema} in PostgreSQL (${database.label}) is current: revision ${revision}`
    terminal.answer({ schema: database.schemaName, revision }, () => plain(text))
  })
}
