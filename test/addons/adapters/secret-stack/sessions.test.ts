/**
 * Tests that the plugin keeps a session on each connection, or shows that it has none.
 */
import test from 'tape'
import { stayConnected } from '../../../../addons/entries/stream.js'
import { ann, bob, carl } from '../../signed/hosts.js'
import { withOddFailures } from '../../../support/odd-failures.js'
import { arrives, FakeFriends, FakePeer, World, type Opened } from './stand-ins.js'

const hour = 3_600_000
const streamsOf = (...peers: Opened[]): number[] => peers.map(({ store }) => store.statistics().peers)

test('opens one new session after a long pause', async (t) => {
  const world = new World()
  const [a, b] = [await world.open(ann), await world.open(bob)]
  const wire = world.dial(a, b)
  t.ok(await arrives(world, a, b))
  wire.pause()
  await world.run(120_000)
  for (const [one, other] of [[a, b], [b, a]] as const) {
    t.deepEqual(one.store.doubts().map(({ host, why }) => [host, why]), [[other.store.host, 'disconnected']])
  }
  wire.resume()
  await world.run(45_000)
  t.deepEqual(
    [await arrives(world, a, b), await arrives(world, b, a), a.store.coherent, b.store.coherent],
    [true, true, true, true]
  )
  t.deepEqual(streamsOf(a, b), [1, 1])
})

test('stays coherent when peers come and go', async (t) => {
  const world = new World()
  const [pub, a, b] = [await world.open(carl), await world.open(ann), await world.open(bob)]
  pub.store.on('incoherent', () => t.fail('the pub had a doubt'))
  const [first, second] = [world.dial(a, pub), world.dial(pub, b)]
  t.ok(await arrives(world, a, b))
  first.close()
  b.close(() => {})
  await world.run(5_000)
  second.close()
  await world.run(hour)
  t.deepEqual([first.calls, second.calls, pub.store.peers()], [1, 2, []])
})

test('stops expecting a peer when the connection of its broken session closes', async (t) => {
  const world = new World()
  const [a, b] = [await world.open(ann), await world.open(bob)]
  const wire = world.dial(a, b)
  await world.run(1_000)
  wire.pause()
  await world.run(70_000)
  t.equal(a.store.coherent, false)
  wire.close()
  const { calls } = wire
  await world.run(hour)
  t.deepEqual([a.store.coherent, a.store.peers(), wire.calls], [true, [], calls])
})

for (const isDialler of [true, false]) {
  test(`replicates once its follow graph has loaded when it ${isDialler ? 'dialled' : 'was dialled'} meanwhile`, async (t) => {
    const world = new World()
    const friends = new FakeFriends(ann.id)
    friends.reset()
    const slow = world.start(ann, { follow: { hops: 2 } }, friends)
    const b = await world.open(bob)
    const wire = isDialler ? world.dial(slow, b) : world.dial(b, slow)
    await world.run(50_000)
    if (!isDialler) t.deepEqual(b.store.doubts().map(({ host }) => host), [ann.id])
    friends.finish()
    const a = await world.opened(slow)
    t.deepEqual([await arrives(world, a, b), b.store.coherent, a.errors, b.errors], [true, true, [], []])
    t.ok(wire.calls < 15, `${wire.calls} calls`)
    t.deepEqual(streamsOf(a, b), [1, 1])
  })
}

test('replicates when a call came before its connection was announced', async (t) => {
  const world = new World()
  const [a, b] = [await world.open(ann), await world.open(bob)]
  const listeners = b.listeners('rpc:connect')
  let announce = (): void => {}
  b.removeAllListeners('rpc:connect').on('rpc:connect', (...args: unknown[]) => {
    announce = () => listeners.forEach((listener) => Reflect.apply(listener, b, args))
  })
  const wire = world.dial(a, b)
  await world.run(20)
  announce()
  t.deepEqual([await arrives(world, a, b), wire.calls], [true, 2])
})

test('backs off while a peer denies it, and replicates when the peer relents', async (t) => {
  const world = new World()
  let isAllowed = false
  const [a, b] = [await world.open(ann), await world.open(bob, { authorize: () => isAllowed })]
  const wire = world.dial(a, b)
  await world.run(hour / 6)
  t.ok(wire.calls > 20 && wire.calls < 90, `${wire.calls} calls in ten minutes`)
  t.deepEqual([a.store.coherent, b.store.coherent], [false, true])
  isAllowed = true
  t.ok(await arrives(world, a, b, 31_000))
  t.equal(a.store.coherent, true)
})

test('calls once, and says why, when the peer lacks the plugin or has another net', async (t) => {
  const world = new World()
  const [a, b] = [await world.open(ann), await world.open(bob, { net: 'dinner' })]
  const wires = [world.dial(a, new FakePeer(carl)), world.dial(a, b)]
  await world.run(hour)
  t.deepEqual([wires.map(({ calls }) => calls), a.errors, b.errors], [[1, 1], ['ERR_HELLO', 'ERR_NET'], ['ERR_NET']])
  t.deepEqual([a.store.coherent, b.store.coherent], [true, true])
})

test('shows one warning for each cause when the store has no listener for errors', async (t) => {
  const world = new World()
  const warnings = t.capture(process, 'emitWarning')
  const [a, b] = [world.start(ann), await world.open(bob, { net: 'dinner' })]
  for (const other of [b, b, new FakePeer(carl)]) world.dial(a, other)
  await world.run(1_000)
  t.deepEqual(warnings().map(({ args }) => /ERR_\w+/.exec(String(args[0]))?.[0]), ['ERR_NET'])
})

test('gives a waiting connection its session when the store has room again', async (t) => {
  const world = new World()
  const [pub, a, b] = [await world.open(carl, { limits: { peersMax: 1 } }), await world.open(ann), await world.open(bob)]
  const first = world.dial(a, pub)
  world.dial(b, pub)
  t.deepEqual([await arrives(world, b, pub), pub.errors[0], pub.store.coherent], [false, 'ERR_PEERS', false])
  first.close()
  t.deepEqual([await arrives(world, b, pub, 32_000), pub.store.coherent], [true, true])
})

test('names a peer as undelivered when it closes while their session is broken', async (t) => {
  const world = new World()
  const [a, b] = [await world.open(ann), await world.open(bob)]
  const wire = world.dial(a, b)
  await world.run(1_000)
  wire.pause()
  t.notOk(await arrives(world, a, b, 70_000))
  let missing: string[] = []
  a.store.on('undelivered', (hosts) => (missing = hosts))
  a.close(() => {})
  await world.run(5_000)
  t.deepEqual(missing, [b.store.host])
})

for (const first of ['the connection', 'stayConnected']) {
  test(`expects a peer until both its connection and a stayConnected have ended when ${first} ends first`, async (t) => {
    const world = new World()
    const [a, b] = [await world.open(ann), await world.open(bob)]
    const wire = world.dial(a, b)
    const stop = stayConnected(a.store, () => Promise.reject(new Error('down')), { host: b.store.host, onBackoff: () => {} })
    await world.run(1_000)
    wire.pause()
    await world.run(70_000)
    const ends = [() => wire.close(), stop]
    const seen = []
    for (const end of first === 'stayConnected' ? ends.reverse() : ends) {
      end()
      await world.run(100)
      seen.push(a.store.coherent)
    }
    t.deepEqual(seen, [false, true])
  })
}

for (const how of ['throws', 'ends']) {
  withOddFailures(`warns when the stream of the follow graph ${how}`, async (t, { value, throws, warnings }) => {
    const [world, friends] = [new World(), new FakeFriends(ann.id)]
    friends.graphStream = how === 'throws' ? throws : () => (_, done) => done(value ?? 1)
    const opening = world.start(ann, {}, friends).open()
    await world.run(500)
    await opening
    await world.run(500)
    t.deepEqual(warnings.map((text) => text.includes('ssb-friends')), [true])
  })
}

withOddFailures('emits what was thrown, and replicates later, when authorize fails', async (t, { value, throws }) => {
  const [world, errors] = [new World(), [] as unknown[]]
  const [a, b] = [await world.open(ann, { authorize: () => errors.length > 0 || throws() }), await world.open(bob)]
  a.store.on('error', (error) => errors.push(error))
  world.dial(a, b)
  t.ok(await arrives(world, a, b, 120_000))
  t.ok(errors.includes(value))
})

test('calls again after an unanswered call when the manifest of a connection is not a function', async (t) => {
  const world = new World()
  const [a, b] = [await world.open(ann), await world.open(bob)]
  a.on('rpc:connect', (rpc: object) => Object.assign(rpc, { manifest: { pullGossip: { replicate: 'duplex' } } }))
  const wire = world.dial(a, b)
  wire.pause()
  await world.run(60_000)
  wire.resume()
  t.ok(await arrives(world, a, b, 120_000))
})

test('stops calling while a connection is dead, and resumes when the peer answers again', async (t) => {
  const world = new World()
  const [a, b] = [await world.open(ann), await world.open(bob)]
  const wire = world.dial(a, b)
  t.ok(await arrives(world, a, b))
  wire.pause()
  await world.run(hour)
  t.equal(wire.calls, 2)
  wire.resume()
  t.ok(await arrives(world, a, b))
})
