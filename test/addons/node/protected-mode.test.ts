/**
 * Tests where a node may listen without a guard. The transports here open no socket.
 */
import { createServer, type Server } from 'node:http'
import test from 'tape'
import { createBus, createNode, tcp, ws, type NodeOptions, type Transport } from '../../../addons/entries/node.js'
import { signed } from '../../../addons/entries/signed.js'
import { ann } from '../signed/hosts.js'
import { nodeOf } from '../../support/nodes.js'

const key = 'sixteen bytes or more'

function unbound(transport: Transport): Transport {
  return { ...transport, listen: async (uri) => ({ uri, close() {} }) }
}

/** Returns the error with which a node refuses to listen at an address; empty if it listens. */
function refusalAt(listen: string, options: Partial<NodeOptions> = {}): string {
  const given = Object.entries({ tcp: tcp(), ws: ws(), ...options.transports } as Record<string, Transport>)
  const transports = Object.fromEntries(given.map(([scheme, one]) => [scheme, unbound(one)]))
  try {
    void createNode({ host: options.signed?.host ?? 'hub', listen, ...options, transports }).close()
    return ''
  } catch (error) {
    return String(error)
  }
}

/** A server that says that it listens at this address. */
function serverAt(address: string, server = createServer()): Server {
  return Object.assign(server, { address: () => ({ address, family: 'IPv4', port: 8080 }) })
}

test('listens at the loopback without a guard', (t) => {
  for (const uri of ['tcp://127.0.0.1:0', 'tcp://localhost', '127.0.0.2:0', 'tcp://[::1]', 'ws://localhost:0/gossip'])
    t.equal(refusalAt(uri), '', uri)
  t.equal(refusalAt('ws://example.org/gossip', { transports: { ws: ws({ server: serverAt('127.0.0.1') }) } }), '')
  t.end()
})

test('listens beyond the loopback only with one of the guards that its error names', async (t) => {
  const guards = [{ key }, { authorize: () => true }, { net: 'lunch', signed: await signed({ keys: ann.keys, follow: [] }) }]
  for (const uri of ['tcp://0.0.0.0', 'tcp://[::]', 'tcp://10.0.0.7', 'tcp://127.example.org', 'ws://0.0.0.0:8080'])
    t.match(refusalAt(uri), /ERR_OPTION.*key, authorize, signed, ws\(\{ admit \}\).*authorize: \(\) => true/, uri)
  for (const guard of guards) t.equal(refusalAt('tcp://0.0.0.0', guard), '', Object.keys(guard).join())
  const transports = { ws: ws({ admit: () => false }) }
  t.equal(refusalAt('ws://0.0.0.0', { transports }), '')
  t.match(refusalAt('tcp://0.0.0.0', { transports }), /ERR_OPTION/, 'admit guards only its own transport')
  t.throws(() => nodeOf(t, 'late', { transports: { tcp: unbound(tcp()) } }).listen('tcp://0.0.0.0'), /ERR_OPTION/)
})

test('needs a guard at the loopback when origins names a public site', (t) => {
  const withOrigins = (origins: string): Partial<NodeOptions> => ({ transports: { ws: ws({ origins }) } })
  t.match(refusalAt('ws://127.0.0.1:0', withOrigins('https://example.org')), /ERR_OPTION.*example\.org/)
  t.equal(refusalAt('ws://127.0.0.1:0', { ...withOrigins('https://example.org'), key }), '')
  t.equal(refusalAt('ws://127.0.0.1:0', withOrigins('http://localhost:5173')), '')
  t.end()
})

test('needs no guard at the loopback when origins names a browser extension or a desktop app', (t) => {
  for (const origins of ['chrome-extension://abcdef', 'app://.'])
    t.equal(refusalAt('ws://127.0.0.1:0', { transports: { ws: ws({ origins }) } }), '', origins)
  t.end()
})

test("goes by the address of the user's server, and closes one that begins to listen for everybody", (t) => {
  const listen = 'ws://127.0.0.1/gossip'
  t.match(refusalAt(listen, { transports: { ws: ws({ server: serverAt('0.0.0.0') }) } }), /ERR_OPTION.*0\.0\.0\.0:8080/)
  const mutual = Object.assign(serverAt('0.0.0.0'), { requestCert: true, rejectUnauthorized: true })
  t.equal(refusalAt(listen, { transports: { ws: ws({ server: mutual }) } }), '', 'client certificates are a guard')
  let isClosed = false
  const late = Object.assign(createServer(), { close: () => isClosed = true })
  nodeOf(t, 'hub', { listen, transports: { ws: ws({ server: late }) } })
  t.throws(() => serverAt('::', late).emit('listening'), /ERR_OPTION/)
  t.ok(isClosed)
  t.end()
})

test('listens only at a local TCP address when its key is undefined, whatever other guard it has', async (t) => {
  const options = { key: undefined, authorize: () => true }
  t.equal(refusalAt('tcp://127.0.0.1:0', options), '')
  for (const uri of ['tcp://0.0.0.0', 'ws://127.0.0.1:0']) t.match(refusalAt(uri, options), /ERR_OPTION: key is undefined/, uri)
  const bus = createBus({ key: undefined, transport: unbound(tcp()) })
  t.throws(() => bus.listen(4000, '0.0.0.0'), /ERR_OPTION: key is undefined/)
  await bus.end()
})

test('listens only on the loopback when a bus gets no address', async (t) => {
  const asked: string[] = []
  const transport = { ...tcp(), listen: async (uri: string) => (asked.push(uri), { uri, close() {} }) }
  const bus = createBus({ transport })
  await new Promise((resolve) => bus.listen(4000).listen(4001, resolve))
  t.deepEqual(asked, ['tcp://localhost:4000', 'tcp://localhost:4001'])
  await bus.end()
})

test('throws when admit is given for another scheme than the one at which the node listens', async (t) => {
  const [listen, login] = ['ws://127.0.0.1:0', ws({ admit: () => false })]
  for (const scheme of ['wss', 'websocket'])
    t.throws(() => nodeOf(t, 'hub', { listen, transports: { [scheme]: login } }), /ERR_OPTION.*\{ ws: ws\(\{ admit \}\) \}/)
  for (const own of [login, ws()]) t.equal(refusalAt(listen, { transports: { wss: login, ws: own } }), '')
})
