/**
 * Tests listeners with unusual clients: each client can end only its own connection, and cannot keep the process alive.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { Agent, createServer, request, type IncomingMessage, type Server } from 'node:http'
import net, { type AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect as connectTls, createServer as createTlsServer } from 'node:tls'
import test, { type Test } from 'tape'
import { limits } from '../../../index.js'
import { scratchFolder } from '../../support/scratch.js'
import { unix, ws } from '../../../addons/entries/node.js'
import { boundHandshakes } from '../../../lib/transport/ip.js'
import { authority, carriers } from '../../support/carriers.js'
import { skip } from '../../support/certificates.js'
import { inTime } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { next, nodeOf } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'
import { unixSockets } from '../../support/platform.js'

function handshake(target: string, more = ''): string {
  const websocket = 'upgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n'
  return `GET ${target} HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: upgrade\r\n${websocket}${more}\r\n`
}

/** Opens a socket that never closes its own half. */
async function client(t: Test, uri: string): Promise<net.Socket> {
  const { protocol, port, pathname } = new URL(uri)
  const address = protocol === 'unix:' ? { path: pathname } : { host: '127.0.0.1', port: Number(port) }
  const socket = net.connect({ ...address, allowHalfOpen: true }).on('error', () => {})
  t.teardown(() => socket.destroy())
  await once(socket, 'connect')
  return socket
}

/** Returns the status code of the answer to a WebSocket handshake. */
async function statusOf(t: Test, uri: string, target: string): Promise<string | undefined> {
  const socket = await client(t, uri)
  socket.write(handshake(target))
  const [answer] = await inTime('an answer came', once(socket, 'data')) as [Buffer]
  socket.destroy()
  return String(answer).split(' ')[1]
}

/** Starts an HTTP server that echoes each request, with one node for each path. */
async function site(t: Test, ...paths: string[]): Promise<{ server: Server; uri: string }> {
  const server = createServer((incoming, response) => {
    text(incoming).then((body) => response.end(`${incoming.method} ${body}`), () => {})
  })
  t.teardown(() => server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const uri = `ws://127.0.0.1:${(server.address() as AddressInfo).port}`
  for (const path of paths)
    await next(nodeOf(t, path.slice(1), { listen: uri + path, transports: { ws: ws({ server }) } }), 'listening')
  return { server, uri }
}

test('answers 404 when the target of a handshake is malformed or unknown, also with two nodes on one server', async (t) => {
  const { uri } = await site(t, '/one', '/two')
  for (const target of ['//', '//[', 'http://:0/', '*', '/other']) t.equal(await statusOf(t, uri, target), '404', target)
  for (const target of ['/one', '/two?token=1', 'http://127.0.0.1/one']) t.equal(await statusOf(t, uri, target), '101', target)
})

test('leaves other paths and protocols to the upgrade listener of the user', async (t) => {
  const { server, uri } = await site(t, '/gossip')
  server.on('upgrade', ({ url }, socket) => {
    if (url === '/chat') socket.end('HTTP/1.1 418 Teapot\r\n\r\n')
  })
  t.deepEqual([await statusOf(t, uri, '/chat'), await statusOf(t, uri, '/gossip')], ['418', '101'])
  const socket = await client(t, uri)
  socket.write('GET /chat HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: upgrade\r\nupgrade: chat\r\n\r\n')
  t.match(String(await once(socket, 'data')), / 418 /)
})

test('serves a request as usual when it offers an upgrade to HTTP/2, with or without a body', async (t) => {
  const { server, uri } = await site(t, '/gossip')
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  t.teardown(() => agent.destroy())
  let connections = 0
  server.on('connection', () => {
    connections += 1
  })
  const large = 'x'.repeat(300_000)
  const cases = [['GET', '', {}], ['POST', 'small', {}], ['POST', large, { 'transfer-encoding': 'chunked' }]] as const
  for (const [method, body, more] of cases) {
    const headers = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': '', ...more }
    const [response] = await once(request(uri.replace('ws:', 'http:'), { method, headers, agent }).end(body), 'response')
    t.ok(await text(response as IncomingMessage) === `${method} ${body}`, `${method} with ${body.length} bytes`)
  }
  t.equal(connections, 1, 'the connection is reused')
})

for (const [scheme, { listen, of, skip = false }] of Object.entries(carriers)) {
  test(
    `keeps listening at ${scheme}:// when clients drop their connections, whether accepted or refused`,
    { skip },
    async (t) => {
      const address = listen().replace(/^ws:.*/, '$&/gossip')
      const node = nodeOf(t, 'left', { listen: address, limits: { pendingMax: 2 }, transports: { [scheme]: of('left') } })
      node.on('refused', () => {}).store.on('error', () => {})
      const [uri] = await next(node, 'listening')
      const texts = [
        'x',
        'GET /',
        '\x16\x03\x01',
        handshake('/other'),
        handshake('/gossip'),
        handshake('/gossip', 'origin: null\r\n')
      ]
      await Promise.all([false, /^(tls|wss)$/.test(scheme)].flatMap((isSecure) => texts.map(async (bytes) => {
        const raw = await client(t, uri)
        const socket = isSecure ? connectTls({ socket: raw, rejectUnauthorized: false }).on('error', () => {}) : raw
        await new Promise((resolve) => socket.write(bytes, resolve))
        if (scheme === 'unix') raw.destroy()
        else raw.resetAndDestroy()
      })))
      await nodeOf(t, 'right', { connect: uri, limits: { backoffMsMin: 1 }, transports: { [scheme]: of('right') } }).ready()
      t.pass('a host connects afterwards')
    }
  )
}

test('lets the process exit after close() when clients stay silent or never close', { ...slow, skip }, async (t) => {
  const { cert, key, ca } = authority.of('left')
  const script = `
    import { createNode, tls, ws } from './addons/entries/node.ts'
    const pem = ${JSON.stringify({ cert: String(cert), key: String(key), ca: String(ca) })}
    const listen = ['ws://127.0.0.1:0/gossip', 'wss://127.0.0.1:0', 'tls://127.0.0.1:0']
    const node = createNode({ host: 'left', listen, transports: { tls: tls(pem), wss: ws(pem) } })
    const uris = []
    node.on('refused', () => {}).on('listening', (uri) => { if (uris.push(uri) === 3) console.log(uris.sort().join(' ')) })
    process.stdin.on('end', () => node.close()).resume()`
  const child = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script], {
    stdio: ['pipe', 'pipe', 'inherit']
  })
  t.teardown(() => child.kill())
  const uris = String(await once(child.stdout, 'data')).trim().split(' ')
  for (const uri of uris) await client(t, uri)
  for (const bytes of [handshake('/other'), handshake('/gossip', 'origin: null\r\n'), 'GET / HTTP/1.1\r\nhost: a\r\n\r\nGET /']) {
    const socket = await client(t, uris[1] ?? '')
    socket.write(bytes)
    await once(socket, 'data')
  }
  child.stdin.end()
  t.deepEqual(await once(child, 'exit', { signal: AbortSignal.timeout(0.8 * limits.helloMs) }), [0, null])
})

test('closes the connection when a client ends its TLS handshake early', { skip }, async (t) => {
  for (const scheme of ['tls', 'wss']) {
    const { listen, of } = carriers[scheme] ?? t.fail(scheme) as never
    const listener = await of('left').listen(listen(), () => {})
    t.teardown(() => listener.close())
    const socket = await client(t, listener.uri)
    await inTime('the listener closed', once(socket.end('\x16\x03').resume(), 'close'))
    t.pass(scheme)
  }
})

test('closes the connection when a TLS handshake times out', async (t) => {
  const server = boundHandshakes(createTlsServer({ handshakeTimeout: 20 })).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const socket = await client(t, `tls://127.0.0.1:${(server.address() as AddressInfo).port}`)
  await inTime('the server closed', once(socket.resume(), 'end'))
  t.pass('closed')
})

test('refuses to listen when another listener has the Unix socket', unixSockets, async (t) => {
  const uri = `unix://${scratchFolder()}/a.sock`
  const first = await unix().listen(uri, (connection) => connection.destroy())
  t.teardown(() => first.close())
  const second = await unix().listen(uri, () => {}).then((listener) => listener.close(), String)
  t.match(second ?? 'it listens', /in use/)
})

test('keeps the Unix socket of a newer host when an older listener closes', unixSockets, async (t) => {
  const path = `${scratchFolder()}/a.sock`
  const older = await unix().listen(`unix://${path}`, () => {})
  rmSync(path)
  const newer = await unix().listen(`unix://${path}`, (connection) => connection.destroy())
  t.teardown(() => newer.close())
  older.close()
  const connection = await unix().connect(newer.uri, AbortSignal.timeout(deadlineMs))
  connection.destroy()
  newer.close()
  t.throws(() => rmSync(path), /ENOENT/, 'a listener removes its own socket')
})
