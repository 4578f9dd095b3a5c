/**
 * Tests statements that do not end: held rooms, dead connections, and commits without their standby.
 */
import { once } from 'node:events'
import { connect, createServer, type AddressInfo } from 'node:net'
import test, { type Test } from 'tape'
import type { Store } from '../../../index.js'
import type { SharedRooms } from '../../../addons/postgres/shared-rooms.js'
import { PostgresStorage, type Settings } from '../../../addons/postgres/storage.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { rejection } from '../../addons/rooms/hand.js'
import { eventually } from '../../support/deadline.js'
import { Cluster, sharedCluster, skip } from './cluster.js'
import { add, elements } from './fleet.js'

const ignore = (): void => {}

async function start(t: Test, url: string, settings: Partial<Settings>): Promise<SharedRooms<Store>> {
  const rooms = await createRooms({ host: 'pub', journal: new PostgresStorage(url, settings) })
  t.teardown(() => rooms.close().catch(ignore))
  return rooms.on('error', ignore) as SharedRooms<Store>
}

/**
 * Returns the URL of a relay. The first statement with `word` loses its last message, which asks for
 * the commit. That connection then stays open and silent at the database.
 */
async function relayTo(t: Test, { url, port }: Cluster, word: string): Promise<string> {
  let isArmed = true
  const relay = createServer((near) => {
    const far = connect(port, '127.0.0.1').on('error', ignore)
    t.teardown(() => void far.destroy())
    far.pipe(near).on('error', ignore).on('data', (bytes: Buffer) => {
      if (!isArmed || !bytes.includes(word)) return void far.write(bytes)
      isArmed = false
      near.removeAllListeners('data')
      far.write(bytes.subarray(0, -5))
    })
  }).listen(0, '127.0.0.1').unref()
  await once(relay, 'listening')
  return url.replace(String(port), String((relay.address() as AddressInfo).port))
}

test('confirms a write without an error when another server holds its room for seconds', { skip }, async (t) => {
  const cluster = await sharedCluster()
  const store = await (await start(t, cluster.url, { schema: 'slow', abandonedMs: 1, lockMs: 14_000 })).open('r')
  const other = cluster.sql('select "slow".create_room($1), pg_sleep(2.5)', ['r'])
  await eventually(async () => (await cluster.sql("select from pg_stat_activity where wait_event = 'PgSleep'")).length > 0)
  store.set('s').add('x')
  t.equal(await rejection(store.settled({ disk: true })), null)
  t.equal((await other).length, 1, "the other server's work is not ended")
})

test('writes to a room when another server has vanished before its commit', { skip }, async (t) => {
  const cluster = await sharedCluster()
  const other = await start(t, cluster.url, { schema: 'vanished', abandonedMs: 500 })
  const lost = await (await start(t, await relayTo(t, cluster, '.append('), { schema: 'vanished' })).open('r')
  lost.set('s').add('lost')
  const outcome = rejection(lost.settled({ disk: true }))
  const holders = "select from pg_stat_activity where backend_xid is not null and wait_event = 'ClientRead'"
  await eventually(async () => (await cluster.sql(holders)).length > 0)
  t.equal(await rejection(add(other, 'x')), null)
  t.equal(await outcome, 'ERR_DISK', 'the write that was rolled back is not confirmed')
  t.ok(await eventually(async () => await elements(other) === 'lost,x'), 'its server stores it when it returns')
})

test('replaces a dead connection of the admissions after the short timeout', { skip }, async (t) => {
  const url = await relayTo(t, await sharedCluster(), '.read_admissions($')
  const { admissions } = (await start(t, url, { schema: 'dead', promptMs: 2_000 })).loader
  t.match(await admissions.read(0).then(String, String), /timeout after 2000 ms/)
  t.deepEqual(await admissions.read(0), [])
})

test('opens no further connection, and is not ready, while commits wait for a standby', { skip }, async (t) => {
  const cluster = await Cluster.start()
  const waitFor = async (standby: string): Promise<void> => {
    await cluster.sql(`alter system set synchronous_standby_names = '${standby}'`)
    await cluster.sql('select pg_reload_conf()')
  }
  const waiting = async () => (await cluster.sql("select from pg_stat_activity where wait_event = 'SyncRep'")).length
  const rooms = await start(t, cluster.url, { statementMs: 2_000 })
  const stores = await Promise.all(Array.from({ length: 12 }, (_, i) => rooms.open(`r${i}`)))
  await waitFor('standby')
  // The process that makes checkpoints also publishes this setting.
  await cluster.sql('checkpoint')
  for (const store of stores) store.set('s').add('x')
  const outcomes = await Promise.all(stores.map((store) => rejection(store.settled({ disk: true }))))
  t.deepEqual([...new Set(outcomes)], ['ERR_DISK'])
  t.equal(await rejection(rooms.open('further')), 'ERR_DISK')
  t.equal(await waiting(), 7)
  t.match(String(rooms.fault), /standby/)
  await waitFor('')
  for (const store of stores) await eventually(async () => await rejection(store.settled({ disk: true })) === null)
  t.equal(rooms.fault, null)
})
