/**
 * Tests `pull-gossip count` as a program, with real logs that are rotated, replaced and deleted.
 */
import { fork, spawnSync } from 'node:child_process'
import {
  appendFileSync,
  closeSync,
  copyFileSync,
  cpSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
  writeSync
} from 'node:fs'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import test, { type Test } from 'tape'
import { markedFilesMax, patienceMs } from '../../cli/common/limits.js'
import { untilLaterThan } from '../support/file-times.js'
import { scratchFolder } from '../support/scratch.js'
import { env, hosted, holds, program, run, says } from '../support/built.js'
import { Program } from '../support/program.js'
import { soon } from '../support/loopback.js'

let written = 0

/** Returns unique lines. */
const lines = (count: number): string => Array.from({ length: count }, () => `13:55 line ${written += 1}\n`).join('')

/** Starts `count --follow`. `counts` waits until the counter has the value `n`. */
async function following(
  t: Test,
  log: string,
  name: string
): Promise<{ follower: Program; counts: (n: number) => Promise<void> }> {
  const follower = new Program(t, program, 'count', log, '--follow', '--name', name, '--host', 'counting')
  return { follower, counts: (n) => holds(t, 'counting', `/counters/${name}`, n) }
}

/** Starts `count --follow` with a clock that only `pass` moves. In between, the program does not look at the log. */
async function followingInSteps(t: Test, log: string) {
  const execArgv = ['--require', fileURLToPath(new URL('stepped-time.cjs', import.meta.url))]
  const follower = fork(program, ['count', log, '--follow', '--name', 'n', '--host', 'counting'], { env, execArgv, silent: true })
  t.teardown(() => follower.kill('SIGKILL'))
  let err = ''
  follower.stderr?.on('data', (text) => err += text)
  const [pauseMs] = await soon(once(follower, 'message')) as [number]
  const pass = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += pauseMs) {
      follower.send('go on')
      await soon(once(follower, 'message'))
    }
  }
  // A shorter file may be in the middle of a rewrite, so the program waits before it counts one.
  const counts = (n: number): Promise<void> => pass(2 * patienceMs).then(() => holds(t, 'counting', '/counters/n', n))
  return { follower, pass, counts, warnings: () => err }
}

test('counts each line once, including late lines, when a followed log is rotated in every way', async (t) => {
  await hosted(t, 'counting')
  const log = join(scratchFolder(), 'app.log')
  const { follower, pass, counts, warnings } = await followingInSteps(t, log)
  writeFileSync(log, lines(10))
  await counts(10)

  copyFileSync(log, `${log}.1`)
  truncateSync(log)
  appendFileSync(log, lines(30))
  await counts(40)

  // Rotates twice between two polls, so the program never sees the middle file at the log's path.
  const late = openSync(log, 'a')
  renameSync(`${log}.1`, `${log}.3`)
  renameSync(log, `${log}.2`)
  writeFileSync(log, lines(5))
  renameSync(log, `${log}.1`)
  writeFileSync(log, lines(1))
  await counts(46)
  await pass(1_500)
  writeSync(late, lines(3))
  await counts(49)
  writeSync(late, '13:55 no end')
  closeSync(late)
  await counts(50)

  writeFileSync(`${log}.new`, readFileSync(log, 'utf8') + lines(4))
  renameSync(`${log}.new`, log)
  await counts(54)
  writeFileSync(log, readFileSync(log, 'utf8') + lines(2))
  await counts(56)
  const text = readFileSync(log)
  writeFileSync(log, text.subarray(0, text.length / 2))
  await pass(600)
  appendFileSync(log, text.subarray(text.length / 2))
  await pass(600)
  await counts(56)
  appendFileSync(log, '13:55 half')
  await pass(600)
  await counts(56)
  appendFileSync(log, ' and whole\n')
  await counts(57)
  rmSync(log)
  await pass(600)
  writeFileSync(log, lines(2))
  await counts(59)
  t.deepEqual(warnings().split('\n').filter((line) => !line.includes('waiting for it')), [''], 'no warning is printed')

  truncateSync(log)
  follower.send('go on')
  follower.on('message', () => follower.send('go on'))
  t.deepEqual(await soon(once(follower, 'close')), [1, null], 'it fails when the log is emptied without a copy')
  t.match(warnings(), /no readable file in its folder has that text/)
})

test('follows a link to its next target, and counts targets that it missed between runs', async (t) => {
  await hosted(t, 'counting')
  const folder = scratchFolder()
  const [link, day] = [join(folder, 'current.log'), (n: number): string => join(folder, `day${n}.log`)]
  const lead = (n: number): void => {
    symlinkSync(`day${n}.log`, `${link}.new`)
    renameSync(`${link}.new`, link)
  }
  writeFileSync(day(0), lines(100))
  writeFileSync(day(1), lines(1))
  lead(1)
  const { follower, counts } = await following(t, link, 'l')
  await counts(1)
  appendFileSync(day(1), lines(1))
  writeFileSync(day(2), lines(2))
  lead(2)
  await counts(4)
  follower.signal('SIGKILL')
  await follower.end
  appendFileSync(day(2), lines(1))
  writeFileSync(day(3), lines(10))
  writeFileSync(day(4), lines(20))
  lead(4)
  t.equal(await says(t, ['count', link, '--name', 'l', '--host', 'counting']), '31 lines')
})

test('catches up when the log grew or was rotated between runs', async (t) => {
  await hosted(t, 'counting')
  const folder = scratchFolder()
  const log = join(folder, 'app.log')
  const count = (...more: string[]): Promise<string> =>
    says(t, ['count', log, '--by', '3', '--name', 'w', '--host', 'counting', ...more])
  writeFileSync(log, lines(2) + '13:55 line cut')
  t.equal(await count(), '3 lines')
  appendFileSync(log, 'ting\n' + lines(1))
  t.equal(await count(), '1 lines')
  await holds(t, 'counting', '/counters/w%2Fcut', 0)
  await holds(t, 'counting', '/counters/w%2Fcutting', 1)

  appendFileSync(log, lines(3))
  writeFileSync(join(folder, 'app-20300101.log.zst'), zstdCompressSync(readFileSync(log)))
  rmSync(log)
  writeFileSync(join(folder, 'app-20300102.log'), lines(4))
  writeFileSync(log, lines(5))
  t.equal(await count(), '12 lines', 'two rotations, one file compressed')
  t.equal(await count(), '0 lines')
})

test('counts nothing until it is told to go on when lines may be missing or count twice', async (t) => {
  await hosted(t, 'counting')
  const rotate = (log: string, missed: string): void => {
    renameSync(log, `${log}.2`)
    writeFileSync(missed, lines(4))
    writeFileSync(log, lines(3))
  }
  const accidents: [RegExp, number, (log: string) => void][] = [
    [/no readable file/, 3, (log) => writeFileSync(log, lines(3))],
    [/no readable file/, 50, (log) => writeFileSync(log, readFileSync(log, 'utf8').replace(/\d\n$/, 'x\n'))],
    [/another program/, 3, (log) => rotate(log, log.replace(/log$/, '1.log'))],
    [/dated before the last run/, 3, (log) => (rotate(log, `${log}.1`), utimesSync(`${log}.1`, 1e9, 1e9))],
    [/cannot be read.*xz/, 3, (log) => (rotate(log, `${log}.1.xz`), writeFileSync(`${log}.1.xz`, 'fd377a585a00', 'hex'))]
  ]
  for (const [why, total, happen] of accidents) {
    const log = join(scratchFolder(), 'app.log')
    const count = async (...flags: string[]): Promise<unknown[]> => {
      const { code, out, err } = await run(['count', log, '--host', 'counting', ...flags])
      return [code, out, why.test(err)]
    }
    writeFileSync(log, lines(50))
    await count()
    happen(log)
    t.deepEqual(await count(), [1, '', true], why.source)
    t.deepEqual(await count('--inexact'), [1, `${total} lines\n`, true])
    renameSync(log, `${log}.0`)
    writeFileSync(log, lines(1))
    t.deepEqual(await count(), [0, '1 lines\n', false], 'once is enough')
  }
})

/** Returns an empty log that is rotated as logrotate's copytruncate does it, or by renaming. */
function copiedLog({ isRenamed = false } = {}) {
  const folder = scratchFolder()
  const log = join(folder, 'app.log')
  const count = async (...flags: string[]): Promise<string> => {
    const { code, out, err } = await run(['count', log, '--host', 'counting', ...flags])
    return code === 0 ? out.trim() : err
  }
  const rotate = async (added: number, copy: string): Promise<void> => {
    await untilLaterThan(log)
    appendFileSync(log, lines(added))
    mkdirSync(dirname(copy), { recursive: true })
    if (isRenamed) renameSync(log, copy)
    else writeFileSync(copy, copy.endsWith('.gz') ? gzipSync(readFileSync(log)) : readFileSync(log))
    writeFileSync(log, '')
    await untilLaterThan(copy)
  }
  writeFileSync(log, '')
  return { folder, log, count, rotate }
}

test('finds the rotated files in a subfolder, unless that has a log of the same name', async (t) => {
  await hosted(t, 'counting')
  const { folder, log, count, rotate } = copiedLog()
  await count()
  mkdirSync(join(folder, 'other'))
  for (const name of ['app.log', 'app.log.1']) writeFileSync(join(folder, 'other', name), lines(100))
  await rotate(4, join(folder, 'old', 'app.log.1.gz'))
  appendFileSync(log, lines(3))
  t.equal(await count(), '7 lines')
  await rotate(5, join(folder, 'old', 'app.log.2'))
  await rotate(6, join(folder, 'old', 'app.log.3'))
  t.equal(await count(), '11 lines')
})

test('continues exactly when the folder of the rotated files is linked next to the log', async (t) => {
  await hosted(t, 'counting')
  const [{ folder, log, count, rotate }, archive] = [copiedLog(), scratchFolder()]
  appendFileSync(log, lines(2))
  await count()
  await rotate(4, join(archive, 'app.log.1.gz'))
  await rotate(5, join(archive, 'app.log.2.gz'))
  t.match(await count(), /symbolic link/)
  symlinkSync(archive, join(folder, 'old'), 'junction')
  t.equal(await count(), '9 lines')
})

test('continues exactly when the files from before an olddir are moved there, as it advises', async (t) => {
  await hosted(t, 'counting')
  const { folder, log, count, rotate } = copiedLog()
  await rotate(100, join(folder, 'app.log.1'))
  appendFileSync(log, lines(2))
  await count()
  await rotate(4, join(folder, 'old', 'app.log.1'))
  appendFileSync(log, lines(1))
  t.match(await count(), /move all its older files there/)
  renameSync(join(folder, 'app.log.1'), join(folder, 'old', 'app.log.2'))
  t.equal(await count(), '5 lines')
})

test('stops when an empty log is rotated into another folder than its older files', async (t) => {
  await hosted(t, 'counting')
  for (const [before, isMoved] of [['.', true], ['archive', true], ['.', false]] as const) {
    const { folder, log, count, rotate } = copiedLog()
    await rotate(100, join(folder, before, 'app.log.1'))
    await count()
    await rotate(4, join(folder, 'old', 'app.log.1'))
    appendFileSync(log, lines(1))
    t.match(await count(), /app\.log\.1 is newer .* move all the log's older files into/, before)
    if (isMoved) renameSync(join(folder, before, 'app.log.1'), join(folder, 'old', 'app.log.2'))
    else await count('--inexact')
    t.equal(await count(), isMoved ? '5 lines' : '0 lines')
  }
})

test('goes on when older files are archived in a subfolder', async (t) => {
  await hosted(t, 'counting')
  const { folder, log, count, rotate } = copiedLog()
  await count()
  await rotate(4, `${log}.1`)
  cpSync(`${log}.1`, join(folder, 'archive', 'app.log.1'), { preserveTimestamps: true })
  t.equal(await count(), '4 lines')
  renameSync(`${log}.1`, join(folder, 'archive', 'app.log.2'))
  await rotate(5, `${log}.1`)
  t.equal(await count(), '5 lines')
})

test('goes on when the last older file of an empty log is moved into one of several archives', async (t) => {
  await hosted(t, 'counting')
  const { folder, log, count, rotate } = copiedLog()
  const oldest = join(folder, 'january', 'app.log.3')
  for (const copy of [oldest, join(folder, 'february', 'app.log.2'), `${log}.1`]) await rotate(100, copy)
  utimesSync(oldest, 1_000, 1_000)
  await count()
  renameSync(`${log}.1`, join(folder, 'february', 'app.log.1'))
  appendFileSync(log, lines(1))
  t.equal(await count(), '1 lines')
})

test('goes on when a subfolder gets a newer backup of a rotated file, but not when that has other lines', async (t) => {
  await hosted(t, 'counting')
  const { folder, log, count, rotate } = copiedLog()
  const backup = join(folder, 'backup', 'app.log.1.gz')
  mkdirSync(dirname(backup))
  await count()
  await rotate(4, `${log}.1`)
  const text = readFileSync(`${log}.1`, 'utf8')
  const backUp = (bytes: Buffer): void => {
    writeFileSync(backup, bytes)
    const later = new Date(statSync(`${log}.1`).mtimeMs + 10)
    utimesSync(backup, later, later)
  }
  for (const bytes of [gzipSync(text + lines(1)), gzipSync(text).subarray(0, 12)]) {
    backUp(bytes)
    t.match(await count(), /app\.log\.1\.gz is newer/)
  }
  backUp(gzipSync(text))
  t.equal(await count(), '4 lines')
})

test('continues exactly when a subfolder with the files of another log is marked, as it advises', async (t) => {
  await hosted(t, 'counting')
  const { folder, log, count, rotate } = copiedLog()
  mkdirSync(join(folder, 'sub'))
  await count()
  await rotate(4, `${log}.1`)
  writeFileSync(join(folder, 'sub', 'app.log.1'), lines(100))
  const marker = join(realpathSync(folder), 'sub', 'app.log')
  t.ok((await count()).includes(`empty file ${marker}`))
  writeFileSync(marker, '')
  t.equal(await count(), '4 lines')
  await rotate(5, `${log}.2`)
  writeFileSync(join(folder, 'sub', 'app.log.2'), lines(100))
  t.equal(await count(), '5 lines')
})

test('counts no file of a subfolder again when a run has given that file up', async (t) => {
  await hosted(t, 'counting')
  const [{ folder, log, count, rotate }, archive] = [copiedLog(), scratchFolder()]
  await count()
  await untilLaterThan(log)
  appendFileSync(log, lines(2))
  await count()
  await rotate(0, join(archive, 'app.log.1.gz'))
  appendFileSync(log, lines(3))
  await count('--inexact')
  symlinkSync(archive, join(folder, 'old'), 'junction')
  await rotate(4, join(archive, 'app.log.2.gz'))
  await count('--inexact')
  await holds(t, 'counting', '/counters/lines', 9)
})

test('counts no file again when the folder into which a followed log was rotated is linked later', async (t) => {
  await hosted(t, 'counting')
  const [{ folder, log, count, rotate }, archive] = [copiedLog(), scratchFolder()]
  const { follower, counts } = await followingInSteps(t, log)
  for (const n of [1, 2, 3]) {
    await untilLaterThan(log)
    if (n > 1) renameSync(log, join(archive, `app.log.${n}`))
    appendFileSync(log, lines(2))
    await counts(2 * n)
  }
  follower.kill('SIGKILL')
  await once(follower, 'exit')
  await count('--name', 'n')
  symlinkSync(archive, join(folder, 'old'), 'junction')
  await rotate(4, join(archive, 'app.log.4'))
  await count('--name', 'n', '--inexact')
  await holds(t, 'counting', '/counters/n', 10)
})

test('counts no file again when the folder into which 0.18.0 saw a log rotate is linked later', async (t) => {
  await hosted(t, 'counting')
  const [{ folder, log, count, rotate }, archive] = [copiedLog(), scratchFolder()]
  await rotate(100, join(archive, 'app.log.1'))
  appendFileSync(log, lines(2))
  await count()
  const row = JSON.parse(await says(t, ['names', 'position/', '--json', '--host', 'counting'])) as { name: string; value: string }
  // That version stored no `seen`, and its `since` stayed at the time of its first run.
  const position = JSON.stringify({ ...JSON.parse(row.value) as object, seen: undefined, since: 1 })
  await says(t, ['register', 'set', row.name, position, '--host', 'counting'])
  await count()
  symlinkSync(archive, join(folder, 'old'), 'junction')
  await rotate(4, join(archive, 'app.log.2'))
  await count('--inexact')
  await holds(t, 'counting', '/counters/lines', 6)
})

/** Returns a log with one counted line. Version 0.18.0 has also counted two earlier files, and forgot them in an `olddir`. */
async function upgradedLog(t: Test, { isRenamed = false, header = '' }) {
  const { folder, log, count: countAs, rotate } = copiedLog({ isRenamed })
  const [name, since] = [`n${written}`, statSync(log).mtimeMs]
  const count = (...flags: string[]): Promise<string> => countAs('--name', name, ...flags)
  const rotated = (n: number): string => join(folder, 'old', `app.log.${n}`)
  for (const n of [0, 1]) {
    appendFileSync(log, header)
    await rotate(2, rotated(n))
  }
  appendFileSync(log, header || lines(1))
  await count()
  const rows = (await says(t, ['names', 'position/', '--json', '--host', 'counting'])).split('\n')
  const row = JSON.parse(rows.find((one) => one.includes(`\\"${name}\\`)) ?? '') as { name: string; value: string }
  // That version stored no `seen`, and its `since` stayed at the time of its first run.
  const position = JSON.stringify({ ...JSON.parse(row.value) as object, seen: undefined, since, turn: 3 })
  await says(t, ['register', 'set', row.name, position, '--host', 'counting'])
  const moveBack = (): void => {
    for (const file of readdirSync(join(folder, 'old'))) renameSync(join(folder, 'old', file), join(folder, file))
  }
  return { count, rotate, rotated, moveBack }
}

test('counts no file again when the files that 0.18.0 saw go into an olddir are moved next to the log', async (t) => {
  await hosted(t, 'counting')
  for (const isRenamed of [true, false]) {
    const { count, rotate, rotated, moveBack } = await upgradedLog(t, { isRenamed })
    await rotate(4, rotated(2))
    await rotate(8, rotated(3))
    moveBack()
    t.equal(await count(), '12 lines', isRenamed ? 'renamed' : 'copied')
  }
})

test('stops when late lines or a header leave it open which files of an olddir 0.18.0 has counted', async (t) => {
  await hosted(t, 'counting')
  const late = await upgradedLog(t, { isRenamed: true })
  await late.rotate(4, late.rotated(2))
  await late.rotate(8, late.rotated(3))
  appendFileSync(late.rotated(2), lines(1))
  t.match(await late.count(), /app\.log\.3 may have been counted/)
  await late.count('--inexact')
  t.equal(await late.count(), '0 lines', 'once is enough')

  const headed = await upgradedLog(t, { header: '# time text\n' })
  headed.moveBack()
  t.match(await headed.count(), /may have been counted/)
})

test('counts the copy of a log that was empty when something shows that app.1.log is no other log', async (t) => {
  await hosted(t, 'counting')
  const { folder, log, count, rotate } = copiedLog()
  const copy = join(folder, 'app.1.log')
  await count()
  await rotate(4, copy)
  appendFileSync(log, lines(3))
  t.match(await count(), /another program.*gzip/)
  writeFileSync(`${copy}.gz`, gzipSync(readFileSync(copy)))
  rmSync(copy)
  t.equal(await count(), '7 lines', 'it is compressed')

  const idle = copiedLog()
  await idle.count()
  await idle.rotate(4, join(idle.folder, 'app.1.log'))
  t.equal(await idle.count(), '4 lines', 'the log is empty again')

  const old = copiedLog()
  await old.rotate(100, join(old.folder, 'app.1.log'))
  await old.count()
  renameSync(join(old.folder, 'app.1.log'), join(old.folder, 'app.2.log'))
  await old.rotate(4, join(old.folder, 'app.1.log'))
  appendFileSync(old.log, lines(1))
  t.equal(await old.count(), '5 lines', 'an earlier copy was renamed')
})

test('goes on when an idle log is rotated until its last counted file is deleted', async (t) => {
  await hosted(t, 'counting')
  const log = join(scratchFolder(), 'app.log')
  const count = (): Promise<string> => says(t, ['count', log, '--name', 'i', '--host', 'counting'])
  writeFileSync(log, lines(2))
  t.equal(await count(), '2 lines')
  for (const more of [0, 0, 3]) {
    renameSync(log, `${log}.1`)
    writeFileSync(log, lines(more))
    t.equal(await count(), `${more} lines`)
  }
})

test('stores nothing until a line has the field, so that a run with the right flags counts all lines', async (t) => {
  await hosted(t, 'counting')
  const [table, log] = [join(scratchFolder(), 'orders.txt'), join(scratchFolder(), 'app.log')]
  const count = ['count', '--by', 'city', '--name', 'c', '--host', 'counting']
  // It takes several chunks.
  const rows = `id\tcity\n${'1\tBonn\n'.repeat(50_000)}`
  writeFileSync(table, rows)
  t.deepEqual([(await run([...count, table])).code, (await run(count, { input: rows })).code], [2, 2])
  t.equal((await run([...count, table, '--format', 'tsv'])).out.trim(), '50,000 lines')
  writeFileSync(log, 'level=info\n')
  t.equal((await run([...count, log])).code, 2)
  for (const [line, counted] of [['city=Ulm\n', 2], ['level=info\n', 1]] as const) {
    appendFileSync(log, line)
    t.equal(await says(t, [...count, log]), `${counted} lines`)
  }
  t.equal(await says(t, ['counter', 'get', 'c/(none)', '--host', 'counting']), '2')
})

test('continues in the given encoding after a refusal, and lets a byte-order mark win', async (t) => {
  await hosted(t, 'counting')
  const file = join(scratchFolder(), 'a.csv')
  const count = ['count', '--by', 'city', '--name', 'c', '--host', 'counting']
  const flags = ['--encoding', 'windows-1252', '--format', 'csv']
  writeFileSync(file, 'city\r\nBern\r\n')
  t.equal(await says(t, [...count, file]), '1 lines')
  appendFileSync(file, 'Zürich\r\n', 'latin1')
  t.equal((await run([...count, file])).code, 1)
  t.equal(await says(t, [...count, file, ...flags]), '1 lines')
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const input = gzipSync(Buffer.from('\ufeffcity\nZürich\n', encoding))
    writeFileSync(`${file}${encoding}`, input)
    await says(t, [...count, `${file}${encoding}`, ...flags])
    await run([...count, ...flags], { input })
  }
  const half = Buffer.from('city\nZürich\n')
  for (const [piece, expected] of [[half.subarray(0, 7), 0], [half.subarray(7), 1]] as const) {
    appendFileSync(`${file}.half`, piece)
    t.equal(await says(t, [...count, `${file}.half`]), `${expected} lines`, 'a writer may pause within a character')
  }
  await holds(t, 'counting', '/counters/c%2FBern', 1)
  await holds(t, 'counting', '/counters/c%2FZ%C3%BCrich', 6)
})

test('refuses an older file when a loop names every file of a folder', async (t) => {
  await hosted(t, 'counting')
  const log = join(scratchFolder(), 'app.log')
  const count = async (path: string): Promise<string> => {
    const { out, err } = await run(['count', path, '--name', 'loop', '--host', 'counting'])
    return out + err
  }
  writeFileSync(log, lines(5))
  t.equal(await count(log), '5 lines\n')
  appendFileSync(log, lines(3))
  renameSync(log, `${log}.1`)
  writeFileSync(log, lines(2))
  for (const more of ['5 lines\n', '0 lines\n']) {
    t.match(
      await count(`${log}.1`),
      /^pull-gossip: app\.log\.1 seems to be an older file of app\.log.* Count app\.log alone/,
      'before the log, and after it'
    )
    t.equal(await count(log), more)
  }
  writeFileSync(`${log}.1.gz`, gzipSync(readFileSync(`${log}.1`)))
  t.match(await count(`${log}.1.gz`), /^pull-gossip: .* older file/, 'also when it is compressed')
})

test('counts late lines when a file had only a header at its rotation', async (t) => {
  await hosted(t, 'counting')
  const log = join(scratchFolder(), 'app.log')
  const count = (): Promise<string> => says(t, ['count', log, '--name', 'h', '--host', 'counting'])
  const header = '# Fields: time text\n'
  writeFileSync(log, header + lines(2))
  t.equal(await count(), '3 lines')
  writeFileSync(log, header)
  renameSync(log, `${log}.1`)
  writeFileSync(log, header + lines(3))
  t.equal((await run(['count', log, '--name', 'h', '--host', 'counting', '--inexact'])).out, '5 lines\n')
  appendFileSync(`${log}.1`, lines(2))
  t.equal(await count(), '2 lines')

  renameSync(log, `${log}.3`)
  writeFileSync(log, header)
  await untilLaterThan(log)
  renameSync(log, `${log}.2`)
  writeFileSync(log, header + lines(1))
  t.equal(await count(), '2 lines')
  appendFileSync(`${log}.2`, lines(3))
  t.equal(await count(), '3 lines', 'the file between two rotations got its lines later')
})

test('counts every line when the log was rotated more often than a position has room for', async (t) => {
  await hosted(t, 'counting')
  const log = join(scratchFolder(), 'app.log')
  const count = (): Promise<string> => says(t, ['count', log, '--name', 'm', '--host', 'counting'])
  writeFileSync(log, lines(1))
  t.equal(await count(), '1 lines')
  const rotations = markedFilesMax + 2
  for (let n = rotations; n > 0; n -= 1) {
    renameSync(log, `${log}.${n}`)
    await untilLaterThan(`${log}.${n}`)
    writeFileSync(log, lines(1))
  }
  t.equal(await count(), `${rotations} lines`)
  t.equal(await says(t, ['counter', 'get', 'm', '--host', 'counting']), `${rotations + 1}`)
  renameSync(log, `${log}.0`)
  writeFileSync(log, lines(1))
  t.equal(await count(), '1 lines')
})

test('keeps the position when the counters expire', async (t) => {
  await hosted(t, 'counting', '--expire-default', '1s')
  const log = join(scratchFolder(), 'app.log')
  writeFileSync(log, lines(3))
  const count = ['count', log, '--name', 'e', '--host', 'counting']
  t.equal(await says(t, count), '3 lines')
  await holds(t, 'counting', '/counters/e', 0)
  t.equal(await says(t, count), '0 lines')
})

test('continues from a position that version 0.1.0 stored', async (t) => {
  await hosted(t, 'counting')
  const folder = scratchFolder()
  const positionOf = (log: string, offset: number): string[] => {
    const [{ dev, ino }, text] = [statSync(log), readFileSync(log).subarray(0, Math.min(256, offset))]
    const hash = createHash('sha256').update(JSON.stringify([realpathSync(log), 'r', null])).digest('hex').slice(0, 24)
    const mark = { dev, ino, offset, head: createHash('sha256').update(text).digest('hex').slice(0, 16), headBytes: text.length }
    return ['register', 'set', `position/counting/${hash}`, JSON.stringify(mark), '--host', 'counting']
  }
  const half = join(folder, 'half.log')
  writeFileSync(half, lines(50))
  const size = statSync(half).size
  appendFileSync(half, lines(7))
  await says(t, positionOf(half, size))
  t.equal(await says(t, ['count', half, '--name', 'r', '--host', 'counting']), '7 lines')
  const cut = join(folder, 'cut.log')
  writeFileSync(cut, lines(50))
  await says(t, positionOf(cut, statSync(cut).size - 5))
  appendFileSync(cut, lines(2))
  t.equal(
    await says(t, ['count', cut, '--name', 'r', '--host', 'counting']),
    '2 lines',
    'skips a partial line that 0.1.0 counted'
  )
  const turned = join(folder, 'turned.log')
  writeFileSync(turned, lines(50))
  await says(t, positionOf(turned, statSync(turned).size))
  appendFileSync(turned, lines(2))
  renameSync(turned, `${turned}.1`)
  writeFileSync(turned, lines(3))
  t.equal(await says(t, ['count', turned, '--name', 'r', '--host', 'counting']), '5 lines')
  for (const way of ['copied', 'compressed']) {
    const log = join(folder, `${way}.log`)
    writeFileSync(log, lines(50))
    await says(t, positionOf(log, statSync(log).size))
    appendFileSync(log, lines(2))
    if (way === 'copied') copyFileSync(log, `${log}.1`)
    else writeFileSync(`${log}.1.gz`, gzipSync(readFileSync(log)))
    if (way === 'copied') truncateSync(log)
    else rmSync(log)
    appendFileSync(log, lines(3))
    t.equal(
      await says(t, ['count', log, '--name', 'r', '--host', 'counting']),
      '5 lines',
      `the rest of what was ${way} before the first run of this version`
    )
  }
})

test('counts each line once when it is killed repeatedly while the log grows and rotates', async (t) => {
  await hosted(t, 'counting')
  const log = join(scratchFolder(), 'app.log')
  writeFileSync(log, lines(1))
  await says(t, ['count', log, '--name', 'k', '--host', 'counting'])
  let sum = 1
  for (let round = 1; round <= 6; round += 1) {
    appendFileSync(log, lines(40_000))
    sum += 40_000
    const { follower } = await following(t, log, 'k')
    await holds(t, 'counting', '/counters/k', (n: unknown) => Number(n) > sum - 40_000)
    if (round % 2 === 0) {
      renameSync(log, `${log}.${9 - round}`)
      writeFileSync(log, lines(10))
      sum += 10
    }
    follower.signal('SIGKILL')
    await follower.end
  }
  await says(t, ['count', log, '--name', 'k', '--host', 'counting'])
  t.equal(await says(t, ['counter', 'get', 'k', '--host', 'counting']), String(sum))
})

test('reads pipes as streams, and reports in one line when the input cannot be counted', async (t) => {
  await hosted(t, 'counting')
  const folder = scratchFolder()
  const two = join(folder, 'two.txt')
  writeFileSync(two, 'a\nb\n')
  const at = ['--name', 's', '--host', 'counting']
  const shell = (command: string): string => {
    const { stdout, stderr } = spawnSync('bash', [
      '-c',
      command.replaceAll('COUNT', `'${process.execPath}' '${program}' count --name s --host counting`)
    ], { env, cwd: folder, encoding: 'utf8', timeout: 30_000 })
    return stdout + stderr
  }
  t.equal(
    shell(
      'COUNT <(cat two.txt); mkfifo pipe; cat two.txt > pipe & COUNT pipe; COUNT - < two.txt; cat two.txt | COUNT /dev/stdin; gzip -c two.txt | COUNT'
    ),
    '2 lines\n'.repeat(5)
  )
  for (
    const [args, sentence] of [
      [[folder], /is a folder; name a file/],
      [[join(folder, 'none')], /there is no file .*; --follow waits for one/],
      [['-', '--follow'], /--follow needs a file/],
      [['/dev/null', '--follow'], /--follow needs a file/],
      [[join(two, 'x')], /cannot read/]
    ] as const
  ) {
    const { code, out, err } = await run(['count', ...args, ...at])
    t.deepEqual([code, out, err.trim().split('\n').length], [2, '', 1], args.join(' '))
    t.match(err, sentence)
  }
  writeFileSync(join(folder, 'cut.gz'), gzipSync(lines(5_000)).subarray(0, 9_000))
  const cut = await run(['count', join(folder, 'cut.gz'), ...at])
  t.equal(cut.code, 2)
  t.match(cut.err, /cut\.gz: this cannot be unpacked to its end/)
  const misspelt = join(folder, 'orders.csv')
  writeFileSync(misspelt, 'id,country\n1,CH\n')
  t.equal(await says(t, ['count', misspelt, '--by', 'country', ...at]), '1 lines')
  const { code, err } = await run(['count', misspelt, '--by', 'contry', ...at])
  t.deepEqual([code, /no column "contry"; the first row has id, country\. Nothing was counted/.test(err)], [2, true], err)
})

test('sends a batch again when the host stops before accepting it', async (t) => {
  const socket = join(scratchFolder(), 'ending.sock')
  let asked = 0
  const ending = createServer((request, response) => {
    asked += 1
    // Answers like a stopping host, then like a killed host, then like a restarted host.
    if (asked === 1)
      response.writeHead(503).end('{"code":"ERR_CLOSED","message":"ERR_CLOSED: this host ends; nothing was changed."}')
    else if (asked === 2) request.resume().once('end', () => request.socket.destroy())
    else response.end('{"taken":true,"coherent":true}')
  }).listen(socket)
  t.teardown(() => ending.close())
  await once(ending, 'listening')
  const { code, out, err } = await run(['count', '--socket', socket], { input: 'one\ntwo\n' })
  t.deepEqual([code, out, /may count twice/.test(err)], [1, '2 lines\n', true])
  t.equal(asked, 3)
})

test('counts each line once when the host crashes while it writes a batch', async (t) => {
  const folder = scratchFolder()
  const [log, data] = [join(folder, 'app.log'), join(folder, 'data')]
  const journal = join(data, 'journal')
  const first = await hosted(t, 'crashing', '--journal', data, '--limit', 'syncMs=60000')
  await says(t, ['counter', 'incr', 'starts', '--host', 'crashing'])
  const before = statSync(journal).size
  writeFileSync(log, lines(300))
  const count = ['count', log, '--by', '3', '--name', 'b', '--host', 'crashing']
  await says(t, count)
  first.signal('SIGKILL')
  await first.end
  const after = statSync(journal).size
  for (const share of [0.2, 0.5, 0.8]) {
    const crashed = `${data}${share}`
    cpSync(data, crashed, { recursive: true, filter: (path) => !statSync(path).isSocket() })
    truncateSync(join(crashed, 'journal'), before + Math.floor(share * (after - before)))
    const host = await hosted(t, 'crashing', '--journal', crashed)
    await says(t, count)
    const rows = (await says(t, ['names', '--prefix', 'b/', '--csv', '--host', 'crashing'])).split('\n').slice(1)
    t.deepEqual([rows.length, rows.filter((row) => !row.endsWith(',1')).length], [300, 0], `the disk has ${share} of it`)
    host.signal('SIGKILL')
    await host.end
  }
})
