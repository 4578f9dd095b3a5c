/**
 * Tests that a host continues as the same author only if its journal surely has all that peers
 * received. Otherwise the host becomes a new author and keeps its values.
 */
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync
} from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createStore, link, type Store } from '../../../index.js'
import { openJournal, type Durable, type Journal } from '../../../addons/entries/journal.js'
import { RecordScan } from '../../../addons/journal/file/records.js'
import { until } from '../../support/arrival.js'
import { replicaOf } from '../../../addons/sim/checks/check.js'
import { Place } from './places.js'
import { scratchFolder } from '../../support/scratch.js'

const root = scratchFolder()

/** Starts a host, increments a counter, and closes the host if `closes` is true. */
async function start(journal: Journal, closes: boolean): Promise<{ author: string; value: number; authors: number }> {
  const store = createStore({ host: 'alpha', journal })
  const { value } = store.counter('x').increment()
  await store.settled({ disk: true })
  const result = { author: replicaOf(store).own.id, value, authors: store.explain('x')[0]?.cells.length ?? 0 }
  if (closes) await store.close()
  return result
}

type Case = {
  durable: Durable
  ends: 'crash' | 'close'
  boot?: string | null
  next?: string | null
  copied?: boolean
  keepsAuthor: boolean
}

const cases: Record<string, Case> = {
  'the process was killed': { durable: 'batch', ends: 'crash', keepsAuthor: true },
  'the system went down before a close in batch mode': {
    durable: 'batch',
    ends: 'crash',
    next: 'second boot',
    keepsAuthor: false
  },
  'the system went down after a close': { durable: 'batch', ends: 'close', next: 'second boot', keepsAuthor: true },
  'the system went down before a close in sync mode': { durable: 'sync', ends: 'crash', next: 'second boot', keepsAuthor: true },
  'the process was killed on a system without a boot id': { durable: 'batch', ends: 'crash', boot: null, keepsAuthor: false },
  'only the second start has a boot id': { durable: 'batch', ends: 'crash', boot: null, next: 'first boot', keepsAuthor: false },
  'only the first start has a boot id': { durable: 'batch', ends: 'crash', next: null, keepsAuthor: false },
  'the journal was closed on a system without a boot id': { durable: 'batch', ends: 'close', boot: null, keepsAuthor: true },
  'the process was killed in sync mode on a system without a boot id': {
    durable: 'sync',
    ends: 'crash',
    boot: null,
    keepsAuthor: true
  },
  'the file is a copy': { durable: 'batch', ends: 'close', copied: true, keepsAuthor: false },
  'the file is a copy of a journal in sync mode': { durable: 'sync', ends: 'crash', copied: true, keepsAuthor: false }
}

for (const [name, { durable, ends, boot = 'first boot', next = boot, copied = false, keepsAuthor }] of Object.entries(cases)) {
  test(`${keepsAuthor ? 'keeps the author' : 'becomes a new author'}, and loses nothing, when ${name}`, async (t) => {
    const place = new Place({ durable, boot })
    const first = await start(place.open(), ends === 'close')
    place.disk.crash()
    if (copied) place.disk.plant('journal', place.disk.read('journal') as Uint8Array, true)
    place.boot = next
    const second = await start(place.open(), false)
    t.deepEqual([second.author === first.author, second.value, second.authors], [keepsAuthor, 2, keepsAuthor ? 1 : 2])
    place.disk.crash()
    const third = await start(place.open(), true)
    t.deepEqual(
      [third.author === second.author, third.value],
      [durable === 'sync' || next !== null, 3],
      'the next start follows the same rules'
    )
  })
}

test('keeps the author when the folder is renamed, but not when it is copied or moved to another disk', async (t) => {
  const path = join(root, 'alpha')
  const first = await start(await openJournal(path), true)
  const scan = new RecordScan(readFileSync(join(path, 'journal')))
  const said: Record<string, unknown> = {}
  for (let mark = scan.next(); mark !== null; mark = scan.next())
    if (mark === 'h' || mark === 's') Object.assign(said, JSON.parse(scan.text))
  const { dev, ino } = statSync(join(path, 'journal'), { bigint: true })
  t.ok(String(said['file']).startsWith(`${dev}:${ino}:`), String(said['file']))
  if (existsSync('/proc/sys/kernel/random/boot_id'))
    t.equal(said['boot'], readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim())

  renameSync(path, `${path} by another name`)
  const renamed = await start(await openJournal(`${path} by another name`), true)
  t.deepEqual([renamed.author, renamed.value], [first.author, 2], 'another name')
  cpSync(`${path} by another name`, join(root, 'copy'), { recursive: true, preserveTimestamps: true })
  const copy = await start(await openJournal(join(root, 'copy')), true)
  t.deepEqual([copy.author === first.author, copy.value, copy.authors], [false, 3, 2], 'a copy')
  const again = await start(await openJournal(join(root, 'copy')), true)
  t.deepEqual([again.author, again.value], [copy.author, 4], 'the copy keeps its new author')

  const shm = '/dev/shm'
  if (!existsSync(shm) || statSync(shm).dev === statSync(root).dev) return t.skip('there is no other disk')
  const moved = scratchFolder(shm)
  cpSync(join(root, 'copy'), moved, { recursive: true, preserveTimestamps: true })
  const there = await start(await openJournal(moved), true)
  t.deepEqual([there.author === copy.author, there.value, there.authors], [false, 5, 3], 'another disk')
})

for (const [how, life] of [['as a new file', 0], ['by a snapshot', 1]] as const) {
  test(`recovers newer counts from its peers when a backup is restored ${how}`, async (t) => {
    const path = mkdtempSync(join(root, 'restored-'))
    const file = join(path, 'journal')
    const peer = createStore({ host: 'peer' })
    for (const n of [3, 2]) {
      const store = createStore({ host: 'alpha', journal: await openJournal(path) })
      link(store, peer)
      store.counter('x').increment(n)
      await store.settled()
      await store.close()
      if (n === 3) cpSync(file, join(root, 'backup'), { preserveTimestamps: true })
    }
    const { ino } = statSync(file)
    // A snapshot also takes back the files beside the journal.
    for (const name of readdirSync(path)) if (life === 0 || name !== 'journal') rmSync(join(path, name))
    // On some systems, `copyFileSync` replaces the file or its birth time.
    writeFileSync(file, readFileSync(join(root, 'backup')))
    if (life === 0 && statSync(file).ino === ino) t.comment('the inode was reused, so the birth time decides')
    const store = createStore({ host: 'alpha', journal: await openJournal(path) })
    let lives = 0
    store.on('life', () => {
      lives += 1
    })
    t.equal(store.counter('x').increment(10).value, 13, 'what the backup has')
    link(store, peer)
    await Promise.all([
      until(store, () => store.coherent && store.counter('x').value === 15),
      until(peer, () => peer.counter('x').value === 15)
    ])
    t.deepEqual([store.counter('x').value, peer.counter('x').value, lives], [15, 15, life])
    await Promise.all([store.close(), peer.close()])
  })
}

for (const isRunning of [false, true]) {
  test(`becomes a new author when the backup of a ${isRunning ? 'running' : 'stopped'} host is copied over its folder`, async (t) => {
    const [path, backup] = [mkdtempSync(join(root, 'data-')), mkdtempSync(join(root, 'backup-'))]
    const backUp = () => cpSync(path, backup, { recursive: true, filter: (file) => file !== join(path, 'lock') })
    const first = await start(await openJournal(path), true)
    if (!isRunning) backUp()
    const store = createStore({ host: 'alpha', journal: await openJournal(path) })
    store.counter('x').increment()
    await store.settled({ disk: true })
    if (isRunning) backUp()
    store.counter('x').increment(10)
    await store.close()
    for (const name of readdirSync(backup)) writeFileSync(join(path, name), readFileSync(join(backup, name)))
    const restored = await start(await openJournal(path), true)
    t.deepEqual([restored.author === first.author, restored.value], [false, isRunning ? 3 : 2])
    t.equal((await start(await openJournal(path), true)).author, restored.author, 'the next start keeps that author')
  })
}

test('keeps the author when the times and modes of its files change', async (t) => {
  const path = mkdtempSync(join(root, 'touched-'))
  const first = await start(await openJournal(path), true)
  for (const name of readdirSync(path)) {
    chmodSync(join(path, name), 0o660)
    utimesSync(join(path, name), new Date(), new Date(Date.now() + 60_000))
  }
  t.equal((await start(await openJournal(path), true)).author, first.author)
})

test('counts each write once when a host and a copy of it run at the same time', async (t) => {
  const path = join(root, 'original')
  await start(await openJournal(path), true)
  cpSync(path, join(root, 'clone'), { recursive: true })
  const peer = createStore({ host: 'peer' })
  const impostors: unknown[] = []
  const clones: Store[] = []
  for (const folder of [path, join(root, 'clone')])
    clones.push(createStore({ host: 'alpha', journal: await openJournal(folder) }))
  for (const store of [peer, ...clones]) store.on('impostor', (told) => impostors.push(told))
  for (const clone of clones) {
    link(clone, peer)
    clone.counter('x').increment(10)
    await clone.settled()
  }
  await Promise.all(clones.map((clone) => clone.settled()))
  t.deepEqual([peer.counter('x').value, impostors], [21, []])
  await Promise.all([peer, ...clones].map((store) => store.close()))
})
