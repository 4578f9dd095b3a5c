/**
 * Tests hosts that cannot talk to each other. Both ends report the same code, and the listening end
 * reports it only once.
 */
import { connect } from 'node:net'
import test from 'tape'
import { createBus, type GossipNode, type NodeOptions } from '../../../addons/entries/node.js'
import { RepeatFilter } from '../../../addons/node/links/link-refusals.js'
import { slow } from '../../support/slow.js'
import { codeOf } from '../../support/stores.js'
import { listening, loopback, next, nodeOf, until } from '../../support/nodes.js'

const key = '0123456789abcdef'

const cases: {
  what: string
  why: string
  hub: Partial<NodeOptions>
  other: Partial<NodeOptions> & { host?: string }
  code?: string
}[] = [
  { what: 'another net', why: 'net', hub: { net: 'one' }, other: { net: 'two' } },
  { what: 'another key', why: 'key', hub: { key }, other: { key: `${key}!` } },
  { what: 'no key where one is wanted', why: 'key', hub: { key }, other: {} },
  { what: 'a key where none is wanted', why: 'key', hub: {}, other: { key } },
  { what: 'the name of the host that it dials', why: 'self', hub: {}, other: { host: 'hub' } },
  { what: 'no right at all', why: 'right', hub: { authorize: () => false }, other: {} }
]

for (const { what, why, hub: given, other: { host = 'other', ...options } } of cases) {
  test(`reports at both ends when a host has ${what}`, async (t) => {
    const hub = nodeOf(t, 'hub', { ...given, listen: loopback })
    await listening(hub)
    const refused: [string, string | null, string][] = []
    hub.on('refused', (reason, address, error) => refused.push([reason, address, codeOf(error)]))
    const other = nodeOf(t, host, { ...options, connect: hub.info() ?? '', limits: { backoffMsMin: 1, backoffMsMax: 20 } })
    const codes: string[] = []
    other.on('backoff', (_, { error }) => codes.push(codeOf(error)))
    await until('it has tried often', () => codes.length >= 5)
    const code = `ERR_${why.toUpperCase()}`
    t.deepEqual([refused, [...new Set(codes)]], [[[why, '127.0.0.1', code]], [code]])
  })
}

for (const name of ['hub', 'a hub']) {
  test(`keeps the first of two hosts with one name at "${name}", and reports that at both ends`, async (t) => {
    const hub = nodeOf(t, name, { listen: loopback })
    await listening(hub)
    const first = nodeOf(t, 'b', { connect: hub.info() ?? '' })
    await first.ready()
    const refused = next(hub, 'refused')
    const second = nodeOf(t, 'b', { connect: hub.info() ?? '' })
    const [whom, { error }] = await next(second, 'backoff')
    t.deepEqual([whom, codeOf(error)], ['hub', 'ERR_NAME'].map((one) => (one === 'hub' ? name : one)))
    const [why, address, reason] = await refused
    t.deepEqual([why, address, codeOf(reason)], ['name', '127.0.0.1', 'ERR_NAME'])
    t.match(String(reason), /two hosts are called "b"/)
    t.ok(first.store.coherent, 'the first has noticed nothing')
  })
}

for (
  const [protocol, begins] of [['HTTP', Buffer.from('GET /gossip HTTP/1.1\r\n')], ['TLS', Buffer.from([0x16, 3, 1, 2])]] as const
) {
  test(`refuses ${protocol} at a tcp:// address after its first bytes, with the reason`, async (t) => {
    const hub = nodeOf(t, 'hub', { listen: loopback })
    await listening(hub)
    const refused = next(hub, 'refused')
    const socket = connect(Number(new URL(hub.info() ?? '').port), '127.0.0.1', () => socket.write(begins))
    t.teardown(() => socket.destroy())
    const [why, , error] = await refused
    t.equal(why, 'frame')
    t.match(String(error), new RegExp(`ERR_FRAME.*${protocol}.*tcp://`))
  })
}

test('does not treat a restarted host as a second host with the same name', async (t) => {
  const hub = nodeOf(t, 'hub', { listen: loopback })
  await listening(hub)
  hub.on('refused', (why) => t.fail(why))
  for (let life = 0; life < 3; life += 1) {
    const host = nodeOf(t, 'b', { connect: hub.info() ?? '' })
    await host.ready()
    await host.close()
  }
  t.deepEqual(hub.peers(), [])
})

test('reports a reason once in ten minutes for each address', (t) => {
  const told = new RepeatFilter()
  t.deepEqual(
    [
      told.take('key', 'a', 0),
      told.take('key', 'a', 599_999),
      told.take('key', 'b', 1),
      told.take('net', 'a', 1),
      told.take('key', 'a', 600_000)
    ],
    [true, false, true, true, true]
  )
  for (let i = 0; i < 1_000; i += 1) told.take('key', `${i}`, 600_001)
  t.ok(told.take('key', 'a', 600_002), 'of many addresses the oldest is forgotten')
  t.end()
})

test('warns the process once when a node cannot join and backoff has no listener, and explains it in ready', slow, async (t) => {
  const warnings: string[] = []
  const warn = ({ name, message }: Error): void => {
    if (name === 'PullGossipWarning') warnings.push(message)
  }
  process.on('warning', warn)
  t.teardown(() => {
    process.off('warning', warn)
  })
  const hub = nodeOf(t, 'hub', { key, listen: loopback }).on('refused', () => {})
  await listening(hub)
  const uri = hub.info() ?? ''
  const limits = { backoffMsMin: 1, backoffMsMax: 20 }
  const [deaf, told] = ['deaf', 'told'].map((host) => nodeOf(t, host, { connect: uri, limits })) as [GossipNode, GossipNode]
  let failures = 0
  told.on('backoff', () => {
    failures += 1
  })
  const error = await deaf.ready({ timeoutMs: 500 }).then(() => null, String)
  t.match(
    error ?? '',
    /^GossipError: ERR_TIMEOUT: The node was not ready within 500 ms.* Peer "tcp:\S+" is not connected\. No link to tcp:\S+: ERR_KEY: /
  )
  await until('it has tried often', () => failures >= 5)
  t.deepEqual(warnings.map((text) => text.replace(/:\d+/, '').replace(/(ERR_KEY).*hub.*/, '$1')), [
    'deaf has no link to tcp://127.0.0.1: ERR_KEY'
  ])
  const bus = createBus({ host: 'bus' })
  t.teardown(() => bus.end())
  bus.connect(Number(new URL(uri).port), '127.0.0.1')
  await until('a bus warns too', () => warnings.length > 1)
  t.match(warnings[1] ?? '', /^bus has no link to .*ERR_KEY/)
  await hub.close()
  const refused = await deaf.ready({ timeoutMs: 500 }).then(() => null, String)
  t.match(refused ?? '', /No link to tcp:\S+: .*ECONNREFUSED/)
  const lost = nodeOf(t, 'lost', { connect: uri, limits })
  const longAway = (): string | undefined => warnings.find((text) => text.startsWith(`${lost.host} has`))
  await until('nobody was met there for long', () => longAway() !== undefined)
  t.match(longAway() ?? '', /^lost has no link to tcp:\S+: .*ECONNREFUSED/)
})
