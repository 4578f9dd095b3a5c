/**
 * Tests that the program takes requests, flags and files as people type and save them, or names
 * the cause.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import test from 'tape'
import { env, hosted, program, run, says } from '../support/built.js'
import { scratchFolder } from '../support/scratch.js'
import { Program } from '../support/program.js'
import { ask, post, read, served, until } from '../support/requests.js'

test('applies the options of a write when they are in the query', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const value = async (path: string): Promise<unknown> => (await read<{ value: unknown }>(port, path)).value
  for (const query of ['once=17', 'Once=17&once_ms=60000']) await post(port, `/counters/c?${query}`, { increment: 1 })
  await post(port, '/counters/c?once=17', { increment: 1, once: '17' })
  t.equal(await value('/counters/c'), 1)
  for (let i = 0; i < 3; i += 1) await post(port, '/windows/w?max=2', { add: 1 })
  t.equal(await value('/windows/w'), 2)
  for (
    const [path, body, message] of [
      ['/counters/c?decrement=1', {}, /goes into the body/],
      ['/counters/c?once=_server/x', { increment: 1 }, /_server/],
      ['/windows/w?max=', { add: 1 }, /max must be a whole number/],
      ['/windows/w', { add: 1, spanMs: 60_000 }, /goes into the query/]
    ] as const
  ) t.match((await post(port, path, body)).body, message, path)
  t.match((await read<{ message: string }>(port, '/counters/c?increment=1')).message, /only reads/)
  t.deepEqual([await value('/counters/c'), await value('/windows/w')], [1, 2], 'nothing was changed')
  t.equal((await post(port, '/counters/c?_=1', { increment: 1 })).status, 200, 'a cache buster is ignored')
})

test('writes nothing when the query has a field that cannot apply', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const requests = [
    ['/counters/c?once=a', { increment: 1, once: 'b' }, /once has two different values/],
    ['/counters/c?decrement=1', { increment: 1 }, /decrement goes into the body/],
    ['/counters/c?max=1', { increment: 1 }, /remove max/],
    ['/batch?once=a', { counts: [['c', 1]] }, /remove once.*position/]
  ] as const
  for (const [path, body, message] of requests) t.match((await post(port, path, body)).body, message, path)
  t.equal((await read<{ value: number }>(port, '/counters/c')).value, 0)
})

test('emits the same lines in UTF-8 and UTF-16, and refuses other encodings', async (t) => {
  await hosted(t, 'α')
  const { code, err } = await run(['emit', 'hi', '--lines', '--text'], { input: Buffer.from('Zoë\r\n', 'latin1') })
  t.deepEqual([code, /line 1: .*UTF-8/.test(err)], [2, true], err)
  for (const input of ['Zoë\r', Buffer.from('\ufeffZoë\r\n', 'utf16le'), '\ufeffZoë']) {
    t.equal((await run(['emit', 'hi', '--lines', '--text'], { input })).code, 0)
  }
  t.equal(await says(t, ['listen', '--old', '--count', '3']), Array(3).fill('hi "Zoë"  (α)').join('\n'))
})

test('counts nothing when the input is a tar archive', async (t) => {
  await hosted(t, 'α')
  const archive = Buffer.alloc(2_048)
  for (const [text, at] of [['a.log', 0], ['ustar', 257], ['one\ntwo\n', 512]] as const) archive.write(text, at)
  const file = join(scratchFolder(), 'logs')
  for (const input of [archive, gzipSync(archive)]) {
    writeFileSync(file, input)
    for (const { code, err } of [await run(['count', file]), await run(['emit', 'hi', '--lines'], { input })]) {
      t.deepEqual([code, /tar -xOf/.test(err)], [2, true], err)
    }
  }
  t.equal(await says(t, ['names']), '')
})

test('logs why count waits, and ends with 143 when it is stopped meanwhile', async (t) => {
  await hosted(t, 'α', '--expect', 'β')
  const file = join(scratchFolder(), 'app.log')
  writeFileSync(file, 'one\n')
  const count = new Program(t, program, 'count', file, '--follow')
  await until(() => count.err !== '')
  t.match(count.err, /waiting for the host: it has not heard/)
  count.signal('SIGTERM')
  t.equal((await count.end).code, 143)
})

test('serves an --http-name when it has a scheme, a port or other letters than ASCII', async (t) => {
  const { port } = await served(t, 'α', '--allow-anyone', '--http-name', 'https://A.example/,b.example:8080,bücher.example')
  const statuses = ['a.example', 'b.example:8080', 'xn--bcher-kva.example', 'c.example'].map(async (host) => (
    (await ask(port, '/names', { headers: { host } })).status
  ))
  t.deepEqual(await Promise.all(statuses), [200, 200, 200, 421])
})

test('lists the count of a window in each span that was used', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  await post(port, '/windows/w?spanMs=3600000', { add: 5 })
  t.match(await says(t, ['names']), /w +5 +\(5 in 1h\)$/)
  await post(port, '/windows/w', { add: 2 })
  t.match(await says(t, ['names']), /w +2 +\(2 in 1m, 5 in 1h\)$/)
})

test('finds ~/ in the home folder, unless a folder named ~ has the path', (t) => {
  const [home, cwd] = [scratchFolder(), scratchFolder()]
  const journal = (...args: string[]): string => (
    execFileSync(process.execPath, [program, 'journal', ...args], { cwd, env: { ...env, HOME: home }, stdio: 'pipe' }).toString()
  )
  const change = '{"author":"x~1","seq":1,"kind":"counter","name":"n","body":[1,0]}'
  writeFileSync(join(home, 'export'), `{"pullGossip":"changes","version":1,"host":"x"}\n${change}\n`)
  journal('import', '~/data', '~/export', '--host', 'old')
  journal('export', '~/data', '--output=~/copy')
  t.deepEqual([join(home, 'data'), join(home, 'copy'), join(cwd, '~')].map((path) => existsSync(path)), [true, true, false])
  mkdirSync(join(cwd, '~'))
  renameSync(join(home, 'data'), join(cwd, '~', 'data'))
  mkdirSync(join(home, 'data'))
  t.match(journal('check', '~/data'), /^host +old$/m)
  t.end()
})
