/**
 * Tests nodes behind a service name. The name leads to all of them, including the dialling node,
 * and its hosts change over time.
 */
import cluster from 'node:cluster'
import test, { type Test } from 'tape'
import { memory, tcp, ws, type GossipNode, type Lookup, type Transport } from '../../../addons/entries/node.js'
import { codeOf } from '../../support/stores.js'
import { listening, loopback, next, nodeOf, told, until } from '../../support/nodes.js'

/** Creates a network in memory in which `memory://service` resolves to the current `hosts`. */
function service(): Transport & { hosts: string[] } {
  const network = memory()
  const hosts: string[] = []
  return {
    ...network,
    hosts,
    places: (uri) => Promise.resolve(uri === 'memory://service' ? hosts.map((host) => `memory://${host}`) : [uri])
  }
}

function replica(t: Test, network: Transport & { hosts: string[] }, host: string): GossipNode {
  network.hosts.push(host)
  return nodeOf(t, host, {
    listen: `memory://${host}`,
    connect: 'memory://service',
    transports: { memory: network },
    limits: { backoffMsMin: 10, backoffMsMax: 100 }
  })
}

const hostsOf = (node: GossipNode): string =>
  node.peers().filter(({ connected }) => connected).map(({ host }) => host).sort().join()

test('connects and keeps all replicas behind a service name, whichever starts first', async (t) => {
  const network = service()
  const first = replica(t, network, 'a')
  const [whom, { error }] = await next(first, 'backoff')
  t.deepEqual([whom, codeOf(error)], ['memory://service', 'ERR_SELF'], 'the first reaches itself, and reports that')
  await first.ready()
  t.ok(first.store.coherent, 'and stops waiting after the name has led to itself four times')
  const others = ['b', 'c', 'd'].map((host) => replica(t, network, host))
  await until('each has a link to each', () => [first, ...others].every((node) => hostsOf(node).length === 5))
  t.deepEqual([first, ...others].map(hostsOf), ['b,c,d', 'a,c,d', 'a,b,d', 'a,b,c'])
  await until('and keeps it', () => [first, ...others].every((node) => node.peers().every(({ kept }) => kept)))
})

test('stops connecting to itself when a DNS name lists only its own address', async (t) => {
  const counts = { lookups: 0, connections: 0 }
  const lookup: Lookup = (_name, _options, cb) => {
    counts.lookups += 1
    cb(null, [{ address: '127.0.0.1', family: 4 }])
  }
  const real = tcp({ lookup })
  const connect: Transport['connect'] = (uri, signal) => {
    counts.connections += 1
    return real.connect(uri, signal)
  }
  const limits = { backoffMsMin: 1, backoffMsMax: 2 }
  const node = nodeOf(t, 'a', { listen: loopback, transports: { tcp: { ...real, connect } }, limits })
  const reports = told(node, 'backoff')
  await listening(node)
  node.connect((node.info() ?? '').replace('127.0.0.1', 'own.test'))
  await until('it has resolved the name often', () => counts.lookups > 20)
  t.deepEqual([counts.connections, reports.length], [8, 4])
})

test('takes an address for its own only if that has the port of a listener, and belongs to this machine', (t) => {
  for (const [scheme, transport] of Object.entries({ tcp: tcp(), ws: ws() })) {
    const leadsTo = (dialled: string, listener: string): unknown =>
      transport.leadsTo?.(`${scheme}://${dialled}`, `${scheme}://${listener}`)
    t.deepEqual(['127.0.0.1:7', 'localhost:7'].map((dialled) => leadsTo(dialled, '0.0.0.0:7')), [true, true])
    const balancers = ['127.0.0.1:8', '192.0.2.77:7', 'balancer.test:7']
    t.deepEqual(balancers.map((dialled) => leadsTo(dialled, '0.0.0.0:7')), [false, false, false])
    t.equal(leadsTo('127.0.0.1:7', '192.0.2.77:7'), false, 'a proxy on another interface')
  }
  t.end()
})

test('takes no address for its own in a worker of a cluster, because other workers may share the port', (t) => {
  t.teardown(() => void Object.assign(cluster, { isWorker: false }))
  Object.assign(cluster, { isWorker: true })
  t.equal(tcp().leadsTo?.('tcp://127.0.0.1:7', 'tcp://0.0.0.0:7'), false)
  t.end()
})

test('stops expecting a replica when the service name no longer leads to it', async (t) => {
  const network = service()
  const [a, b] = [replica(t, network, 'a'), replica(t, network, 'b')]
  await until('they are linked, and kept', () => [a, b].every((node) => node.peers()[0]?.kept === true))
  await b.close()
  await until('b is missed while the name leads to it', () => a.store.doubts().some(({ host }) => host === 'b'))
  network.hosts.pop()
  const c = replica(t, network, 'c')
  await until('c has taken its place', () => hostsOf(a) === 'c' && a.store.coherent)
  t.deepEqual([a.peers().map(({ host }) => host), hostsOf(c)], [['c'], 'a'])
})

test('forms one network behind a load balancer that first pairs the replicas up', async (t) => {
  const network = memory()
  const hosts = ['a', 'b', 'c', 'd']
  const nodes = hosts.map((host, i) => {
    // The first dials pair a with b, and c with d. Later dials go round robin.
    let turn = i % 2 === 0 ? i + 1 : i - 1
    const balanced: Transport = {
      ...network,
      places: (uri) => Promise.resolve([uri.replace('service', 'balancer')]),
      connect: (uri, signal) =>
        network.connect(uri === 'memory://balancer' ? `memory://${hosts[turn++ % hosts.length]}` : uri, signal)
    }
    return nodeOf(t, host, {
      listen: `memory://${host}`,
      connect: 'memory://service',
      transports: { memory: balanced },
      limits: { backoffMsMin: 10, backoffMsMax: 100 }
    })
  })
  for (const { store } of nodes) store.counter('starts').increment()
  await until('each knows of all', () => nodes.every(({ store }) => store.counter('starts').value === 4))
  t.ok(nodes.every(({ store }) => store.counter('starts').value === 4))
})

test('connects to the host at each TCP address that a name resolves to', {
  skip: process.platform === 'linux' ? false : 'only Linux has all of 127.0.0.0/8'
}, async (t) => {
  const first = nodeOf(t, 'a', { listen: 'tcp://127.0.0.2:0' })
  const [uri] = await next(first, 'listening')
  const port = uri.split(':').at(-1)
  const second = nodeOf(t, 'b', { listen: `tcp://127.0.0.3:${port}` })
  await next(second, 'listening')
  const lookup: Lookup = (_name, _options, cb) =>
    cb(null, ['127.0.0.2', '127.0.0.3', '127.0.0.4'].map((address) => ({ address, family: 4 })))
  const client = nodeOf(t, 'client', { transports: { tcp: tcp({ lookup }) }, connect: `tcp://service.test:${port}` })
  await until('both are linked', () => hostsOf(client) === 'a,b')
  client.disconnect(`service.test:${port}`)
  await until('and neither is, when the address is to be kept no longer', () => client.peers().length === 0)
  t.deepEqual(client.store.doubts(), [])
})
