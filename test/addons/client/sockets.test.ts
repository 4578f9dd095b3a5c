/**
 * Tests clients against nodes over real WebSockets: addresses, origins, tokens and keys.
 */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect, createServer as createTcpServer, type AddressInfo, type Socket as TcpSocket } from 'node:net'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { runInNewContext } from 'node:vm'
import { build } from 'esbuild'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { createClient as createInNode } from '../../../addons/node/ws-client.js'
import { createClient, type Client } from '../../../addons/entries/client.js'
import { ws, type GossipNode, type NodeOptions, type WebSocketOptions } from '../../../addons/entries/node.js'
import { Chance } from '../../../addons/sim/chance.js'
import { deadlineMs } from '../../support/deadline.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { realTime } from '../../../lib/base/time.js'
import { nodeOf, until } from '../../support/nodes.js'

const key = 'a key that nobody can guess'

async function serverOf(t: Test, options: Partial<NodeOptions> = {}, transport: WebSocketOptions = {}): Promise<GossipNode> {
  const journal = new Shelf(new Chance(1), { syncMs: 1 }).open(realTime)
  const node = nodeOf(t, 'a', { listen: 'ws://127.0.0.1:0/gossip', journal, transports: { ws: ws(transport) }, ...options })
  await node.on('refused', () => {}).ready()
  return node
}

function clientOf(t: Test, connect: string | null, origin?: string): Client {
  class Socket extends WebSocket {
    constructor(url: string, protocol: string) {
      super(url, protocol, origin === undefined ? {} : { origin })
    }
  }
  const client = createClient({ connect: connect ?? '', WebSocket: Socket })
  t.teardown(() => client.close())
  return client
}

/** Resolves with the error of the client's first dial, or with "ready". */
function outcomeOf(client: Client): Promise<string> {
  return new Promise((resolve) => {
    client.once('backoff', (_, { error }) => resolve(String(error?.message)))
    client.ready().then(() => resolve('ready'), () => {})
  })
}

test('shares counters, registers, lists and presence between two clients and a host at one address', async (t) => {
  const server = await serverOf(t)
  const peer = nodeOf(t, 'b', { connect: server.info() ?? '' })
  const [one, two] = [clientOf(t, server.info()), clientOf(t, server.info())]
  const handles = [two.counter('votes'), two.register('title'), two.list('chat/'), two.list('room/')]
  for (const handle of handles) handle.subscribe(() => {})
  one.counter('votes').increment(2)
  one.register('title').write({ text: 'ü'.repeat(5_000) })
  one.register('chat/1').write('hi')
  one.here('room/', 'ann')
  await one.settled()
  await two.ready()
  await until(
    'all has arrived',
    () => two.list('room/').value.length + two.list('chat/').value.length === 2 && peer.store.counter('votes').value === 2
  )
  t.deepEqual(handles.slice(0, 3).map(({ value }) => value), [2, { text: 'ü'.repeat(5_000) }, [['chat/1', 'hi']]])
  t.deepEqual(
    [server.store.peers().map(({ host }) => host), peer.store.statistics().authors],
    [['b'], 2],
    'clients are no peers or authors'
  )
  await one.close()
  await until('ann has left', () => two.list('room/').value.length === 0)
})

test("serves clients on the user's HTTP server, and gives authorize the user of a token", async (t) => {
  const http = createServer()
  await new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve))
  t.teardown(() => void http.close())
  const connect = `ws://127.0.0.1:${(http.address() as AddressInfo).port}/gossip`
  const server = await serverOf(
    t,
    { listen: connect, authorize: ({ id }) => ({ write: ({ name }) => name === id }) },
    { server: http, admit: ({ url = '' }) => url.endsWith('?token=secret') && 'ann' }
  )
  const refusal = await outcomeOf(clientOf(t, `${connect}?token=wrong`))
  t.ok(/^ERR_RIGHT: .*this page may not connect/.test(refusal) && !refusal.includes('wrong'), refusal)
  const client = clientOf(t, `${connect}?token=secret`)
  const refused: string[] = []
  client.on('refused', ({ name }, code) => refused.push(`${name} ${code}`))
  for (const name of ['bob', 'ann']) client.counter(name).increment()
  await client.settled()
  t.deepEqual([refused, server.store.names()], [['bob ERR_RIGHT'], [{ kind: 'counter', name: 'ann' }]])
})

test('refuses a client of a site that is not in origins', async (t) => {
  const server = await serverOf(t, { authorize: () => true }, { origins: 'https://good.test' })
  t.match(await outcomeOf(clientOf(t, server.info(), 'https://bad.test')), /^ERR_RIGHT: .*add the site to origins/)
  t.equal(await outcomeOf(clientOf(t, server.info(), 'https://good.test')), 'ready')
})

test('refuses clients when the node has a key, unless the option clients lets them in', async (t) => {
  t.match(await outcomeOf(clientOf(t, (await serverOf(t, { key })).info())), /^ERR_KEY/)
  t.match(await outcomeOf(clientOf(t, (await serverOf(t, {}, { clients: false })).info())), /^ERR_RIGHT: .*takes no clients/)
  const server = await serverOf(t, { key }, { clients: true })
  server.store.counter('_server/x').increment()
  const client = clientOf(t, server.info())
  client.counter('_server/x').subscribe(() => {})
  t.deepEqual([await outcomeOf(client), client.counter('_server/x').value], ['ready', 0])
  t.throws(() => ws({ clients: 'yes' as never }), /clients must be true or false/)
})

test('connects when the path has a slash too many, and names the status when the path is wrong', async (t) => {
  const address = (await serverOf(t)).info() ?? ''
  t.equal(await outcomeOf(clientOf(t, `${address}/?token=1`)), 'ready')
  t.equal(
    await outcomeOf(clientOf(t, (await serverOf(t, { listen: 'ws://127.0.0.1:0/gossip/' })).info()?.slice(0, -1) ?? '')),
    'ready'
  )
  t.match(await outcomeOf(clientOf(t, `${address}s`)), /^ERR_RESET: .*404/)
})

test('backs off at once when a failed dial emits no close, as under a Content Security Policy', async (t) => {
  class Socket extends EventTarget {
    close = (): unknown => this.dispatchEvent(new Event('error'))
    timer = setImmediate(this.close)
  }
  const client = createClient({ connect: 'ws://site.test', WebSocket: Socket as never })
  t.teardown(() => client.close())
  t.match(await outcomeOf(client), /^ERR_RESET/)
})

test('frees its socket soon after close when the server does not answer', async (t) => {
  const sockets: WebSocket[] = []
  class Socket extends WebSocket {
    constructor(url: string, protocol: string) {
      super(url, protocol)
      sockets.push(this)
    }
  }
  const client = createClient({ connect: (await serverOf(t)).info() ?? '', WebSocket: Socket })
  await client.ready()
  const [socket] = sockets as [WebSocket]
  socket.pause()
  let isTerminated = false
  socket.terminate = () => {
    isTerminated = true
    WebSocket.prototype.terminate.call(socket)
  }
  await client.close()
  await until('the socket was closed', () => socket.readyState === WebSocket.CLOSED)
  t.ok(isTerminated, 'it has not waited for the timeout of ws')
})

test('ends its connection after close in Node, by default, when the server has frozen', async (t) => {
  const { port } = new URL((await serverOf(t)).info() ?? '')
  const front = createTcpServer()
  await once(front.listen(0, '127.0.0.1'), 'listening')
  const client = createInNode({ connect: `ws://127.0.0.1:${(front.address() as AddressInfo).port}/gossip` })
  const ready = client.ready()
  const [near] = await once(front, 'connection') as [TcpSocket]
  const far = connect(Number(port), '127.0.0.1')
  t.teardown(() => void [front.close(), near.destroy(), far.destroy()])
  near.pipe(far).pipe(near)
  await ready
  near.unpipe().on('error', () => {}).resume()
  await client.close()
  await until('the client has hung up', () => near.destroyed)
  t.ok(near.destroyed)
})

test('connects in Node, and warns with a remedy, when a bundler has broken ws', async (t) => {
  const server = await serverOf(t)
  const contents = `import { createClient } from './addons/node/ws-client.js'
    const client = createClient({ connect: '${server.info()}' })
    client.counter('calls').increment()
    await client.settled()
    await client.close()`
  const stdin = { contents, resolveDir: fileURLToPath(new URL('../../..', import.meta.url)) }
  const { outputFiles: [bundle] } = await build({ stdin, bundle: true, platform: 'node', format: 'esm', write: false })
  const job = promisify(execFile)(process.execPath, ['--input-type=module'], { timeout: deadlineMs })
  job.child.stdin?.end(bundle?.text)
  t.match((await job).stderr, /PullGossipWarning.*--external:ws/)
  t.equal(server.store.counter('calls').value, 1)
})

test('works with only the globals of React Native, and where a look at storage throws', async (t) => {
  const server = await serverOf(t)
  const text = 'größe 🌍'.repeat(1_000)
  for (let i = 0; i < 8; i += 1) server.store.register(`r${i}`).write(text)
  const entryPoints = [fileURLToPath(new URL('../../../addons/entries/client.ts', import.meta.url))]
  const { outputFiles } = await build({ entryPoints, bundle: true, write: false, globalName: 'lib' })
  const globals = { WebSocket, URL, TextEncoder, TextDecoder, setTimeout, clearTimeout, queueMicrotask, performance }
  const native = `delete globalThis.FinalizationRegistry
    globalThis.URL = class { constructor(text) { Object.defineProperty(this, 'href', { value: text + '/' }) } }`
  const forbidding = `globalThis.location = { href: 'https://site.test/' }
    globalThis.navigator = { locks: { request: async (name, options, hold) => hold({}) } }
    Object.defineProperty(globalThis, 'indexedDB', { get() { throw new Error('SecurityError') } })`
  for (const [name, setUp, expected] of [['größe', native, []], ['höhe', forbidding, ['ERR_DISK']]] as const) {
    const keep = setUp === native ? '' : "keep: 'ann'"
    const script = `${setUp}\n${outputFiles[0]?.text}\nlib.createClient({ connect: '${server.info()}', ${keep} })`
    const client = runInNewContext(script, { ...globals }) as Client
    t.teardown(() => client.close())
    const errors: unknown[] = []
    client.on('error', (error) => errors.push((error as { code: string }).code))
    client.list('r').subscribe(() => {})
    client.counter(name).increment()
    await Promise.all([client.ready(), client.settled()])
    const equal = client.list('r').value.filter(([, value]) => value === text).length
    t.deepEqual([equal, server.store.counter(name).value, errors], [8, 1, expected])
  }
})

test('sends a User-Agent when a client in Node or a node dials', async (t) => {
  const agents = new Map<unknown, unknown>()
  const front = createServer().on('upgrade', ({ url, headers }, socket) => {
    agents.set(url, headers['user-agent'])
    socket.destroy()
  })
  t.teardown(() => front.close())
  await once(front.listen(0, '127.0.0.1'), 'listening')
  const origin = `ws://127.0.0.1:${(front.address() as AddressInfo).port}`
  const client = createInNode({ connect: `${origin}/client` }).on('backoff', () => {})
  t.teardown(() => client.close())
  client.counter('calls').subscribe(() => {})
  nodeOf(t, 'b', { connect: `${origin}/node` }).on('backoff', () => {})
  await until('both had dialled', () => agents.size === 2)
  t.deepEqual([...agents.values()], ['pull-gossip', 'pull-gossip'])
})
