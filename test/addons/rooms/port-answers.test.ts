/**
 * Tests the answers of the port of rooms while a write is on its way, or cannot arrive.
 */
import test from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import { RoomsPort } from '../../../addons/rooms/port/port.js'
import { minute, second, World, type Host } from './world.js'
import { room, type StreamOptions } from './world/host.js'
import { Wire } from './world/wire.js'

/** Connects a host to a pub, and watches the pub. */
function watch(world: World, host: Host, pub: Host, served: StreamOptions = { allow: true }, onProgress = ignore) {
  const stream = host.rooms.createStream({ want: true, onEnd: ignore })
  const peer = new RoomsPort(host.rooms).watchPeer(stream, onProgress)
  const wire = new Wire(world.clock, { name: host.name, process: host.process, stream }, pub.createEnd(served), {})
  return { peer, wire }
}

async function annAndPub() {
  const world = new World()
  return { world, ann: await world.start('ann'), pub: await world.start('pub') }
}

test('says what the peer lacks of the writes before a session, until they have arrived', async (t) => {
  const { world, ann, pub } = await annAndPub()
  const store = await ann.open()
  store.counter('n').increment()
  let calls = 0
  const { peer, wire } = watch(world, ann, pub, { allow: true }, () => calls += 1)
  const answers = (): boolean[] => [peer.isEqual, peer.isReceived(room), peer.isSending(room)]
  const isDelivered = peer.awaitDelivery(room)
  t.deepEqual([answers(), isDelivered(), peer.lacking(room)], [[false, false, false], false, {}], 'before the session')

  await world.until(() => Object.keys(peer.lacking(room)).length > 0, second)
  t.deepEqual([Object.values(peer.lacking(room)), isDelivered()], [[1], false])
  t.equal(peer.survey().pendingOf(room)?.reason, 'syncing')
  const callsBefore = calls
  await world.run(second)
  t.deepEqual([answers(), peer.survey().pendingOf(room), calls > callsBefore], [[true, true, true], null, true])

  wire.stall()
  store.counter('later').increment()
  await world.run(second)
  t.deepEqual([peer.isEqual, isDelivered(), peer.lacking(room)], [false, true, {}], 'a later write counts for neither')
  await world.run(30 * second)
  t.deepEqual([peer.isOpen, peer.isReceived(room)], [true, false], 'a silent peer may have more')
  wire.cut()
  await world.run(second)
  t.equal(peer.isOpen, false)
})

test('counts no write of a running session as lacking, even without an earlier question', async (t) => {
  const { world, ann, pub } = await annAndPub()
  const store = await ann.open()
  const { peer } = watch(world, ann, pub)
  await world.run(second)
  store.counter('n').increment()
  t.deepEqual(peer.lacking(room), {})
})

test("does not call a room received when this host refuses the peer's changes", async (t) => {
  const world = new World()
  const ann = await world.start({ host: 'ann', options: () => ({ limits: { cellsMax: 1 } }) })
  const pub = await world.start('pub')
  await pub.use((store) => ['a', 'b', 'c'].forEach((name) => store.counter(name).increment()))
  const store = await ann.open()
  store.on('filling', ignore)
  const { peer } = watch(world, ann, pub)
  await world.until(() => peer.fetched(room) !== null, second)
  t.deepEqual([peer.fetched(room), peer.isReceived(room)], [{ refused: ['room'] }, false])
})

test('gives the reason when the peer forbids a room', async (t) => {
  const { world, ann, pub } = await annAndPub()
  await ann.add(1)
  const { peer } = watch(world, ann, pub, { allow: () => false })
  await world.run(second)
  const pending = peer.survey().pendingOf(room)
  t.equal(pending?.reason, 'forbidden')
  t.match(String(pending && peer.errorOf(pending)), /ERR_RIGHT/)
})

test('calls a room at rest only when it has left memory with its writes on the disk', async (t) => {
  const { world, ann } = await annAndPub()
  const port = new RoomsPort(ann.rooms)
  const store = await world.wait(port.open(room, { onClose: ignore }))
  store.counter('n').increment()
  t.equal(port.isAtRest(room), false)
  void store.close()
  await world.run(5 * minute)
  t.deepEqual([port.isAtRest(room), await ann.storedCount()], [true, 1])
})
