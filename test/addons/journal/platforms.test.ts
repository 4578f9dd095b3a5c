/**
 * Tests the files of a store and of a room under the rules of other systems, which mocks of node:fs
 * play. test/system/windows runs Node's real Windows build.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { createStore, type Store } from '../../../index.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { eventually } from '../../support/deadline.js'
import { folder } from './journal-files.js'
import { close, rejected } from './places.js'

type Call = (...args: unknown[]) => unknown
type Opened = Pick<Store, 'counter' | 'settled' | 'compact' | 'explain'>

/** Replaces a function of node:fs until the test ends. `play` gets the real call, and its arguments. */
function mock(t: Test, name: keyof typeof fs, play: (real: () => unknown, ...args: unknown[]) => unknown): void {
  const real = fs[name] as Call
  const set = (call: Call): void => {
    Object.assign(fs, { [name]: call })
    syncBuiltinESMExports()
  }
  set((...args) => play(() => real(...args), ...args))
  t.teardown(() => set(real))
}

function pretend(t: Test, value: NodeJS.Platform): void {
  const { platform } = process
  Object.defineProperty(process, 'platform', { value })
  t.teardown(() => void Object.defineProperty(process, 'platform', { value: platform }))
}

function refuse(code: string): never {
  throw Object.assign(new Error(`${code}: refused`), { code })
}

async function add(store: Opened): Promise<void> {
  store.counter('n').increment()
  await store.settled({ disk: true })
}

/** Starts a host, adds 1, and does the work. Returns the count, and the number of its authors. */
async function visit(kind: string, path: string, work = (store: Opened) => store.compact()): Promise<number[]> {
  const rooms = kind === 'room' ? await createRooms({ host: 'a', journal: path }) : null
  const store = await rooms?.open('lunch') ?? createStore({ host: 'a', journal: await openJournal(path) })
  await add(store)
  await work(store)
  const result = [store.counter('n').value, store.explain('n').flatMap(({ cells }) => cells).length]
  await (rooms ?? store).close()
  return result
}

/** Each gives the inode number of a file, after so many renames. */
const numberings: Record<string, (stats: fs.BigIntStats, renames: bigint) => bigint> = {
  'an empty file has no inode number': ({ size, ino }) => size === 0n ? 1n : ino,
  'a rename changes the inode number': ({ ino }, renames) => ino + renames
}

for (const kind of ['store', 'room']) {
  test(`compacts a ${kind} when an open file cannot be replaced`, async (t) => {
    const [path, open] = [folder(), new Set<number>()]
    mock(t, 'openSync', (real) => {
      const fd = real() as number
      open.add(fd)
      return fd
    })
    mock(t, 'closeSync', (real, fd) => {
      open.delete(fd as number)
      return real()
    })
    mock(t, 'renameSync', (real, _, to) => {
      const target = fs.statSync(to as string, { bigint: true, throwIfNoEntry: false })
      return [...open].some((fd) => fs.fstatSync(fd, { bigint: true }).ino === target?.ino) ? refuse('EPERM') : real()
    })
    t.deepEqual([await visit(kind, path), await visit(kind, path)], [[1, 1], [2, 1]])
  })

  test(`keeps a ${kind} working when a scanner holds each file for a moment on Windows`, async (t) => {
    const path = folder()
    pretend(t, 'win32')
    for (const [name, code] of [['openSync', 'EBUSY'], ['rmSync', 'EBUSY'], ['renameSync', 'EPERM']] as const) {
      const held = new Set<unknown>()
      mock(t, name, (real, file) => {
        if (!/journal|lock/.test(String(file)) || held.delete(file)) return real()
        held.add(file)
        return refuse(code)
      })
    }
    t.deepEqual([(await visit(kind, path))[0], (await visit(kind, path))[0]], [1, 2])
  })

  test(`warns, and writes on in the old file of a ${kind}, when the compacted file cannot replace it`, async (t) => {
    const [path, warnings] = [folder(), [] as string[]]
    const hear = ({ message }: Error): void => void warnings.push(message)
    process.on('warning', hear)
    t.teardown(() => void process.off('warning', hear))
    let isRefused = false
    mock(t, 'renameSync', (real) => isRefused ? refuse('EIO') : real())
    await visit(kind, path, async (store) => {
      isRefused = true
      t.match(await store.compact().then(String, String), /ERR_DISK.*EIO/)
      await add(store)
      isRefused = false
    })
    await eventually(() => warnings.some((text) => /cannot be compacted.*EIO/.test(text)))
    t.deepEqual(await visit(kind, path), [3, 1])
  })

  test(`keeps each write of a ${kind} when the process dies at any step of a compaction`, async (t) => {
    const [path, remains] = [folder(), [] as string[]]
    let isWatched = false
    for (const name of ['openSync', 'ftruncateSync', 'closeSync', 'renameSync'] as const) {
      mock(t, name, (real) => {
        const result = real()
        if (!isWatched) return result
        isWatched = false
        const copy = folder()
        fs.cpSync(path, copy, { recursive: true, filter: (file) => !file.endsWith('lock') })
        remains.push(copy)
        isWatched = true
        return result
      })
    }
    await visit(kind, path, async (store) => {
      isWatched = true
      await store.compact()
      isWatched = false
    })
    t.ok(remains.length >= 4, `${remains.length} steps`)
    for (const copy of remains) t.equal((await visit(kind, copy))[0], 2)
  })

  for (const [rule, inodeOf] of Object.entries(numberings)) {
    test(`keeps the writes of a ${kind} when ${rule}`, async (t) => {
      const [path, renames] = [folder(), new Map<bigint, bigint>()]
      pretend(t, 'darwin')
      mock(t, 'renameSync', (real, from) => {
        const { ino } = fs.lstatSync(from as string, { bigint: true })
        renames.set(ino, (renames.get(ino) ?? 0n) + 1n)
        return real()
      })
      for (const name of ['statSync', 'fstatSync'] as const) {
        mock(t, name, (real) => {
          const stats = real() as fs.BigIntStats | undefined
          if (typeof stats?.ino === 'bigint') stats.ino = inodeOf(stats, renames.get(stats.ino) ?? 0n)
          return stats
        })
      }
      await visit(kind, path)
      // A file that has lost its number cannot be told from a copy.
      t.deepEqual(await visit(kind, path), [2, rule.includes('rename') ? 2 : 1])
    })
  }
}

test("takes over an old lock when its dead owner had this process's id on Windows", async (t) => {
  pretend(t, 'win32')
  const path = folder()
  const [lock, journal] = [join(path, 'lock'), await openJournal(path)]
  const text = fs.readFileSync(lock, 'utf8')
  fs.utimesSync(lock, 1e9, 1e9)
  t.equal(await rejected(openJournal(path)), 'ERR_LOCKED', 'the lock of this very process stays')
  await close(journal)
  fs.writeFileSync(lock, text.replace(/ \S+/, ' 1'))
  fs.utimesSync(lock, 1e9, 1e9)
  t.equal(await rejected(openJournal(path).then(close)), null)
})
