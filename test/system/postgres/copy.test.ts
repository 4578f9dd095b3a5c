/**
 * Copies a folder of version 0.5.0 into PostgreSQL and back, with plain, signed and private rooms.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import type { Store } from '../../../index.js'
import { copyFromPostgres, copyToPostgres, roomsInPostgres, type PostgresStorage } from '../../../lib/entries/postgres.js'
import * as privateToday from '../../../lib/entries/private.js'
import * as roomsToday from '../../../lib/entries/rooms.js'
import * as signedToday from '../../../lib/entries/signed.js'
import { rejection } from '../../rooms/hand.js'
import { person } from '../../signed/hosts.js'
import { eventually } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { openRelease, type Project } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'
import { sharedCluster, skip } from './cluster.js'

const today = { ...privateToday, ...roomsToday, ...signedToday }
type Package = typeof today
type Rooms = roomsToday.Rooms

const release = openRelease('0.5.0')
const group = await today.openGroup(await today.createSecret())
const names = ["Team/A'; --", 'signed', group.room]
const expire = Date.parse('2100-01-01')
let schemas = 0

async function newStorage(): Promise<PostgresStorage> {
  return roomsInPostgres((await sharedCluster()).url, { schema: `copy${schemas += 1}` })
}

async function load(project: Project): Promise<Package> {
  return Object.assign(
    {},
    ...await Promise.all(['./private', './rooms', './signed'].map((entry) => project.load(entry)))
  ) as Package
}

async function start(from: Package, host: string, journal: string | PostgresStorage): Promise<Rooms> {
  const options = async (name: string): Promise<roomsToday.RoomOptions> => {
    if (name === group.room) return host === 'pub' ? from.pubOptions(group.ticket) : { group }
    return name === 'signed' ? { signed: await from.signed({ keys: person(host).keys, follow: 'all', device: 'one' }) } : {}
  }
  return (await from.createRooms({ host, journal, options })).on('error', (error) => {
    throw error
  })
}

/** Lets a new user sync, read and write. Returns what it has read in each room. */
async function visit(pub: Rooms, host: string): Promise<unknown[]> {
  const user = await start(today, host, scratchFolder())
  const stores = await Promise.all(names.map((name) => user.open(name)))
  const [up, down] = [user.createStream({ want: true }), pub.createStream({ allow: true })]
  up.sink(down.source)
  down.sink(up.source)
  await eventually(() => up.isSynced && up.pending().length === 0)
  const seen = stores.map((
    store
  ) => [store.counter('n').value, store.set('s').values().sort(), store.register('v').value, store.counter('gone').value])
  await Promise.all(stores.map((store) => write(store, host)))
  await user.close()
  return seen
}

async function write(store: Store, host: string): Promise<void> {
  store.counter('gone').increment()
  store.counter('n').increment(1, { expire })
  store.set('s').add('removed')
  await store.settled()
  store.counter('n').increment(1, { expire })
  store.set('s').delete('removed')
  store.set('s').add(host)
  store.register('v').write({ host, text: 'ä\0\n😀' })
  store.delete({ kind: 'counter', name: 'gone' })
  await store.settled()
}

function after(...hosts: string[]): unknown[] {
  return names.map(() => [2 * hosts.length, hosts, { host: hosts.at(-1), text: 'ä\0\n😀' }, 0])
}

function filesOf(folder: string): unknown[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort().map((
    name
  ) => [name, statSync(join(folder, name)).mtimeMs])
}

function stopAfterTwo(done: number): void {
  if (done === 2) throw Object.assign(new Error('stopped'), { code: 'STOPPED' })
}

async function countOwn(pub: Rooms): Promise<number> {
  const counter = (await pub.open('own')).counter('n')
  counter.increment()
  return counter.value
}

test(
  'keeps all values when a folder of 0.5.0 is copied in and out, each after a broken try',
  { skip: skip || lack(release.why) },
  async (t) => {
    const [old, folder, back, storage] = [
      await load(release.project as Project),
      scratchFolder(),
      scratchFolder(),
      await newStorage()
    ]
    const dump = async (): Promise<unknown> => (await sharedCluster()).sql(`table ${storage.settings.schema}.log`)
    const first = await start(old, 'pub', folder)
    await Promise.all([visit(first, 'ann'), first.open('empty'), countOwn(first)])
    t.equal(await rejection(copyToPostgres(folder, storage)), 'ERR_LOCKED')
    await first.close()

    const [files, steps] = [filesOf(folder), [] as string[]]
    t.ok(await rejection(copyToPostgres(folder, storage, { onProgress: stopAfterTwo })))
    t.equal(await copyToPostgres(folder, storage, { onProgress: (done, total) => steps.push(`${done}/${total}`) }), 5)
    t.deepEqual(steps, ['1/5', '2/5', '3/5', '4/5', '5/5'])
    const copied = await dump()
    await copyToPostgres(folder, storage)
    t.deepEqual([await dump(), filesOf(folder)], [copied, files], 'a repeated copy changes neither end')

    const second = await start(today, 'pub', storage)
    t.deepEqual([await visit(second, 'bob'), await countOwn(second)], [after('ann'), 2])
    await second.close()
    // The old cells come again, after compactions.
    await copyToPostgres(folder, storage)

    const stored = await dump()
    t.ok(await rejection(copyFromPostgres(storage, back, { onProgress: stopAfterTwo })))
    t.notOk(existsSync(join(back, 'rooms')), 'no host finds a part of the rooms')
    t.equal(await copyFromPostgres(storage, back), 5)
    t.deepEqual(await dump(), stored)
    const third = await start(old, 'pub', back)
    t.deepEqual(third.names().sort(), [...names, 'empty', 'own'].sort())
    t.deepEqual([await visit(third, 'cid'), await countOwn(third)], [after('ann', 'bob'), 3])
    await third.close()
    const fourth = await start(today, 'pub', back)
    t.deepEqual(await visit(fourth, 'dan'), after('ann', 'bob', 'cid'))
    await fourth.close()
  }
)

test('copies only the last use of a name, with its last expiry', { skip }, async (t) => {
  const [storage, folder, hour] = [await newStorage(), scratchFolder(), 3_600_000]
  storage.settings.checksClock = false
  let now = Date.now() - 9 * hour
  const rooms = await today.createRooms({ host: 'pub', journal: storage, now: () => now })
  t.teardown(() => rooms.close())
  const store = await rooms.open('r')
  const add = async (name: string, element: string, until?: number): Promise<void> => {
    store.set(name).add(element, { expire: until })
    await store.settled({ disk: true })
  }
  await add('ended', 'a')
  await add('ended', 'b', now + hour)
  await add('extended', 'a', now + hour)
  await add('extended', 'b', expire)
  now += 9 * hour
  await add('ended', 'c')
  await copyFromPostgres(storage, folder, { host: 'other' })
  const again = await newStorage()
  await copyToPostgres(folder, again)
  for (const journal of [folder, again]) {
    const copy = await start(today, 'other', journal)
    const its = await copy.open('r')
    t.deepEqual([its.set('ended').values(), its.set('extended').values().sort()], [['c'], ['a', 'b']])
    await copy.close()
  }
})

test('refuses a copy that would lose or overwrite data', { skip }, async (t) => {
  const [storage, folder, target] = [await newStorage(), scratchFolder(), scratchFolder()]
  t.equal(await rejection(copyFromPostgres(storage, target)), 'ERR_OPTION', 'a schema without rooms')
  t.equal(await rejection(copyToPostgres(join(folder, 'typo'), storage)), 'ERR_JOURNAL')
  t.equal(await rejection(copyToPostgres(storage as never, folder as never)), 'ERR_OPTION')
  const rooms = await today.createRooms({ host: 'first', journal: folder })
  const store = await rooms.open('signed')
  for (let i = 0; i < 9; i += 1) await (store.counter(`n${i}`).increment(), store.settled({ disk: true }))
  await rooms.close()
  const harms = [rmSync, (file: string) => writeFileSync(file, readFileSync(file, 'latin1').replace('n4', 'n_'), 'latin1')]
  for (const harm of harms) {
    const harmed = scratchFolder()
    cpSync(folder, harmed, { recursive: true })
    harm(join(harmed, 'rooms', 'room-signed.journal'))
    t.equal(await rejection(copyToPostgres(harmed, storage)), 'ERR_JOURNAL')
  }
  const server = await start(today, 'pub', storage)
  const its = await server.open('signed')
  its.counter('n').increment()
  await Promise.all([its.close(), countOwn(server)])
  t.equal(await rejection(copyToPostgres(folder, storage)), 'ERR_JOURNAL', 'a plain room into a signed one')
  await server.drop('signed')
  await server.close()
  await copyToPostgres(folder, storage)
  t.equal(await rejection(copyFromPostgres(storage, folder)), 'ERR_JOURNAL', 'a folder in use')
  t.equal(await rejection(copyFromPostgres(storage, target)), 'ERR_OPTION', 'rooms of two hosts')
  await copyFromPostgres(storage, target, { host: 'pub' })
  mkdirSync(join(target, 'unfinished-copy'))
  renameSync(join(target, 'journal'), join(target, 'unfinished-copy', 'journal'))
  t.equal(await copyFromPostgres(storage, target, { host: 'pub' }), 2, 'a copy that was killed at its last step')
})

test('copies in and out when the folders begin with ~/', { skip }, async (t) => {
  const [{ HOME }, storage] = [process.env, await newStorage()]
  process.env['HOME'] = scratchFolder()
  t.teardown(() => Object.assign(process.env, { HOME }))
  const first = await start(today, 'pub', '~/first')
  await countOwn(first)
  await first.close()
  t.deepEqual([await copyToPostgres('~/first', storage), await copyFromPostgres(storage, '~/second')], [1, 1])
  t.deepEqual(readdirSync(process.env['HOME']).sort(), ['first', 'second'])
})
