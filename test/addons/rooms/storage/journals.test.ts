/**
 * Tests the storages of rooms without rooms: a folder, classic-level and memory-level.
 */
import test, { type Test } from 'tape'
import { mkdirSync, readdirSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { MemoryLevel } from 'memory-level'
import { journalFaults } from '../../../../addons/entries/journal.js'
import { journalsInFolder } from '../../../../addons/rooms/storage/folder.js'
import type { RoomJournals } from '../../../../addons/rooms/storage/journals.js'
import { journalsInLevel } from '../../../../addons/rooms/storage/level.js'
import { folder } from '../../journal/journal-files.js'
import { all, close, held, write } from '../../journal/places.js'
import { slow } from '../../../support/slow.js'
import { refuses } from '../../../support/thrown.js'

const storages: Record<string, (t: Test) => RoomJournals> = {
  'a folder': () => journalsInFolder(folder(), { limits: { journalBytesMin: 2_000 } }),
  'memory-level': () => journalsInLevel(new MemoryLevel()),
  'a sublevel of classic-level': (t) => {
    const db = new ClassicLevel(folder())
    t.teardown(() => db.close())
    return journalsInLevel(db.sublevel('chat'))
  }
}

const oddNames = [
  '.',
  '..',
  '../a',
  'a',
  'A',
  '%41',
  'a/b',
  'a\\b',
  'a b',
  'a.',
  'a!',
  'CON',
  'con',
  'a:*?"<>|',
  'lock',
  'journal'
]
const names = [...oddNames, 'a.journal', 'Z'.repeat(64), `${'Z'.repeat(63)}z`]

async function opened(t: Test, journals: RoomJournals): Promise<RoomJournals> {
  const index = await journals.open('')
  t.teardown(() => close(index))
  return journals
}

async function put(journals: RoomJournals, name: string, key: string, value: string): Promise<void> {
  const journal = await journals.open(name)
  all(journal)
  await write(journal, [[key, value]])
  await close(journal)
}

async function read(journals: RoomJournals, name: string): Promise<Record<string, string>> {
  const journal = await journals.open(name)
  const entries = held(journal)
  await close(journal)
  return entries
}

for (const [where, make] of Object.entries(storages)) {
  test(`passes the conformance suite of journals in ${where}`, slow, async (t) => {
    const journals = await opened(t, make(t))
    let count = 0
    const faults = await journalFaults(() => {
      const name = `room ${count += 1}`
      return { open: () => journals.open(name) }
    })
    t.deepEqual(faults, [])
  })

  test(`keeps odd names apart in ${where}`, async (t) => {
    const journals = await opened(t, make(t))
    for (const name of names) await put(journals, name, 'name', name)
    await journals.remove('a')
    for (const name of names) t.deepEqual(await read(journals, name), name === 'a' ? {} : { name }, name)
  })

  test(`moves all entries, and replaces the target's, when a room is renamed in ${where}`, async (t) => {
    const journals = await opened(t, make(t))
    await journals.remove('never there')
    await put(journals, 'old', 'a', '1')
    await put(journals, 'fresh', 'b', '2')
    await journals.rename?.('old', 'fresh')
    t.deepEqual([await read(journals, 'old'), await read(journals, 'fresh')], [{}, { a: '1' }])
  })
}

test('reads a room from a folder when its file is small, and when it is large', async (t) => {
  const journals = await opened(t, journalsInFolder(folder()))
  for (const length of [1, 60_000, 70_000, 3_000_000]) {
    const value = 'x'.repeat(length)
    await put(journals, `room-${length}`, 'key', value)
    t.ok((await read(journals, `room-${length}`))['key'] === value, `a value of ${length} bytes`)
  }
})

test('gives rooms file names that every file system accepts and tells apart', async (t) => {
  const path = folder()
  const journals = await opened(t, journalsInFolder(path))
  for (const name of names) await put(journals, name, 'name', name)
  const files = readdirSync(join(path, 'rooms'))
  t.deepEqual(readdirSync(path).sort(), ['lock', 'rooms'])
  t.deepEqual(files.filter((file) => !/^room-[a-z0-9_%-]{1,192}\.journal$/.test(file)), [])
  t.ok(files.includes('room-%41.journal') && files.includes('room-a%2fb.journal'), 'stored names stay as they are')
  t.deepEqual((await journals.names?.())?.sort(), [...names].sort())
})

test('refuses a misspelled durable', (t) => {
  refuses(t, () => journalsInFolder(folder(), { durable: 'Sync' as 'sync' }), 'ERR_OPTION', 'at the call')
  t.end()
})

test("gives a room a new file once, after the lock was taken from another machine's process", async (t) => {
  const path = folder()
  const first = journalsInFolder(path)
  const index = await first.open('')
  await put(first, 'lunch', 'a', '1')
  await close(index)
  writeFileSync(join(path, 'lock'), '1 1 token elsewhere machine\n')
  utimesSync(join(path, 'lock'), 1, 1)
  const second = await opened(t, journalsInFolder(path))
  const isReplaced = async (): Promise<boolean> => {
    const inode = (): number => statSync(join(path, 'rooms', 'room-lunch.journal')).ino
    const [before, journal] = [inode(), await second.open('lunch')]
    const entries = all(journal)
    journal.source = { size: entries.size, entries: () => entries }
    await write(journal, [['a', '1']])
    await close(journal)
    return inode() !== before
  }
  t.deepEqual([await isReplaced(), await isReplaced()], [true, false])
})

test('lists no room for stray files, and warns of those that look like a room', async (t) => {
  const path = folder()
  const journals = await opened(t, journalsInFolder(path))
  await put(journals, 'lunch', 'a', '1')
  const strays = [
    '.DS_Store',
    'Thumbs.db',
    '._room-lunch.journal',
    'room-lunch.journal.bak',
    'room-lunch copy.journal',
    'room-%61.journal'
  ]
  for (const file of strays) writeFileSync(join(path, 'rooms', file), 'x')
  mkdirSync(join(path, 'rooms', 'lost+found'))
  const warning = new Promise<Error>((resolve) => process.once('warning', resolve))
  t.deepEqual(await journals.names?.(), ['lunch'])
  t.match((await warning).message, /room-.*\b2\b/)
})
