/**
 * Tests the installed package with Node's Windows build. wine has the rules of Windows for open
 * files, paths and named pipes. It has neither NTFS nor a second user.
 */
import { appendFileSync, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { pageOf, readme } from '../../docs/pages.js'
import { freePort } from '../../support/loopback.js'
import { outputOf, program, project, skip, WindowsProcess } from './wine.js'

const command = (t: Test, line: string): Promise<string> => outputOf(t, program, ...line.split(' '))

async function hosted(t: Test, flags: string): Promise<WindowsProcess> {
  const host = new WindowsProcess(t, program, 'host', ...flags.split(' '))
  await host.says(/its socket is /)
  return host
}

const guide = pageOf('docs/guide/tcp.md')

test('prints what the README and the guide say when their programs run on Windows', { skip }, async (t) => {
  t.equal(await outputOf(t, '-p', 'process.platform'), 'win32')
  const twoNodes = pageOf('docs/addons/nodes.md').blocks.filter(({ heading }) => heading === 'Two nodes')
  for (const { text } of [...readme.blocks, ...twoNodes].filter(({ language }) => language === 'ts')) {
    writeFileSync(join(project, 'readme.mjs'), text.replaceAll(':4000', `:${await freePort()}`))
    t.equal(await outputOf(t, 'readme.mjs'), text.match(/(?<=\/\/ prints: ).*/g)?.join('\n') ?? '')
  }
})

test('prints EQUAL when the demo runs on Windows', { skip }, async (t) => {
  t.match(await command(t, 'demo --once'), /^(?!exit code)[^]*\bEQUAL\b/)
})

test("serves each host's values when the demo's page runs on Windows", { skip }, async (t) => {
  const [url] = await new WindowsProcess(t, program, 'demo', '--http', '127.0.0.1:0').says(/http:\/\/127\.0\.0\.1:\d+/)
  t.match(await (await fetch(`${url}/hosts/β/stats`)).text(), /"host": ?"β"/)
})

test("finds hosts by name when the guide's commands run on Windows", { skip }, async (t) => {
  const text = guide.text.replaceAll(':4000', `:${await freePort()}`).replaceAll(':8080', ':0')
  for (const [, flags = ''] of text.matchAll(/^pull-gossip host (.*) &$/gm)) await hosted(t, flags)
  for (const [, line = '', printed] of text.matchAll(/^pull-gossip (.*) # prints: (.*)$/gm)) {
    t.equal(await command(t, line), printed, line)
  }
  t.match(await command(t, 'counter get calls'), /2 hosts run here; .*alpha, beta/)
  t.match(await command(t, 'host --host alpha'), /^exit code 1: .*a host listens at .* already/s)
})

test('keeps the counts of a rotated log through a kill, a stop and an export on Windows', { skip }, async (t) => {
  const [flags, log] = ['--host a*:ü --journal logs\\data', join(project, 'app.log')]
  const killed = await hosted(t, flags)
  writeFileSync(log, 'soup 1\r\nsoup 2\r\n')
  await command(t, 'count app.log --by 1 --name dish')
  await killed.stop('SIGKILL')
  const host = await hosted(t, flags)
  const watcher = new WindowsProcess(t, program, 'watch', 'dish/*', '--old')
  await watcher.says(/soup.*2/)
  appendFileSync(log, 'soup 3\r\n')
  renameSync(log, `${log}.1`)
  writeFileSync(log, 'soup 4\r\n')
  await command(t, 'count app.log --by 1 --name dish')
  await watcher.says(/soup.*4/)
  t.equal(await command(t, 'counter get dish/soup'), '4')
  t.equal(await host.stop('SIGINT'), 0, host.text)
  t.notOk(existsSync(join(project, 'logs/data/lock')), 'Ctrl-C has closed the journal')
  t.match(await command(t, 'journal export logs\\data --output all.ndjson'), /^\d+ changes$/)
  t.match(await command(t, 'journal import imported all.ndjson --host beta'), /^\d+ lines: \d+ new/)
  t.match(await command(t, 'journal renew imported --to renewed --json'), /^\{.*"generation"/s)
})

test('sends nothing over a named pipe when its other end lacks the password', { skip }, async (t) => {
  const host = await hosted(t, '--host gamma --socket gamma.sock')
  t.equal(await outputOf(t, 'pipe.mjs', 'ask', 'gamma.sock'), '0\n0')
  await host.stop('SIGKILL')
  const other = new WindowsProcess(t, 'pipe.mjs', 'listen', 'gamma.sock')
  await other.says(/listening/)
  t.match(await command(t, 'counter incr secret --socket gamma.sock'), /^exit code .*no host answers/)
  t.match(other.text, /^listening(\ngot \w{32})+$/, 'it got only the password of the dead host')
  await hosted(t, '--host gamma --socket gamma.sock')
  t.equal(await command(t, 'counter incr secret --socket gamma.sock'), '1', 'a taken name stops no new host')
  t.match(await command(t, 'host --host delta --socket package.json'), /is not a socket/)
  t.match(readFileSync(join(project, 'package.json'), 'utf8'), /^\{/)
})

for (const kind of ['store', 'rooms']) {
  test(`compacts, and keeps its writes through a kill and a restore, when ${kind} files are on Windows`, { skip }, async (t) => {
    const writer = new WindowsProcess(t, 'storage.mjs', kind, kind, 'churn')
    const [, bytes] = await writer.says(/^sure 300 (\d+)\n/m)
    t.ok(Number(bytes) < 2e6, `${bytes} bytes after 4.5 MB of writes`)
    t.equal(await command(t, `journal backup ${kind} --to ${kind}-backup`), '')
    await writer.stop('SIGKILL')
    const sure = Number(writer.text.match(/(?<=^sure )\d+/gm)?.at(-1))
    const after = await outputOf(t, 'storage.mjs', kind, kind, 'count')
    t.ok([sure + 1, sure + 2].includes(parseInt(after)), `${after}; ${sure} were acknowledged before the kill`)
    const restored = await outputOf(t, 'storage.mjs', kind, `${kind}-backup`, 'restore')
    t.ok(parseInt(restored) > 300, restored)
    t.equal(await outputOf(t, 'storage.mjs', kind, `${kind}-backup`, 'count'), `${parseInt(restored) + 1} calls by 2 authors`)
  })

  test(`warns, keeps writing and compacts later when a reader holds ${kind} files on Windows`, { skip }, async (t) => {
    const text = await outputOf(t, 'storage.mjs', kind, `${kind}-held`, 'held')
    for (const line of [/cannot be compacted, and grows: EPERM/, /^ERR_DISK$/m, /^2 calls by 1 authors$/m]) t.match(text, line)
  })
}
