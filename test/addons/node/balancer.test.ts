/**
 * Tests that replicas behind their own load balancer all sync, and that the search disturbs nobody else.
 */
import test from 'tape'
import type { SourceCallback } from '../../../lib/base/pull.js'
import { createNode, ws, type NodeOptions, type Transport } from '../../../addons/entries/node.js'
import { peekHello } from '../../../addons/node/links/peek-hello.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { Clock } from '../../support/clock.js'
import { listening, nodeOf, until } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'
import { Fleet, uriOf, type HostOptions } from './mesh/fleet.js'

const [front, secondFront, dead, name] = [uriOf(100), uriOf(101), uriOf(102), 'tcp://balancer:4000']
const replicas = [1, 2, 3, 4]
const partnerOf = (i: number): number => (i % 2 === 1 ? i + 1 : i - 1)

/** Starts four replicas. The first `count` dials of each lead to `firstOf` it, and later ones go round robin. */
function balanced(options: HostOptions, count = 1, firstOf = partnerOf): Fleet {
  const fleet = new Fleet(1, {})
  const dials = new Map<string, number>()
  const route = (host: string): string => {
    const turn = (dials.get(host) ?? 0) + 1
    dials.set(host, turn)
    return uriOf((firstOf(Number(host)) - 1 + Math.max(0, turn - count)) % replicas.length + 1)
  }
  fleet.balancers.set(front, route).set(secondFront, route)
  for (const i of replicas) fleet.start(String(i), options).store.counter('starts').increment()
  return fleet
}

async function syncs(fleet: Fleet, msMax = 20_000): Promise<boolean> {
  const isSynced = (): boolean => replicas.every((i) => fleet.node(String(i)).store.counter('starts').value === replicas.length)
  return await fleet.until(isSynced, msMax) <= msMax
}

const addresses: Record<string, string[]> = {
  'an IP address': [],
  'a name': [front],
  'a name with two addresses': [front, secondFront],
  'a name with a dead address': [dead, front]
}

for (const [what, resolved] of Object.entries(addresses)) {
  for (const [whom, firstOf] of Object.entries({ 'each other in pairs': partnerOf, themselves: (i: number) => i })) {
    test(`syncs all replicas when ${what} first leads them to ${whom}`, async (t) => {
      const fleet = balanced({}, 3, firstOf)
      fleet.names.set(name, resolved)
      for (const { node } of fleet.running) node.connect(resolved.length === 0 ? front : name)
      t.ok(await syncs(fleet))
      t.deepEqual(fleet.errors, [])
    })
  }
}

test('syncs all replicas when round robin gives each the same partner eight times', async (t) => {
  t.ok(await syncs(balanced({ connect: front }, 8), 30_000))
})

test('syncs all replicas while visitors keep leaving', slow, async (t) => {
  const fleet = balanced({ connect: front })
  const visitor = fleet.start('visitor', { listen: undefined })
  for (let visit = 0; visit < 12; visit += 1) {
    // The visitor would carry data between the pairs, so only their links show that they have met.
    for (const i of replicas) visitor.connect(uriOf(i))
    await fleet.run(300)
    for (const i of replicas) visitor.disconnect(String(i))
    await fleet.run(100)
  }
  t.deepEqual(fleet.unlinked('1'), ['visitor'])
})

test('syncs all replicas when the balancer passes nothing on until the client has spoken', async (t) => {
  const create = (options: NodeOptions) => {
    const inner = options.transports?.['tcp'] as Transport
    const connect: Transport['connect'] = async (uri, signal) => {
      const connection = await inner.connect(uri, signal)
      let held: (() => void)[] | null = []
      return {
        ...connection,
        source: (
          abort,
          cb
        ) => (held === null ? connection.source(abort, cb) : void held.push(() => connection.source(abort, cb))),
        sink(read) {
          const reads = held ?? []
          held = null
          connection.sink(read)
          for (const run of reads) run()
        }
      }
    }
    return createNode({ ...options, transports: { tcp: { ...inner, connect } } })
  }
  t.ok(await syncs(balanced({ connect: front, create: create as typeof createNode })))
})

test('keeps the messages that follow a hello when a transport answers a read again, as pull-ws does', (t) => {
  const reads: SourceCallback<Uint8Array>[] = []
  const connection: Connection = { source: (_abort, cb) => void reads.push(cb), sink() {}, destroy() {} }
  const [messages, seen] = [['{"h":"alpha"}\n\n', 'one', 'two'], [] as string[]]
  let rewound = connection
  peekHello(
    connection,
    { time: new Clock(), waitMs: 1_000, signal: new AbortController().signal },
    (_host, whole) => (rewound = whole)
  )
  for (const text of messages) reads[0]?.(null, Buffer.from(text))
  for (const _ of messages) rewound.source(null, (_end, bytes) => seen.push(String(bytes)))
  t.deepEqual(seen, messages)
  t.end()
})

test('dials a balancer once until a node dials this one, and then finds all replicas', async (t) => {
  const fleet = balanced({})
  const late = fleet.start('5', { listen: undefined, connect: front })
  await fleet.run(60_000)
  t.equal(fleet.dials.length, 1)
  late.listen(uriOf(5))
  await listening(late)
  fleet.start('6', { connect: front })
  await fleet.run(60_000)
  t.equal(fleet.dials.length, 2, 'a node that merely listens is no replica')
  fleet.start('7', { connect: uriOf(5) })
  t.ok(await syncs(fleet))
})

test('keeps dialling the balancer when it has led to this node after the only other replica crashed', async (t) => {
  const fleet = new Fleet(1, {})
  let backend = 2
  fleet.balancers.set(front, () => uriOf(backend))
  fleet.start('a', { connect: front })
  for (const host of ['b', 'c']) fleet.start(host)
  await fleet.run(5_000)
  backend = 1
  fleet.crash('b')
  await fleet.run(10_000)
  backend = 3
  await fleet.run(31_000)
  t.deepEqual(fleet.unlinked('a'), [])
})

test('becomes coherent after a scale-down when the balancer first leads to this node', async (t) => {
  const fleet = new Fleet(1, {})
  let backend = 1
  fleet.balancers.set(front, () => uriOf(backend))
  const a = fleet.start('a', { connect: front })
  for (const host of ['b', 'c']) fleet.start(host)
  for (backend of [1, 2, 3]) await fleet.run(5_000)
  t.deepEqual(fleet.unlinked('a'), [])
  fleet.crash('c')
  for (backend of [1, 2]) await fleet.run(5_000)
  await fleet.run(60_000)
  t.deepEqual([a.store.coherent, a.peers().map(({ host }) => host)], [true, ['b']])
})

/** Lets replica "new" meet "old" through their balancer. Then "old" goes, and the balancer leads only to "new". */
async function deployed(how: 'closes' | 'crashes' | 'loses power', options: HostOptions = {}): Promise<Fleet> {
  const fleet = new Fleet(1, {})
  let backend = 1
  fleet.balancers.set(front, () => uriOf(backend))
  fleet.start('old', { connect: front })
  fleet.start('new', { connect: front, ...options })
  await fleet.run(60_000)
  backend = 2
  if (how === 'closes') void fleet.node('old').close()
  else fleet.crash('old', how === 'crashes' ? 'kill' : 'power')
  await fleet.run(1_000)
  return fleet
}

for (const how of ['closes', 'crashes'] as const) {
  test(`becomes coherent, and still finds a later replica, when the only other one ${how}`, async (t) => {
    const fleet = await deployed(how)
    const { store } = fleet.node('new')
    t.equal(store.coherent, false)
    await fleet.run(59_000)
    t.deepEqual([store.coherent, store.doubts()], [true, []])
    fleet.start('later')
    fleet.balancers.set(front, () => uriOf(3))
    await fleet.run(31_000)
    t.deepEqual(fleet.node('new').peers().map(({ host }) => host), ['later'])
  })
}

test('stops waiting within four minutes when the only other replica loses power', async (t) => {
  const fleet = await deployed('loses power')
  const { store } = fleet.node('new')
  await fleet.run(30_000)
  t.equal(store.coherent, false)
  await fleet.run(209_000)
  t.equal(store.coherent, true)
})

test('dials a balancer no more when it is disconnected after its other replica has gone', async (t) => {
  const fleet = await deployed('crashes')
  await fleet.run(120_000)
  fleet.node('new').disconnect(front)
  const { length } = fleet.dials
  await fleet.run(120_000)
  t.equal(fleet.dials.length, length)
})

test('keeps waiting for a gone replica when it is in expect', async (t) => {
  const fleet = await deployed('crashes', { expect: ['old'] })
  await fleet.run(120_000)
  t.equal(fleet.node('new').store.coherent, false)
})

test('finds a new host at a name after another one has restarted, and has dialled first', async (t) => {
  const fleet = new Fleet(1, {})
  fleet.names.set(name, [1, 2].map((i) => uriOf(i)))
  fleet.start('a', { connect: name })
  fleet.start('b')
  await fleet.run(5_000)
  fleet.crash('b')
  await fleet.run(60_000)
  fleet.start('b', { connect: uriOf(1) })
  fleet.start('c')
  fleet.names.set(name, [1, 2, 3].map((i) => uriOf(i)))
  await fleet.run(100_000)
  t.deepEqual(fleet.unlinked('a'), [])
})

test('dials a single host eight more times, and neither end notices', async (t) => {
  const seen: string[] = []
  const fleet = new Fleet(1, { key: 'sixteen bytes or more', authorize: () => seen.push('authorize') > 0 })
  for (const node of [fleet.start('a'), fleet.start('b', { connect: uriOf(1) })]) {
    for (const event of ['connect', 'disconnect', 'sync', 'error'] as const) node.store.on(event, () => seen.push(event))
    for (const event of ['reconnect', 'backoff', 'refused'] as const) node.on(event, () => seen.push(event))
  }
  fleet.start('c', { connect: uriOf(2) })
  await fleet.run(500)
  const { length } = seen
  await fleet.run(100_000)
  t.deepEqual([fleet.dials.filter(({ host }) => host === 'b').length, seen.slice(length)], [9, []])
  fleet.crash('c')
  await fleet.run(60_000)
  t.equal(fleet.dials.filter(({ host }) => host === 'b').length, 9, 'and not again when it loses another host')
})

test('emits no error when a full host refuses the search for replicas', async (t) => {
  const fleet = new Fleet(1, {})
  const seen = new Set<string>()
  fleet.start('a', { limits: { inboundMax: 1 } }).on('refused', () => seen.add('refused'))
  fleet.start('b', { connect: uriOf(1) }).store.on('error', () => seen.add('error'))
  fleet.start('c', { connect: uriOf(2) })
  await fleet.run(60_000)
  t.deepEqual([...seen], ['refused'])
})

test('finds a further replica when a balancer of WebSockets first leads to the same one twice', slow, async (t) => {
  const [inner, listen] = [ws(), 'ws://127.0.0.1:0']
  const [b, c] = [nodeOf(t, 'b', { listen }), nodeOf(t, 'c', { listen })]
  await Promise.all([listening(b), listening(c)])
  b.store.on('error', (error) => t.fail(String(error)))
  let dials = 0
  const connect: Transport['connect'] = (_, signal) => inner.connect(String((dials++ < 2 ? b : c).info()), signal)
  const a = nodeOf(t, 'a', { listen, connect: 'ws://balancer', transports: { ws: { ...inner, connect } } })
  await listening(a)
  b.connect(String(a.info()))
  await until('it has found both', () => a.peers().length === 2)
  t.deepEqual(a.peers().map(({ host }) => host), ['b', 'c'])
})
