/**
 * Plays on PGlite those stories of rooms in PostgreSQL that need only one connection.
 */
import test from 'tape'
import { Fleet } from '../system/postgres/fleet.js'
import { stories } from '../system/postgres/stories/all.js'
import { pglite } from './pglite.js'

/** These need a second connection, the programs of PostgreSQL, or over a second. */
const leftOut: ReadonlySet<string> = new Set<keyof typeof stories>([
  'finds a row whose early transaction commits late',
  'reports each row once while a long transaction is open',
  'tells no user that it is synced in the middle of pg_restore',
  'loads no empty room when its read has waited for a restore in one transaction',
  'carries a burst of events at one server',
  'carries a burst of events across servers',
  'keeps the writes that come while a large room is compacted',
  'serves no user while its clock is wrong, and all values afterwards'
])

for (const [name, story] of Object.entries(stories)) {
  if (leftOut.has(name)) continue
  test(name, async (t) => t.error(await Fleet.playOn(story, pglite, pglite).catch((error: unknown) => error), name))
}
