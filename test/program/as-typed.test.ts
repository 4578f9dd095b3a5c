/**
 * Tests that the program takes requests, flags and files as people type and save them, or names
 * the cause.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import test from 'tape'
import { folderOf, hosted, program, run, says } from '../support/built.js'
import { Program } from '../support/program.js'
import { post, read, served, until } from '../support/requests.js'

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
      ['/counters/c?once=a', { increment: 1, once: 'b' }, /two different values/],
      ['/counters/c?decrement=1', { increment: 1 }, /goes into the body/],
      ['/counters/c?max=1', { increment: 1 }, /no field .*max/],
      ['/counters/c?once=_server/x', { increment: 1 }, /_server/],
      ['/windows/w?max=', { add: 1 }, /max is a whole number/],
      ['/windows/w', { add: 1, spanMs: 60_000 }, /goes into the query/]
    ] as const
  ) t.match((await post(port, path, body)).body, message, path)
  t.match((await read<{ warning: string }>(port, '/counters/c?increment=1')).warning, /only reads/)
  t.deepEqual([await value('/counters/c'), await value('/windows/w')], [1, 2], 'nothing was changed')
  t.equal((await post(port, '/counters/c?nonce=1&Expires=1&_=1', { increment: 1 })).status, 200, 'others are ignored')
})

test('emits the same lines when they are in Windows-1252 or UTF-16', async (t) => {
  await hosted(t, 'α')
  for (const input of [Buffer.from('Zoë\r\n', 'latin1'), Buffer.from('\ufeffZoë\r\n', 'utf16le'), '\ufeffZoë']) {
    t.equal((await run(['emit', 'hi', '--lines', '--text'], { input })).code, 0)
  }
  t.equal(await says(t, ['listen', '--old', '--count', '3']), Array(3).fill('hi "Zoë"  (α)').join('\n'))
})

test('counts nothing when the input is a tar archive', async (t) => {
  await hosted(t, 'α')
  const archive = Buffer.alloc(2_048)
  for (const [text, at] of [['a.log', 0], ['ustar', 257], ['one\ntwo\n', 512]] as const) archive.write(text, at)
  const file = join(folderOf(t), 'logs')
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
  const file = join(folderOf(t), 'app.log')
  writeFileSync(file, 'one\n')
  const count = new Program(t, program, 'count', file, '--follow')
  await until(() => count.err !== '')
  t.match(count.err, /waiting for the host: it has not heard/)
  count.signal('SIGTERM')
  t.equal((await count.end).code, 143)
})
