/**
 * Holds rooms in PostgreSQL to a store's promises, with the two users at different servers.
 */
import pg from 'pg'
import { PostgresStorage } from '../../../addons/postgres/storage.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { testPromises } from '../../promises/suite.js'
import { sharedCluster, skip } from './cluster.js'

const pool = skip === false ? new pg.Pool({ connectionString: (await sharedCluster()).url, allowExitOnIdle: true }) : null
let schemas = 0

for (const mode of ['plain', 'signed', 'group'] as const) {
  testPromises(
    {
      name: `a ${mode} room in PostgreSQL`,
      mode,
      openRooms: 1,
      startServers(options, time) {
        const query = (text: string, values?: unknown[]) => time.holdFor((pool as pg.Pool).query(text, values))
        const journal = new PostgresStorage(
          { query },
          { schema: `pub${schemas += 1}`, pollMs: 500, unusedMs: 60_000, staleMs: 90_000, checksClock: false }
        )
        return Promise.all([1, 2].map(() => createRooms({ ...options, journal })))
      }
    },
    { skip }
  )
}
