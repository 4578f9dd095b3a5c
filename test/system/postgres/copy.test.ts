/**
 * Copies folders of rooms into PostgreSQL and back, with plain, signed and private rooms.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { copyFromPostgres, copyToPostgres, roomsInPostgres, type PostgresStorage } from '../../../addons/entries/postgres.js'
import { rejection } from '../../addons/rooms/hand.js'
import { isAtLeast } from '../../release/stored/sample.js'
import { lack } from '../../support/lack.js'
import { openRelease, releasedVersion, type Project } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'
import { dumpsOf, restoreFolder, type Folder } from '../dumps/dumps.js'
import { sharedCluster, skip } from './cluster.js'
import { after, countOwn, expire, load, names, start, today, visit } from './three-rooms.js'

const release = openRelease()
let schemas = 0

async function newStorage(): Promise<PostgresStorage> {
  return roomsInPostgres((await sharedCluster()).url, { schema: `copy${schemas += 1}` })
}

function filesOf(folder: string): unknown[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort().map((
    name
  ) => [name, statSync(join(folder, name)).mtimeMs])
}

function stopAfterTwo(done: number): void {
  if (done === 2) throw Object.assign(new Error('stopped'), { code: 'STOPPED' })
}

/** Sets the clock to a date at which the counters of all dumps are live. Those of the oldest expire in January 2034. */
function setClock(t: Test, storage: PostgresStorage): void {
  const { now } = Date
  const aheadMs = Date.parse('2033-01-01') - now()
  Date.now = () => now() + aheadMs
  t.teardown(() => void (Date.now = now))
  storage.settings.checksClock = false
}

for (const [version, rooms] of dumpsOf<Folder>('folder-rooms')) {
  test(
    `keeps all values when a folder of ${version} is copied in and out, each after a broken try`,
    { skip: skip || lack(release.why) },
    async (t) => {
      const [folder, back, storage] = [restoreFolder(rooms), scratchFolder(), await newStorage()]
      setClock(t, storage)
      const dump = async (): Promise<unknown> => (await sharedCluster()).sql(`table ${storage.settings.schema}.log`)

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
      // A release cannot read all that a later version has written.
      const third = await start(isAtLeast(releasedVersion, version) ? await load(release.project as Project) : today, 'pub', back)
      t.deepEqual(third.names().sort(), [...names, 'empty', 'own'].sort())
      t.deepEqual([await visit(third, 'cid'), await countOwn(third)], [after('ann', 'bob'), 3])
      await third.close()
      const fourth = await start(today, 'pub', back)
      t.deepEqual(await visit(fourth, 'dan'), after('ann', 'bob', 'cid'))
      await fourth.close()
    }
  )
}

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
  t.equal(await rejection(copyToPostgres(folder, storage)), 'ERR_LOCKED')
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
