/**
 * Tests revisions of the schema. test/system/fleet/released.test.ts has a roll-out beside old servers.
 */
import { createHash } from 'node:crypto'
import test from 'tape'
import { createPub } from '../../../addons/entries/pub.js'
import { roomsInPostgres } from '../../../addons/entries/postgres.js'
import { functionsSql, schemaRevision, tablesSql } from '../../../addons/postgres/sql/schema.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { rejection } from '../rooms/hand.js'
import { slow } from '../../support/slow.js'
import { pglite } from './pglite.js'
import { warningsIn } from '../../support/warnings.js'

/** Starts a server, creates a room, and lists the rooms. */
async function listed(schema: string): Promise<string[]> {
  const rooms = await createRooms({ host: 'pub', journal: roomsInPostgres(pglite, { schema }) })
  await rooms.open('r')
  try {
    return await rooms.list()
  } finally {
    await rooms.close()
  }
}

/** Creates a schema of another revision, whose function `list` answers "other". */
async function installOther(schema: string, comment: string): Promise<void> {
  await listed(schema)
  await pglite.query(`
    create or replace function ${schema}.list(after_room text, count_max bigint) returns table (name text)
      language sql as $$ select 'other' $$;
    comment on function ${schema}.prepare_write() is ${comment}`)
}

test('has a new revision when its SQL has changed', (t) => {
  const hash = createHash('sha256').update(tablesSql('s') + functionsSql('s')).digest('hex').slice(0, 12)
  t.equal(`${schemaRevision} ${hash}`, '2 550e014ec6db', 'raise schemaRevision, and enter both here')
  t.end()
})

test('replaces the functions when they are older', slow, async (t) => {
  await installOther('older', 'null')
  t.deepEqual(await listed('older'), ['r'])
})

test('keeps the functions when they are newer', slow, async (t) => {
  await installOther('newer', `'revision ${schemaRevision + 1}'`)
  t.deepEqual(await listed('newer'), ['other'])
})

test('warns, and serves with the old functions, until a user may replace them', slow, async (t) => {
  const warnings = warningsIn(t)
  await installOther('kept', 'null')
  await pglite.query('create role app; grant usage on schema kept to app; grant all on all tables in schema kept to app')
  const listedByApp = async (): Promise<string[]> => {
    await pglite.query('set role app')
    try {
      return await listed('kept')
    } finally {
      await pglite.query('reset role')
    }
  }
  t.deepEqual(await listedByApp(), ['other'])
  t.match(warnings.splice(0).join(), /journal upgrade/)
  await listed('kept')
  t.deepEqual(await listedByApp(), ['r'])
  t.deepEqual(warnings, [])
})

test("replaces no function of an application when it is given that one's schema", slow, async (t) => {
  await pglite.query("create schema theirs; create function theirs.drop_room(r text) returns void language sql as ''")
  t.equal(await rejection(listed('theirs')), 'ERR_OPTION')
})

test('reads no admissions when a restore has not filled their table yet', slow, async (t) => {
  const pub = await createPub({ host: 'pub', journal: roomsInPostgres(pglite, { schema: 'half' }) })
  t.teardown(() => pub.close())
  pub.rooms.on('error', () => {})
  await pglite.query('alter table half.admissions drop constraint admissions_pkey')
  t.match(await pub.owners().then(String, String), /ERR_DISK.*pg_restore/)
})
