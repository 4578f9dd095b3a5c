/**
 * Tests today's servers on the databases that each release has written, and beside running servers of the last release.
 */
import { join } from 'node:path'
import pg from 'pg'
import test, { type Test } from 'tape'
import type { Store } from '../../../index.js'
import * as postgres from '../../../addons/entries/postgres.js'
import { openGroup } from '../../../addons/entries/private.js'
import { schemaRevision } from '../../../addons/postgres/sql/schema.js'
import * as rooms from '../../../addons/entries/rooms.js'
import { newKey, outcomeOf } from '../../addons/admission/town.js'
import { filesOf, memberOf, requestsTo } from '../../cli/groups/pubs.js'
import { env, program, says } from '../../support/built.js'
import { lack } from '../../support/lack.js'
import { Program } from '../../support/program.js'
import { openRelease } from '../../support/released.js'
import { dumpOf, dumpsOf } from '../dumps/dumps.js'
import type { PubDatabase, RoomsDatabase } from '../dumps/servers.js'
import { sharedCluster, skip } from '../postgres/cluster.js'
import { root } from './fleet.js'

// The installed programs find `pg` in the checkout.
env['NODE_PATH'] = join(root, 'node_modules')

const release = openRelease()
const oldProgram = release.project?.path('dist/cli/pull-gossip.js') ?? ''
let [databases, servers] = [0, 0]

async function serve(t: Test, file: string, url: string) {
  servers += 1
  const flags = ['--host', `server${servers}`, '--tickets', filesOf('').file, '--listen', 'ws://127.0.0.1:0', '--journal', url]
  const pub = new Program(t, file, 'host', ...flags)
  await pub.says(/it serves /)
  return { pub, ws: /ws:\S+/.exec(pub.out)?.[0] ?? '' }
}

/** Creates a database from a dump, with a new owner, and returns that one's URL. */
async function restore({ sql }: { sql: string }): Promise<string> {
  const [cluster, name] = [await sharedCluster(), `restored${databases += 1}`]
  await cluster.sql(`create user ${name}`)
  await cluster.sql(`create database ${name} owner ${name}`)
  const url = `postgres://${name}@127.0.0.1:${cluster.port}/${name}`
  const client = new pg.Client(url)
  await client.connect()
  try {
    await client.query(sql)
  } finally {
    await client.end()
  }
  return url
}

async function sqlAt(url: string, text: string): Promise<unknown[]> {
  const database = await postgres.roomsInPostgres(url).connect(false)
  try {
    return await database.query(text)
  } finally {
    await database.close()
  }
}

const title =
  'loses no write, and stops no server of the last release, in a roll-out that begins with the schema of 0.6.0 and without CREATE'

test(title, { skip: skip || lack(release.why) }, async (t) => {
  const dump = dumpOf<PubDatabase>('0.6.0', 'postgres-pub')
  const [cluster, url, group] = [await sharedCluster(), await restore(dump), await openGroup(dump.secrets[0])]
  const { username: owner } = new URL(url)
  await cluster.tool('pg_dump', '-Fc', '-n', 'gossip', '-f', 'old.dump', url)
  const comments = () => sqlAt(url, "select obj_description('gossip.prepare_write'::regproc) as text")
  const upgraded = [{ text: `revision ${schemaRevision}` }]

  await sqlAt(url, `revoke create on schema gossip from ${owner}; revoke create on database ${owner} from ${owner}`)
  const old = await serve(t, oldProgram, url)
  const members = [await memberOf(t, 'ann', group, old.ws)]
  let writes = 0
  const writing = setInterval(() => {
    for (const { store } of members) store.counter('n').increment()
    writes += members.length
  }, 50)
  t.teardown(() => clearInterval(writing))

  const first = await serve(t, program, url)
  await first.pub.says(/not upgraded.*journal upgrade/)
  members.push(await memberOf(t, 'bob', group, first.ws))
  await says(t, ['journal', 'upgrade', url.replace(owner, 'test')])
  t.deepEqual(await comments(), upgraded)
  const rolledBack = await serve(t, oldProgram, url)
  clearInterval(writing)
  for (const { connection } of members) await connection.ready()
  const reader = await memberOf(t, 'cy', group, rolledBack.ws)
  await reader.connection.ready()
  t.equal(reader.store.counter('n').value, writes)
  for (const { pub } of [old, first, rolledBack]) {
    t.doesNotMatch(pub.out + pub.err, /ERR_/)
    pub.signal('SIGTERM')
    t.equal((await pub.end).code, 0)
  }

  await sqlAt(url, `grant create on database ${owner} to ${owner}`)
  await cluster.tool('pg_restore', '--clean', '--if-exists', '--single-transaction', '-d', url, 'old.dump')
  t.deepEqual(await comments(), [{ text: null }], 'a dump of 0.6.0 replaces the upgraded schema')
  const racers = await Promise.all([serve(t, program, url), serve(t, program, url)])
  t.deepEqual(await comments(), upgraded)
  for (const { pub } of racers) t.doesNotMatch(pub.out, /journal upgrade/)
})

for (const [version, dump] of dumpsOf<PubDatabase>('postgres-pub')) {
  test(`has all tokens, quotas, moves and boxes that a pub of ${version} has stored`, { skip }, async (t) => {
    const [url, further, { token, withdrawn, secrets }] = [await restore(dump), await newKey(), dump]
    const [group, moved, fresh] = [await openGroup(secrets[0]), await openGroup(secrets[1]), await openGroup(secrets[2])]
    const { ws } = await serve(t, program, url)
    const bob = await memberOf(t, 'bob', group, ws)
    await bob.connection.ready()
    t.equal(bob.store.register('dish').value, 'soup')
    const after = await requestsTo(t, ws, token)
    t.deepEqual(await after.check(moved.room, fresh.room), { state: 'current', isOwner: true })
    t.equal(await outcomeOf(after.admit(moved.ticket)), 'retired')
    t.equal(await outcomeOf(after.admit(further.ticket)), 'rooms')
    t.equal(await outcomeOf((await requestsTo(t, ws, withdrawn)).admit(further.ticket)), 'token')
  })
}

const contentOf = (store: Store) => ({
  names: store.names().length,
  count: store.counter('n').value,
  text: store.register('text').value,
  expire: store.register('text').expire,
  elements: store.set('s').values()
})

for (const [version, { expire, ...dump }] of dumpsOf<RoomsDatabase>('postgres-rooms')) {
  test(`has all values, expiries, deletions and drops that rooms of ${version} have stored`, { skip }, async (t) => {
    const journal = postgres.roomsInPostgres(await restore(dump))
    // The test must also pass after that expiry, which is years later than the dump.
    journal.settings.checksClock = false
    const today = await rooms.createRooms({ host: 'pub', journal, now: () => expire - 60_000 })
    t.teardown(() => today.close())
    t.deepEqual(await today.list(), ['empty', 'r'])
    t.deepEqual(contentOf(await today.open('r')), { names: 3, count: 7, text: 'a\0ü😀', expire, elements: ['kept'] })
  })
}
