/**
 * Compares rooms in PostgreSQL with Redis in random histories of sliding expiries. Each edge has a server of its own.
 */
import pg from 'pg'
import test from 'tape'
import { createRooms } from '../../../addons/entries/rooms.js'
import { PostgresStorage } from '../../../addons/postgres/storage.js'
import { expiryHistory } from '../../promises/expiry/history.js'
import { roomsOptionsOf, runningOfRooms, startRooms, type Sort } from '../../promises/expiry/hosts.js'
import { seedsOf, toldOf } from '../../sim/seeds.js'
import { sharedCluster, skip } from './cluster.js'

const pollMs = 5_000

function sortIn(pool: pg.Pool, schema: string): Sort {
  return {
    mode: 'plain',
    isStar: true,
    // An edge resends an old use once it hears that the other edge has kept it alive. Each way takes a poll.
    arrivalMs: 3 * pollMs,
    startEdge: (start) => startRooms('plain', start),
    async startHub(start) {
      const query = (text: string, values?: unknown[]) => start.world.holdFor(pool.query(text, values))
      const journal = new PostgresStorage({ query }, { schema, pollMs, unusedMs: 60_000, staleMs: 90_000, checksClock: false })
      return runningOfRooms(
        await Promise.all([1, 2].map(() => createRooms({ ...roomsOptionsOf('plain', start), journal }))),
        start
      )
    }
  }
}

test('shows what Redis shows when names expire and hosts leave, at two servers on one database', { skip }, async (t) => {
  const pool = new pg.Pool({ connectionString: (await sharedCluster()).url, allowExitOnIdle: true })
  const seeds = seedsOf(20, 3)
  const faults: string[] = []
  for (const seed of seeds) {
    const [fault] = await expiryHistory(sortIn(pool, `expiry${seed}`), seed, { hours: 4 })
    if (fault !== undefined) faults.push(`seed ${seed}: ${fault}`)
  }
  t.deepEqual(faults, [], toldOf(seeds))
})
