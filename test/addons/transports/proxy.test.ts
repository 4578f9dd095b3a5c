/**
 * Tests WebSockets through an HTTP proxy on the loopback.
 */
import { once } from 'node:events'
import { createServer, setGlobalProxyFromEnv, type IncomingMessage } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import test, { type Test } from 'tape'
import { createClient } from '../../../addons/node/ws-client.js'
import { ws } from '../../../addons/entries/node.js'
import { proxyFor } from '../../../addons/transports/proxy.js'
import { carriers } from '../../support/carriers.js'
import { inTime } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { deferred } from '../../support/loopback.js'
import { next, nodeOf } from '../../support/nodes.js'

/** Starts a proxy, and lets Node use it until the test ends. */
async function useProxy(t: Test, onConnect: (request: IncomingMessage, socket: Duplex) => void): Promise<void> {
  const server = createServer().on('connect', (request, socket) => onConnect(request, socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://ann:p%40ss@127.0.0.1:${(server.address() as AddressInfo).port}`
  const restore = setGlobalProxyFromEnv({ http_proxy: url, https_proxy: url })
  t.teardown(() => {
    restore()
    server.close()
  })
}

function forward({ url = '' }: IncomingMessage, socket: Duplex): void {
  const far = connect(Number(url.split(':')[1]), '127.0.0.1').on('error', () => socket.destroy())
  socket.on('close', () => far.destroy()).write('HTTP/1.1 200 OK\r\n\r\n')
  socket.pipe(far).pipe(socket)
}

for (const [scheme, { listen, of, skip = false }] of Object.entries(carriers).filter(([name]) => name.startsWith('ws'))) {
  test(`dials ${scheme}:// through the proxy, with its password`, { skip }, async (t) => {
    const asked: unknown[] = []
    await useProxy(t, (request, socket) => {
      asked.push([request.url, request.headers['proxy-authorization']])
      forward(request, socket)
    })
    const [uri] = await next(nodeOf(t, 'left', { listen: listen(), transports: { [scheme]: of('left') } }), 'listening')
    await nodeOf(t, 'right', { connect: uri, transports: { [scheme]: of('right') } }).ready()
    t.deepEqual(asked, [[new URL(uri).host, `Basic ${btoa('ann:p@ss')}`]])
    if (scheme === 'ws') return
    const dial = of('right').connect(uri.replace('127.0.0.1', 'localhost'), AbortSignal.timeout(deadlineMs))
    t.match(String(await dial.catch(String)), /altnames/, 'the name in the certificate is still checked')
  })
}

test('names the proxy, without its password, when the proxy refuses', async (t) => {
  await useProxy(t, (_, socket) => socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n'))
  const error = await ws().connect('wss://127.0.0.1:1', AbortSignal.timeout(deadlineMs)).catch(String)
  t.match(String(error), /ERR_RESET.*\(the proxy 127\.0\.0\.1:\d+ answered with status 407\)/)
})

test('closes the connection to a silent proxy when the dial is aborted', async (t) => {
  const [dial, ended] = [new AbortController(), deferred<void>()]
  await useProxy(t, (_, socket) => {
    socket.on('end', () => socket.destroy()).on('close', ended.resolve).resume()
    dial.abort()
  })
  t.match(String(await ws().connect('wss://127.0.0.1:1', dial.signal).catch(String)), /ERR_RESET/)
  await inTime('the connection was closed', ended.promise)
})

test('uses a proxy only when it is switched on and NO_PROXY does not cover the address', (t) => {
  const isProxied = (uri: string, more = {}): boolean => {
    const restore = setGlobalProxyFromEnv({ HTTPS_PROXY: 'http://proxy.test:3128', ...more })
    try {
      return proxyFor(new URL(uri)) !== null
    } finally {
      restore()
    }
  }
  t.deepEqual([isProxied('wss://a.test'), isProxied('ws://a.test')], [true, false])
  t.equal(proxyFor(new URL('wss://a.test')), null)
  const cases: [string, string[], string[]][] = [
    ['wss://a.b.test', ['*', 'a.b.test', 'x, B.test', '.b.test', '*.b.test', 'a.b.test:443'], ['', 'est', 'a.b', 'a.b.test:80']],
    [
      'wss://10.0.0.7:8',
      ['10.0.0.7', '10.0.0.7:8', '10.0.0.0/8', '10.0.0.1-10.0.0.9'],
      ['10.0.0.70', '10.1.0.0/16', '10.0.0.0/99']
    ],
    ['wss://[::1]', ['::1', '[::1]', '[::1]:443'], ['::2']],
    [
      'wss://[fd00::7]',
      ['fd00::/8', '[fd00::]/64', 'FD00:0:0::7', 'fd00::1-fd00::9'],
      ['fe00::/8', 'fd00::/200', '0.0.0.0/0', '[fd00::7]:80']
    ],
    ['wss://[fd00::7:80]', [], ['[fd00::7]:80']]
  ]
  for (const [uri, direct, proxied] of cases) {
    t.deepEqual([...direct, ...proxied].filter((rule) => isProxied(uri, { NO_PROXY: rule })), proxied, uri)
  }
  t.throws(() => isProxied('wss://a.test', { HTTPS_PROXY: 'socks5://proxy.test' }), /ERR_OPTION: HTTPS_PROXY must be a URL/)
  t.end()
})

test('dials through the proxy when a client runs in Node', async (t) => {
  const hub = nodeOf(t, 'hub', { listen: 'ws://127.0.0.1:0' })
  await hub.ready()
  const asked: unknown[] = []
  await useProxy(t, (request, socket) => {
    asked.push(`ws://${request.url}`)
    forward(request, socket)
  })
  const client = createClient({ connect: hub.info() ?? '' })
  await client.ready()
  await client.close()
  t.deepEqual(asked, [hub.info()])
})
