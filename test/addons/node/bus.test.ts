/**
 * Tests the bus that listens and dials.
 */
import test from 'tape'
import {
  createBus,
  createNode,
  memory,
  tcp,
  tls,
  unix,
  ws,
  type GossipNode,
  type NodeBus,
  type Transport
} from '../../../addons/entries/node.js'
import { Authority, skip } from '../../support/certificates.js'
import { until } from '../../support/nodes.js'

const authority = new Authority()

test('calls each callback of listen for its own port, and not when the port is taken', async (t) => {
  const transport = memory()
  const [alpha, beta] = [createBus({ transport }), createBus({ transport })]
  t.teardown(() => Promise.all([alpha.end(), beta.end()]))
  const errors: unknown[] = []
  beta.stream.on('error', (error) => errors.push(error))
  const told: string[] = []
  alpha.listen(1, 'alpha', (uri) => told.push(`first ${uri}`))
  alpha.listen(2, 'alpha', (uri) => told.push(`second ${uri}`))
  await until('alpha listens', () => told.length === 2)
  beta.listen(1, 'alpha', (uri) => told.push(`taken ${uri}`))
  await until('the port is taken', () => errors.length === 1)
  beta.listen(3, 'alpha', (uri) => told.push(`third ${uri}`))
  await until('beta listens', () => told.length > 2)
  t.deepEqual(told, ['first own://alpha:1', 'second own://alpha:2', 'third own://alpha:3'])
})

const transports: Record<string, (host: string) => Transport> = { tcp: () => tcp(), tls: (host) => tls(authority.of(host)) }

for (const [name, transportOf] of Object.entries(transports)) {
  test(`accepts the built-in transport ${name}()`, { skip }, async (t) => {
    const [alpha, beta] = ['alpha', 'beta'].map((host) => createBus({ host, transport: transportOf(host) })) as [NodeBus, NodeBus]
    t.teardown(() => Promise.all([alpha.end(), beta.end()]))
    const uri = await new Promise<string>((resolve) => {
      alpha.listen(0, '127.0.0.1', resolve)
    })
    t.match(uri, new RegExp(`^${name}://127.0.0.1:`))
    const heard: unknown[] = []
    alpha.on('call', (...args) => heard.push(args))
    beta.connect(Number(uri.split(':').at(-1)), '127.0.0.1')
    beta.emit('call', 'ann')
    await until('alpha hears', () => heard.length > 0)
    t.deepEqual(heard, [['ann']])
  })
}

test('keeps a host that is dialled at two addresses until both peers are ended', async (t) => {
  const transport = memory()
  const [alpha, beta] = [createBus({ host: 'alpha', transport }), createBus({ host: 'beta', transport })]
  t.teardown(() => Promise.all([alpha.end(), beta.end()]))
  alpha.listen(1, 'alpha')
  alpha.listen(2, 'alpha')
  await until('alpha listens', () => alpha.uri !== null)
  const linked = (): boolean => beta.peers().some(({ connected, kept }) => connected && kept)
  const first = beta.connect(1, 'alpha')
  const second = beta.connect(2, 'alpha')
  await until('both lead to alpha', () => first.host === 'alpha' && second.host === 'alpha' && linked())
  first.end()
  await until('the link by the first is gone', () => !linked())
  await until('alpha is dialled by the second', linked)
  t.equal(second.host, 'alpha')
  second.end()
  await until('alpha is kept no longer', () => beta.peers().length === 0)
})

test('refuses a transport whose addresses have no port, and names the alternative', (t) => {
  for (const transport of [ws(), unix()]) {
    t.throws(() => createBus({ transport }), /Unix sockets, use createNode\(\{ … \}\)\.bus; no bus was made/)
  }
  t.end()
})

test('types the events of node.bus by the type argument of createNode', async (t) => {
  const transports = { memory: memory() }
  interface Order {
    id: number
  }
  const alpha = createNode<{ order: [order: Order] }>({ host: 'alpha', listen: 'memory://alpha', transports })
  const beta = createNode<{ order: [order: Order] }>({ host: 'beta', connect: 'memory://alpha', transports })
  t.teardown(() => Promise.all([alpha.close(), beta.close()]))
  const ids: number[] = []
  beta.bus.on('order', ({ id }) => ids.push(id))
  // @ts-expect-error A misspelt event is no event.
  beta.bus.on('oder', () => {})
  await beta.ready()
  const order: Order = { id: 7 }
  alpha.bus.emit('order', order)
  await until('beta hears', () => ids.length > 0)
  const any: GossipNode = alpha
  t.deepEqual([ids, any.host], [[7], 'alpha'])
})

test('delivers earlier events to the bus of a node only with replay', async (t) => {
  const transport = memory()
  const node = (host: string, options = {}): GossipNode => createNode({ host, transports: { own: transport }, ...options })
  const old = node('old', { listen: 'own://old:1' })
  old.bus.emit('say', 'first')
  old.bus.emit('say', 'second')
  // A host that starts in the same millisecond would treat these events as new.
  const began = Date.now()
  await until('a later millisecond comes', () => Date.now() > began)
  const [reader, other] = [node('reader', { connect: 'own://old:1', replay: true }), node('other', { connect: 'own://old:1' })]
  t.teardown(() => Promise.all([old, reader, other].map((one) => one.close())))
  const heard: string[] = []
  for (const one of [reader, other]) one.bus.on('say', (text) => heard.push(`${one.host} ${String(text)}`))
  await Promise.all([reader.ready(), other.ready()])
  old.bus.emit('say', 'third')
  await until('both hear the third', () => heard.length >= 4)
  t.deepEqual(heard.sort(), ['other third', 'reader first', 'reader second', 'reader third'])
  t.throws(() => node('wrong', { replay: 'yes' }), /replay must be true or false/)
})
