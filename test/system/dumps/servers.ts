/**
 * Writes the dumps of servers: rooms and pubs in PostgreSQL and in folders, and the plugin of secret-stack.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tape'
import type * as Postgres from '../../../addons/entries/postgres.js'
import type * as Rooms from '../../../addons/entries/rooms.js'
import type { gossip } from '../../../addons/entries/secret-stack.js'
import type { SsbKeys } from '../../../addons/entries/signed.js'
import { filesOf, memberOf, newGroup, requestsTo } from '../../cli/groups/pubs.js'
import { env } from '../../support/built.js'
import { Program } from '../../support/program.js'
import { node } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'
import { sharedCluster } from '../postgres/cluster.js'
import { countOwn, load, start, visit } from '../postgres/three-rooms.js'
import { bare, dial, ssb, tell } from '../ssb/support.js'
import { dumpFolder, type Folder, type Source, type Writer } from './dumps.js'
import { backMs } from './past.mjs'

export type RoomsDatabase = { sql: string; expire: number }
/** `secrets` are those of a group, of one that has moved, and of its new room. */
export type PubDatabase = { sql: string; token: string; withdrawn: string; secrets: [string, string, string] }
export type PubFolder = { folder: Folder; secret: string }
export type PluginFolder = { folder: Folder; keys: SsbKeys; friend: { id: string } }

let databases = 0

/** Creates a database whose clock is as far behind as that of this process, and returns its URL. */
async function newDatabase(): Promise<string> {
  const [cluster, name] = [await sharedCluster(), `old${databases += 1}`]
  const url = cluster.url.replace(/postgres$/, name)
  const clock = `select pg_catalog.clock_timestamp() - interval '${backMs / 1_000} s'`
  await cluster.sql(`create database ${name}`)
  await cluster.sql(`alter database ${name} set search_path = public, pg_catalog`)
  await cluster.tool('psql', '-c', `create function clock_timestamp() returns timestamptz language sql as $$ ${clock} $$`, url)
  return url
}

/** Resolves with statements that any client can run, so without the commands of psql. */
async function dumpDatabase(url: string): Promise<string> {
  const cluster = await sharedCluster()
  await cluster.tool('pg_dump', '--inserts', '--no-owner', '-n', 'gossip', '-f', 'dump.sql', url)
  return readFileSync(join(cluster.folder, 'dump.sql'), 'utf8').replaceAll(
    /^(\\(un)?restrict|SET transaction_timeout) .*\n/gm,
    ''
  )
}

const programOf = ({ project }: Source): string => project.path('dist/cli/pull-gossip.js')

async function serve(t: Test, source: Source, tickets: string, journal: string): Promise<{ pub: Program; ws: string }> {
  const flags = ['--host', 'pub', '--tickets', filesOf(tickets).file, '--listen', 'ws://127.0.0.1:0', '--journal', journal]
  const pub = new Program(t, programOf(source), 'host', ...flags)
  const [ws] = await pub.says(/ws:\S+/)
  return { pub, ws }
}

const roomsDatabase: Writer<RoomsDatabase> = async (_, { project }) => {
  const [url, expire] = [await newDatabase(), Date.now() + 2 * backMs]
  const journal = (await project.load<typeof Postgres>('./postgres')).roomsInPostgres(url)
  const rooms = await (await project.load<typeof Rooms>('./rooms')).createRooms({ host: 'pub', journal })
  const store = await rooms.open('r')
  store.counter('n').increment(5)
  store.register('text').write('a\0ü😀', { expire })
  store.register('expired').write(1, { expire: Date.now() + 3_600_000 })
  for (const element of ['kept', 'removed']) store.set('s').add(element)
  store.set('s').delete('removed')
  store.register('gone').write(1)
  store.delete({ kind: 'register', name: 'gone' })
  await store.compact()
  store.counter('n').increment(2)
  for (const name of ['empty', 'dropped']) await (await rooms.open(name)).close()
  await rooms.drop('dropped')
  await rooms.close()
  return { sql: await dumpDatabase(url), expire }
}

const pubDatabase: Writer<PubDatabase> = async (t, source) => {
  const url = await newDatabase()
  const command = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await node([programOf(source), ...words, '--journal', url], env)
    if (code !== 0) throw new Error(err)
    return out.trim()
  }
  const [kept, moved, fresh] = await Promise.all([newGroup(), newGroup(), newGroup()])
  const token = await command('token', 'issue', 'Zoë', '--rooms-max', '2')
  const withdrawn = await command('token', 'issue', 'eve')
  await command('token', 'withdraw', 'eve')
  const { pub, ws } = await serve(t, source, '', url)
  await pub.says(/it serves /)
  const requests = await requestsTo(t, ws, token)
  for (const { group } of [kept, moved]) await requests.admit(group.ticket)
  await requests.replace(moved.group.room, fresh.group.ticket, 'move')
  const ann = await memberOf(t, 'ann', kept.group, ws)
  ann.store.register('dish').write('soup')
  await ann.connection.ready()
  await ann.rooms.close()
  pub.signal('SIGKILL')
  await pub.end
  return { sql: await dumpDatabase(url), token, withdrawn, secrets: [kept.secret, moved.secret, fresh.secret] }
}

const pubFolder: Writer<PubFolder> = async (t, source) => {
  const [{ secret, group }, folder] = [await newGroup(), scratchFolder()]
  const { pub, ws } = await serve(t, source, group.ticket, folder)
  const ann = await memberOf(t, 'ann', group, ws)
  ann.store.counter('n').increment()
  await ann.connection.ready()
  await ann.rooms.close()
  pub.signal('SIGTERM')
  await pub.end
  return { folder: dumpFolder(folder), secret }
}

const roomsFolder: Writer<Folder> = async (_, { project }) => {
  const folder = scratchFolder()
  const pub = await start(await load(project), 'pub', folder)
  await Promise.all([visit(pub, 'ann'), pub.open('empty'), countOwn(pub)])
  await pub.close()
  return dumpFolder(folder)
}

const pluginFolder: Writer<PluginFolder> = async (t, { project }) => {
  const make = (await project.load<{ gossip: typeof gossip }>('./secret-stack')).gossip
  const [keys, journal] = [ssb.generate(), scratchFolder()]
  const [peer, friend] = [await bare(t, { keys }, { journal }, make), await bare(t, {}, {}, make)]
  await tell(peer, 'one')
  await Promise.all([dial(peer, friend), tell(friend, 'friend', peer)])
  await peer.stop()
  return { folder: dumpFolder(journal), keys, friend: { id: friend.id } }
}

export const serverWriters = {
  'postgres-rooms': roomsDatabase,
  'postgres-pub': pubDatabase,
  'folder-rooms': roomsFolder,
  'folder-pub': pubFolder,
  'secret-stack': pluginFolder
}
