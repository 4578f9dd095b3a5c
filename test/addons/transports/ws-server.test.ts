/**
 * Tests which WebSockets a listener admits: by origin, by `admit` and by address.
 */
import { createServer, get, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { once } from 'node:events'
import { setTimeout as ms } from 'node:timers/promises'
import test from 'tape'
import { WebSocket, WebSocketServer } from 'ws'
import { ws, type Connection, type GossipNode, type WebSocketOptions } from '../../../addons/entries/node.js'
import { unreached } from '../../../lib/transport/connection.js'
import { opened } from '../../../addons/transports/websocket.js'
import { deadlineMs } from '../../support/deadline.js'
import { next, nodeOf } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'

/** Connects as a page of this origin. Returns `let in`, or the close code and reason. */
async function pageFrom(uri: string, origin: string, host = ''): Promise<string> {
  const socket = new WebSocket(uri, { origin, ...(host === '' ? {} : { headers: { host } }) })
  const said = Promise.race([
    once(socket, 'message').then(() => 'let in'),
    once(socket, 'close').then(([code, reason]) => `${code} ${String(reason)}`)
  ])
  const how = await said
  socket.terminate()
  return how
}

test('accepts pages from the same address or a listed origin, and refuses all others', async (t) => {
  const node = nodeOf(t, 'node', {
    listen: 'ws://127.0.0.1:0',
    authorize: () => true,
    transports: { ws: ws({ origins: ['https://example.org'] }) }
  })
  const [uri] = await next(node, 'listening')
  t.equal(await pageFrom(uri, 'http://127.0.0.1:5173'), 'let in')
  t.equal(await pageFrom(uri, 'http://localhost:5173'), 'let in', 'from this machine by its other name')
  t.equal(await pageFrom(uri, 'https://example.org'), 'let in')
  const refused = next(node, 'refused')
  t.equal(
    await pageFrom(uri, 'https://example.com'),
    '4403 pages of https://example.com may not connect: add the site to origins'
  )
  const [why, , error] = await refused
  t.equal(why, 'right')
  t.match(String(error), /https:\/\/example\.com/)
  t.match(await pageFrom(uri, 'http://rebound.test', 'rebound.test'), /^4403/, 'DNS rebinding')
  t.match(await pageFrom(uri, 'http://127.rebound.test'), /^4403/, 'a name that looks like an address')
  t.match(await pageFrom(uri, 'null'), /^4403/)
})

test('sends a refused page the reason immediately', async (t) => {
  const node = nodeOf(t, 'node', { listen: 'ws://127.0.0.1:0', transports: { ws: ws({ admit: () => false }) } })
  const [uri] = await next(node, 'listening')
  const connect = (to: string, signal: AbortSignal): Promise<Connection> => opened(new WebSocket(to), signal, unreached)
  const page = nodeOf(t, 'page', { connect: uri, transports: { ws: { ...ws(), connect } } })
  const [, { error }] = await next(page, 'backoff')
  t.match(error?.message ?? '', /^ERR_RIGHT: this page may not connect[.;] \w/)
})

test('tells the exception of admit only to the operator, also after an ordinary refusal of that address', async (t) => {
  const failure = new Error('the database has refused the user "shop"')
  const admit = async ({ headers }: IncomingMessage): Promise<false> =>
    headers.origin === 'http://localhost' && Promise.reject(failure)
  const [warnings, causes] = [t.capture(process, 'emitWarning'), [] as unknown[]]
  for (const isHeard of [true, false]) {
    const node = nodeOf(t, 'node', { listen: 'ws://127.0.0.1:0', transports: { ws: ws({ admit }) } })
    if (isHeard) node.on('refused', (_why, _address, error) => causes.push(error?.cause))
    const [uri] = await next(node, 'listening')
    for (const origin of ['http://127.0.0.1', 'http://localhost'])
      t.equal(await pageFrom(uri, origin), '4403 this page may not connect')
  }
  t.deepEqual(causes, [undefined, failure])
  t.deepEqual(warnings().map(({ args: [text] }) => String(text).includes('"shop"')), [false, true])
})

test('checks the origin of a page before admit, and takes its own site if none is listed', async (t) => {
  const visitsAt = async (options: WebSocketOptions): Promise<boolean[]> => {
    const [uri] = await next(nodeOf(t, 'site', { listen: 'ws://127.0.0.1:0', transports: { ws: ws(options) } }), 'listening')
    const origins = ['https://example.org', 'http://example.org', 'https://other.example']
    return Promise.all(origins.map(async (origin) => await pageFrom(uri, origin, 'example.org') === 'let in'))
  }
  const admit = (): string => 'ann'
  t.deepEqual(await visitsAt({}), [false, false, false])
  t.deepEqual(await visitsAt({ admit }), [true, false, false])
  t.deepEqual(await visitsAt({ admit, origins: 'https://other.example' }), [false, false, true])
  t.deepEqual(await visitsAt({ admit, origins: '*' }), [true, true, true])
})

test('grants rights by the user from admit, whatever the host name is', async (t) => {
  const admit = ({ headers }: IncomingMessage): string => {
    const user = /user=(\w+)/.exec(headers.cookie ?? '')?.[1]
    if (user === undefined) throw new Error('log in first')
    return user
  }
  const site = nodeOf(t, 'site', {
    listen: 'ws://127.0.0.1:0',
    transports: { ws: ws({ admit }) },
    authorize: ({ id }) => ({ write: id === 'ann' })
  })
  const [uri] = await next(site, 'listening')
  const visit = (host: string, user: string): GossipNode => {
    const connect = (to: string, signal: AbortSignal): Promise<Connection> =>
      opened(new WebSocket(to, { headers: { cookie: `user=${user}` } }), signal, unreached)
    return nodeOf(t, host, { connect: uri, transports: { ws: { ...ws(), connect } } })
  }
  const [ann, bob] = [visit('page 1', 'ann'), visit('ann', 'bob')]
  await ann.ready()
  ann.store.counter('calls').increment(2)
  await ann.store.settled()
  const refused = new Promise((resolve) => bob.store.once('refused', ({ code }) => resolve(code)))
  bob.store.counter('calls').increment()
  t.equal(await refused, 'right')
  t.deepEqual(
    [site.store.counter('calls').value, site.store.peers().map(({ host, id }) => [host, id]).sort()],
    [2, [['ann', 'bob'], ['page 1', 'ann']]]
  )
})

test('waits for an asynchronous admit before it starts a session', async (t) => {
  const answers: Record<string, () => string | false> = {
    ann: () => 'ann',
    bob: () => false,
    eve: () => {
      throw new Error('log in first')
    }
  }
  const admit = async ({ headers }: IncomingMessage): Promise<string | false | undefined> => {
    await ms(20)
    return answers[headers.cookie ?? '']?.()
  }
  const site = nodeOf(t, 'site', { listen: 'ws://127.0.0.1:0', transports: { ws: ws({ admit }) } })
  const [uri] = await next(site, 'listening')
  const visit = async (cookie: string): Promise<string> => {
    const socket = new WebSocket(uri, { headers: { cookie } })
    t.teardown(() => {
      socket.terminate()
    })
    return Promise.race([
      once(socket, 'message').then(() => 'let in'),
      once(socket, 'close').then(([code, reason]) => `${code} ${reason}`)
    ])
  }
  t.deepEqual(await Promise.all(['ann', 'bob', 'eve'].map(visit)), [
    'let in',
    '4403 this page may not connect',
    '4403 this page may not connect'
  ])
})

test('closes promptly when a refused client has already sent data', async (t) => {
  const admit = async (): Promise<never> => {
    await ms(50)
    throw new Error('nobody knows you')
  }
  const site = nodeOf(t, 'site', { listen: 'ws://127.0.0.1:0', transports: { ws: ws({ admit }) } })
  const [uri] = await next(site, 'listening')
  const guest = new WebSocket(uri)
  t.teardown(() => guest.terminate())
  guest.on('open', () => guest.send('a hello, for example'))
  t.deepEqual(
    await Promise.race([
      once(guest, 'close').then(([code, reason]) => [code, String(reason)]),
      ms(deadlineMs, 'never', { ref: false })
    ]),
    [4403, 'this page may not connect']
  )
})

test('limits each client of a local proxy by its own address', async (t) => {
  const node = nodeOf(t, 'node', { listen: 'ws://127.0.0.1:0', authorize: () => true, limits: { inboundAddressMax: 1 } })
  const [uri] = await next(node, 'listening')
  const join = async (client: string): Promise<unknown> => {
    const socket = new WebSocket(uri, { headers: { 'x-forwarded-for': client } })
    t.teardown(() => {
      socket.terminate()
    })
    const refused = new Promise((resolve) => node.once('refused', (...args) => resolve(args.slice(0, 2))))
    return Promise.race([refused, once(socket, 'message').then(() => 'let in')])
  }
  t.equal(await join('198.51.100.1'), 'let in')
  // Entries from the client come before the proxy's entry.
  t.equal(await join('198.51.100.1, 2001:db8::1'), 'let in')
  t.deepEqual(await join('198.51.100.9, 198.51.100.1'), ['inboundAddressMax', '198.51.100.1'])
  t.equal(await join('no address'), 'let in', 'as from the proxy itself')
  t.deepEqual(await join(''), ['inboundAddressMax', '127.0.0.1'])
})

test("accepts WebSockets at one path of the user's server, which still serves other requests", async (t) => {
  const server = createServer((_, response) => response.end('mine')).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const uri = `ws://127.0.0.1:${(server.address() as AddressInfo).port}/gossip`
  const node = nodeOf(t, 'node', { listen: uri, transports: { ws: ws({ server }) } })
  await next(node, 'listening')
  const other = nodeOf(t, 'other', { connect: uri })
  await other.ready()
  t.deepEqual(node.peers().map(({ host }) => host), ['other'])
  t.equal(await (await fetch(uri.replace('ws:', 'http:'))).text(), 'mine')
  await Promise.all([other.close(), node.close()])
  t.equal(server.listenerCount('upgrade'), 0)
})

test('refuses an invalid WebSocket address, and wss:// without a certificate', async (t) => {
  t.throws(() => nodeOf(t, 'a', { connect: 'ws://' }), /ERR_OPTION.*wss:\/\/example\.org\/gossip/)
  t.match(
    String(await ws().listen('wss://127.0.0.1:0', () => {}).catch((error: unknown) => error)),
    /ERR_OPTION.*without a certificate/
  )
  const web = createServer().listen(0, '127.0.0.1')
  t.teardown(() => web.close())
  await once(web, 'listening')
  const error: unknown = await ws().connect(`ws://127.0.0.1:${(web.address() as AddressInfo).port}`, AbortSignal.timeout(1_000))
    .catch((error: unknown) => error)
  t.equal(codeOf(error), 'ERR_RESET')
})

test('answers a plain request with 426, and shortens a reason that is too long for a close frame', async (t) => {
  const listener = await ws().listen('ws://127.0.0.1:0', () => {})
  t.teardown(() => listener.close())
  const [response] = await once(get(listener.uri.replace('ws:', 'http:'), { agent: false }), 'response') as [IncomingMessage]
  t.deepEqual([response.resume().statusCode, response.headers.upgrade], [426, 'websocket'])
  const reasonFor = (origin: string): string => `pages of ${origin} may not connect: add the site to origins`
  const longest = 'https://'.padEnd(123 - reasonFor('').length, 'x')
  t.equal(await pageFrom(listener.uri, longest), `4403 ${reasonFor(longest)}`)
  t.equal(await pageFrom(listener.uri, `${longest}x`), '4403 this page may not connect')
})

test('leaves a WebSocket to the app when an earlier listener has taken it', async (t) => {
  const chat = new WebSocketServer({ noServer: true })
  const server = createServer().on('upgrade', (request, socket, head) => {
    if (request.url === '/chat') chat.handleUpgrade(request, socket, head, (one) => one.close(4_000, 'the chat'))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const uri = `ws://127.0.0.1:${(server.address() as AddressInfo).port}`
  await next(nodeOf(t, 'node', { listen: uri, transports: { ws: ws({ server }) } }), 'listening')
  t.equal(await pageFrom(`${uri}/chat`, 'http://localhost'), '4000 the chat')
  t.equal(await pageFrom(`${uri}/other`, 'http://localhost'), 'let in')
})
