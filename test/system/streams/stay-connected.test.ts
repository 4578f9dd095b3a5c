/**
 * Tests `stayConnected` of the installed package with others' codecs and real sockets, against a
 * server process that is absent, killed, frozen and restarted.
 */
import { copyFileSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test, { type Test } from 'tape'
import { profileOf } from '../../support/browser.js'
import { Authority, skip as noOpenssl } from '../../support/certificates.js'
import { bundle, holds, host, inPage, root, served, skip as noChromium } from '../../support/chromium.js'
import { until } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { freePort } from '../../support/loopback.js'
import { Process } from '../../support/processes.js'
import { scratchFolder } from '../../support/scratch.js'

// By its address: what is compiled elsewhere does not have it beside itself.
const { install, pack } = await import(
  new URL('../../support/package.mjs', import.meta.url).href
) as typeof import('../../support/package.mjs')

const here = join(root, 'test/system/streams')
const isInstalled = existsSync(join(here, 'node_modules'))
const noPackages = lack(isInstalled ? null : "others' packages are not installed: npm ci --prefix test/system/streams")
const noSignals = lack(process.platform === 'win32' ? 'Windows cannot freeze a process by a signal' : null)
const skip = noPackages || noOpenssl || noSignals

const folder = scratchFolder()
const project = join(folder, 'project')
const count = 20

const head = `
import { stayConnected } from 'pull-gossip/stream'
import { pipelines } from './pipelines.mjs'
const { ports, pem } = JSON.parse(process.argv[2])
`

const programs = {
  'server.mjs': `${head}
for (const [i, { name, listen, pipe, create }] of pipelines.entries()) {
  const { host } = await create({ host: 'server' }, (number) => console.log(name + ' has ' + number))
  listen(ports[i], (connection) => pipe(connection, host.createStream({ onEnd() {} })), pem)
}
console.log('started')`,

  'clients.mjs': `${head}
const limits = { pingMs: 500, dialMs: 3_000, helloMs: 3_000, backoffMsMax: 500 }
const clients = await Promise.all(pipelines.map(async ({ name, dial, pipe, create }, i) => {
  const client = await create({ host: 'client', limits }, () => {})
  const onBackoff = () => console.log(name + ' waits')
  stayConnected(client.host, (signal) => (console.log(name + ' dials'), dial(ports[i], signal, pem)), { pipe, onBackoff })
  return { name, ...client }
}))
let number = 0
process.on('SIGUSR2', () => {
  const own = number += 1
  for (const { name, host, write } of clients) {
    write(own)
    host.settled().then(() => console.log(name + ' settled ' + own), () => {})
    console.log(name + ' wrote ' + own)
  }
})
process.once('SIGINT', () => {
  for (const { name, host } of clients) (host.close ?? host.end).call(host).catch(({ code }) => console.log(name + ' gets ' + code))
})
console.log('started')`
}

if (!skip) {
  install(process.env['TARBALL'] ?? pack(folder), project)
  const others = ['@msgpack/msgpack', 'cbor-x', 'chloride', 'pull-length-prefixed', 'secret-handshake']
  for (const name of [...others, 'pull-json-doubleline', 'pull-stream', 'ws']) {
    const link = join(folder, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(join(others.includes(name) ? here : root, 'node_modules', name), link, 'junction')
  }
  copyFileSync(join(here, 'pipelines.mjs'), join(project, 'pipelines.mjs'))
  for (const [name, text] of Object.entries(programs)) writeFileSync(join(project, name), text)
}

/** Returns the ports, and a function that starts a program with them. */
async function siteOf(t: Test): Promise<{ ports: number[]; start: (name: keyof typeof programs) => Promise<Process> }> {
  const ports = await Promise.all(Array.from({ length: count }, freePort))
  const files = Object.entries(new Authority().of('server', { address: host }))
  const pem = Object.fromEntries(files.map(([name, bytes]) => [name, String(bytes)]))
  const start = async (name: string): Promise<Process> => {
    const started = new Process(t, [process.execPath, join(project, name), JSON.stringify({ ports, pem })], process.env)
    await started.says(/started/)
    return started
  }
  return { ports, start }
}

/** Waits until each pipeline has printed `word` after this call, or after `from`. */
async function allSay(one: Process, word: string, from = one.text.length): Promise<void> {
  const names = (): Set<string> => new Set(one.text.slice(from).split('\n').filter((line) => line.endsWith(` ${word}`)))
  await until(`all said "${word}"`, () => names().size >= count || one.result !== null)
  if (one.result !== null) throw new Error(`it has ended: ${one.text.slice(-2_000)}`)
}

async function kill(server: Process): Promise<void> {
  server.signal('SIGKILL')
  await server.end()
}

test('loses no write and exits, with a server that is absent, killed, frozen and restarted', { skip }, async (t) => {
  const { start } = await siteOf(t)
  const clients = await start('clients.mjs')
  const write = (number: number): Promise<void> => (clients.signal('SIGUSR2'), allSay(clients, `wrote ${number}`))
  const arrives = async (server: Process, number: number): Promise<void> => {
    await Promise.all([allSay(server, `has ${number}`, 0), allSay(clients, `settled ${number}`, 0)])
    t.pass(`write ${number} has arrived`)
  }

  await write(1)
  await allSay(clients, 'waits')
  t.doesNotMatch(clients.text, /settled/)
  const first = await start('server.mjs')
  await arrives(first, 1)

  await kill(first)
  await write(2)
  await allSay(clients, 'waits')
  t.doesNotMatch(clients.text, /settled 2/)
  const second = await start('server.mjs')
  await arrives(second, 2)

  second.signal('SIGSTOP')
  await write(3)
  await allSay(clients, 'dials')
  t.doesNotMatch(clients.text, /settled 3/)
  second.signal('SIGCONT')
  await arrives(second, 3)
  t.doesNotMatch(clients.text + second.text, /Warning/)

  second.signal('SIGSTOP')
  await write(4)
  await allSay(clients, 'dials')
  clients.signal('SIGINT')
  t.equal((await clients.end()).code, 0)
  t.equal(clients.text.match(/ gets ERR_UNSENT$/gm)?.length, count, 'each reports its lost write')
})

/** Its server says goodbye, and withholds the end of its socket. Only the client's socket keeps the process alive. */
const goodbye = `
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import net from 'node:net'
import pull from 'pull-stream'
import shs from 'secret-handshake'
import { createStore } from 'pull-gossip'
import { replicate, stayConnected } from 'pull-gossip/stream'
import { connect, duplexOf } from 'pull-gossip/tcp'

const [appKey, keys] = [randomBytes(32), shs.toKeys(randomBytes(32))]
const accept = shs.createServer(keys, (_, allow) => allow(null, true), appKey, 60_000)
const withoutEnd = (read) => (abort, cb) => read(abort, (end, bytes) => end || cb(null, bytes))
const server = net.createServer((socket) => {
  const tcp = duplexOf(socket.unref())
  pull(tcp, accept((_, secure) => pull(pull.empty(), secure)), withoutEnd, tcp)
  server.unref()
}).listen(0, '${host}')
await once(server, 'listening')

const tcp = connect(server.address().port, '${host}')
const greet = shs.createClient(keys, appKey, 60_000)
const secure = await new Promise((resolve) => pull(tcp, greet(keys.publicKey, (_, secure) => resolve(secure)), tcp))
const store = createStore({ host: 'client' })
const onEnd = () => (console.log('ended'), store.close())
if (process.argv[2] === 'replicate') replicate(store, secure, { onEnd })
else stayConnected(store, () => secure, { onBackoff: onEnd })
`

test('exits when a peer over secret-handshake says goodbye, and never closes its socket', { skip }, async (t) => {
  writeFileSync(join(project, 'goodbye.mjs'), goodbye)
  await Promise.all(['replicate', 'stayConnected'].map(async (call) => {
    const client = new Process(t, [process.execPath, join(project, 'goodbye.mjs'), call], process.env)
    await client.says(/ended/)
    t.equal((await client.end()).code, 0, call)
  }))
})

/** Codecs that need no `Buffer`, for a page and its hub. */
const portable = `
import * as msgpack from '@msgpack/msgpack'
import * as cbor from 'cbor-x'
import json from 'pull-json-doubleline'
import pull from 'pull-stream'

const prefixed = (bytes) => Uint8Array.of(bytes.length >> 8, bytes.length, ...bytes)
function unprefix() {
  const rest = []
  return pull(pull.map((bytes) => {
    const frames = []
    for (rest.push(...bytes); rest.length >= 2 + (rest[0] << 8) + rest[1];) {
      frames.push(Uint8Array.from(rest.splice(0, 2 + (rest[0] << 8) + rest[1]).slice(2)))
    }
    return frames
  }), pull.flatten())
}
const stage = (convert) => pull.asyncMap((one, cb) => Promise.resolve(convert(one)).then((result) => cb(null, result), cb))
const binary = (decode, encode) => (socket, stream) =>
  pull(socket, unprefix(), stage(decode), stream, stage(encode), pull.map(prefixed), socket)
const through = async (bytes, transform) =>
  new Uint8Array(await new Response(new Blob([bytes]).stream().pipeThrough(transform)).arrayBuffer())

export const pipes = {
  json(socket, stream) {
    const decoder = new TextDecoder()
    pull(socket, pull.map((bytes) => decoder.decode(bytes, { stream: true })), json.parse(), stream, json.stringify(), socket)
  },
  msgpack: binary(msgpack.decode, msgpack.encode),
  cbor: binary(cbor.decode, cbor.encode),
  deflate: binary(
    (bytes) => through(bytes, new DecompressionStream('deflate')).then(msgpack.decode),
    (frame) => through(msgpack.encode(frame), new CompressionStream('deflate'))
  )
}
`

const page = `
import { createStore } from 'pull-gossip/browser'
import { stayConnected } from 'pull-gossip/stream'
import { pipes } from './portable.mjs'

const [port, codec] = location.search.slice(1).split('&')
globalThis.store = createStore({ host: 'page' })
globalThis.failures = 0
stayConnected(store, () => new WebSocket('ws://${host}:' + port), { pipe: pipes[codec], onBackoff: () => failures += 1 })
`

const hub = `
import { WebSocketServer } from 'ws'
import { createStore } from 'pull-gossip'
import { connectionOf } from 'pull-gossip/stream'
import { pipes } from './portable.mjs'

const [port, codec] = process.argv.slice(2)
const store = createStore({ host: 'hub' })
store.counter('calls').on('change', (value) => console.log('calls: ' + value))
new WebSocketServer({ host: '${host}', port: Number(port) })
  .on('connection', (socket) => pipes[codec](connectionOf(socket), store.createStream()))
`

test('a page in Chromium loses no write when its server starts late, and is killed', { skip: skip || noChromium }, async (t) => {
  writeFileSync(join(project, 'portable.mjs'), portable)
  writeFileSync(join(project, 'hub.mjs'), hub)
  const { code, complaints } = await bundle({ contents: page, resolveDir: project })
  t.deepEqual(complaints, [])
  const html = { type: 'text/html', text: `<!doctype html><script type="module">${code}</script>` }
  const profile = await profileOf(t)
  await Promise.all(['json', 'msgpack', 'cbor', 'deflate'].map(async (codec) => {
    const [port, tab] = [await freePort(), await profile.newPage()]
    const path = `/?${port}&${codec}`
    await tab.goto(`http://${host}:${await served(t, { [path]: html })}${path}`)
    for (const number of [1, 2]) {
      await inPage(tab, `failures = 0, store.counter('calls').increment()`)
      await inPage(tab, `void store.settled().then(() => globalThis.saved = ${number})`)
      await holds(tab, 'failures > 1')
      t.notEqual(await inPage(tab, 'globalThis.saved'), number)
      const server = new Process(t, [process.execPath, join(project, 'hub.mjs'), String(port), codec], process.env)
      await holds(tab, `globalThis.saved === ${number}`)
      t.ok(await server.says(new RegExp(`calls: ${number}`)), codec)
      await kill(server)
    }
  }))
})
