/**
 * Tests that a host lets nobody in by accident, ends withdrawn access, and shows no secret.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { createNode } from '../../addons/entries/node.js'
import { createKeys } from '../../addons/entries/signed.js'
import { table } from '../../cli/http/api/table.js'
import { ann, net } from '../addons/signed/hosts.js'
import { env, hosted, program, run, says } from '../support/built.js'
import { Process } from '../support/processes.js'
import { Program } from '../support/program.js'
import { ask, events, raw, read, served, until } from '../support/requests.js'
import { scratchFolder } from '../support/scratch.js'
import { filesOf, newGroup } from './groups/pubs.js'
import { closeAtEnd } from '../support/nodes.js'

const [key, otherKey] = ['0123456789abcdef'.repeat(2), 'fedcba9876543210'.repeat(2)]

/** Makes a request look as if a proxy had passed it on. */
const afar = { headers: { 'x-forwarded-for': '192.0.2.7' } }

function fileOf(text: string): string {
  const path = join(scratchFolder(), 'file')
  writeFileSync(path, text)
  return path
}

/** Starts a host that serves HTTP on all interfaces, and returns the port. */
async function exposed(t: Test, name: string, ...flags: string[]): Promise<number> {
  const [, port] = await (await hosted(t, name, '--http', '0.0.0.0:0', ...flags)).says(/its page is \S+:(\d+)/)
  return Number(port)
}

/** Begins the command line of a host that first runs a line of JavaScript. Its name comes next. */
function hostAfter(code: string): string[] {
  return [process.execPath, '--import', `data:text/javascript,${encodeURIComponent(code)}`, program, 'host', '--host']
}

async function isApplied(port: number): Promise<boolean> {
  return /^pull_gossip_files_applied\S* 1$/m.test((await ask(port, '/metrics')).body)
}

test('exits with 2 when a guard is missing, empty, misnamed or given twice', async (t) => {
  const [listen, http] = [['--listen', 'tcp://0.0.0.0:0'], ['--http', '0.0.0.0:0']]
  const keyed = ['--key-file', fileOf(key)]
  const starts: [string[], NodeJS.ProcessEnv, RegExp][] = [
    [listen, {}, /could read and write everything.*--allow-anyone/],
    [http, {}, /could read all values.*--allow-anyone/],
    [['--listen', 'ws://0.0.0.0:0', '--client-right', 'sets'], {}, /could read and write/],
    [[...listen, ...http, '--http-token', 's3cret'], {}, /could read and write/],
    [listen, { PULL_GOSSIP_ALLOW_ANYONE: '0' }, /could read and write/],
    [[...listen, '--allow-anyone=0'], {}, /unknown option/],
    [[...keyed, '--http', '0', '--http-write', '--http-clients'], {}, /--http-clients needs --http-token/],
    [['--http', '0', '--http-write', '--http-name', 'example.org'], {}, /--http-write needs --http-token/],
    [keyed, { PULL_GOSSIP_ALLOW_ANYONE: '1' }, /--allow-anyone means nothing with --key-file/],
    [http, { PULL_GOSSIP_HTTP_TOKEN: ' ' }, /--http-token is empty/],
    [[...http, ...keyed], { PULL_GOSSIP_TOKEN: 's3cret' }, /did you mean PULL_GOSSIP_HTTP_TOKEN/],
    [[], { pull_gossip_key_file: 'key' }, /did you mean PULL_GOSSIP_KEY_FILE/],
    [[...keyed, '--key-file', fileOf(otherKey)], {}, /--key-file takes one value/],
    [['--follow-file', 'a', '--follow-file', 'b'], {}, /--follow-file takes one value/],
    [['--tickets', 'a', '--tickets', 'b'], {}, /--tickets takes one value/],
    [['--http-token', 's3cret', '--http-token', 's3cret-2'], {}, /--http-token takes one value/],
    [['--conect=wss://localhost/?invitation=s3cret'], {}, /unknown option '--conect'/],
    [['--http', 'http://ann:s3cret@localhost:80'], {}, /--http takes/]
  ]
  for (const [flags, more, message] of starts) {
    const { code, out, err } = await run(['host', '--no-socket', ...flags], { more })
    t.deepEqual([code, message.test(err), (out + err).includes('s3cret')], [2, true, false], err)
  }
})

test('serves everybody when it has --allow-anyone', async (t) => {
  const port = await exposed(t, 'open', '--listen', 'tcp://0.0.0.0:0', '--allow-anyone')
  const { listening } = await read<{ listening: string }>(port, '/peers')
  const peer = createNode({ host: 'peer', connect: listening.replace('0.0.0.0', '127.0.0.1') })
  t.teardown(() => closeAtEnd(peer))
  peer.store.counter('calls').increment(5)
  await peer.store.settled()
  t.match((await ask(port, '/counters/calls', afar)).body, /"value":5/)
})

test('shows no name and no value, even to its own machine, when it has a key, but no token', async (t) => {
  const port = await exposed(t, 'keyed', '--key-file', fileOf(key))
  await says(t, ['register', 'set', 'salary', '"ample"', '--host', 'keyed'])
  const paths = [...Object.keys(table), '/', '/mode', '/view', '/folders', '/follows', '/health/../names']
  for (const path of paths.map((one) => one.replace('{name}', 'salary'))) {
    for (const method of ['GET', 'POST']) {
      const { status, body } = await ask(port, path, { method })
      const isOpen = /^\/(alive|ready|health|stats|metrics)$/.test(path) || (path === '/' && method === 'GET')
      t.deepEqual([status, /salary|ample/.test(body)], [isOpen ? 200 : 403, false], `${method} ${path}`)
    }
  }
})

test('notices a proxy by its signs when it has no guard at all', async (t) => {
  const { port } = await served(t, 'open')
  t.equal((await ask(port, '/names', afar)).status, 403)
  t.equal((await ask(port, '/names', { headers: { host: '192.0.2.1' } })).status, 403, 'a port was forwarded')
  t.match(await raw(port, 'GET /names HTTP/1.0\r\nhost: 127.0.0.1\r\n\r\n'), /^HTTP\/1.1 403/, 'as an older nginx asks')
  t.equal((await ask(port, '/names')).status, 200, 'its own machine reads')
})

test('shows values to other machines only when they have the token, also if a proxy publishes the loopback', async (t) => {
  const keyed = ['--key-file', fileOf(key)]
  const [port, local] = await Promise.all([exposed(t, 'a', ...keyed, '--http-token', 'word'), served(t, 'b', ...keyed)])
  t.equal((await ask(port, '/names', { headers: { ...afar.headers, authorization: 'Bearer word' } })).status, 200)
  t.equal((await ask(local.port, '/names')).status, 403)
  await local.host.says(/serves no values without --http-token/)
})

test('takes no WebSocket through a proxy when its only rights are those of --client-right', async (t) => {
  const host = await hosted(t, 'a', '--listen', 'ws://127.0.0.1:0', '--client-right', 'sets')
  const socket = new WebSocket((await host.says(/listens at (\S+)/))[1] ?? '', afar)
  const [first] = await Promise.race([once(socket, 'close').then(([, why]) => [why]), once(socket, 'message')])
  socket.terminate()
  t.match(String(first), /without a guard/)
})

test('shows no secret of an address in its log, its routes and its commands', async (t) => {
  const hub = createNode({ host: 'hub', listen: 'ws://127.0.0.1:0' })
  t.teardown(() => closeAtEnd(hub))
  await until(() => hub.info() !== null)
  const secret = (address: string): string => `${address.replace('//', '//s3cret:s3cret@').replace(/\/$/, '')}/?invitation=s3cret`
  const peers = ['--connect', `${secret(hub.info() ?? '')},${secret('ws://127.0.0.1:1')}`]
  const alpha = new Program(t, program, 'host', '--host', 'alpha', '--http', '0', '--json', ...peers)
  const port = Number((await alpha.says(/"event":"http","at":"[^"]*:(\d+)/))[1])
  await Promise.all([alpha.says(/"event":"connect"/), alpha.says(/"event":"backoff"/)])
  const streams = ['/view', '/events'].map((path) => events(t, port, path))
  await until(() => streams.every(({ text }) => text().includes('127.0.0.1:1')))
  const shown = streams.map(({ text }) => text())
  for (const path of ['/peers', '/members', '/health', '/stats', '/metrics', '/names']) shown.push((await ask(port, path)).body)
  for (const command of [['peers'], ['health']]) shown.push(JSON.stringify(await run([...command, '--host', 'alpha'])))
  alpha.signal('SIGTERM')
  await alpha.end
  t.deepEqual([...shown, alpha.out, alpha.err].filter((text) => text.includes('s3cret')), [])
})

test('fails its health while its key file is wrong, and disconnects a peer whose key has left the file', async (t) => {
  const path = fileOf(key)
  // The host reads its key file every minute.
  const hurry = 'const { setInterval: real } = globalThis; globalThis.setInterval = (f, ms) => real(f, ms === 60_000 ? 20 : ms)'
  const flags = ['--key-file', path, '--listen', 'tcp://127.0.0.1:0', '--http', '0']
  const alpha = new Process(t, [...hostAfter(hurry), 'alpha', ...flags], env)
  const port = Number((await alpha.says(/its page is \S+:(\d+)/))[1])
  const peer = createNode({ host: 'peer', key, connect: (await alpha.says(/listens at (\S+)/))[1] ?? '' }).on('backoff', () => {})
  t.teardown(() => closeAtEnd(peer))
  await peer.ready()

  writeFileSync(path, 'too short')
  await alpha.says(/the new key is not used: .* 9 bytes/)
  const { code, out } = await run(['health', '--host', 'alpha'])
  t.match(`${code} ${out}`, /^1 .*the old key stays: .* 9 bytes/s)
  const { status, body } = await ask(port, '/health')
  t.deepEqual([status, body.includes('oldKey'), body.includes(path), await isApplied(port)], [503, true, false, false])

  writeFileSync(path, otherKey)
  await alpha.says(/lost peer/)
  t.ok(await isApplied(port))
})

test('fails the command health while its follow file is wrong', async (t) => {
  const [identity, follows] = [fileOf(JSON.stringify(await createKeys())), fileOf(ann.id)]
  const { host: pub, port } = await served(t, 'pub', '--net', net, '--identity-file', identity, '--follow-file', follows)
  writeFileSync(follows, `- ${ann.id}`)
  await pub.says(/the old follows stay/)
  const { code, out } = await run(['health', '--host', 'pub'])
  t.match(`${code} ${out}`, /^1 .*the old follows stay: .* line 1/s)
  t.notOk(await isApplied(port))
  writeFileSync(follows, ann.id)
  await until(() => isApplied(port))
})

test('removes a ticket that has left the file while no file descriptor was free', async (t) => {
  const { file, journal } = filesOf((await newGroup()).group.ticket)
  const flags = ['--tickets', file, '--journal', journal, '--listen', 'tcp://127.0.0.1:0', '--http', '0']
  const hurry = 'import timers from "timers/promises"; const { setTimeout: real } = timers; ' +
    'timers.setTimeout = (ms, ...more) => (ms === 1000 ? (console.log("polls"), real(20, ...more)) : real(ms, ...more))'
  const limited = ['sh', '-c', 'ulimit -n 64; exec "$@"', 'sh', ...hostAfter(hurry)]
  const pub = new Process(t, [...limited, 'pub', ...flags], env)
  const port = Number((await pub.says(/its page is \S+:(\d+)[^]*it serves /))[1])
  const sockets = Array.from({ length: 64 }, () => connect(port, '127.0.0.1').on('error', () => {}))
  await pub.says(/new connections are closed/)
  writeFileSync(file, '')
  const polls = (): number => pub.text.split('polls').length
  const before = polls()
  await until(() => polls() > before + 4)
  for (const socket of sockets) socket.destroy()
  await pub.says(/now serves 0 rooms/)
  t.pass('the ticket was removed')
})

test('keeps running, and prints no control character, whatever refusal code a peer sends', async (t) => {
  const alpha = await hosted(t, 'alpha', '--listen', 'tcp://127.0.0.1:0')
  const watch = new Program(t, program, 'watch', '--host', 'alpha')
  await watch.says(/watching/)
  const socket = connect(Number((await alpha.says(/listens at \S+:(\d+)/))[1]), '127.0.0.1').on('error', () => {})
  t.teardown(() => socket.destroy())
  const { x } = JSON.parse(String((await once(socket, 'data'))[0]).split('\n')[0] ?? '') as { x: unknown }
  const frames = [{ v: 1, h: 'beta', i: '0'.repeat(18), x }, { a: {} }, { a: {}, r: { ['__proto__']: 1, '\u001b[2Jodd': 1 } }]
  for (const frame of frames) socket.write(`${JSON.stringify(frame)}\n\n`)
  await Promise.all([watch.says(/odd/), alpha.says(/\(__proto__\)/)])
  t.notOk((watch.out + alpha.out).includes('\u001b'))
  await says(t, ['stats', '--host', 'alpha'])
})
