/**
 * Creates the schema, and upgrades it while other servers use it.
 *
 * A schema has two numbers (`schema.ts`). A server stops when it finds a newer *version*. It works
 * with any *revision* of its version: older servers run during a roll-out, a user may lack the right
 * to upgrade, and a restore may bring an older revision back. So a revision follows these rules:
 *
 * 1. Each function keeps its arguments and its result.
 * 2. It adds no table and no function. `pg_restore --clean` of an older dump would fail on those.
 * 3. Only functions use a new column. Add it in `installSql` before them, with `if not exists`.
 */
import { misuse } from '../../../lib/base/errors.js'
import type { Database } from './database.js'
import { checkVersion } from './failures.js'
import { functionsSql, schemaRevision, tablesSql } from './schema.js'

const releaseMin = 15

/** Checks the database, and creates missing tables. Without `canCreate`, missing tables are an error. */
export async function prepare(database: Database, canCreate: boolean): Promise<void> {
  const { label, schema, schemaName } = database
  const [{ release, encoding, installed }] = await database.query(
    `select current_setting('server_version_num')::integer / 10000 as release, current_setting('server_encoding') as encoding,
      ${isInstalledSql(schemaName)} as installed`
  ) as [{ release: number; encoding: string; installed: boolean }]
  // The text 'f' would count as true, and hide a restore.
  if (typeof installed !== 'boolean' || typeof release !== 'number')
    throw misuse('the pool must parse boolean and integer as pg does by default: pass a Pool with the usual parsers')
  if (release < releaseMin) throw misuse(`PostgreSQL (${label}) is of version ${release}, and rooms need ${releaseMin} or later`)
  if (encoding !== 'UTF8' && encoding !== 'SQL_ASCII') {
    throw misuse(`PostgreSQL (${label}) has the encoding ${encoding}, which cannot hold all text: create a database in UTF8`)
  }
  if (!installed && !canCreate) {
    const others = await otherSchemasOf(database)
    const hint = others.length === 0 ? '' : `. It has rooms in ${others.join(', ')}`
    throw misuse(`PostgreSQL (${label}) has no rooms in the schema ${schema}: check both names${hint}`)
  }
  if (!installed) await database.query(installSql(schemaName))
  const [found] = await database.query<{ version: number }>(`select max(number) as version from ${schema}.schema_version`)
  checkVersion(found?.version, schema)
}

/** Resolves with the quoted names of the database's other schemas that have these tables. */
export async function otherSchemasOf(database: Database): Promise<string[]> {
  const found = await database.query<{ name: string }>(
    `select schemaname::text as name from pg_tables where schemaname <> $1 and tablename in ('schema_version', 'rooms', 'authors')
      group by schemaname having count(*) = 3 order by schemaname`,
    [database.schemaName]
  )
  return found.map(({ name }) => `"${name}"`)
}

/** Replaces older functions, all or none. Resolves with the revision that the schema has then. */
export async function upgrade(database: Database): Promise<number> {
  const { schema, schemaName } = database
  const [{ revision }] = await database.query(`select ${revisionSql(schema)} as revision`) as [{ revision: number }]
  if (revision >= schemaRevision) return revision
  await database.query(installSql(schemaName))
  return schemaRevision
}

/** Returns SQL that creates or upgrades a schema. Many servers may run it at once. `name` must need no escapes. */
export function installSql(name: string): string {
  const s = `"${name}"`
  return `
set transaction isolation level read committed;
do $install$ begin
perform pg_advisory_xact_lock(hashtext('pull-gossip'), hashtext('${name}'));
if not ${isInstalledSql(name)} then
  -- "if not exists" would need the right to create schemas in any case.
  if not exists (select from pg_namespace where nspname = '${name}') then create schema ${s}; end if;
  ${tablesSql(s)}
  ${functionsSql(s)}
elsif ${revisionSql(s)} < ${schemaRevision} then
  ${functionsSql(s).replaceAll('create function', 'create or replace function')}
else
  return;
end if;
comment on function ${s}.prepare_write() is 'revision ${schemaRevision}';
end $install$`
}

function isInstalledSql(name: string): string {
  return `exists (select from pg_tables where schemaname = '${name}' and tablename = 'schema_version')`
}

/** The revision is a function's comment, so a dump keeps the two together. Revision 1 has no comment. */
function revisionSql(s: string): string {
  const comment = `obj_description(to_regprocedure('${s}.prepare_write()'), 'pg_proc')`
  return `coalesce(substring(${comment} from '^revision ([0-9]+)$')::integer, 1)`
}
