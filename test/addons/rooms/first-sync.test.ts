/**
 * Tests that a room's clients get in only when it has its peers' data, and that a dead address is no outage.
 */
import test from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import { roomLimits } from '../../../addons/entries/rooms.js'
import { replicate } from '../../../addons/entries/stream.js'
import { connectionOf, wire } from '../client/wire.js'
import { plant } from '../../sim/plant.js'
import { replace } from './mutations/spots.js'
import { minute, second, World, type Host, type HostOptions } from './world.js'

type Scene = { world: World; edge: Host; centre: Host; line: { isDown: boolean } }

/** The centre has counted 7 in the room `acme`, and forbids the room `local`. The edge dials it. */
async function sceneOf(isDown: boolean, options?: HostOptions['options']): Promise<Scene> {
  const world = new World()
  const [edge, centre, line] = [await world.start('edge'), await world.start({ host: 'centre', options }), { isDown }]
  await centre.add(7, 'acme')
  dial(world, edge, centre, line)
  return { world, edge, centre, line }
}

function dial(world: World, from: Host, to: Host, line = { isDown: false }): void {
  const connect = async () => {
    if (line.isDown) throw new Error('the line is down')
    const [near, far] = wire(world.clock, () => 50)
    replicate(to.rooms, connectionOf(far), { allow: (name) => name !== 'local', onEnd: ignore })
    return connectionOf(near)
  }
  const listen = () => Promise.reject(new Error('this transport only dials'))
  from.rooms.on('refused', ignore).connect('net://peer', { transports: { net: { connect, listen } } }).status.subscribe(ignore)
}

/** Adds a host that dials only the edge, and takes the clients in its place. */
async function outerSceneOf(scene: Scene, host = 'outer'): Promise<Scene> {
  const outer = await scene.world.start(host)
  dial(scene.world, outer, scene.edge)
  return { ...scene, edge: outer }
}

/** Connects a client that subscribes to the counter `n`. Returns a function that lists what it was told. */
async function visit({ world, edge }: Scene, name: string): Promise<() => unknown[]> {
  const [near, far] = wire(world.clock, () => 1)
  let text = ''
  near.onData = (data) => {
    text += Buffer.from(data ?? []).toString()
    if (text.endsWith('{"ping":true}\n\n')) near.send('{}\n\n')
  }
  near.send('{"want":["counter","n",0]}\n\n')
  edge.rooms.accept(name, connectionOf(far), { create: true })
  // The rooms import this too, which takes real time.
  await import('../../../addons/client/server/server.js')
  type Message = { b?: string; visit?: string; partial?: boolean; is?: [unknown, boolean, [string, number, number?][]][] }
  return () =>
    text.split('\n\n').slice(0, -1).map((one) => JSON.parse(one) as Message).flatMap(({ b, visit, partial, is = [] }) => [
      ...is.map(([, , rows]) => rows[0]?.[2] ?? 0),
      ...(b ?? partial ?? visit) === undefined ? [] : [b ?? (partial === true ? 'partial' : 'whole')]
    ])
}

test("shows a client the peer's data first, when its room is new here", async (t) => {
  const scene = await sceneOf(false)
  const told = [await visit(scene, 'acme'), await visit(scene, 'new'), await visit(scene, 'local')]
  await scene.world.run(2 * second)
  t.deepEqual(told.map((one) => one()), [['whole', 7], ['whole', 0], ['whole', 0]])
})

test('lets a waiting client into an empty room when the peer comes back', async (t) => {
  const scene = await sceneOf(true)
  const told = [await visit(scene, 'acme'), await visit(scene, 'new')]
  await scene.world.run(100)
  scene.line.isDown = false
  await scene.world.run(4 * second)
  t.deepEqual(told.map((one) => one()), [['whole', 7], ['whole', 0]])
})

test('waits half a minute for a dead address, once for all rooms, and says when the data has come', async (t) => {
  const scene = await sceneOf(true)
  const { world, line } = scene
  await world.run(24 * second)
  const early = await visit(scene, 'acme')
  await world.run(6 * second)
  t.deepEqual(early(), ['sync'])
  const told = [await visit(scene, 'acme'), await visit(scene, 'new')]
  await world.run(200)
  t.deepEqual(told.map((one) => one()), [['partial', 0], ['partial', 0]])
  line.isDown = false
  await world.run(2 * minute)
  t.deepEqual(told.map((one) => one().slice(-2)), [[7, 'whole'], [0, 'whole']])
})

test('counts the half minute from the loss of the peer, and does not wait when the room has data', async (t) => {
  const scene = await sceneOf(false)
  const { world, edge, centre, line } = scene
  await edge.add(1, 'acme')
  await world.run(5 * minute)
  line.isDown = true
  await world.wait(centre.close())
  await world.run(second)
  const [known, early] = [await visit(scene, 'acme'), await visit(scene, 'new')]
  await world.run(200)
  t.deepEqual(known(), ['partial', 8])
  await world.run(30 * second)
  const late = await visit(scene, 'new')
  await world.run(200)
  t.deepEqual([early(), late()], [['sync'], ['partial', 0]])
})

test('does not wait for a dead address when the application has written to a room that is still in memory', async (t) => {
  const scene = await sceneOf(true)
  await scene.edge.add(1, 'acme')
  const told = await visit(scene, 'acme')
  await scene.world.run(200)
  t.deepEqual(told(), ['partial', 1])
  scene.line.isDown = false
  await scene.world.run(minute)
  t.deepEqual(told().slice(-2), [8, 'whole'])
})

for (
  const [what, load] of [
    ['fails', () => Promise.reject(new Error('no options'))],
    ['hangs', () => new Promise<never>(ignore)]
  ] as const
) {
  test(`skips a peer after half a minute when its load of one room ${what}`, async (t) => {
    let isBroken = false
    const scene = await sceneOf(true, () => (isBroken ? load() : {}))
    await scene.world.run(minute)
    ;[isBroken, scene.line.isDown] = [true, false]
    await scene.world.run(minute)
    const told = []
    for (let i = 0; i < 3; i += 1) {
      told.push(await visit(scene, 'acme'))
      await scene.world.run(16 * second)
    }
    t.deepEqual(told.map((one) => one()), [['sync'], ['sync'], ['partial', 0]])
  })
}

for (const isDown of [false, true]) {
  test(`shows a client the data of its peer's peer first, when that one is ${isDown ? 'late' : 'up'}`, async (t) => {
    const scene = await outerSceneOf(await sceneOf(isDown))
    const told = [await visit(scene, 'acme'), await visit(scene, 'new')]
    await scene.world.run(500)
    scene.line.isDown = false
    await scene.world.run(4 * second)
    t.deepEqual(told.map((one) => one()), [['whole', 7], ['whole', 0]])
  })
}

test('finds the planted bug: a relay does not fetch a new room for the peer that has opened it', async (t) => {
  t.teardown(plant([replace('how a room is fetched for a peer', () => ignore)]))
  const scene = await outerSceneOf(await sceneOf(false))
  const told = await visit(scene, 'acme')
  await scene.world.run(4 * second)
  t.deepEqual(told().slice(0, 2), ['whole', 0], 'the client is told that the room is empty')
})

test("skips a peer's dead address once for all rooms, and says when the data has come", async (t) => {
  const scene = await outerSceneOf(await sceneOf(true))
  await scene.world.run(30 * second)
  const told = [await visit(scene, 'acme'), await visit(scene, 'new')]
  await scene.world.run(second)
  t.deepEqual(told.map((one) => one()), [['partial', 0], ['partial', 0]])
  scene.line.isDown = false
  await scene.world.run(2 * minute)
  t.deepEqual(told.map((one) => one().slice(-2)), [[7, 'whole'], [0, 'whole']])
})

test('takes no room that a new peer has written to for the data of the host that is out of reach', async (t) => {
  const inner = await sceneOf(true)
  const scene = await outerSceneOf(inner)
  dial(scene.world, scene.edge, scene.centre, scene.line)
  dial(scene.world, inner.edge, scene.edge)
  await inner.edge.add(1, 'acme')
  const told = await visit(scene, 'acme')
  await scene.world.run(6 * second)
  t.deepEqual(told(), ['sync'])
})

test('lets a client into a new room within seconds when two hosts dial each other', async (t) => {
  const scene = await sceneOf(false)
  dial(scene.world, scene.centre, scene.edge)
  const told = await visit(scene, 'new')
  await scene.world.run(2 * second)
  t.deepEqual(told(), ['whole', 0])
})

for (const isChain of [false, true]) {
  const hosts = isChain ? 'four hosts form a chain' : 'two hosts dial each other'
  test(`lets clients into more new rooms than sync at a time when ${hosts}`, async (t) => {
    const inner = await sceneOf(false)
    const scene = isChain ? await outerSceneOf(await outerSceneOf(inner), 'outermost') : inner
    if (!isChain) dial(scene.world, scene.centre, scene.edge)
    const told = []
    for (let i = 0; i < roomLimits.sessionsMax + 8; i += 1) told.push(await visit(scene, `new ${i}`))
    await scene.world.run(4 * second)
    t.deepEqual(new Set(told.map((one) => one().join())), new Set(['whole,0']))
  })
}

test('puts a new room away at two hosts that wait for each other and for a dead address', async (t) => {
  const scene = await sceneOf(false)
  const { world, edge, centre } = scene
  dial(world, centre, edge)
  dial(world, centre, await world.start('spare'), { isDown: true })
  await visit(scene, 'new')
  await world.run(3 * minute)
  t.deepEqual([edge.rooms.has('new'), centre.rooms.has('new')], [false, false])
})

test('leaves no new room behind when its clients have waited in vain', async (t) => {
  const scene = await sceneOf(true)
  const told = await visit(scene, 'new')
  await scene.world.run(2 * minute)
  t.deepEqual([told(), scene.edge.rooms.has('new')], [['sync'], false])
})
