/**
 * Tests rooms in classic-level and memory-level.
 */
import test from 'tape'
import { ClassicLevel } from 'classic-level'
import { MemoryLevel } from 'memory-level'
import { createStore } from '../../../../index.js'
import { openLevel } from '../../../../addons/entries/level.js'
import { createRooms, journalsInLevel } from '../../../../addons/entries/rooms.js'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { folder } from '../../journal/journal-files.js'
import { close, rejected } from '../../journal/places.js'
import { Host } from './hosts.js'

const databases = { 'classic-level': () => new ClassicLevel(folder()), 'memory-level': () => new MemoryLevel() }

for (const [kind, make] of Object.entries(databases)) {
  test(`keeps, renames, drops and replicates closed rooms over a restart in ${kind}`, async (t) => {
    const db = make()
    const first = await Host.start('ann', journalsInLevel(db))
    for (const [n, name] of ['a', 'A', 'old', 'gone'].entries()) await first.add(name, n + 1)
    await first.rooms.rename('old', 'a/b')
    await first.rooms.drop('gone')
    t.equal(await rejected(Host.start('ann', journalsInLevel(db))), 'ERR_LOCKED')
    await first.close()
    await db.close()
    const [second, pub] = [await Host.start('ann', journalsInLevel(db)), await Host.start('pub', folder())]
    await second.syncWith(pub)
    t.deepEqual(await pub.values(), { 'a': 1, 'A': 2, 'a/b': 3 })
    for (const name of second.rooms.names()) await second.rooms.drop(name)
    await Promise.all([second.close(), pub.close()])
    t.equal((await db.iterator().all()).length, 2, 'only the heads of the index and of its journal are left')
    t.deepEqual([...first.errors, ...second.errors], [])
    await db.close()
  })
}

test('a store and rooms refuse the database of the other', async (t) => {
  const [ofRooms, ofStore] = [new MemoryLevel(), new MemoryLevel()]
  await (await Host.start('ann', journalsInLevel(ofRooms))).close()
  const journal = await openLevel(ofRooms)
  t.throws(() => createStore({ host: 'ann', journal }), /ERR_JOURNAL.*with createRooms/)
  await close(journal)
  const store = createStore({ host: 'ann', journal: await openLevel(ofStore) })
  store.counter('n').increment()
  await store.close()
  t.equal(await rejected(Host.start('ann', journalsInLevel(ofStore))), 'ERR_JOURNAL')
})

test("removes a deleted value from classic-level's files when its room closes", async (t) => {
  const path = folder()
  const db = new ClassicLevel(path, { compression: false })
  const ann = await Host.start('ann', journalsInLevel(db.sublevel('chat')))
  const hasSecret = (): boolean => readdirSync(path).some((file) => readFileSync(join(path, file)).includes('very secret'))
  const store = await ann.rooms.open('diary')
  store.register('page').write('very secret')
  await store.settled({ disk: true })
  t.ok(hasSecret())
  store.delete({ kind: 'register', name: 'page' })
  await ann.close()
  await db.close()
  t.notOk(hasSecret())
})

test("removes a room's values from classic-level's files when it is renamed and dropped", async (t) => {
  const path = folder()
  const db = new ClassicLevel(path, { compression: false })
  const ann = await Host.start('ann', journalsInLevel(db.sublevel('chat')))
  const hasSecret = (): boolean => readdirSync(path).some((file) => readFileSync(join(path, file)).includes('very secret'))
  const store = await ann.rooms.open('diary')
  store.register('page').write('very secret')
  await store.close()
  t.ok(hasSecret())
  await ann.rooms.rename('diary', 'old')
  await ann.rooms.drop('old')
  await ann.close()
  await db.close()
  t.notOk(hasSecret())
})

test("opens rooms when the application's own journals have a field isShared", async (t) => {
  const journal = Object.assign(journalsInLevel(new MemoryLevel()), { isShared: true })
  const rooms = await createRooms({ host: 'pub', journal })
  await rooms.open('lunch')
  t.deepEqual(rooms.names(), ['lunch'])
  await rooms.close()
})
