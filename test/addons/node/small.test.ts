/**
 * Tests the small nodes of pages against full nodes, over connections in memory that can be frozen.
 */
import test, { type Test } from 'tape'
import { bounds } from '../../../lib/host/core/parts.js'
import { createFullNode, createNode, createStore, createTab } from '../../../addons/entries/browser.js'
import type { Dial } from '../../../addons/node/links/redial.js'
import { SmallNode, type SmallNodeEvents } from '../../../addons/node/browser/small-node.js'
import { createSmallStore } from '../../../addons/node/browser/create-small.js'
import type { Limits } from '../../../lib/base/limits.js'
import type { Connection } from '../../../lib/transport/connection.js'
import type { Transport } from '../../../lib/transport/transport.js'
import { closeAtEnd, frozen, listening, memberOf, next, until } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'

const quick = { backoffMsMin: 10, backoffMsMax: 20, closeMs: 200 }

type Small = { node: SmallNode; wake: () => void; told: string[] }

/** A small node that keeps whoever is at `memory://server`, and what it told. */
function smallOf(
  t: Test,
  network: Transport,
  limits: Partial<Limits> = quick,
  dial: Dial = (uri, signal) => network.connect(uri, signal)
): Small {
  let wake = (): void => {}
  const store = createSmallStore({ host: 'small', limits }, { bounds })
  const node = new SmallNode(store, String, dial, (call) => {
    wake = call
    return () => {
      wake = () => {}
    }
  })
  const told: string[] = []
  const note = <E extends keyof SmallNodeEvents>(event: E): unknown =>
    node.on(event, (...args) => told.push([event, args[0]].join(' ')))
  for (const event of ['connect', 'disconnect', 'backoff'] as const) note(event)
  t.teardown(() => closeAtEnd(node))
  node.connect('memory://server')
  return { node, wake: () => wake(), told }
}

test('replicates with a full node, and redials until the server is back', async (t) => {
  const network = frozen()
  const { node, told } = smallOf(t, network)
  const calls = node.store.counter('calls')
  calls.increment(1)
  t.notOk(node.store.coherent, 'it waits for whoever is at the address')
  await until('it dialled in vain', () => told.length > 3)
  t.deepEqual([...new Set(told.splice(0))], ['backoff memory://server'])

  const first = memberOf(t, network, 'server')
  await listening(first)
  await node.ready()
  t.deepEqual([told.at(-1), calls.value, first.store.counter('calls').value], ['connect server', 1, 1])
  await first.close()
  await until('it noticed', () => told.includes('disconnect server'))
  calls.increment(2)
  t.deepEqual(
    node.store.doubts().map(({ host, why }) => [host, why]),
    [['server', 'disconnected']],
    'the host that was met is missed, and not the address'
  )

  const second = memberOf(t, network, 'server')
  second.store.counter('calls').increment(4)
  await node.ready()
  await until('both had all', () => second.store.counter('calls').value === 7 && calls.value === 7)
  t.ok(node.store.coherent)
  calls.increment(8)
  await node.close()
  t.equal(second.store.counter('calls').value, 15, 'what was written just before the close arrives')
  t.throws(() => node.connect('memory://other'), /ERR_CLOSED/)
  t.equal(await node.ready().catch((error: unknown) => (error as { code: string }).code), 'ERR_CLOSED')
})

test('waits for the server until timeoutMs', async (t) => {
  const network = frozen()
  const { node } = smallOf(t, network)
  const failure = (ready: Promise<void>): Promise<string> => ready.then(() => 'ready', (error: Error) => error.message)
  t.match(
    await failure(node.ready({ timeoutMs: 20 })),
    /^ERR_TIMEOUT: .* within 20 ms.*no node listens at memory:/
  )
  t.match(await failure(node.ready({ timeoutMs: '20' } as never)), /^ERR_OPTION: timeoutMs must be /)
  const [first, second] = [failure(node.ready({ timeoutMs: 10_000 })), failure(node.ready())]
  memberOf(t, network, 'server')
  t.deepEqual([await first, await second, await failure(node.ready({ timeoutMs: 1 }))], ['ready', 'ready', 'ready'])
  await node.close()
  t.match(await failure(node.ready({ timeoutMs: 20 })), /^ERR_CLOSED/)
})

test('dials immediately when the network is back, and replaces a dead link', slow, async (t) => {
  const network = frozen()
  const long = { pingMs: 20, timeoutMs: 60_000, probeMs: 100, backoffMsMin: 100_000, backoffMsMax: 100_000 }
  const { node, wake, told } = smallOf(t, network, long)
  await until('it waits', () => told.length > 0)
  const server = memberOf(t, network, 'server', { limits: long })
  await listening(server)
  wake()
  await node.ready()
  t.deepEqual(told.splice(0), ['backoff memory://server', 'connect server'], 'without the wait')

  network.freeze(true)
  node.store.counter('calls').increment(1)
  await until('a dial failed', () => told.length > 0)
  t.deepEqual(node.store.doubts().map(({ why }) => why), ['silent'], 'the link is kept, since nobody else answers')
  network.thaw()
  wake()
  await until('the server has the count', () => server.store.counter('calls').value === 1)
  await node.ready()
  t.deepEqual(told, ['backoff memory://server', 'disconnect server', 'connect server'])
})

test("dials with the user's transports from a full node in a page, and names the supported addresses", async (t) => {
  const network = frozen()
  const server = memberOf(t, network, 'server')
  await listening(server)
  const node = createFullNode({ connect: 'memory://server', transports: { memory: network, ws: network } })
  t.teardown(() => closeAtEnd(node))
  await node.ready()
  t.deepEqual(node.peers().map(({ host, uri }) => [host, uri]), [['server', 'memory://server']])
  t.throws(
    () => node.connect('tcp://127.0.0.1:4000'),
    /ERR_OPTION: an address must begin with one of ws:\/\/, wss:\/\/, memory:\/\/, not "tcp:/
  )
  t.throws(() => node.connect('localhost:4000'), /ERR_OPTION: connect takes an address like "wss:/)
  t.doesNotThrow(() => node.connect('WS://nobody'), 'also in capitals')
})

test('resets the backoff of both kinds of nodes when the network may be back', async (t) => {
  const document = new EventTarget()
  t.teardown(() => {
    Reflect.deleteProperty(globalThis, 'document')
  })
  Object.assign(globalThis, { document })
  const full = createFullNode({ connect: 'memory://server', transports: { memory: frozen() }, limits: quick })
  t.teardown(() => closeAtEnd(full))
  const { node: small, wake } = smallOf(t, frozen())
  const failures: Record<'small' | 'full', number[]> = { small: [], full: [] }
  small.on('backoff', (_, wait) => failures.small.push(wait.failures))
  full.on('backoff', (_, wait) => failures.full.push(wait.failures))
  await until('both had dialled in vain', () => Object.values(failures).every(({ length }) => length > 3))
  wake()
  document.dispatchEvent(new Event('visibilitychange'))
  for (const one of Object.values(failures)) one.length = 0
  await until('both had dialled again', () => Object.values(failures).every(({ length }) => length > 0))
  t.deepEqual([failures.small[0], failures.full[0]], [1, 1])
})

test('replaces only a dead link of both kinds of nodes when the page is shown again', slow, async (t) => {
  const document = new EventTarget()
  t.teardown(() => {
    Reflect.deleteProperty(globalThis, 'document')
  })
  Object.assign(globalThis, { document })
  // No regular ping or timeout comes during the test.
  const limits = { ...quick, pingMs: 600_000, timeoutMs: 3_600_000 }
  const pairs = await Promise.all([true, false].map(async (isDead) => {
    const network = frozen()
    const server = memberOf(t, network, 'server', { limits })
    await listening(server)
    const dials: string[] = []
    const connect: Transport['connect'] = (uri, signal) => {
      dials.push(uri)
      return network.connect(uri, signal)
    }
    const memory = { ...network, connect }
    const full = createFullNode({ connect: 'memory://server', transports: { memory }, limits })
    t.teardown(() => closeAtEnd(full))
    const { node: small, wake } = smallOf(t, memory, limits)
    await Promise.all([small.ready(), full.ready()])
    if (isDead) network.freeze()
    server.store.counter('news').increment()
    return { stores: [small.store, full.store], wake, dials }
  }))
  for (const { wake } of pairs.reverse()) wake()
  document.dispatchEvent(new Event('visibilitychange'))
  await until('all had the news', () => pairs.every(({ stores }) => stores.every((store) => store.counter('news').value === 1)))
  t.deepEqual(pairs.map(({ dials }) => dials.length), [2, 4])
})

test('stops dialling and expecting a host after disconnect', async (t) => {
  const network = frozen()
  const server = memberOf(t, network, 'server')
  await listening(server)
  const { node, told } = smallOf(t, network)
  await node.ready()
  const parted = next(server, 'disconnect')
  node.disconnect('memory://server')
  t.deepEqual((await parted)[0], 'small')
  t.deepEqual([node.store.peers(), node.store.coherent], [[], true])
  await new Promise((resolve) => setTimeout(resolve, 100))
  t.deepEqual(told, ['connect server', 'disconnect server'])
})

test('rejects its close when it has given up on the only host for a write, but not for a later write', async (t) => {
  for (const isLater of [false, true]) {
    const network = frozen()
    const server = memberOf(t, network, 'server')
    await listening(server)
    const { node, told } = smallOf(t, network)
    await node.ready()
    await server.close()
    await until('it noticed', () => told.includes('disconnect server'))
    if (isLater) node.disconnect('memory://server')
    node.store.counter('calls').increment()
    if (!isLater) node.disconnect('memory://server')
    t.match(await node.close().then(() => 'resolves', String), isLater ? /resolves/ : /ERR_UNSENT/)
  }
})

test('dials again when a failed dial emits no close, as under a Content Security Policy', async (t) => {
  const before = Object.getOwnPropertyDescriptor(globalThis, 'WebSocket')
  t.teardown(() => {
    if (before === undefined) Reflect.deleteProperty(globalThis, 'WebSocket')
    else Object.defineProperty(globalThis, 'WebSocket', before)
  })
  class Socket extends EventTarget {
    close = (): unknown => this.dispatchEvent(new Event('error'))
    timer = setImmediate(this.close)
  }
  Object.defineProperty(globalThis, 'WebSocket', { configurable: true, value: Socket })
  const node = createNode({ connect: 'ws://site.test' })
  const codes: unknown[] = []
  node.on('backoff', (_, { error }) => codes.push((error as { code?: string }).code))
  await until('it had dialled twice', () => codes.length > 1)
  await node.close()
  t.deepEqual(codes.slice(0, 2), ['ERR_RESET', 'ERR_RESET'])
})

test('retries a dial that is not answered', async (t) => {
  let dials = 0
  let toldBeforeThird: string[] = []
  const { told } = smallOf(t, frozen(), { ...quick, dialMs: 20 }, (_, signal) => new Promise((_, reject) => {
    dials += 1
    if (dials === 3) toldBeforeThird = [...told]
    signal.addEventListener('abort', () => reject(signal.reason as Error))
  }))
  await until('it dialled thrice', () => dials >= 3)
  t.deepEqual(toldBeforeThird, ['backoff memory://server', 'backoff memory://server'])
})

test('closes a connection for which there is no room, and reconnects later', async (t) => {
  const network = frozen()
  const server = memberOf(t, network, 'server')
  await listening(server)
  const open = new Set<Connection>()
  const { node, told } = smallOf(t, network, { ...quick, peersMax: 1 }, async (uri, signal) => {
    const connection = await network.connect(uri, signal)
    open.add(connection)
    const destroy = connection.destroy.bind(connection)
    return Object.assign(connection, {
      destroy: (error?: Error) => {
        open.delete(connection)
        destroy(error)
      }
    })
  })
  const other = node.store.createStream()
  await until('it dialled several times', () => told.length > 3)
  t.ok(open.size <= 1, `${open.size} connections are open`)
  other.source(true, () => {})
  await node.ready()
  t.equal(told.at(-1), 'connect server')
})

test('stops dialling when the store is closed', async (t) => {
  const { node, told } = smallOf(t, frozen())
  await until('it dialled in vain', () => told.length > 0)
  await node.store.close()
  told.length = 0
  await new Promise((resolve) => setTimeout(resolve, 100))
  t.deepEqual(told, [])
})

test('refuses a misspelt option, and lists the valid ones', (t) => {
  const options =
    'host, signed, group, expect, net, generation, key, authorize, pingMs, numbers, kinds, journal, restored, audit, roomDigest, ' +
    'newestFirst, stamps, debug, now, random, limits, time, expireDefault, parts'
  const [wrong, port] = [{ hots: 'page' } as never, (): never => {
    throw new Error('no worker is asked')
  }]
  t.throws(() => createStore(wrong), new RegExp(`createStore has no option "hots".* it has ${options};`))
  t.throws(() => createNode(wrong), new RegExp(`createNode has no option "hots".* it has ${options}, connect;`))
  t.throws(() => createTab(port, wrong), new RegExp(`createStore has no option "hots".* it has ${options};`))
  t.end()
})

test('refuses an invalid journal like any other invalid option', (t) => {
  for (const journal of ['./data', null, 1, {}])
    t.throws(() => createNode({ journal: journal as never }), /ERR_OPTION/, JSON.stringify(journal))
  t.end()
})

test('creates the nodes of pages during server-side rendering, even without WebSocket', async (t) => {
  const before = Object.getOwnPropertyDescriptor(globalThis, 'WebSocket')
  t.teardown(() =>
    before === undefined
      ? Reflect.deleteProperty(globalThis, 'WebSocket')
      : Object.defineProperty(globalThis, 'WebSocket', before)
  )
  Reflect.deleteProperty(globalThis, 'WebSocket')
  const connect = 'wss://example.org/gossip'
  const [small, full] = [createNode({ connect }), createFullNode({ connect })]
  t.deepEqual([small, full].map(({ store }) => store.counter('calls').increment(1).value), [1, 1])
  t.match(await small.close().then(String, String), /ERR_UNSENT/)
  t.match(await full.close().then(String, String), /ERR_UNSENT/)
})
