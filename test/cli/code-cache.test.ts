/**
 * Tests the cache of the program's compiled code.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync, cpSync, globSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import test, { type Test } from 'tape'
import { env, program } from '../support/built.js'
import { scratchFolder } from '../support/scratch.js'

/** Returns the cache's folder in a new environment, and functions that list its files, and print the help there. */
function setUp(t: Test) {
  const runtime = scratchFolder()
  const folder = join(runtime, 'pull-gossip-code')
  const help = (file = program, more = {}, nodeFlags: string[] = []): string => {
    const { status, stdout, stderr } = spawnSync(process.execPath, [...nodeFlags, file, '--help'], {
      env: { ...env, XDG_RUNTIME_DIR: runtime, ...more },
      encoding: 'utf8'
    })
    t.deepEqual([status, stderr], [0, ''])
    return stdout
  }
  return { folder, files: () => globSync('*/*/*', { cwd: folder }).map((path) => join(folder, path)), help }
}

test('writes its code cache once, and again when the file was cut', (t) => {
  const { folder, files, help } = setUp(t)
  const first = help()
  const [cache = ''] = files()
  const { ino } = statSync(cache)
  t.deepEqual([help(), statSync(cache).ino, statSync(folder).mode & 0o777], [first, ino, 0o700])
  for (const bytes of [100_000, 0]) {
    writeFileSync(cache, readFileSync(cache).subarray(0, bytes))
    t.deepEqual([help(), statSync(cache).size > bytes, files()], [first, true, [cache]], `${bytes} bytes`)
  }
  t.end()
})

test('starts, and replaces its code cache, when bytes of the file are damaged', (t) => {
  const { files, help } = setUp(t)
  const first = help()
  const [cache = ''] = files()
  for (const [from, to] of [[2_000, undefined], [-100, -99]]) {
    const bytes = readFileSync(cache)
    bytes.subarray(from, to).forEach((byte, i, part) => part[i] = ~byte)
    writeFileSync(cache, bytes)
    t.deepEqual([help(), readFileSync(cache).equals(bytes)], [first, false], `from byte ${from}`)
  }
  t.end()
})

test('does not use a code cache that another build of Node wrote', (t) => {
  const { files, help } = setUp(t)
  const other = join(scratchFolder(), 'other.cjs')
  writeFileSync(other, 'process.execPath = __filename')
  t.equal(help(program, {}, ['--require', other]), help())
  t.equal(files().length, 2)
  t.end()
})

test('runs the new code after an upgrade to a program of the same length', (t) => {
  const { help } = setUp(t)
  const installed = scratchFolder()
  cpSync(dirname(program), installed, { recursive: true })
  const [start, main] = [join(installed, basename(program)), join(installed, 'main.js')]
  t.match(help(start), /A network in two terminals/)
  writeFileSync(main, readFileSync(main, 'utf8').replace('A network in two terminals', 'A NETWORK IN TWO TERMINALS'))
  t.match(help(start), /A NETWORK IN TWO TERMINALS/)
  t.end()
})

test('uses no code cache when it is turned off, or when other users could change it', (t) => {
  const { folder, help } = setUp(t)
  mkdirSync(folder, { mode: 0o700 })
  help(program, { NODE_DISABLE_COMPILE_CACHE: '1' })
  chmodSync(folder, 0o777)
  help()
  t.deepEqual(readdirSync(folder), [])
  t.end()
})

test('starts without a code cache when --permission lets it read only its own folder', (t) => {
  const { help } = setUp(t)
  t.match(help(program, {}, ['--permission', `--allow-fs-read=${dirname(program)}`]), /pull-gossip host/)
  t.end()
})
