/**
 * Runs the program of docs/addons/postgres.md with the installed package and a real database.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { roomsInPostgres } from '../../../addons/entries/postgres.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { blockWith } from '../../docs/pages.js'
import { node, openToday } from '../../support/released.js'
import { sharedCluster, skip } from './cluster.js'

test("keeps its room in the database when the manual's program gets a URL", { skip }, async (t) => {
  const url = (await sharedCluster()).url
  const file = join(openToday().folder, 'manual.mjs')
  writeFileSync(file, blockWith('docs/addons/postgres.md', 'roomsInPostgres('))
  t.deepEqual(await node([file], { ...process.env, ROOMS_DATABASE_URL: url }), { code: 0, out: "[ 'lunch' ]\n", err: '' })
  const other = await createRooms({ host: 'pub', journal: roomsInPostgres(url) })
  t.teardown(() => other.close())
  t.ok(await other.exists('lunch'))
})
