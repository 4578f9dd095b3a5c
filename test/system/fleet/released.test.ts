/**
 * Tests today's servers on a database that 0.6.0 has written, and beside running servers of 0.6.0.
 */
import { join } from 'node:path'
import test, { type Test } from 'tape'
import type { Store } from '../../../index.js'
import * as postgres from '../../../lib/entries/postgres.js'
import { schemaRevision } from '../../../lib/postgres/sql/schema.js'
import * as rooms from '../../../lib/entries/rooms.js'
import { newKey, outcomeOf } from '../../admission/town.js'
import { filesOf, memberOf, newGroup, requestsTo } from '../../program/groups/pubs.js'
import { env, program, says } from '../../support/built.js'
import { lack } from '../../support/lack.js'
import { Program } from '../../support/program.js'
import { node, openRelease, type Project } from '../../support/released.js'
import { sharedCluster, skip as noDatabase } from '../postgres/cluster.js'
import { root } from './fleet.js'

// The installed programs find `pg` in the checkout.
env['NODE_PATH'] = join(root, 'node_modules')

const release = openRelease('0.6.0')
const oldProgram = release.project?.path('dist/cli/pull-gossip.js') ?? ''
const skip = noDatabase || lack(release.why)
let servers = 0

async function serve(t: Test, file: string, url: string) {
  servers += 1
  const flags = ['--host', `server${servers}`, '--tickets', filesOf('').file, '--listen', 'ws://127.0.0.1:0', '--journal', url]
  const pub = new Program(t, file, 'host', ...flags)
  await pub.says(/it serves /)
  return { pub, ws: /ws:\S+/.exec(pub.out)?.[0] ?? '' }
}

async function oldCommand(url: string, ...words: string[]): Promise<string> {
  const { code, out, err } = await node([oldProgram, ...words, '--journal', url], env)
  if (code !== 0) throw new Error(err)
  return out.trim()
}

/** Creates a database and its owner, and returns that one's URL. */
async function newDatabase(name: string): Promise<string> {
  const cluster = await sharedCluster()
  await cluster.sql(`create user ${name}`)
  await cluster.sql(`create database ${name} owner ${name}`)
  return `postgres://${name}@127.0.0.1:${cluster.port}/${name}`
}

async function sqlAt(url: string, text: string): Promise<unknown[]> {
  const database = await postgres.roomsInPostgres(url).connect(false)
  try {
    return await database.query(text)
  } finally {
    await database.close()
  }
}

test('loses no write, and stops no server of 0.6.0, in a roll-out that begins without CREATE', { skip }, async (t) => {
  const cluster = await sharedCluster()
  const url = await newDatabase('rolled')
  const { group } = await newGroup()
  const old = await serve(t, oldProgram, url)
  await (await requestsTo(t, old.ws, await oldCommand(url, 'token', 'issue', 'ann'))).admit(group.ticket)
  await cluster.tool('pg_dump', '-Fc', '-n', 'gossip', '-f', 'old.dump', url)
  const comments = () => sqlAt(url, "select obj_description('gossip.prepare_write'::regproc) as text")
  const upgraded = [{ text: `revision ${schemaRevision}` }]

  const members = [await memberOf(t, 'ann', group, old.ws)]
  let writes = 0
  const writing = setInterval(() => {
    for (const { store } of members) store.counter('n').increment()
    writes += members.length
  }, 50)
  t.teardown(() => clearInterval(writing))

  await sqlAt(url, 'revoke create on schema gossip from rolled; revoke create on database rolled from rolled')
  const first = await serve(t, program, url)
  await first.pub.says(/not upgraded.*journal upgrade/)
  members.push(await memberOf(t, 'bob', group, first.ws))
  await says(t, ['journal', 'upgrade', url.replace('//rolled', '//test')])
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

  await sqlAt(url, 'grant create on database rolled to rolled')
  await cluster.tool('pg_restore', '--clean', '--if-exists', '--single-transaction', '-d', url, 'old.dump')
  t.deepEqual(await comments(), [{ text: null }], 'a dump of 0.6.0 replaces the upgraded schema')
  const racers = await Promise.all([serve(t, program, url), serve(t, program, url)])
  t.deepEqual(await comments(), upgraded)
  for (const { pub } of racers) t.doesNotMatch(pub.out, /journal upgrade/)
})

test('has all tokens, quotas, moves and boxes that a pub of 0.6.0 has stored', { skip }, async (t) => {
  const url = await newDatabase('admitted')
  const [{ group }, moved, fresh, further] = await Promise.all([newGroup(), newKey(), newKey(), newKey()])
  const token = await oldCommand(url, 'token', 'issue', 'Zoë', '--rooms-max', '2')
  const withdrawn = await oldCommand(url, 'token', 'issue', 'eve')
  await oldCommand(url, 'token', 'withdraw', 'eve')
  const old = await serve(t, oldProgram, url)
  const before = await requestsTo(t, old.ws, token)
  for (const { ticket } of [group, moved]) await before.admit(ticket)
  await before.replace(moved.room, fresh.ticket, 'move')
  const ann = await memberOf(t, 'ann', group, old.ws)
  ann.store.register('dish').write('soup')
  await ann.connection.ready()
  await ann.rooms.close()
  old.pub.signal('SIGKILL')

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

test('has all values, expiries, deletions and drops that rooms of 0.6.0 have stored', { skip }, async (t) => {
  const url = await newDatabase('plain')
  const project = release.project as Project
  const journal = (await project.load<typeof postgres>('./postgres')).roomsInPostgres(url)
  const old = await (await project.load<typeof rooms>('./rooms')).createRooms({ host: 'pub', journal })
  const contentOf = (store: Store) => ({
    names: store.names().length,
    count: store.counter('n').value,
    text: store.register('text').value,
    expire: store.register('text').expire,
    elements: store.set('s').values()
  })
  const expire = Date.now() + 3_600_000
  const store = await old.open('r')
  store.counter('n').increment(5)
  store.register('text').write('a\0ü😀', { expire })
  for (const element of ['kept', 'removed']) store.set('s').add(element)
  store.set('s').delete('removed')
  store.register('gone').write(1)
  store.delete({ kind: 'register', name: 'gone' })
  await store.compact()
  store.counter('n').increment(2)
  for (const name of ['empty', 'dropped']) await (await old.open(name)).close()
  await old.drop('dropped')
  await old.close()

  const today = await rooms.createRooms({ host: 'pub', journal: postgres.roomsInPostgres(url) })
  t.teardown(() => today.close())
  t.deepEqual(await today.list(), ['empty', 'r'])
  t.deepEqual(contentOf(await today.open('r')), { names: 3, count: 7, text: 'a\0ü😀', expire, elements: ['kept'] })
})
