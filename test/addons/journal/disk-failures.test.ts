/**
 * Tests file journals on disks that fail, are full or read-only, or lose the file.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync, chownSync, copyFileSync, existsSync, rmSync, statSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import test from 'tape'
import { createStore } from '../../../index.js'
import { check, openJournal } from '../../../addons/entries/journal.js'
import { all, close, held, Place, rejected, write } from './places.js'
import { slow } from '../../support/slow.js'
import { smallDisk } from '../../support/small-disk.js'
import { root, folder, batches, history, fits } from './journal-files.js'
import { eventually } from '../../support/deadline.js'
import { seed } from '../../support/seed.js'

test('stores or refuses each write, and recovers, when the disk fails at random', async (t) => {
  await fc.assert(
    fc.property(batches, fc.nat(30), fc.nat(), fc.constantFrom('batch', 'sync'), async (ops, end, seed, durable) => {
      const place = new Place({ durable, seed, limits: { journalBytesMin: 300 } })
      const told = await history(place, ops, end % ops.length, { write: 0.2, sync: durable === 'sync' ? 0.2 : 0 })
      place.disk.crash()
      return fits(place.open(), told)
    }),
    { seed, numRuns: 500 }
  )
  t.pass('500 histories')
})

test('fails with ERR_DISK and keeps its entries when the disk is full or read-only, and recovers afterwards', async (t) => {
  const place = new Place()
  const journal = place.open()
  await write(journal, [['a', '1']])
  place.disk.faults.room = place.disk.size + 30
  t.equal(await rejected(write(journal, [['b', 'x'.repeat(100)]])), 'ERR_DISK')
  t.equal(await rejected(write(journal, [])), null, 'an empty write repairs the file')
  t.equal(await rejected(write(journal, [['b', 'x'.repeat(100)]])), 'ERR_DISK')
  place.disk.faults.room = Infinity
  await write(journal, [['b', '2']])
  place.disk.faults.readOnly = true
  t.equal(await rejected(write(journal, [['c', '3']])), 'ERR_DISK')
  t.equal(await rejected(write(journal, [['c', '3']])), 'ERR_DISK')
  place.disk.faults.readOnly = false
  await write(journal, [['d', '4']])
  place.disk.crash()
  t.deepEqual(held(place.open()), { a: '1', b: '2', d: '4' })
  t.end()
})

/** The reason to skip tests that need an unprivileged user, or false. */
const unable = process.getuid?.() === undefined ? 'this system has no users' : false

/** Runs a test as an unprivileged user, in a folder of that user. */
async function asUnprivileged(run: (path: string) => Promise<void>): Promise<void> {
  const path = folder()
  chmodSync(root, 0o755)
  if (process.getuid?.() !== 0) return run(path)
  chownSync(path, 65_534, 65_534)
  process.seteuid?.(65_534)
  try {
    await run(path)
  } finally {
    process.seteuid?.(0)
  }
}

test('rejects with ERR_DISK when the folder is not writable', { skip: unable }, (t) => asUnprivileged(async (path) => {
  chmodSync(path, 0o500)
  t.equal(await rejected(openJournal(path)), 'ERR_DISK')
  chmodSync(path, 0o000)
  t.equal(await rejected(openJournal(path)), 'ERR_DISK')
  chmodSync(path, 0o700)
  await openJournal(path).then(close)
}))

test('closes without an error when its folder has become read-only', { skip: unable }, (t) => asUnprivileged(async (path) => {
  const journal = await openJournal(path)
  await write(journal, [['key', 'kept']])
  chmodSync(path, 0o500)
  t.equal(await close(journal).then(() => 'closed', String), 'closed')
  t.equal((await check(path)).closed, true)
  chmodSync(path, 0o700)
}))

test(
  'keeps appending and warns when the folder becomes read-only, and compacts when it is writable again',
  { skip: unable },
  (t) => asUnprivileged(async (path) => {
    const journal = await openJournal(path, { limits: { journalBytesMin: 1_000 } })
    const now = new Map<string, string>()
    journal.source = {
      get size() {
        return now.size
      },
      entries: () => now.entries()
    }
    const put = (i: number): Promise<void> => {
      now.set('key', `${i} ${'x'.repeat(50)}`)
      return write(journal, [['key', now.get('key') ?? '']])
    }
    await put(0)
    const warnings: string[] = []
    const hear = ({ message }: Error): void => {
      warnings.push(message)
    }
    process.on('warning', hear)
    t.teardown(() => {
      process.off('warning', hear)
    })
    chmodSync(path, 0o500)
    for (let i = 1; i < 100; i += 1) await put(i)
    t.match(warnings.join('\n'), /cannot be compacted, and grows: EACCES/)
    t.equal(
      await rejected(
        new Promise<void>((resolve, reject) => journal.rewrite((error) => (error === null ? resolve() : reject(error))))
      ),
      'ERR_DISK'
    )
    const grown = statSync(join(path, 'journal')).size
    chmodSync(path, 0o700)
    let last = 100
    // Compaction runs in the background, at the speed of the disk.
    await eventually(async () => {
      await put(last)
      last += 1
      return statSync(join(path, 'journal')).size < 2_000
    })
    t.ok(
      grown > 6_000 && statSync(join(path, 'journal')).size < 2_000,
      `${grown} bytes, then ${statSync(join(path, 'journal')).size}`
    )
    await close(journal)
    const again = await openJournal(path)
    t.equal(all(again).get('key'), now.get('key'))
    await close(again)
  })
)

test('refuses writes but serves reads while a real file system is full, and recovers afterwards', async (t) => {
  const path = smallDisk(t, '256k')
  if (path === null) return
  // The retry timer does not keep the process alive.
  const awake = setInterval(() => {}, 1_000)
  try {
    const store = createStore({
      host: 'alpha',
      journal: await openJournal(path, { durable: 'sync' }),
      limits: { diskRetryMs: 20 }
    })
    const sure = new Map<string, string>()
    writeFileSync(join(path, 'filler'), new Uint8Array(150_000))
    let refused = ''
    for (let i = 0; refused === '' && i < 1_000; i += 1) {
      try {
        store.register(`r${i}`).write('x'.repeat(1_000))
        await store.settled({ disk: true })
        sure.set(`r${i}`, 'x')
      } catch (error) {
        refused = (error as { code: string }).code
      }
    }
    t.equal(refused, 'ERR_DISK')
    t.throws(() => store.counter('x').increment(), /ERR_DISK/)
    t.equal(store.register('r0').value, 'x'.repeat(1_000), 'reads still work')
    const back = new Promise((resolve) => store.once('writable', () => resolve(true)))
    rmSync(join(path, 'filler'))
    await back
    store.counter('x').increment()
    await store.settled({ disk: true })
    await store.close()
    const again = createStore({ host: 'alpha', journal: await openJournal(path) })
    const lost = [...sure.keys()].filter((name) => again.register(name).value === undefined)
    t.deepEqual([lost, again.counter('x').value, sure.size > 5], [[], 1, true])
    await again.close()
  } finally {
    clearInterval(awake)
  }
})

test('writes all data to a new file when its file is removed', { skip: process.platform === 'win32' }, async (t) => {
  const path = folder()
  const store = createStore({
    host: 'alpha',
    journal: await openJournal(path, { limits: { syncMs: 1 } }),
    limits: { diskRetryMs: 1 }
  })
  store.counter('calls').increment(5)
  await store.settled({ disk: true })
  rmSync(join(path, 'journal'))
  const told = new Promise<Error>((resolve) => store.once('unwritable', resolve))
  const back = new Promise<void>((resolve) => store.once('writable', resolve))
  // The retry timer does not keep the process alive.
  const awake = setInterval(() => {}, 1_000)
  store.counter('calls').increment()
  t.match((await told).message, /^ERR_DISK: .* the file "journal" was removed/)
  await back
  clearInterval(awake)
  await store.close()
  const quiet = createStore({ host: 'alpha', journal: await openJournal(path) })
  t.equal(quiet.counter('calls').value, 6)
  rmSync(join(path, 'journal'))
  await quiet.close()
  t.equal((await check(path)).closed, true, 'also if the host writes nothing more before it ends')
  const again = createStore({ host: 'alpha', journal: await openJournal(path, { limits: { syncMs: 1 } }) })
  t.equal(again.counter('calls').value, 6)
  again.counter('calls').increment()
  await again.settled({ disk: true })
  const lost = new Promise<Error>((resolve) => again.once('unwritable', resolve))
  rmSync(path, { recursive: true })
  again.counter('calls').increment()
  t.match((await lost).message, /^ERR_LOCKED: /, 'removing the folder removes the lock, which ends all writes')
  await again.close().catch(() => {})
})

test('writes a new file at close when its file was just removed', { skip: process.platform === 'win32' }, async (t) => {
  const path = folder()
  const store = createStore({ host: 'alpha', journal: await openJournal(path, { limits: { syncMs: 1 } }) })
  store.counter('calls').increment(5)
  await store.settled({ disk: true })
  rmSync(join(path, 'journal'))
  const told = new Promise<Error>((resolve) => store.once('unwritable', resolve))
  store.counter('calls').increment()
  // The retry timer does not keep the process alive.
  const awake = setInterval(() => {}, 1_000)
  await told
  await store.close()
  clearInterval(awake)
  const again = createStore({ host: 'alpha', journal: await openJournal(path) })
  t.equal(again.counter('calls').value, 6)
  await again.close()
  t.equal((await check(path)).closed, true)
})

test('does not refill the disk at each retry when a copied journal has no room, and recovers afterwards', slow, async (t) => {
  const [from, to] = [folder(), smallDisk(t, '8m')]
  if (to === null) return
  const original = createStore({ host: 'alpha', journal: await openJournal(from) })
  for (let i = 0; i < 500; i += 1) original.register(`r${i}`).write('x'.repeat(10_000))
  await original.settled({ disk: true })
  await original.close()
  copyFileSync(join(from, 'journal'), join(to, 'journal'))
  const journal = await openJournal(to)
  const copy = createStore({ host: 'alpha', journal, limits: { diskRetryMs: 20 } })
  // A store does not keep the process alive.
  const going = setInterval(() => {}, 1_000)
  t.teardown(() => clearInterval(going))
  const unwritable = new Promise<Error>((resolve) => copy.once('unwritable', resolve))
  copy.counter('n').increment()
  t.match(String(await unwritable), /ENOSPC/)
  let begun = 0
  const retries: unknown[] = []
  const write = journal.write.bind(journal)
  journal.write = (...batch) => {
    retries.push(batch)
    write(...batch)
  }
  // A new file is started again only after sixty retries.
  while (retries.length < 10) {
    if (existsSync(join(to, 'journal.new'))) begun += 1
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
  t.equal(begun, 0, 'no new file is started')
  const writable = new Promise<void>((resolve) => copy.once('writable', () => resolve()))
  spawnSync('mount', ['-o', 'remount,size=16m', to])
  await writable
  copy.counter('n').increment()
  await copy.settled({ disk: true })
  await copy.close()
  t.deepEqual([(await check(to)).state, (await check(to)).kinds.get('register')], ['whole', 500])
})

test('keeps accepting writes when the disk has no room for a compaction', async (t) => {
  const folder = smallDisk(t, '8m')
  if (folder === null) return
  // A store does not keep the process alive.
  const going = setInterval(() => {}, 1_000)
  t.teardown(() => clearInterval(going))
  const warned = new Promise<string>((resolve) =>
    process.on('warning', ({ message }) => {
      if (message.includes(folder)) resolve(message)
    })
  )
  const store = createStore({ host: 'alpha', journal: await openJournal(folder), limits: { diskRetryMs: 20 } })
  store.on(
    'unwritable',
    (error) =>
      t.fail(`it takes no writes with ${statfsSync(folder).bavail * statfsSync(folder).bsize} bytes free: ${error.message}`)
  )
  // The store holds 3.8 MB. When the file is large enough for compaction, a second file no longer
  // fits.
  for (let i = 0; i < 785; i += 1) {
    store.register(`r${i % 375}`).write(`${i}${'x'.repeat(10_000)}`)
    await store.settled({ disk: true })
  }
  t.match(await warned, /cannot be compacted, and grows: /)
  t.notOk(existsSync(join(folder, 'journal.new')), 'the partial new file is removed')
  await store.close()
  t.equal((await check(folder)).state, 'whole')
})
