/**
 * Tests what the port of rooms tells a layer above them about the other end of a stream.
 */
import test from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import { RoomsPort, type RoomsStream } from '../../../addons/rooms/port/port.js'
import { minute, second, World, type Host } from './world.js'
import { room } from './world/host.js'
import { Wire } from './world/wire.js'

function pipe(world: World, host: Host, stream: RoomsStream, other: Host): Wire {
  return new Wire(world.clock, { name: host.name, process: host.process, stream }, other.createEnd({ allow: true }), {})
}

for (const [state, restMs] of [['has just synced', second], ['has rested', 5 * minute]] as const) {
  test(`counts no write of this turn as delivered when the room ${state}`, async (t) => {
    const world = new World()
    const [ann, pub] = [await world.start('ann'), await world.start('pub')]
    const stream = ann.rooms.createStream({ want: true })
    const peer = new RoomsPort(ann.rooms).watchPeer(stream, ignore)
    const answers = (): boolean[] => [peer.survey().isDelivered(room), peer.survey().isInSync(room)]
    pipe(world, ann, stream, pub)
    const store = await ann.open()
    store.counter('n').increment()
    await world.run(restMs)
    t.deepEqual(answers(), [true, true])
    store.counter('n').increment()
    t.deepEqual(answers(), [false, false])
    await world.run(second)
    t.deepEqual([answers(), await pub.storedCount()], [[true, true], 2])
  })
}

test("counts no sibling's write as delivered in the turn of its arrival when the room has no session with the pub", async (t) => {
  const world = new World()
  const [ann, sibling, pub] = [await world.start('ann'), await world.start('sibling'), await world.start('pub')]
  const port = new RoomsPort(ann.rooms)
  const toPub = ann.rooms.createStream({ want: true })
  const peer = port.watchPeer(toPub, ignore)
  pipe(world, ann, toPub, pub)
  const lastWrite = (): string => JSON.stringify(port.measure(room, (host) => host === 'sibling')?.written)
  let afterFrame = ignore
  const served = port.createLocalStream({ allow: true })
  const sink: RoomsStream['sink'] = (read) => served.sink((abort, cb) => read(abort, (...frame) => {
    cb(...frame)
    afterFrame()
  }))
  const annsEnd = { name: ann.name, process: ann.process, stream: { source: served.source, sink } }
  void new Wire(world.clock, sibling.createEnd({ want: true }), annsEnd, {})
  const store = await sibling.open()
  store.counter('n').increment()
  await world.run(5 * minute)
  t.deepEqual([peer.survey().isDelivered(room), peer.fetched(room)], [true, null])

  const before = lastWrite()
  const answers: boolean[] = []
  afterFrame = () => {
    if (lastWrite() !== before) answers.push(peer.survey().isDelivered(room))
  }
  store.counter('n').increment()
  await world.run(minute)
  t.deepEqual([answers[0], peer.survey().isDelivered(room), await pub.storedCount()], [false, true, 2])
})

test('lets only the pub confirm a write when a local stream has delivered it too', async (t) => {
  const world = new World()
  const [ann, sibling, pub] = [await world.start('ann'), await world.start('sibling'), await world.start('pub')]
  pipe(world, ann, new RoomsPort(ann.rooms).createLocalStream({ want: true }), sibling)
  const store = await ann.open()
  store.counter('n').increment()
  await world.run(10 * second)
  t.equal(await sibling.storedCount(), 1)
  const outcome = await world.wait(store.settled({ timeoutMs: 10 * second }).then(String, ({ code }) => code))
  t.equal(outcome, 'ERR_TIMEOUT')
  world.connect(ann, pub)
  t.deepEqual(await world.wait(store.settled()), ['pub'])
})
