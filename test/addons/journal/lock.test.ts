/**
 * Tests the lock of a journal folder: between local processes, between containers or machines that
 * share a volume, and after crashes.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import fs, { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { mock } from 'node:test'
import { Worker } from 'node:worker_threads'
import test from 'tape'
import { createStore, type Store } from '../../../index.js'
import { realTime } from '../../../lib/base/time.js'
import { check, openJournal } from '../../../addons/entries/journal.js'
import { FolderLock } from '../../../addons/journal/file/lock.js'
import { nameOwner } from '../../../addons/journal/file/lock-owner.js'
import { createNode } from '../../../addons/entries/node.js'
import { replicaOf } from '../../../addons/sim/checks/check.js'
import { close, rejected, write } from './places.js'
import { thrown } from '../../support/thrown.js'
import { slow } from '../../support/slow.js'
import { smallDisk } from '../../support/small-disk.js'
import { scratchFolder } from '../../support/scratch.js'
import { notOnWindows } from '../../support/platform.js'
import { eventually } from '../../support/deadline.js'
import { namesIn } from './journal-files.js'

const root = scratchFolder()

/** The lock of a process on another machine. */
const foreign = '1 4711 token another-start/pid:[1] web-2\n'

function folder(): string {
  return mkdtempSync(join(root, 'folder-'))
}

/** Returns a folder with a lock of the given age. */
function locked(text: string, ageMs: number): string {
  const path = folder()
  writeFileSync(join(path, 'lock'), text)
  const at = new Date(Date.now() - ageMs)
  utimesSync(join(path, 'lock'), at, at)
  return path
}

/** Takes a lock in simulated time. Returns the time waited, and the lock or the error code. */
function taken(
  path: string,
  meanwhile: (waitedMs: number) => void = () => {},
  waitMs = 0
): { waitedMs: number; lock: FolderLock | null; code: string | null } {
  const taking = FolderLock.take(path, waitMs)
  let [waitedMs, lock]: [number, FolderLock | null] = [0, null]
  const code = thrown(() => {
    for (let step = taking.next();; step = taking.next()) {
      if (step.done === true) {
        lock = step.value
        return
      }
      waitedMs += step.value
      meanwhile(waitedMs)
    }
  })
  return { waitedMs, lock, code: lock === null ? String(code) : null }
}

test('respects a foreign lock while it is renewed, and takes it over after twelve seconds without renewal', (t) => {
  const renewed = locked(foreign, 1_000)
  const refused = taken(renewed, (waitedMs) => {
    if (waitedMs === 3_000) writeFileSync(join(renewed, 'lock'), foreign)
  })
  t.deepEqual([refused.code, refused.waitedMs], ['ERR_LOCKED', 3_000])
  t.equal(readFileSync(join(renewed, 'lock'), 'utf8'), foreign, 'it is left as it is')
  t.throws(() => {
    for (const _ of FolderLock.take(renewed, 0)) writeFileSync(join(renewed, 'lock'), foreign)
  }, /ERR_LOCKED.*process 1 of web-2/)

  const recent = taken(locked(foreign, 5_000))
  t.ok(recent.lock?.seized === true && recent.waitedMs >= 6_000 && recent.waitedMs <= 7_500, `after ${recent.waitedMs} ms`)
  const old = taken(locked(foreign, 60_000))
  t.deepEqual([old.lock?.seized, old.waitedMs], [true, 0], 'immediately if it is older')
  const ahead = taken(locked(foreign, -3_600_000))
  t.deepEqual([ahead.lock?.seized, ahead.waitedMs], [true, 12_000], 'a clock that was set back keeps no lock for ever')
  for (const { lock } of [recent, old, ahead]) lock?.free()
  t.end()
})

test('takes over a lock immediately when its local owner is dead', (t) => {
  const path = folder()
  taken(path).lock?.free()
  const own = taken(path)
  const text = readFileSync(join(path, 'lock'), 'utf8')
  t.deepEqual([taken(path).code, own.lock?.seized], ['ERR_LOCKED', false])
  own.lock?.free()
  t.deepEqual(readdirSync(path), [], 'nothing is left of a lock that was freed')
  const dead = spawnSync(process.execPath, ['-e', '']).pid
  const after = taken(locked(text.replace(/^\d+/, String(dead)), 0))
  t.deepEqual([after.lock?.seized, after.waitedMs], [false, 0])
  after.lock?.free()
  t.end()
})

test('waits up to waitMs for another process to free the lock, and does not wait for this process', (t) => {
  const parent = nameOwner().replace(/^\d+ \S+ (\S+) .*/, `${process.ppid} - $1`)
  for (const [where, text] of [['on this machine', parent], ['in another container', foreign]] as const) {
    const path = locked(text, 0)
    const renew = (waitedMs: number): void => {
      if (waitedMs % 1_000 === 0) utimesSync(join(path, 'lock'), 0, Date.now() / 1_000 + waitedMs)
    }
    const refused = taken(path, renew, 5_000)
    t.deepEqual([refused.code, refused.waitedMs], ['ERR_LOCKED', 5_000], where)
    const { lock, waitedMs } = taken(path, (ms) => (ms === 4_000 ? rmSync(join(path, 'lock')) : renew(ms)), 5_000)
    t.deepEqual([lock !== null, waitedMs], [true, 4_000])
    const again = taken(path, () => {}, 5_000)
    t.deepEqual([again.code, again.waitedMs], ['ERR_LOCKED', 0])
    lock?.free()
  }
  t.end()
})

test('a new process continues the journal when the old process closes it later, as in a roll-out', slow, async (t) => {
  const path = folder()
  const old = spawn(process.execPath, [
    '--import',
    'tsx',
    '--input-type=module',
    '-e',
    `import { createNode } from './addons/entries/node.ts'
    const node = createNode({ host: 'api', journal: ${JSON.stringify(path)} })
    process.stdin.once('data', () => setTimeout(() => { node.store.counter('starts').increment(); node.close().then(() => process.exit()) }, 100))
    console.log('open')`
  ], { stdio: ['pipe', 'pipe', 'inherit'] })
  t.teardown(() => old.kill())
  await once(old.stdout, 'data')
  t.match(
    await openJournal(path, { waitMs: 250 }).then(String, String),
    /ERR_LOCKED: .* is open in process \d+; .*This process waited 0.25 s/
  )
  for (const waitMs of [-1, NaN, '5']) t.equal(await rejected(openJournal(path, { waitMs: waitMs as number })), 'ERR_OPTION')
  await new Promise((resolve) => old.stdin.write('stop', resolve))
  const node = createNode({ host: 'api', journal: path })
  t.deepEqual([node.store.counter('starts').increment().value, node.store.explain('starts')[0]?.cells.length], [2, 1])
  await node.close()
})

test(
  'takes over a lock when its owner is a zombie',
  { skip: existsSync('/proc/self/stat') ? false : 'the system has no /proc' },
  async (t) => {
    // After `exec`, no process reaps the shell's child.
    const parent = spawn('sh', ['-c', 'sleep 60 & echo $!; exec sleep 60'], { stdio: ['ignore', 'pipe', 'ignore'] })
    t.teardown(() => parent.kill())
    const [line] = await once(parent.stdout, 'data') as [Buffer]
    const pid = Number(String(line))
    const statOf = (): string[] => readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ')
    const [, , token, ...place] = nameOwner().split(' ')
    const text = [pid, statOf()[21], token, ...place.slice(0, 2), `${pid}\n`].join(' ')
    t.equal(taken(locked(text, 0)).code, 'ERR_LOCKED', 'while it lives')
    // Wait for the `exec`: the shell could still reap its child.
    await eventually(() => readFileSync(`/proc/${String(parent.pid)}/comm`, 'utf8') === 'sleep\n')
    process.kill(pid, 'SIGKILL')
    await eventually(() => statOf()[2] === 'Z')
    const { waitedMs, lock, code } = taken(locked(text, 0))
    t.deepEqual([waitedMs, code], [0, null])
    lock?.free()
  }
)

test('takes over the lock of a worker thread only when that thread has ended', {
  ...slow,
  skip: existsSync('/proc/thread-self') ? false : 'the system names no threads'
}, async (t) => {
  const path = folder()
  const worker = new Worker(
    `import('tsx/esm/api').then(({ register }) => { register(); return import('./addons/entries/journal.ts') })
    .then(({ openJournal }) => openJournal(${JSON.stringify(path)}))
    .then(() => require('node:worker_threads').parentPort.on('message', () => {}).postMessage('open'))`,
    { eval: true }
  )
  await once(worker, 'message')
  t.equal(await rejected(openJournal(path)), 'ERR_LOCKED')
  await worker.terminate()
  const journal = await openJournal(path)
  t.pass('it is open')
  await close(journal)
})

test('respects a lock of an earlier version while its process runs, and writes locks that version can read', (t) => {
  const path = folder()
  const own = taken(path)
  const [pid, start, token] = readFileSync(join(path, 'lock'), 'utf8').trim().split(' ')
  t.equal(pid, String(process.pid))
  if (existsSync('/proc/self/stat')) t.match(String(start), /^\d+$/)
  own.lock?.free()
  t.equal(taken(locked(`${pid} ${start} ${token}\n`, 3_600_000)).code, 'ERR_LOCKED', 'it is never renewed')
  const dead = taken(locked(`${spawnSync(process.execPath, ['-e', '']).pid} 1 ${token}\n`, 0))
  t.deepEqual([dead.lock?.seized, dead.waitedMs], [true, 0])
  dead.lock?.free()
  t.end()
})

test(
  'acknowledges no write and leaves the new owner unharmed when its lock was taken over',
  notOnWindows('replaces no open file'),
  async (t) => {
    const path = folder()
    const begin = async (): Promise<Store> =>
      createStore({ host: 'alpha', journal: await openJournal(path), limits: { diskRetryMs: 10 } })
    // A suspended process runs no timers. Its next sync or renewal would notice the loss before the write below.
    const timers = mock.method(realTime, 'after', () => () => {})
    const opening = openJournal(path)
    timers.mock.restore()
    const former = createStore({ host: 'alpha', journal: await opening, limits: { diskRetryMs: 10 } })
    former.on('error', () => {})
    former.counter('x').increment(1)
    await former.settled({ disk: true })
    // Simulates a suspended owner whose lock looks stale to another machine.
    writeFileSync(join(path, 'lock'), foreign)
    utimesSync(join(path, 'lock'), 0, 0)
    const next = await begin()
    next.counter('x').increment(10)
    await next.settled({ disk: true })
    former.counter('x').increment(100)
    t.equal(await rejected(former.settled({ disk: true })), 'ERR_LOCKED')
    t.match(String(replicaOf(former).writer?.failure), /process \d+ has taken it over.*Restart this host/)
    t.equal(thrown(() => former.counter('x').increment()), 'ERR_DISK', 'it takes no more writes')
    t.throws(() => former.counter('x').increment(), /has taken it over.*Restart this host/, 'and says that waiting does not help')
    t.ok(await rejected(former.close()).then(() => existsSync(join(path, 'lock'))), 'the lock of the new owner stays')
    next.counter('x').increment(1_000)
    await next.settled({ disk: true })
    await next.close()
    const third = await begin()
    t.deepEqual([third.counter('x').value, (await check(path)).state], [1_011, 'whole'])
    await third.close()
  }
)

test(
  'touches no file of the new owner when it finds at its close that the lock is lost',
  notOnWindows('replaces no open file'),
  async (t) => {
    const path = folder()
    // A suspended process runs no timers.
    const timers = mock.method(realTime, 'after', () => () => {})
    const opening = openJournal(path)
    timers.mock.restore()
    const former = await opening
    former.source = { size: 1, entries: () => [['a', '1']] }
    await write(former, [['a', '1']])
    rmSync(join(path, 'journal'))
    // The new owner has replaced the journal, and is compacting it.
    const files = { journal: 'its journal', 'journal.new': 'its next journal', lock: foreign }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(path, name), text)
    t.equal(await rejected(close(former)), 'ERR_LOCKED')
    t.deepEqual(Object.fromEntries(readdirSync(path).map((name) => [name, readFileSync(join(path, name), 'utf8')])), files)
  }
)

test('leaves the lock to another process when that is faster in replacing a stale one', (t) => {
  const winner = nameOwner().replace(/^\d+ \S+ (\S+) .*/, `${process.ppid} - $1`)
  const path = locked(foreign, 60_000)
  const { renameSync } = fs
  const renames = mock.method(fs, 'renameSync', (from: string, to: string) => {
    // This process has judged the lock stale, and is about to move it away.
    if (renames.mock.callCount() === 0) writeFileSync(from, winner)
    renameSync(from, to)
  })
  syncBuiltinESMExports()
  const { code, lock } = taken(path)
  renames.mock.restore()
  syncBuiltinESMExports()
  lock?.free()
  t.deepEqual([code, readdirSync(path)], ['ERR_LOCKED', ['lock']])
  t.equal(readFileSync(join(path, 'lock'), 'utf8'), winner)
  t.end()
})

test('refuses all writes when its lock file was removed', async (t) => {
  const path = folder()
  const journal = await openJournal(path)
  await write(journal, [['a', '1']])
  rmSync(join(path, 'lock'))
  t.equal(await rejected(write(journal, [['b', '1']])), 'ERR_LOCKED')
  t.equal(await rejected(write(journal, [['b', '1']])), 'ERR_LOCKED', 'from then on')
  t.equal(await rejected(close(journal)), 'ERR_LOCKED')
})

test('renews the lock while the process runs', slow, async (t) => {
  const path = folder()
  const journal = await openJournal(path)
  const before = statSync(join(path, 'lock')).mtimeMs
  await eventually(() => statSync(join(path, 'lock')).mtimeMs !== before)
  t.ok(statSync(join(path, 'lock')).mtimeMs > before)
  await close(journal)
})

test('keeps its folder when it was opened by a relative path and the working directory changes', async (t) => {
  const [path, before] = [folder(), process.cwd()]
  t.teardown(() => {
    process.chdir(before)
  })
  process.chdir(path)
  const journal = await openJournal('data')
  process.chdir(root)
  await write(journal, [['a', '1']])
  await close(journal)
  t.deepEqual([namesIn(join(path, 'data')), existsSync(join(root, 'data'))], [['journal', 'journal.synced'], false])
})

test('takes over a stale lock when the disk is full, and says to make room when there is none', async (t) => {
  const path = smallDisk(t, '64k')
  if (path === null) return
  const dead = nameOwner().replace(/^\d+/, String(spawnSync(process.execPath, ['-e', '']).pid))
  writeFileSync(join(path, 'lock'), dead)
  t.throws(() => writeFileSync(join(path, 'filler'), new Uint8Array(1 << 17)), /ENOSPC/)
  const { lock, code, waitedMs } = taken(path)
  t.deepEqual([code, waitedMs, readFileSync(join(path, 'lock'), 'utf8').startsWith(`${process.pid} `)], [null, 0, true])
  t.equal(taken(path).code, 'ERR_LOCKED', 'the lock of a running process is respected on a full disk too')
  lock?.free()
  t.throws(() => writeFileSync(join(path, 'filler'), new Uint8Array(1 << 17)), /ENOSPC/)
  t.match(
    await openJournal(path).then(() => 'open', String),
    /ERR_DISK: .* cannot be opened: ENOSPC.*; nothing was changed\. Make room on the disk of the journal\.$/
  )
  t.deepEqual(readdirSync(path), ['filler'], 'nothing is left of the attempt')
})

test('starts on a full disk, and serves reads, when the host was closed before', async (t) => {
  const path = smallDisk(t, '64k')
  if (path === null) return
  const first = createStore({ host: 'alpha', journal: await openJournal(path) })
  first.counter('calls').increment(5)
  await first.close()
  for (let start = 0; start < 2; start += 1) {
    t.throws(() => writeFileSync(join(path, 'filler'), new Uint8Array(1 << 17)), /ENOSPC/)
    const next = createStore({ host: 'alpha', journal: await openJournal(path) }).on('unwritable', () => {})
    t.equal(next.counter('calls').value, 5)
    await next.close()
  }
})

const contained = ['-Urpf', '--mount-proc', '--kill-child', process.execPath]
const unable = spawnSync('unshare', [...contained, '-e', '']).status === 0 ? false : 'no PID namespace can be made here'

test(
  'refuses the second of two containers when both hosts are process 1',
  { ...slow, skip: unable, timeout: 60_000 },
  async (t) => {
    const path = folder()
    const script = [
      '--import',
      'tsx',
      '--input-type=module',
      '-e',
      `import { openJournal } from './addons/entries/journal.ts'
    openJournal(${
      JSON.stringify(path)
    }, { waitMs: 0 }).then(() => { console.log(process.pid, 'open'); setInterval(() => {}, 1000) }, (error) => { console.log(process.pid, error.code) })`
    ]
    const first = spawn('unshare', [...contained, ...script], { stdio: ['ignore', 'pipe', 'inherit'] })
    t.teardown(() => first.kill('SIGKILL'))
    t.equal(String(await new Promise((resolve) => first.stdout.once('data', resolve))), '1 open\n')
    t.equal(spawnSync('unshare', [...contained, ...script], { encoding: 'utf8' }).stdout, '1 ERR_LOCKED\n')
    t.equal(await rejected(openJournal(path, { waitMs: 0 })), 'ERR_LOCKED', 'a process outside the containers is refused too')
  }
)
