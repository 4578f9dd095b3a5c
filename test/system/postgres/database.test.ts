/**
 * Tests what an operator meets, with real time and real connections: the first start, wrong
 * settings, locks, and a full disk.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import pg from 'pg'
import test, { type Test } from 'tape'
import type { GossipError, Store } from '../../../index.js'
import { createPub } from '../../../addons/entries/pub.js'
import { roomsInPostgres, type PostgresPool } from '../../../addons/entries/postgres.js'
import type { SharedRooms } from '../../../addons/postgres/shared-rooms.js'
import { createRooms, type Rooms, type RoomsOptions } from '../../../addons/entries/rooms.js'
import { rejection } from '../../addons/rooms/hand.js'
import { Site } from '../../addons/rooms/tenants.js'
import { Authority, skip as skipTls } from '../../support/certificates.js'
import { eventually } from '../../support/deadline.js'
import { freePort } from '../../support/loopback.js'
import { smallDisk } from '../../support/small-disk.js'
import { thrown } from '../../support/thrown.js'
import { sharedCluster, skip, skipBouncer } from './cluster.js'
import { add, count, elements, inRoom } from './fleet.js'

const password = 'hunter2'

async function start(t: Test, source: string | PostgresPool, schema: string, more: Partial<RoomsOptions> = {}): Promise<Rooms> {
  const rooms = await createRooms({ host: 'pub', journal: roomsInPostgres(source, { schema }), ...more })
  t.teardown(() => rooms.close())
  return rooms.on('error', () => {})
}

async function failsWith(t: Test, url: string, schema: string, message: RegExp): Promise<void> {
  const error = await start(t, url, schema).then(() => null, (failure: GossipError) => failure)
  t.match(String(error?.message), message)
  t.notOk(inspect(error, { depth: 9, showHidden: true }).includes(password), 'no part of the error has the password')
}

async function countAtOnce(t: Test, url: string, schema: string): Promise<void> {
  const servers = await Promise.all(Array.from({ length: 10 }, () => start(t, url, schema)))
  const stores = await Promise.all(servers.map((server) => server.open('r')))
  for (const store of stores) store.counter('n').increment()
  t.ok(await eventually(() => stores.every((store) => store.counter('n').value === 10)))
}

test('creates its tables once when ten servers start at once', { skip }, async (t) => {
  await countAtOnce(t, ` ${(await sharedCluster()).url}\r\n`, 'My-rooms')
})

test('works through PgBouncer in transaction mode', { skip: skipBouncer }, async (t) => {
  await countAtOnce(t, await (await sharedCluster()).bouncer(), 'bounced')
})

test('commits durably when the defaults are serializable and asynchronous', { skip }, async (t) => {
  const cluster = await sharedCluster()
  const url = `${cluster.url}?options=${
    encodeURIComponent('-c default_transaction_isolation=serializable -c synchronous_commit=off')
  }`
  await countAtOnce(t, url, 'strict')
  await cluster.sql("alter table strict.log add setting text default current_setting('synchronous_commit')")
  await add(await start(t, url, 'strict'), 'x', 'new')
  t.deepEqual(await cluster.sql("select setting from strict.log where room = 'new'"), [{ setting: 'on' }])
})

test("uses the application's pool, with its parsers, and leaves it open", { skip }, async (t) => {
  const types = new pg.TypeOverrides()
  types.setTypeParser(pg.types.builtins.INT8, BigInt)
  const pool = new pg.Pool({ connectionString: (await sharedCluster()).url, max: 1, types })
  for (const expected of [1, 2]) {
    const rooms = await start(t, pool, 'pooled')
    await inRoom(rooms, (store) => store.counter('n').increment())
    t.equal(await count(rooms), expected)
    await rooms.close()
  }
  await pool.end()
})

test('names the cause, and not the password, when it cannot start', { skip }, async (t) => {
  const cluster = await sharedCluster()
  const urlOf = (secret: string, database = 'postgres', port = cluster.port) =>
    `postgres://app:${secret}@127.0.0.1:${port}/${database}`
  cluster.write('pg_hba.conf', 'host all app 127.0.0.1/32 scram-sha-256\nhost all test 127.0.0.1/32 trust')
  await cluster.sql(
    `create user app password '${password}'; create schema taken; create table taken.log (); select pg_reload_conf()`
  )
  await cluster.sql("create database latin encoding 'LATIN1' template template0")
  await failsWith(t, urlOf(`${password}x`), 'app', /^ERR_KEY.*Check the user and the password/)
  await failsWith(t, urlOf(''), 'app', /^ERR_KEY.*PGPASSWORD/)
  await failsWith(t, urlOf(password, 'typo'), 'app', /^ERR_OPTION.*"typo" does not exist/)
  await failsWith(t, urlOf(password, 'latin'), 'app', /^ERR_OPTION.*UTF8/)
  await failsWith(t, urlOf(password, 'postgres', await freePort()), 'app', /^ERR_DISK.*ECONNREFUSED/)
  await failsWith(t, cluster.url, 'taken', /^ERR_OPTION.*schema of their own/)
  await failsWith(t, urlOf(password), 'app', /^ERR_RIGHT.*needs CREATE/)
  await start(t, cluster.url, 'app')
  await failsWith(t, urlOf(password), 'app', /^ERR_RIGHT.*denied for schema app/)
  await cluster.sql('grant usage on schema app to app; grant select, insert, update on all tables in schema app to app')
  await failsWith(t, urlOf(password), 'app', /^ERR_RIGHT.*denied for table/)
  await cluster.sql('grant delete on all tables in schema app to app; create schema owned authorization app')
  for (const schema of ['app', 'owned']) {
    const rooms = await start(t, urlOf(password), schema)
    await add(rooms, 'x')
    await rooms.drop('r')
    t.notOk(inspect(rooms, { depth: 9 }).includes(password), `the rights of the manual are enough in the schema ${schema}`)
  }
  await cluster.sql('update app.schema_version set number = 2')
  await failsWith(t, urlOf(password), 'app', /^ERR_JOURNAL.*Update pull-gossip/)
})

test('leaves no connection open when it has no password to log in with', { skip }, async (t) => {
  const cluster = await sharedCluster()
  cluster.write('pg_hba.conf', 'host all mute 127.0.0.1/32 scram-sha-256\nhost all test 127.0.0.1/32 trust')
  await cluster.sql('select pg_reload_conf()')
  const sockets = (): number => process.getActiveResourcesInfo().filter((kind) => kind === 'TCPSocketWrap').length
  const before = sockets()
  for (let tries = 0; tries < 10; tries += 1) await rejection(start(t, cluster.url.replace('test@', 'mute@'), 'mute'))
  t.ok(sockets() < before + 5, 'only the last ones may still be closing')
})

test('takes a password with signs as it was typed', { skip }, async (t) => {
  const cluster = await sharedCluster()
  const place = `127.0.0.1:${cluster.port}/postgres`
  cluster.write('pg_hba.conf', 'host all odd 127.0.0.1/32 scram-sha-256\nhost all test 127.0.0.1/32 trust')
  await cluster.sql("create user odd superuser password 'a/b+c d%'; select pg_reload_conf()")
  for (const url of [`odd:a%2Fb+c d%@${place}`, `odd:a%2Fb%2Bc%20d%25@${place}`, `odd@${place}?password=a/b%2Bc%20d%`]) {
    t.equal(await rejection(start(t, `postgres://${url}`, 'odd')), null, url)
  }
})

test('connects by TLS only if it trusts the certificate', { skip: skip || skipTls }, async (t) => {
  const cluster = await sharedCluster()
  const url = `postgres://test:${password}@localhost:${cluster.port}/postgres?sslmode=verify-full`
  await failsWith(t, url, 'tls', /^ERR_CERTIFICATE.*Turn on TLS/)
  const { cert, key, ca } = new Authority().of('localhost')
  cluster.write('server.crt', cert)
  cluster.write('server.key', key)
  await cluster.sql('alter system set ssl = on')
  await cluster.sql('select pg_reload_conf()')
  await eventually(async () => (await cluster.sql('show ssl'))[0]?.['ssl'] === 'on')
  await failsWith(t, url, 'tls', /^ERR_CERTIFICATE.*sslrootcert=FILE/)
  await failsWith(t, `${url}&sslrootcert=missing.pem`, 'tls', /missing\.pem/)
  t.deepEqual(await (await start(t, `${url}&sslrootcert=${cluster.write('ca.pem', ca)}`, 'tls')).list(), [])
})

test('refuses the calls and options that need a storage of one server', { skip }, async (t) => {
  const { url } = await sharedCluster()
  const rooms = await start(t, url, 'calls', { options: (name) => ({ limits: { bytesMax: Number(name) || undefined } }) })
  const calls = [
    () => rooms.names(),
    () => rooms.has('r'),
    () => rooms.createStream({ want: true }),
    () => rooms.connect(() => '')
  ]
  for (const call of calls) t.equal(thrown(call), 'ERR_OPTION', String(call))
  t.equal(await rejection(rooms.rename('a', 'b')), 'ERR_OPTION')
  t.equal(await rejection(start(t, url, 'calls', { restored: true })), 'ERR_OPTION')
  t.equal(await rejection(start(t, url, 'calls', { limits: { roomsMax: 10 } })), 'ERR_OPTION')
  t.equal((await rooms.open('usual')).gossip.limits.bytesMax, 64 << 20)
  t.deepEqual(
    [await rejection(rooms.open(`${256 << 20}`)), await rejection(rooms.open(`${(256 << 20) + 1}`))],
    [null, 'ERR_OPTION']
  )
  await rooms.close()
  t.deepEqual(await Promise.all([rooms.list(), rooms.exists('r'), rooms.open('r')].map(rejection)), Array(3).fill('ERR_CLOSED'))
})

test('serves the clients of one room at two servers, and creates no room for a refused client', { skip }, async (t) => {
  const journal = roomsInPostgres((await sharedCluster()).url, { schema: 'tenants', pollMs: 2_000 })
  const options = (name: string) => ({ authorize: () => name !== 'closed' && { read: true, write: true } })
  const [a, b] = [await Site.open(t, { journal, options }), await Site.open(t, { journal, options })]
  b.accepting = {}
  t.match(await b.refusalOf('team'), /right/)
  t.match(await a.refusalOf('closed'), /right/)
  const ann = await a.ready('team')
  await eventually(() => b.rooms.exists('team'))
  const bob = await b.ready('team')
  ann.counter('n').increment()
  await ann.settled()
  const cid = b.client('team')
  const counter = cid.counter('n')
  counter.subscribe(() => {})
  await cid.ready()
  t.equal(counter.value, 1, 'a new client sees the write before the next poll')
  bob.counter('n').increment()
  await bob.settled()
  t.deepEqual([await a.count('team'), await b.rooms.list(), b.rooms.statistics().clients], [2, ['team'], 2])
})

test('stores other rooms, and piles up no connections, while a transaction locks ten rooms', { skip }, async (t) => {
  const cluster = await sharedCluster()
  const [rooms, locker] = [await start(t, cluster.url, 'locked'), await cluster.connect()]
  const stores = await Promise.all(Array.from({ length: 10 }, (_, i) => rooms.open(`r${i}`)))
  await locker.query('begin; select from locked.rooms for update')
  for (const store of stores) store.set('s').add('x')
  const failures = Promise.all(stores.map((store) => store.settled({ disk: true }).catch(String)))
  await add(rooms, 'free')
  for (const failure of new Set(await failures)) t.match(String(failure), /ERR_DISK.*lock timeout/)
  t.ok((await cluster.sql("select from pg_stat_activity where wait_event_type = 'Lock'")).length <= 8)
  await locker.end()
  const other = await start(t, cluster.url, 'locked')
  for (const i of stores.keys()) await eventually(async () => await elements(other, `r${i}`) === 'x')
})

test('leaves no connection waiting while a restore locks all tables', { skip }, async (t) => {
  const cluster = await sharedCluster()
  const pub = await createPub({ host: 'pub', journal: roomsInPostgres(cluster.url, { schema: 'held' }) })
  t.teardown(() => pub.close())
  pub.rooms.on('error', () => {})
  const [rooms, locker] = [await start(t, cluster.url, 'held') as SharedRooms<Store>, await cluster.connect()]
  await rooms.open('loaded')
  await locker.query('begin; lock held.log, held.schema_version, held.rooms, held.authors, held.admissions')
  const calls = {
    poll: rooms.feed.poll(),
    load: rooms.open('r'),
    read: rooms.open('loaded'),
    exists: rooms.exists('r'),
    list: rooms.list(),
    sizes: rooms.sizes(['r']),
    admissions: pub.owners()
  }
  // Only a timeout of the database itself ends the wait there.
  await Promise.all(
    Object.entries(calls).map(async ([name, call]) => t.match(await call.then(() => '', String), /lock timeout/, name))
  )
  await locker.end()
})

test('confirms no write, and still reads, while the disk of the tables is full', { skip }, async (t) => {
  const [cluster, disk] = [await sharedCluster(), smallDisk(t, '1m')]
  if (disk === null) return
  const [space, ballast] = [join(disk, 'tables'), join(disk, 'ballast')]
  mkdirSync(space)
  cluster.own(space)
  writeFileSync(ballast, Buffer.alloc(600_000))
  await cluster.sql(`create tablespace small location '${space}'`)
  const rooms = await start(t, `${cluster.url}?options=-cdefault_tablespace%3Dsmall`, 'filled')
  const store = await rooms.open('r')
  let [writes, failure] = [0, '']
  for (; failure === ''; writes += 1) {
    store.register(`v${writes}`).write(randomBytes(9_000).toString('base64'))
    store.counter('n').increment()
    failure = await store.settled({ disk: true }).then(() => '', String)
  }
  t.match(failure, /ERR_DISK.*Free space/)
  t.equal(thrown(() => store.counter('n').increment()), 'ERR_DISK')
  const other = await start(t, cluster.url, 'filled')
  t.equal(await count(other), writes - 1, 'another server starts, and has all confirmed writes')
  rmSync(ballast)
  t.ok(await eventually(async () => await count(other) === writes), 'the last write is stored once there is space')
  await Promise.all([rooms.close(), other.close()])
  await cluster.sql('drop schema filled cascade')
  await cluster.sql('drop tablespace small')
})

test('leaves no connection waiting when a token is issued while its table is locked for writes', { skip }, async (t) => {
  const cluster = await sharedCluster()
  const pub = await createPub({ host: 'pub', journal: roomsInPostgres(cluster.url, { schema: 'tokens' }) })
  t.teardown(() => pub.close())
  const locker = await cluster.connect()
  await locker.query('begin; lock tokens.admissions in share mode')
  t.match(await pub.issueToken('ann').catch(String), /lock timeout/)
  await locker.query('rollback')
  await locker.end()
  t.deepEqual(await pub.owners(), [], 'the refused call has changed nothing')
})
