/**
 * Runs one program for each failure of a node, and the healthy programs that come closest to them.
 */
import assert from 'node:assert/strict'
import test from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import { createBus, type NodeOptions, type Transport } from '../../../addons/entries/node.js'
import { createSmallStore } from '../../../addons/node/browser/create-small.js'
import { SmallNode } from '../../../addons/node/browser/small-node.js'
import { connectionOf } from '../client/wire.js'
import { World, type Server } from '../client/world.js'
import { staysQuiet, warns, warnsUnlessHeard } from '../../support/unheard.js'
import { warningsIn } from '../../support/warnings.js'

const minute = 60_000

/** `b` has dialled `a`. */
async function pair(options: Partial<NodeOptions> = {}): Promise<{ world: World; a: Server; b: Server }> {
  const world = new World()
  const [a, b] = [world.server('a', options), world.server('b')]
  await world.run(1_000)
  return { world, a, b }
}

function dialIn(world: World): Transport['connect'] {
  return async (uri) => {
    const end = world.servers.find(({ host }) => uri === `sim://${host}`)?.dial()
    if (end == null) throw Object.assign(new Error('no server'), { code: 'ECONNREFUSED' })
    return connectionOf(end)
  }
}

function pageNode(world: World, address: string, expect: string[] = []): SmallNode {
  const store = createSmallStore({ host: 'page', time: world.clock, now: world.date, expect }, {})
  const node = new SmallNode(store, String, dialIn(world), () => ignore)
  node.connect(address)
  return node
}

for (const sort of ['node', 'channel'] as const) {
  warnsUnlessHeard(`a ${sort}'s packets are never sent`, /packet for "a" was never sent.*keep/, async (ear) => {
    const { world, a, b: { node } } = await pair()
    a.kill()
    await world.run(1_000)
    const sender = sort === 'node' ? node : node.channel('jobs')
    if (sender === node) ear.on(node, 'lost')
    else ear.on(node.channel('jobs'), 'lost')
    for (const job of [1, 2]) sender.send('a', job)
    void node.close()
    await world.run(5_000)
  })
}

staysQuiet('a node keeps a host that is away, and closes only when that host is back', async () => {
  const { world, a, b } = await pair()
  a.kill()
  await world.run(1_000)
  b.node.send('a', 'job')
  await world.run(2 * minute)
  const packets: unknown[] = []
  a.start().node.on('message', (_, packet) => packets.push(packet))
  b.node.on('reconnect', () => void b.node.close())
  await world.run(minute)
  assert.deepEqual(packets, ['job'])
})

staysQuiet('a hub has a packet for a visitor that leaves', async () => {
  const { world, a, b } = await pair()
  // The store hears of the end before the node does, which still accepts the packet.
  a.node.store.on('disconnect', () => assert.equal(a.node.send('b', 'news'), true))
  void b.node.close()
  await world.run(minute)
})

staysQuiet('a link breaks after a packet was sent, so that it may have arrived', async () => {
  const { world, a, b } = await pair()
  b.node.send('a', 'job')
  await world.run(0)
  a.kill()
  await world.run(minute)
})

staysQuiet('a node that has long dialled its own address fails to reach it for a moment', async () => {
  const world = new World()
  const server = world.server('a', { connect: 'sim://a' })
  await world.run(10 * minute)
  const dial = server.dial.bind(server)
  server.dial = () => null
  await world.run(minute)
  server.dial = dial
})

warnsUnlessHeard('no host is at an address', /no link to sim:\/\/typo.*Check the address/, async (ear) => {
  const world = new World()
  ear.on(world.server('a', { connect: 'sim://typo' }).node, 'backoff')
  await world.run(2 * minute)
})

warnsUnlessHeard('a node refuses a peer of another net', /a refused.*same options net/, async (ear) => {
  const world = new World()
  ear.on(world.server('a', { net: 'other' }).node, 'refused')
  world.server('b').node.on('backoff', ignore)
  await world.run(2 * minute)
})

warnsUnlessHeard('a node refuses a peer for a limit', /a refused.*raise that limit/, async (ear) => {
  const { world, a } = await pair({ limits: { inboundMax: 1 } })
  ear.on(a.node, 'refused')
  world.server('c', { connect: 'sim://a' }).node.on('backoff', ignore)
  await world.run(2 * minute)
})

/** Lets a host dial, and then send what is no frame. */
async function garble(world: World, server: Pick<Server, 'dial'>): Promise<void> {
  await world.run(100)
  const end = server.dial() ?? assert.fail()
  const stream = createSmallStore({ host: 'visitor', time: world.clock, now: world.date }, {}).createStream({ onEnd: ignore })
  stream.source(null, (_, hello) => end.send(`${JSON.stringify(hello)}\n\n`))
  await world.run(100)
  end.send('{ no frame\n\n')
  await world.run(5_000)
}

warnsUnlessHeard('the link of a visitor fails for a mistake', /no link to visitor.*same codec/, async (ear) => {
  const world = new World()
  const server = world.server('a')
  ear.on(server.node, 'disconnect')
  await garble(world, server)
})

warnsUnlessHeard('the list of a mesh is full', /mesh of a.*membersMax/, async (ear) => {
  const world = new World()
  ear.on(world.server('a', { mesh: true, limits: { membersMax: 2 } }).node, 'meshProblem')
  for (const host of ['b', 'c']) world.server(host, { mesh: true, connect: 'sim://a' }).node.on('meshProblem', ignore)
  await world.run(minute)
})

test('warns ten times a minute at most when a peer makes the answerer throw again and again', async (t) => {
  const { world, a, b } = await pair()
  a.node.answer(() => assert.fail())
  const counts = []
  for (const pauseMs of [1_000, 58_000, 2_000, 1_000]) {
    for (let i = 0; i < 11; i += 1) b.node.ask('a', i).catch(ignore)
    await world.run(pauseMs)
    counts.push(a.warnings.length)
  }
  t.deepEqual(counts, [10, 10, 10, 20])
})

/** A bus that listens in a world, and a way to dial it. */
function busIn(
  world: World,
  options: Pick<NodeOptions, 'limits'> = {}
): Pick<Server, 'dial'> & { bus: ReturnType<typeof createBus> } {
  let accept: Parameters<Transport['listen']>[1] = ignore
  const transport: Transport = { connect: dialIn(world), listen: async (uri, given) => (accept = given, { uri, close: ignore }) }
  const bus = createBus({ host: 'bus', time: world.clock, now: world.date, transport, ...options })
  bus.listen(4_000)
  const dial: Server['dial'] = () => {
    const [near, far] = world.wire()
    accept(connectionOf(far), null)
    return near
  }
  return { bus, dial }
}

warnsUnlessHeard("the link of a bus's visitor fails for a mistake", /no link to visitor.*same codec/, async (ear) => {
  const world = new World()
  const server = busIn(world)
  ear.on(server.bus.stream, 'disconnect')
  await garble(world, server)
})

warnsUnlessHeard('no host is at the address of a bus', /bus has no link.*Check the address/, async (ear) => {
  const world = new World()
  const { bus } = busIn(world)
  ear.on(bus.stream, 'backoff')
  bus.connect(4_001)
  await world.run(2 * minute)
})

warns('a bus refuses connections for a limit', /bus refused.*raise that limit/, async () => {
  const world = new World()
  const { dial } = busIn(world, { limits: { inboundMax: 1 } })
  await world.run(100)
  for (let i = 0; i < 5; i += 1) dial()
  await world.run(1_000)
})

warnsUnlessHeard(
  "no host is at the address of a page's node, and ready waits",
  /page has no link.*Check the address/,
  async (ear) => {
    const world = new World()
    const node = pageNode(world, 'sim://typo')
    ear.on(node, 'backoff')
    void node.ready()
    await world.run(2 * minute)
  }
)

for (const sort of ['a node', "a page's node"] as const) {
  const waitFor = (world: World, host: string): void => {
    world.server('hub')
    void (sort === 'a node' ? world.server('a', { expect: [host] }).node : pageNode(world, 'sim://hub', [host])).ready()
  }

  test(`warns after a minute when ready of ${sort} waits for a misspelt host`, async (t) => {
    const warnings = warningsIn(t)
    const world = new World()
    waitFor(world, 'Hub')
    await world.run(minute - 1)
    t.deepEqual(warnings, [])
    await world.run(3 * minute)
    t.deepEqual(warnings.map((text) => /ready.*"Hub" is not connected.*"hub" is connected/.test(text)), [true])
  })
}

staysQuiet('ready waits for an expected host that starts 50 seconds late', async () => {
  const world = new World()
  const ready = world.server('a', { expect: ['b'] }).node.ready()
  await world.run(50_000)
  world.server('b')
  await world.run(2 * minute)
  await ready
})

staysQuiet('ready and settled wait for an expected host that has been here, and is away', async () => {
  const { world, a, b } = await pair({ expect: ['b'] })
  b.kill()
  await world.run(1_000)
  a.node.store.counter('n').increment()
  void Promise.all([a.node.ready(), a.node.store.settled()])
  await world.run(3 * minute)
})
