/**
 * Tests journals on file systems without hard links, folder syncs, stable device numbers or birth
 * times.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { dirname, join } from 'node:path'
import { mock } from 'node:test'
import test from 'tape'
import { isSameFile } from '../../../addons/journal/file/copy-detection.js'
import { all, close, rejected, write } from './places.js'
import { scratchFolder } from '../../support/scratch.js'
import { notOnWindows } from '../../support/platform.js'
import { namesIn } from './journal-files.js'

const root = scratchFolder()

/** The error codes with which folder syncs and hard links fail; null if they succeed. */
const answer = { sync: null as string | null, link: null as string | null }
const synced: string[] = []
/** Whether the change time is reported as the birth time, as by Node without `statx`. */
let lacksBirths = false
/** Fields that every file reports in place of its own. */
let forced: Partial<fs.BigIntStats> = {}
const real = { fsync: fs.fsync, fsyncSync: fs.fsyncSync, linkSync: fs.linkSync, fstatSync: fs.fstatSync }

function refusal(code: string): Error {
  return Object.assign(new Error(`${code}: not here`), { code })
}

fs.fsync = Object.assign((fd: number, done: (error: Error | null) => void): void => {
  if (answer.sync !== null && fs.fstatSync(fd).isDirectory()) queueMicrotask(() => done(refusal(answer.sync ?? '')))
  else real.fsync(fd, done)
}, { __promisify__: real.fsync.__promisify__ })
fs.fsyncSync = (fd) => {
  if (answer.sync !== null) throw refusal(answer.sync)
  if (fs.existsSync('/proc/self/fd')) synced.push(fs.readlinkSync(`/proc/self/fd/${fd}`))
  real.fsyncSync(fd)
}
fs.linkSync = (from, to) => {
  if (answer.link !== null) throw refusal(answer.link)
  real.linkSync(from, to)
}
fs.fstatSync = ((fd: number, options?: fs.StatOptions) => {
  const stats = real.fstatSync(fd, options)
  if (lacksBirths) Object.assign(stats, { birthtimeMs: stats.ctimeMs }, 'ctimeNs' in stats ? { birthtimeNs: stats.ctimeNs } : {})
  return 'ctimeNs' in stats ? Object.assign(stats, forced) : stats
}) as typeof fs.fstatSync
syncBuiltinESMExports()
const { createStore } = await import('../../../index.js')
const { Folder } = await import('../../../addons/journal/file/folder.js')
const { openJournal } = await import('../../../addons/entries/journal.js')

test('works and keeps its lock when the file system has no hard links and no folder sync', async (t) => {
  for (const [link, sync] of [['EPERM', 'EINVAL'], ['ENOTSUP', 'EPERM'], ['ENOSYS', 'ENOTSUP']]) {
    Object.assign(answer, { link, sync })
    const path = join(root, String(link), 'data')
    const journal = await openJournal(path)
    t.equal(await rejected(openJournal(path)), 'ERR_LOCKED')
    await write(journal, [['a', '1'], ['b', '1']])
    await close(journal)
    const bytes = fs.readFileSync(join(path, 'journal'))
    bytes.writeUInt8(bytes.readUInt8(bytes.length - 20) ^ 1, bytes.length - 20)
    fs.writeFileSync(join(path, 'journal'), bytes)
    const damaged = await openJournal(path)
    const held = all(damaged)
    damaged.source = { size: 1, entries: () => held.entries() }
    await write(damaged, [['c', '1']])
    await close(damaged)
    t.ok(fs.readFileSync(join(path, 'journal.damaged')).equals(bytes), `${link}, ${sync}: a damaged file is kept`)
    t.deepEqual(namesIn(path), ['journal', 'journal.damaged', 'journal.synced'])
  }
  Object.assign(answer, { link: null, sync: null })
})

test('rejects with ERR_DISK when a folder sync fails with an I/O error', notOnWindows('syncs no folders'), async (t) => {
  answer.sync = 'EIO'
  t.equal(await rejected(openJournal(join(root, 'failing', 'data'))), 'ERR_DISK')
  answer.sync = null
})

test('syncs the names of new folders before it writes into them', {
  skip: fs.existsSync('/proc/self/fd') ? false : 'the system has no /proc/self/fd'
}, async (t) => {
  synced.length = 0
  const path = join(root, 'new', 'of', 'alpha')
  await openJournal(path).then(close)
  const above = [dirname(path), dirname(dirname(path)), root].map((folder) => fs.realpathSync(folder))
  t.deepEqual(synced, above)
  synced.length = 0
  await openJournal(path).then(close)
  t.deepEqual(synced, [], 'once')
})

test('counts free space in fragments when Node reports their size, as Docker Desktop needs', (t) => {
  const freeWith = (sizes: object): number | null => {
    const statfs = mock.method(fs, 'statfsSync', () => ({ blocks: 100, bavail: 10, ...sizes }))
    syncBuiltinESMExports()
    const free = new Folder(root).free()
    statfs.mock.restore()
    syncBuiltinESMExports()
    return free
  }
  t.deepEqual([freeWith({ bsize: 1 << 20, frsize: 4_096 }), freeWith({ bsize: 512 })], [40_960, 5_120])
  t.end()
})

test('recognises a file when its device, inode or birth time is unstable, and detects a copy', (t) => {
  const [born, later] = ['1798023561874912691', '1798023561875912691']
  const cases: [written: string, now: string, same: boolean, platform?: NodeJS.Platform][] = [
    [`2049:12:${born}`, `2049:12:${born}`, true],
    [`2049:12:${born}`, `64769:12:${born}`, true],
    [`2049:12:${born}`, `2049:99:${born}`, true],
    [`2049:12:${born}`, `2049:99:${born}`, false, 'darwin'],
    [`2049:12:${born}`, `2049:99:${born}`, false, 'win32'],
    [`2049:12:${born}`, `2049:12:${later}`, false, 'win32'],
    // A compacted file has inherited the birth time of the file that it replaced.
    [`2049:12:${later}`, `2049:12:${born}`, true, 'win32'],
    [`2049:12:${later}`, `2049:12:${born}`, false],
    [`2049:12:${born}`, `2049:12:${later}`, false],
    [`2049:12:${born}`, `2049:99:${later}`, false],
    // Deno reports whole milliseconds.
    [`2049:12:${born}`, '2049:12:1798023561874000000', true],
    ['50:12:0', '51:12:0', true],
    ['50:12:0', '50:99:0', false],
    ['50:12:0', `50:12:${born}`, true]
  ]
  for (const [written, now, same, platform = 'linux'] of cases)
    t.equal(isSameFile(written, now, platform), same, `${written} and ${now} on ${platform}`)
  t.end()
})

for (
  const [where, first, next] of [
    ['has no birth times', true, true],
    ['has birth times only after the first start', true, false],
    ['has birth times only at the first start', false, true]
  ] as const
) {
  test(`keeps the author after a restart, but not in a copy, when the system ${where}`, async (t) => {
    const path = join(root, `births ${where}`)
    const authorsAfterStart = async (folder: string): Promise<number | undefined> => {
      const store = createStore({ host: 'alpha', journal: await openJournal(folder) })
      store.counter('calls').increment()
      await store.settled({ disk: true })
      const authors = store.explain('calls')[0]?.cells.length
      await store.close()
      // The clock for file times advances in steps of up to ten milliseconds.
      await new Promise((resolve) => setTimeout(resolve, 20))
      return authors
    }
    t.teardown(() => {
      lacksBirths = false
    })
    lacksBirths = first
    await authorsAfterStart(path)
    lacksBirths = next
    t.deepEqual([await authorsAfterStart(path), await authorsAfterStart(path)], [1, 1])
    fs.cpSync(path, `${path} copied`, { recursive: true, preserveTimestamps: true })
    t.equal(await authorsAfterStart(`${path} copied`), 2)
  })
}

test('notices a backup that is copied over the file when the device has been renumbered', async (t) => {
  const path = join(root, 'renumbered')
  const writeOnce = async (): Promise<string | null> => {
    const journal = await openJournal(path)
    const { doubt } = journal
    await write(journal, [['a', '1']])
    await close(journal)
    return doubt
  }
  t.teardown(() => void (forced = {}))
  await writeOnce()
  const backup = fs.readFileSync(join(path, 'journal'))
  forced = { dev: 4_711n }
  t.equal(await writeOnce(), null)
  fs.writeFileSync(join(path, 'journal'), backup)
  t.match(String(await writeOnce()), /copy/)
})

test('trusts a compacted file after a kill when it has the inode of an earlier file, and no birth time', async (t) => {
  const [path, killed] = [join(root, 'reused'), join(root, 'reused, killed')]
  t.teardown(() => void (forced = {}))
  forced = { ino: 1n, birthtimeNs: 0n }
  const journal = await openJournal(path, { durable: 'sync' })
  await write(journal, [['a', 'long'.repeat(2_000)]])
  await close(journal)
  const compacted = await openJournal(path, { durable: 'sync' })
  all(compacted)
  compacted.source = { size: 1, entries: () => [['a', 'short']] }
  for (const ino of [2n, 1n]) {
    forced.ino = ino
    await new Promise((done) => compacted.rewrite(done))
  }
  fs.cpSync(path, killed, { recursive: true, filter: (file) => file !== join(path, 'lock') })
  const next = await openJournal(killed)
  t.equal(next.doubt, null)
  await Promise.all([close(next), close(compacted)])
})
