/**
 * Plays on PGlite those stories of rooms in PostgreSQL that need only one connection.
 */
import test from 'tape'
import { slow } from '../../support/slow.js'
import { Fleet } from '../../system/postgres/fleet.js'
import { stories } from '../../system/postgres/stories/all.js'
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

/** `npm test` plays only these, which catch lost or falsely confirmed writes. */
const quick: ReadonlySet<string> = new Set<keyof typeof stories>([
  'confirms a write only after its commit',
  'gives a newcomer all confirmed writes when its server lags',
  'stores no digest when a server that lags closes its room',
  'counts once when an append fails before, after or long before its commit',
  'claims no missing change when a server dies within a backlog',
  'keeps all writes when two servers fill a room at once',
  'counts all writes when a phone starts from an old copy of its disk',
  'tells no user that it is synced when reads fail and polls work',
  'refills the log when the same number names another row',
  'deletes no unread row when a restore comes within a compaction',
  'keeps a row that arrives within a compaction',
  'keeps open rooms and unstored writes through a long outage of the database',
  "keeps another server's write when a new room closes empty",
  'confirms no write to a room that was dropped before the poll'
])

for (const [name, story] of Object.entries(stories)) {
  if (leftOut.has(name)) continue
  const options = quick.has(name) ? {} : slow
  test(name, options, async (t) => t.error(await Fleet.playOn(story, pglite, pglite).catch((error: unknown) => error), name))
}
