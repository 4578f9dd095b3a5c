/**
 * Tests an application's pool that fails with values that are no errors.
 */
import { roomsInPostgres, type PostgresPool } from '../../../addons/entries/postgres.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { withOddFailures } from '../../support/odd-failures.js'
import { slow } from '../../support/slow.js'
import { codeOf } from '../../support/thrown.js'
import { pglite } from './pglite.js'

withOddFailures('rejects the start with ERR_DISK when the pool fails', async (t, { throws, rejects }) => {
  for (const query of [throws, rejects])
    t.equal(await createRooms({ host: 'pub', journal: roomsInPostgres({ query }) }).catch(codeOf), 'ERR_DISK')
})

withOddFailures('stores a write later when the pool has failed', async (t, { rejects }) => {
  let isBroken = false
  const pool: PostgresPool = { query: (text, values) => (isBroken ? rejects() : pglite.query(text, values)) }
  const rooms = await createRooms({ host: 'pub', journal: roomsInPostgres(pool, { schema: 'own_pool' }) })
  t.teardown(() => rooms.close())
  const store = await rooms.open('a')
  store.counter('n').increment()
  isBroken = true
  for (const call of [() => store.settled({ disk: true }), () => rooms.open('b'), () => rooms.list()])
    t.equal(await call().catch(codeOf), 'ERR_DISK')
  isBroken = false
  await store.settled({ disk: true })
}, slow)
