/**
 * Tests rooms in a real folder whose files are damaged, missing, or of another kind.
 */
import test, { type Test } from 'tape'
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync
} from 'node:fs'
import { basename, join } from 'node:path'
import { createStore } from '../../../../index.js'
import { check, openJournal, renew } from '../../../../addons/entries/journal.js'
import { folder } from '../../journal/journal-files.js'
import { close, rejected } from '../../journal/places.js'
import { until } from '../../../support/deadline.js'
import { fileOf, Host } from './hosts.js'

/** Ann has stopped. The pub has 1 in each room, and lacks ann's last write of 10 in `b`. */
async function stopped(t: Test): Promise<{ path: string; pub: Host; indexBytes: number }> {
  const [path, pub] = [folder(), await Host.start('pub', folder())]
  t.teardown(() => pub.close())
  const ann = await Host.start('ann', path)
  for (const name of ['a', 'b', 'c']) await ann.add(name, 1)
  await ann.syncWith(pub)
  for (const host of [ann, pub]) for (const name of ['a', 'b', 'c']) await host.putAway(name)
  const indexBytes = statSync(join(path, 'journal')).size
  await ann.add('b', 10)
  await ann.close()
  return { path, pub, indexBytes }
}

function flip(file: string, share: number): void {
  const bytes = readFileSync(file)
  bytes.fill('#', Math.floor(share * bytes.length), Math.floor(share * bytes.length) + 4)
  writeFileSync(file, bytes)
}

const harms: Record<string, (index: string, bytesBefore: number) => void> = {
  'missing': (index) => rmSync(index),
  'empty': (index) => truncateSync(index, 0),
  'damaged in its head': (index) => flip(index, 0),
  'damaged in the middle': (index) => flip(index, 0.6),
  'cut back to before the last load': (index, bytes) => truncateSync(index, bytes)
}

for (const [how, harm] of Object.entries(harms)) {
  test(`lists and replicates all rooms, and says so once, when the index is ${how}`, async (t) => {
    const { path, pub, indexBytes } = await stopped(t)
    harm(join(path, 'journal'), indexBytes)
    const ann = await Host.start('ann', path)
    t.deepEqual(ann.rooms.names().sort(), ['a', 'b', 'c'])
    await ann.syncWith(pub)
    t.deepEqual(await pub.values(), { a: 1, b: 11, c: 1 })
    await ann.close()
    const again = await Host.start('ann', path)
    await again.add('a', 100)
    t.deepEqual(await again.values(), { a: 101, b: 11, c: 1 })
    await again.close()
    t.deepEqual([ann.errors, again.errors], [['ERR_JOURNAL null'], []])
  })
}

const roomHarms: Record<string, (file: string) => void> = {
  'in the middle': (file) => flip(file, 0.3),
  'up to its end': (file) => writeFileSync(file, readFileSync(file).fill(0, 200)),
  'and has another size': (file) => writeFileSync(file, readFileSync(file, 'latin1').replace('counter', 'count'), 'latin1')
}

for (const [where, harm] of Object.entries(roomHarms)) {
  test(`refuses a room that is damaged ${where}, until its file is moved away`, async (t) => {
    const { path, pub } = await stopped(t)
    harm(fileOf(path, 'a'))
    const bytes = readFileSync(fileOf(path, 'a'))
    const first = await Host.start('ann', path)
    t.ok((await first.read('a').then(String, String)).includes(`${fileOf(path, 'a')} is damaged`), 'the error names the file')
    await first.close()
    const ann = await Host.start('ann', path)
    t.equal(await rejected(ann.read('a')), 'ERR_JOURNAL', 'the next start refuses it too')
    await ann.syncWith(pub, 1)
    t.deepEqual(readFileSync(fileOf(path, 'a')), bytes)
    renameSync(fileOf(path, 'a'), join(folder(), 'aside'))
    await ann.syncWith(pub)
    t.deepEqual(await ann.values(), { a: 1, b: 11, c: 1 })
    await ann.add('c', 1)
    t.equal((await ann.rooms.open('c')).explain('n').flatMap(({ cells }) => cells).length, 1, 'other rooms keep their author')
    await ann.close()
  })
}

test('opens a room at each start after a power loss has damaged its end, also if it is only read', async (t) => {
  const [live, path] = [folder(), folder()]
  const running = await Host.start('ann', live)
  await running.add('a', 1)
  cpSync(live, path, { recursive: true, filter: (file) => !basename(file).startsWith('lock') })
  await running.close()
  appendFileSync(fileOf(path, 'a'), Buffer.alloc(100, 0x55))
  for (const errors of [['ERR_JOURNAL a'], []]) {
    const ann = await Host.start('ann', path)
    t.deepEqual([await ann.read('a'), ann.errors], [1, errors])
    await ann.close()
  }
})

test('becomes a new author in a refused room when a backup is copied over its file', async (t) => {
  const { path } = await stopped(t)
  const backup = readFileSync(fileOf(path, 'a'))
  const first = await Host.start('ann', path)
  await first.add('a', 10)
  await first.close()
  flip(fileOf(path, 'a'), 0.3)
  const ann = await Host.start('ann', path)
  t.equal(await rejected(ann.read('a')), 'ERR_JOURNAL')
  writeFileSync(fileOf(path, 'a'), backup)
  await ann.add('a', 100)
  t.equal((await ann.rooms.open('a')).explain('n').flatMap(({ cells }) => cells).length, 2)
  await ann.close()
})

test('keeps the file of a damaged room aside, and refills the room from a peer, when it starts with restored', async (t) => {
  const { path, pub } = await stopped(t)
  flip(fileOf(path, 'a'), 0.3)
  const ann = await Host.start('ann', path, { restored: true })
  t.equal(await ann.read('a'), 0)
  await ann.syncWith(pub)
  t.deepEqual(await ann.values(), { a: 1, b: 11, c: 1 })
  t.deepEqual(ann.errors, ['ERR_JOURNAL a'])
  t.ok(existsSync(`${fileOf(path, 'a')}.damaged`))
  await ann.rooms.drop('a')
  t.notOk(existsSync(`${fileOf(path, 'a')}.damaged`), 'drop removes that file too')
  await ann.close()
})

test('reports a room whose file is gone, and refills it without a local open', async (t) => {
  const { path, pub } = await stopped(t)
  rmSync(fileOf(path, 'a'))
  const ann = await Host.start('ann', path)
  await ann.syncWith(pub)
  await until('the report', () => ann.errors[0] ?? null)
  t.match(ann.messages.join(), /"a"/)
  t.deepEqual(await ann.values(), { a: 1, b: 11, c: 1 })
  await ann.close()
})

test('serves the other rooms when one cannot be loaded, and that one once it is mended', async (t) => {
  const { path, pub } = await stopped(t)
  const bytes = readFileSync(fileOf(path, 'a'))
  rmSync(fileOf(path, 'a'))
  mkdirSync(fileOf(path, 'a'))
  const ann = await Host.start('ann', path)
  t.equal(await rejected(ann.rooms.open('a')), 'ERR_DISK')
  await ann.syncWith(pub, 1)
  t.equal(await pub.read('b'), 11)
  t.ok(ann.errors.includes('ERR_DISK a'))
  rmSync(fileOf(path, 'a'), { recursive: true })
  writeFileSync(fileOf(path, 'a'), bytes)
  t.equal(await ann.read('a'), 1)
  await ann.close()
})

test("refuses a single store's folder, and leaves it unchanged and unlocked", async (t) => {
  const path = folder()
  const store = createStore({ host: 'ann', journal: await openJournal(path) })
  store.counter('n').increment()
  await store.close()
  const before = readFileSync(join(path, 'journal'))
  t.equal(await rejected(Host.start('ann', path, { restored: true })), 'ERR_JOURNAL')
  t.deepEqual(readFileSync(join(path, 'journal')), before)
  t.notOk(existsSync(join(path, 'lock')))
})

test('a single store, check and renew refuse the folder of rooms, and name createRooms', async (t) => {
  const { path } = await stopped(t)
  const before = readFileSync(join(path, 'journal'))
  const journal = await openJournal(path)
  t.throws(() => createStore({ host: 'ann', journal }), /ERR_JOURNAL.*with createRooms/)
  await close(journal)
  for (const use of [() => check(path), () => renew({ from: [path], to: folder(), host: 'ann' })]) {
    t.match(await use().then(String, String), /ERR_JOURNAL.*with createRooms/)
  }
  t.deepEqual(readFileSync(join(path, 'journal')), before)
})

test('keeps rooms with odd names apart over a restart without the index', async (t) => {
  const names = ['..', '../up', 'a/b', 'CON', 'A', 'a', 'x'.repeat(64), 'X'.repeat(64)]
  const path = join(folder(), 'data')
  const first = await Host.start('ann', path)
  for (const [n, name] of names.entries()) await first.add(name, n + 1)
  await first.close()
  rmSync(join(path, 'journal'))
  for (const where of [path, join(path, 'rooms')]) writeFileSync(join(where, '.DS_Store'), 'x')
  const second = await Host.start('ann', path)
  t.deepEqual(await second.values(), Object.fromEntries(names.map((name, n) => [name, n + 1])))
  await second.close()
})
