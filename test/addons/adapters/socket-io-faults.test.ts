/**
 * Tests the Socket.IO adapter in virtual time: acknowledgements, timeouts, splits and errors. The
 * namespaces and sockets are stand-ins; test/system/adapters runs the real server.
 */
import type { Adapter, BroadcastOptions } from 'socket.io-adapter'
import test from 'tape'
import { createAdapter, type AdapterOptions } from '../../../addons/entries/socket.io.js'
import { createNode, type GossipNode, type NodeOptions } from '../../../addons/entries/node.js'
import { Clock, runPromises } from '../../support/clock.js'
import { withOddFailures } from '../../support/odd-failures.js'
import { join } from '../../support/stores.js'
import { codeOf, thrown } from '../../support/thrown.js'

/** A server with one namespace. Its first socket has the host's name as its id. */
class Server {
  readonly adapter: Adapter
  /** What happened to the sockets, such as `b got hello`. */
  readonly log: string[] = []
  /** The packets of `serverSideEmit` from other servers. */
  readonly emitted: unknown[][] = []
  readonly errors: string[] = []
  readonly #sockets = new Map<string, object>()

  constructor(readonly node: GossipNode, options: AdapterOptions = {}) {
    node.on('error', (error) => this.errors.push(codeOf(error)))
    this.adapter = new (createAdapter(node, options))({
      name: '/',
      _ids: 0,
      sockets: this.#sockets,
      server: { encoder: { encode: ({ data }: { data: unknown[] }) => data } },
      _onServerSideEmit: (packet: unknown[]) => this.emitted.push(packet)
    })
    this.connect(node.host)
  }

  /** Adds a socket, which acknowledges with its id. */
  connect(id: string, ...rooms: string[]): void {
    const acks = new Map<number, (value: string) => void>()
    void this.adapter.addAll(id, new Set([id, ...rooms]))
    const writeToEngine = ([text]: string[]): void => {
      this.log.push(`${id} got ${text}`)
      for (const ack of acks.values()) queueMicrotask(() => ack(id))
      acks.clear()
    }
    this.#sockets.set(id, {
      id,
      acks,
      handshake: {},
      rooms: this.adapter.socketRooms(id),
      client: { writeToEngine },
      join: (joined: string[]) => this.adapter.addAll(id, new Set(joined)),
      disconnect: (isClosed: boolean) => this.log.push(`${id} ${isClosed ? 'closed' : 'left'}`)
    })
  }

  emit(value: unknown, options = to()): void {
    this.adapter.broadcast({ data: [value] }, options)
  }

  /** Broadcasts with acknowledgements. The lists fill as the answers arrive. */
  emitWithAck(options = to()): { counts: number[]; acks: string[] } {
    const [counts, acks]: [number[], string[]] = [[], []]
    const flags = { timeout: 8_000, ...options.flags }
    this.adapter.broadcastWithAck({ data: ['ack?'] }, { ...options, flags }, (n) => counts.push(n), (id: string) => acks.push(id))
    return { counts, acks }
  }

  /** Asks the other servers. The list gets the arguments of each call of the callback. */
  ask(): unknown[] {
    const calls: unknown[] = []
    this.adapter.serverSideEmit(['who', (error: Error | null, values: unknown[]) => calls.push([error?.message, values])])
    return calls
  }
}

function to(...rooms: string[]): BroadcastOptions {
  return { rooms: new Set(rooms) }
}

/** Nodes on one virtual clock. */
class World {
  readonly #clock = new Clock()

  node(host: string, options: Partial<NodeOptions> = {}, skewMs = 0): GossipNode {
    return createNode({ host, time: this.#clock, now: () => this.#clock.date() + skewMs, ...options })
  }

  /** Links two nodes, and returns the function that cuts the link. */
  link(left: GossipNode, right: GossipNode): () => void {
    const streams = [left.store.createStream(right.host), right.store.createStream(left.host)] as const
    join(...streams)
    return () => {
      for (const { source } of streams) source(true, () => {})
    }
  }

  /** Runs promises between the steps, because the adapter sends its heartbeats from microtasks. */
  async run(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 50) {
      await runPromises()
      this.#clock.run(Math.min(left, 50))
    }
    await runPromises()
  }
}

type Pair = { world: World; a: Server; b: Server; cut: () => void }

/** Starts two linked servers. The clock of `b` is ahead by `skewMs`. */
async function pair(options: Partial<NodeOptions> = {}, skewMs = 0): Promise<Pair> {
  const world = new World()
  const [a, b] = [new Server(world.node('a', options)), new Server(world.node('b', options, skewMs))]
  const cut = world.link(a.node, b.node)
  await world.run(500)
  return { world, a, b, cut }
}

test('gives one count for each server, and the answer of each client, when a broadcast wants acknowledgements', async (t) => {
  const { world, a, b } = await pair()
  b.connect('b2')
  const all = a.emitWithAck()
  const local = a.emitWithAck({ ...to(), flags: { local: true } })
  await world.run(200)
  t.deepEqual(all, { counts: [1, 2], acks: ['a', 'b', 'b2'] })
  t.deepEqual(local, { counts: [0, 1], acks: ['a'] })
  t.deepEqual(b.log, ['b got ack?', 'b2 got ack?'])
})

test('disconnects only the chosen sockets of all servers, with or without their connection', async (t) => {
  const { world, a, b } = await pair()
  a.adapter.disconnectSockets(to('b'), false)
  a.adapter.disconnectSockets(to(), true)
  await world.run(200)
  t.deepEqual([a.log, b.log], [['a closed'], ['b left', 'b closed']])
})

test('passes serverSideEmit to the other servers only, and takes one answer from each', async (t) => {
  const { world, a, b } = await pair()
  a.adapter.serverSideEmit(['news', 1])
  const calls = a.ask()
  await world.run(200)
  for (const value of ['first', 'second']) (b.emitted[1]?.[1] as (value: string) => void)(value)
  await world.run(6_000)
  t.deepEqual([a.emitted, b.emitted[0], calls], [[], ['news', 1], [[undefined, ['first']]]])
})

test('times out after five seconds when a server does not answer', async (t) => {
  const { world, a } = await pair()
  const calls = a.ask()
  await world.run(4_999)
  t.deepEqual(calls, [])
  await world.run(1)
  t.deepEqual(calls, [['timeout reached: missing 1 responses', []]])
})

test('stops waiting for a server a second after its link has ended', async (t) => {
  const { world, a, cut } = await pair()
  cut()
  const [calls, { counts }] = [a.ask(), a.emitWithAck()]
  await world.run(950)
  t.deepEqual([calls, counts], [[], [1]])
  await world.run(100)
  t.deepEqual([calls, counts, await a.adapter.serverCount()], [[[undefined, []]], [1, 0], 1])
  t.deepEqual(a.ask(), [[undefined, []]], 'a server alone gets its answer at once')
})

test('fetches the sockets of its own side after three quarters of a short timeout when the link has ended', async (t) => {
  const { world, a, cut } = await pair()
  cut()
  let ids: string[] | null = null
  void a.adapter.fetchSockets({ ...to(), flags: { timeout: 400 } }).then((all: { id: string }[]) => ids = all.map(({ id }) => id))
  await world.run(250)
  t.equal(ids, null)
  await world.run(100)
  t.deepEqual(ids, ['a'])
})

test('keeps a server that answers by another path, and drops it after heartbeatTimeout of silence', async (t) => {
  const { world, a, b, cut } = await pair()
  const relay = world.node('relay')
  world.link(a.node, relay)
  const cutRelay = world.link(relay, b.node)
  await world.run(500)
  cut()
  // The last heartbeat before the second cut is that of 15 s.
  await world.run(15_000)
  t.equal(await a.adapter.serverCount(), 2)
  cutRelay()
  await world.run(8_500)
  t.equal(await a.adapter.serverCount(), 2)
  await world.run(1_000)
  t.equal(await a.adapter.serverCount(), 1)
})

for (const skewMs of [0, 5_000, -5_000]) {
  test(`applies late commands only to the sockets of their time when the clocks differ by ${skewMs} ms`, async (t) => {
    const { world, a, b, cut } = await pair({}, skewMs)
    b.connect('member', 'red')
    cut()
    await world.run(500)
    a.emit('red', to('red'))
    a.emit('volatile', { ...to(), flags: { volatile: true } })
    a.adapter.addSockets(to('member'), ['blue'])
    a.emit('blue', to('blue'))
    a.adapter.disconnectSockets(to(), true)
    await world.run(500)
    b.connect('newcomer', 'red')
    void b.adapter.addAll('b', new Set(['red']))
    await world.run(2_000)
    world.link(a.node, b.node)
    await world.run(500)
    t.deepEqual(b.log.splice(0), ['member got red', 'member got blue', 'b closed', 'member closed'])
    a.emit('now', to('newcomer'))
    await world.run(200)
    t.deepEqual([b.log, b.errors, await a.adapter.serverCount()], [['newcomer got now'], [], 2])
  })
}

test('emits ERR_LOST, and delivers the latest messages, when a split outlasts bufferMax', async (t) => {
  const { world, a, b, cut } = await pair({ limits: { bufferMax: 3 } })
  cut()
  await world.run(100)
  for (const value of [1, 2, 3, 4, 5]) a.emit(value)
  world.link(a.node, b.node)
  await world.run(500)
  t.deepEqual([b.errors, b.log], [['ERR_LOST'], ['b got 3', 'b got 4', 'b got 5']])
})

test('delivers a long message whole, and emits an error for one that no other server can get', async (t) => {
  const { world, a, b } = await pair({ limits: { bufferBytesMax: 800_000 } })
  const long = '€"😀'.repeat(8_000)
  for (const value of [long, 'x'.repeat(100_000), 1n, 'last']) a.emit(value)
  await world.run(200)
  t.deepEqual(a.errors, ['ERR_SIZE', 'ERR_OPTION'])
  t.equal(a.log.length, 4, 'local clients get all')
  t.ok(b.log[0] === `b got ${long}`)
  t.deepEqual(b.log.slice(1), ['b got last'])
})

test('hears only servers with the same key', async (t) => {
  const { world, a, b } = await pair()
  const [left, right] = [new Server(a.node, { key: 'other' }), new Server(b.node, { key: 'other' })]
  await world.run(200)
  left.emit('hello')
  await world.run(200)
  t.deepEqual([a.log, b.log, right.log, await left.adapter.serverCount()], [[], [], ['b got hello'], 2])
})

test('throws ERR_OPTION for a wrong node, wrong heartbeats and connectionStateRecovery', (t) => {
  const node = new World().node('a')
  const calls = [
    () => createAdapter(node.store as never),
    () => createAdapter(node, { heartbeatInterval: 10_000 }),
    () => new (createAdapter(node))({ name: '/', server: { opts: { connectionStateRecovery: {} } } }),
    () => createAdapter(node, { heartbeatInterval: 9_999 })
  ]
  t.deepEqual(calls.map(thrown), ['ERR_OPTION', 'ERR_OPTION', 'ERR_OPTION', null])
  t.end()
})

withOddFailures('reports a message, and sends the next, when its toJSON fails', async (t, { throws }) => {
  const { world, a, b } = await pair()
  for (const value of [{ toJSON: throws }, 'last']) a.emit(value)
  await world.run(200)
  t.deepEqual([a.errors, b.log], [['ERR_OPTION'], ['b got last']])
})

withOddFailures('emits what was thrown, and goes on, when a listener of serverSideEmit fails', async (t, { throws, value }) => {
  const { world, a, b } = await pair()
  const errors: unknown[] = []
  b.node.store.on('error', (error) => errors.push(error))
  Object.assign(b.adapter.nsp, { _onServerSideEmit: throws })
  a.adapter.serverSideEmit(['hello'])
  a.emit('last')
  await world.run(200)
  t.deepEqual([errors.map((error) => error === value), b.log], [[true], ['b got last']])
})

test('reports no loss at the close when a peer has all writes of the store, but has missed volatile messages', async (t) => {
  const { world, a, b, cut } = await pair()
  cut()
  await world.run(100)
  for (let i = 0; i < 300; i += 1) a.emit(i, { ...to(), flags: { volatile: true } })
  a.node.store.counter('calls').increment()
  await world.run(100)
  world.link(a.node, b.node)
  await world.run(500)
  const undelivered: string[] = []
  a.node.store.on('undelivered', (hosts) => undelivered.push(...hosts))
  await Promise.all([a.node.close(), world.run(5_000)])
  t.deepEqual([undelivered, b.node.store.counter('calls').value], [[], 1])
})
