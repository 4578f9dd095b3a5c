/**
 * Tests journals in abstract-level databases: conformance, when a life continues, and errors.
 */
import assert from 'node:assert/strict'
import { once, type EventEmitter } from 'node:events'
import { appendFileSync, cpSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mock } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { ClassicLevel } from 'classic-level'
import { build } from 'esbuild'
import { MemoryLevel } from 'memory-level'
import test, { type Test } from 'tape'
import { createStore, link, type GossipError } from '../../../index.js'
import { journalFaults, openJournal, type Journal } from '../../../addons/entries/journal.js'
import { journalsInLevel } from '../../../addons/entries/rooms.js'
import { openLevel, type LevelDatabase } from '../../../addons/entries/level.js'
import { replicaOf } from '../../../addons/sim/checks/check.js'
import { all, close, rejected, write } from './places.js'
import { until } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'
import { smallDisk } from '../../support/small-disk.js'
import { scratchFolder } from '../../support/scratch.js'

const root = scratchFolder()

/** Leaves a database as a version without checksums does. */
async function dropChecksum(db: MemoryLevel<string, string>): Promise<void> {
  await db.put('journal', JSON.stringify({ ...JSON.parse(await db.get('journal') ?? '') as object, sum: undefined }))
}

test('passes the conformance suite on classic-level, memory-level, and a sublevel with another encoding', slow, async (t) => {
  for (const durable of ['batch', 'sync'] as const) {
    const opened: ClassicLevel[] = []
    t.deepEqual(
      await journalFaults(() => {
        const db = new ClassicLevel(mkdtempSync(join(root, 'db-')))
        opened.push(db)
        return { open: () => openLevel(db, { durable }) }
      }),
      [],
      `classic-level, ${durable}`
    )
    for (const db of opened) await db.close()
  }
  t.deepEqual(
    await journalFaults(() => {
      const db = new MemoryLevel()
      return { open: () => openLevel(db) }
    }),
    [],
    'memory-level'
  )
  t.deepEqual(
    await journalFaults(() => {
      const db = new MemoryLevel({ valueEncoding: 'json' }).sublevel('journal', { valueEncoding: 'json' })
      return { open: () => openLevel(db) }
    }),
    [],
    'a sublevel'
  )
})

test('continues the same life only when no acknowledged write can be missing', async (t) => {
  const path = join(root, 'store')
  const start = async (options: object, closes: boolean): Promise<{ id: string; value: number }> => {
    const db = new ClassicLevel(path)
    const store = createStore({ host: 'alpha', journal: await openLevel(db, options) })
    const { id } = replicaOf(store).own
    store.counter('x').increment()
    await store.settled({ disk: true })
    const { value } = store.counter('x')
    if (closes) await store.close()
    // Like a crash: the journal is not closed, but the database's lock is free.
    await db.close()
    return { id, value }
  }
  const first = await start({}, true)
  const second = await start({}, false)
  t.deepEqual([second.id, second.value], [first.id, 2], 'the life continues after a close')
  const third = await start({ boot: 'one' }, false)
  t.notEqual(third.id, first.id, 'a crash without a boot id begins a new life')
  t.equal(third.value, 3)
  const fourth = await start({ boot: 'one' }, false)
  t.equal(fourth.id, third.id, 'the life continues with the same boot id')
  const fifth = await start({ boot: 'two', durable: 'sync' }, false)
  t.notEqual(fifth.id, third.id, 'another boot')
  const sixth = await start({}, true)
  t.deepEqual([sixth.id, sixth.value], [fifth.id, 6], 'the life continues after a crash in sync mode')
})

test('becomes a new author and loses no count when its own cells are missing from a database without a checksum', async (t) => {
  const lose: Record<string, (key: string) => boolean> = {
    'all own cells': (key) => key.includes('!c["counter"'),
    'one own cell': (key) => key.includes('!c["counter","calls 0"'),
    'the version vector': (key) => key.includes('!h')
  }
  for (const [what, isLost] of Object.entries(lose))
    for (const isLate of [false, true]) {
      const db = new MemoryLevel<string, string>()
      const peer = createStore({ host: 'peer' })
      const first = createStore({ host: 'alpha', journal: await openLevel(db) })
      const { id } = replicaOf(first).own
      link(first, peer)
      for (let i = 0; i < 5; i += 1) first.counter(`calls ${i}`).increment(10)
      first.set('tags').add('x')
      first.set('tags').delete('x')
      await until('the peer holds it', () => peer.counter('calls 4').value === 10)
      await first.settled({ disk: true })
      await first.close()
      let lost = 0
      for (const key of await db.keys().all())
        if (isLost(key)) {
          await db.del(key)
          lost += 1
        }
      t.ok(lost > 0)
      await dropChecksum(db)

      const second = createStore({ host: 'alpha', journal: await openLevel(db) })
      t.notEqual(replicaOf(second).own.id, id, `${what}: a new life`)
      if (isLate) second.counter('calls 0').increment(1)
      link(second, peer)
      if (!isLate) second.counter('calls 0').increment(1)
      await until(
        'all is there',
        () => [second, peer].every((store) => store.counter('calls 0').value === 11 && store.counter('calls 4').value === 10)
      )
      second.counter('calls 0').increment(1)
      await until('the peer holds it', () => peer.counter('calls 0').value === 12)
      await second.settled({ disk: true })
      const now = replicaOf(second).own.id
      await second.close()

      const third = createStore({ host: 'alpha', journal: await openLevel(db) })
      t.equal(replicaOf(third).own.id, now, 'the new life continues')
      t.deepEqual([third, peer].map((store) => [0, 4].map((i) => store.counter(`calls ${i}`).value)), [[12, 10], [12, 10]])
      for (const store of [third, peer]) await store.close()
    }
})

test('continues the same life when an earlier version wrote no cell count', async (t) => {
  const db = new MemoryLevel<string, string>()
  const first = createStore({ host: 'alpha', journal: await openLevel(db) })
  const { id } = replicaOf(first).own
  first.counter('calls').increment()
  await first.close()
  const key = (await db.keys().all()).find((text) => text.endsWith(`!h${id}`)) as string
  const noted = JSON.parse((await db.get(key)) as string) as unknown[]
  t.deepEqual(noted, [1, [], 1])
  await db.put(key, JSON.stringify(noted.slice(0, 2)))
  await dropChecksum(db)
  const second = createStore({ host: 'alpha', journal: await openLevel(db) })
  t.deepEqual([replicaOf(second).own.id, second.counter('calls').value], [id, 1])
  await second.close()
})

test('leaves other keys unchanged, and refuses invalid heads and options', async (t) => {
  const db = new MemoryLevel()
  await db.put('mine', 'of mine')
  await db.put('journalist', 'of mine')
  const journal = await openLevel(db)
  t.equal(await rejected(openLevel(db)), 'ERR_LOCKED')
  await write(journal, [['a', '1']])
  journal.source = { size: 1, entries: () => new Map([['b', '2']]).entries() }
  await new Promise((resolve) => journal.rewrite(resolve))
  await close(journal)
  t.deepEqual([await db.get('mine'), await db.get('journalist'), (await db.keys().all()).length], ['of mine', 'of mine', 4])
  const again = await openLevel(db)
  t.deepEqual([...all(again)], [['b', '2']])
  await close(again)
  await db.put('journal', JSON.stringify({ version: 9 }))
  t.equal(await rejected(openLevel(db)), 'ERR_JOURNAL')
  await db.put('journal', 'nonsense')
  t.equal(await rejected(openLevel(db)), 'ERR_JOURNAL')
  t.equal(await rejected(openLevel({} as never)), 'ERR_OPTION')
  t.equal(await rejected(openLevel(db, { durable: 'often' as 'sync' })), 'ERR_OPTION')
  t.equal(await rejected(openLevel(db, { sync: true } as object)), 'ERR_OPTION')
})

test('fails with ERR_DISK while the database fails, and accepts the same write later', async (t) => {
  const db = new MemoryLevel()
  let fails = true
  let failure = new Error('no room')
  const failing: LevelDatabase = {
    open: () => db.open(),
    clear: (options) => db.clear(options),
    iterator: (options) => db.iterator(options),
    batch: (operations, options) => (fails ? Promise.reject(failure) : db.batch(operations, options as object))
  }
  const journal = await openLevel(failing)
  all(journal)
  t.equal(await rejected(write(journal, [['a', '1']])), 'ERR_DISK')
  failure = new DOMException('', 'QuotaExceededError')
  t.match(
    String(await write(journal, [['a', '1']]).catch(String)),
    /could not be written: QuotaExceededError;/,
    'the error of a full disk in browsers'
  )
  fails = false
  await write(journal, [['a', '1']])
  await close(journal)
  const again = await openLevel(failing)
  t.deepEqual([[...all(again)], again.doubt], [[['a', '1']], null])
  await close(again)
  t.equal(await rejected(openLevel({ ...failing, open: () => Promise.reject(new Error('locked')) })), 'ERR_DISK')
})

test('closes without a callback, and keeps working after a callback threw', async (t) => {
  const [db, path] = [new MemoryLevel(), join(root, 'callbacks')]
  for (const open of [() => openLevel(db), () => openJournal(path)]) {
    const journal = await open()
    const reported = new Promise((resolve) => process.once('unhandledRejection', resolve))
    journal.write([['a', '1']], () => {
      throw new Error('a bug of the caller')
    })
    await write(journal, [['b', '2']])
    t.match(String(await reported), /a bug of the caller/)
    Reflect.apply(journal.close.bind(journal), null, [])
    t.equal(await rejected(write(journal, [])), 'ERR_CLOSED')
    const again = await open()
    t.deepEqual([all(again).size, again.doubt], [2, null])
    await close(again)
  }
})

test('bundles for browsers without modules of Node', async (t) => {
  const { metafile, errors, warnings } = await build({
    entryPoints: [fileURLToPath(new URL('../../../addons/entries/level.ts', import.meta.url))],
    platform: 'browser',
    format: 'esm',
    bundle: true,
    metafile: true,
    write: false
  })
  t.deepEqual([errors, warnings, Object.values(metafile.outputs).flatMap(({ imports }) => imports)], [[], [], []])
})

/** Opens two journals that share the log of a LevelDB. `full` is its error for a write that tears that log. */
async function sharingLog(t: Test) {
  const db = new ClassicLevel(mkdtempSync(join(root, 'db-')))
  const [one, other] = [await openLevel(db.sublevel('one')), await openLevel(db.sublevel('other'))]
  t.teardown(() => Promise.all([close(one), close(other)]).then(() => db.close()))
  const log = join(db.location, readdirSync(db.location).filter((name) => name.endsWith('.log')).join())
  return { db, one, other, log, full: new Error(`IO error: ${log}: No space left on device`) }
}

const tryWrite = (journal: Journal) => rejected(write(journal, [['key', '1']]))

const mockFreeBlocks = (bfree: number, bavail: number) =>
  mock.method(process.getBuiltinModule('node:fs'), 'statfsSync', () => ({ blocks: 99, bfree, bavail, bsize: 4_096 }))

test('confirms no write of any sublevel until LevelDB has replaced a log in which a write has failed', async (t) => {
  const { db, one, other, log, full } = await sharingLog(t)
  mock.method(db, 'batch', () => Promise.reject(full), { times: 2 })
  const compact = mock.method(db, 'compactRange', async () => {})
  t.deepEqual([await tryWrite(one), await tryWrite(other)], ['ERR_DISK', 'ERR_DISK'])
  const statfs = mockFreeBlocks(5, 5)
  t.equal(await tryWrite(other), 'ERR_DISK')
  statfs.mock.restore()
  t.equal(compact.mock.callCount(), 0, 'a compaction without space would fail all later writes')
  t.equal(await tryWrite(other), 'ERR_DISK', 'a compaction may do nothing')
  compact.mock.restore()
  t.deepEqual([await tryWrite(other), existsSync(log)], [null, false])
})

test("keeps confirmed writes over a restart when the app's own write has torn the log", async (t) => {
  // The head of a record of 9,000 bytes, and its first bytes.
  const torn = Buffer.from([1, 2, 3, 4, 0x28, 0x23, 1, 0, 0])
  for (const appBytes of [0, 20_000]) {
    const { db, one, log } = await sharingLog(t)
    await write(one, [['before', '1']])
    appendFileSync(log, torn)
    await db.put('app', 'x'.repeat(appBytes))
    await write(one, [['after', '2']])
    const path = mkdtempSync(join(root, 'db-'))
    cpSync(db.location, path, { recursive: true, filter: (file) => !file.endsWith('LOCK') })
    const copy = new ClassicLevel(path)
    t.deepEqual([...all(await openLevel(copy.sublevel('one'))).keys()], ['after', 'before'], `${appBytes} bytes later`)
    await copy.close()
  }
})

test("loses no confirmed write when only the app's write meets a full disk", slow, async (t) => {
  const disk = smallDisk(t, '4m')
  if (disk === null) return
  for (const bytes of [10, 5_000, 9_000, 70_000]) {
    const db = new ClassicLevel(join(disk, `db-${bytes}`))
    const journal = await openLevel(db.sublevel('gossip'))
    await write(journal, [['first', '1']])
    t.throws(() => writeFileSync(join(disk, 'filler'), Buffer.alloc(5 << 20)), /ENOSPC/)
    while (await rejected(db.put('app', 'x'.repeat(bytes))) === null);
    rmSync(join(disk, 'filler'))
    for (let i = 0; i < 100; i += 1) await write(journal, [[`key ${i}`, 'x'.repeat(1_000)]])
    await close(journal)
    await db.close()
    await db.open()
    t.equal(all(await openLevel(db.sublevel('gossip'))).size, 101, `a write of ${bytes} bytes`)
    await db.close()
  }
})

test('compacts no intact log while the app writes beside the journal', async (t) => {
  const { db, one } = await sharingLog(t)
  const compact = mock.method(db, 'compactRange')
  for (let i = 0; i < 100; i += 1) await Promise.all([write(one, [['key', `${i}`]]), db.put('app', 'x'.repeat(i * 1_009))])
  t.equal(compact.mock.callCount(), 0)
})

test('syncs a full log that LevelDB has closed, before it confirms a sync', async (t) => {
  const { db, one } = await sharingLog(t)
  const closed = join(db.location, '000001.log')
  writeFileSync(closed, '')
  const open = mock.method(process.getBuiltinModule('node:fs').promises, 'open')
  t.teardown(() => open.mock.restore())
  await write(one, [['key', '1']])
  t.equal(open.mock.callCount(), 0)
  t.equal(await new Promise((done) => one.syncNow?.(done)), null)
  t.deepEqual(open.mock.calls.map((call) => join(String(call.arguments[0]))), [closed])
})

test('becomes a new author when the files of its database were replaced by a copy', async (t) => {
  const [path, backup] = [mkdtempSync(join(root, 'db-')), mkdtempSync(join(root, 'backup-'))]
  const doubtAtStart = async (): Promise<string | null> => {
    const db = new ClassicLevel(path)
    const journal = await openLevel(db)
    await write(journal, [['key', '1']])
    await close(journal).then(() => db.close())
    return journal.doubt
  }
  await doubtAtStart()
  cpSync(path, backup, { recursive: true })
  t.equal(await doubtAtStart(), null)
  for (const name of readdirSync(path)) rmSync(join(path, name))
  // Birth times are coarse, and the new files may get the old inodes.
  await until('a later time', ((at) => () => Date.now() > at)(Date.now() + 20))
  cpSync(backup, path, { recursive: true })
  t.match(String(await doubtAtStart()), /copy/)
  t.equal(await doubtAtStart(), null)
})

test('refuses a second journal in a sublevel, unless the database was closed in between', async (t) => {
  const db = new MemoryLevel()
  const opens = [() => openLevel(db.sublevel('a')), () => journalsInLevel(db.sublevel('a').sublevel('a')).open('lunch')]
  for (const expected of [null, 'ERR_LOCKED']) for (const open of opens) t.equal(await rejected(open()), expected)
  await db.close()
  await db.open()
  for (const open of opens) t.equal(await rejected(open()), null)
})

test('advises a restart when a compaction has failed, and only as a last resort when the log is full', async (t) => {
  const { db, one, full } = await sharingLog(t)
  const failure = (cause: Error): Promise<GossipError> => {
    mock.method(db, 'batch', () => Promise.reject(cause), { times: 1 })
    return write(one, [['key', '1']]).then(() => assert.fail(), (error: GossipError) => error)
  }
  for (const file of ['000005.ldb', 'MANIFEST-000002']) {
    const cause = new Error(`IO error: ${join(db.location, file)}: No space left on device`)
    const error = await failure(cause)
    t.match(error.message, /^ERR_DISK.*No space left.*Free some disk space, and then restart .* or reopen the database/)
    t.equal(error.cause, cause)
  }
  t.doesNotMatch((await failure(new Error('Database is not open'))).message, /restart/)
  t.match((await failure(full)).message, /Free some disk space\. If writes do not resume, restart/)
})

test('names a hot reload when this process opens a journal twice', async (t) => {
  const db = new MemoryLevel()
  const journal = await openLevel(db)
  t.match(await openLevel(db).then(() => 'opened', String), /ERR_LOCKED.*hot reload.*globalThis/)
  await close(journal)
})

test('confirms no write in a torn log when LevelDB reports the failure of an earlier write late', async (t) => {
  const { db, one, other, log, full } = await sharingLog(t)
  const fail = () => once(db as unknown as EventEmitter, 'write').then(() => turn()).then(() => Promise.reject(full))
  const batch = mock.method(db, 'batch', fail, { times: 1 })
  const failing = tryWrite(one)
  // Each write first reads its head in a thread, so the other one could come first.
  while (batch.mock.callCount() === 0) await turn()
  t.deepEqual([await tryWrite(other), existsSync(log), await failing], [null, false, 'ERR_DISK'])
})

test('switches to rewritten entries only in a new log when another journal tears the log meanwhile', async (t) => {
  const { db, one, other, log, full } = await sharingLog(t)
  const entries = new Map(Array.from({ length: 3_500 }, (_, i) => [`key ${i}`, '1']))
  other.source = { size: entries.size, entries: () => entries.entries() }
  const batch = db.batch.bind(db) as LevelDatabase['batch']
  let isSwitchTorn: boolean | undefined
  let failing: Promise<unknown> | undefined
  mock.method(db, 'batch', async (...[operations, options]: Parameters<typeof batch>) => {
    if (operations.some(({ key }) => key === '!one!journal')) throw full
    if (operations.some(({ key }) => key === '!other!journal')) isSwitchTorn = existsSync(log)
    failing ??= tryWrite(one)
    return batch(operations, options)
  })
  t.deepEqual([await new Promise((done) => other.rewrite(done)), await failing, isSwitchTorn], [null, 'ERR_DISK', false])
})

test('syncs all rewritten entries before it switches to them', async (t) => {
  const { db, one } = await sharingLog(t)
  const entries = new Map(Array.from({ length: 2_500 }, (_, i) => [`key ${i}`, '1']))
  one.source = { size: entries.size, entries: () => entries.entries() }
  const batch = mock.method(db as LevelDatabase, 'batch')
  await new Promise((done) => one.rewrite(done))
  t.deepEqual([...new Set(batch.mock.calls.map((call) => call.arguments[1].sync))], [true])
})

test('names the lock when another LevelDB has the folder', async (t) => {
  const { db } = await sharingLog(t)
  t.match(await openLevel(new ClassicLevel(db.location)).then(() => 'opened', String), /ERR_DISK.*failed to open: .*LOCK/)
})

test('postpones a scrub while the disk is full, but counts the reserved blocks for root', async (t) => {
  const { db, one } = await sharingLog(t)
  const compact = mock.method(db, 'compactRange', async () => {})
  const scrubs = async (bfree: number): Promise<boolean> => {
    const statfs = mockFreeBlocks(bfree, 0)
    const error = await new Promise((done) => one.scrub?.(done))
    statfs.mock.restore()
    return error === null
  }
  t.deepEqual([await scrubs(0), compact.mock.callCount()], [false, 0])
  t.equal(await scrubs(50), process.geteuid?.() === 0)
})

test('removes a room without a compaction while the disk is full, and with one while it is almost full', async (t) => {
  const { db } = await sharingLog(t)
  const rooms = journalsInLevel(db.sublevel('rooms'))
  const compact = mock.method(db, 'compactRange', async () => {})
  const warn = mock.method(process, 'emitWarning', () => {})
  t.teardown(() => warn.mock.restore())
  for (const [freeBlocks, isCompacted] of [[0, false], [1, true], [5, true]] as const) {
    const store = createStore({ host: 'pub', journal: await rooms.open('lunch') })
    store.counter('soup').increment()
    await store.close()
    compact.mock.resetCalls()
    const statfs = mockFreeBlocks(freeBlocks, freeBlocks)
    await rooms.remove('lunch')
    statfs.mock.restore()
    const warnings = warn.mock.calls.filter(({ arguments: [text] }) => String(text).includes('lunch'))
    t.deepEqual([compact.mock.callCount() > 0, warnings.length], [isCompacted, 1], `${freeBlocks} free blocks`)
  }
})

test('opens a database when it has its own fields prefix and db', async (t) => {
  const journal = await openLevel(Object.assign(new MemoryLevel(), { prefix: 'shop:', db: 3 }))
  t.equal(await tryWrite(journal), null)
  await close(journal)
})
