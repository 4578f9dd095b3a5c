/**
 * A store is `coherent` exactly while it is in sync with the hosts that it expects.
 */
import type { Store } from '../../../index.js'
import { minute, second } from '../world/time.js'
import { callsIn, doubtsOf } from '../world/watch.js'
import type { Case, World } from '../world/world.js'

/** Returns the different values of `calls` that the stores have at the instant when each is coherent. */
async function callsOnceCoherent(world: World, stores: Store[]): Promise<number[]> {
  const atCoherent = (store: Store): Promise<number> =>
    new Promise((resolve) => {
      const read = (): void => resolve(store.counter('calls').value)
      if (store.coherent) read()
      else store.once('coherent', read)
    })
  return [...new Set(await world.wait(Promise.all(stores.map(atCoherent))))]
}

async function countInAll(world: World, stores: Store[]): Promise<void> {
  for (const store of stores) store.counter('calls').increment()
  await world.wait(Promise.all(stores.map((store) => store.settled())))
}

export const coherent: Case[] = [{
  name: 'is not coherent before the data has arrived when a new device connects',
  async play(t, world) {
    const pub = await world.pub()
    await countInAll(world, (await world.member('ann', pub)).stores)
    const bob = await world.user('bob')
    t.ok(bob.store.coherent, 'it expects no host yet')
    world.connect(bob, pub)
    t.deepEqual(await callsOnceCoherent(world, bob.stores), [1])
  }
}, {
  name: 'stays coherent and connected, and still gets a write, when it is idle',
  async play(t, world) {
    const { pub, ann, bob } = await world.pair()
    const events = new Set<string>()
    for (const store of bob.stores) {
      for (const event of ['incoherent', 'disconnect', 'connect'] as const) store.on(event, () => events.add(event))
    }
    await world.run(3 * minute)
    const peers = bob.store.peers().map((
      { host, id, connected, silent, synced, lag }
    ) => [host, id, connected, silent, synced, lag])
    t.deepEqual(peers, [[pub.host, 'pub', true, false, true, 0]])
    t.notOk(bob.store.peers().some((peer) => 'obstacle' in peer))
    ann.store.counter('calls').increment()
    await world.run(2 * second)
    t.deepEqual([callsIn([bob.store]), [...events]], [[1], []])
  }
}, {
  name: 'doubts a disconnected pub, and holds what it has missed when it is coherent again',
  async play(t, world) {
    const { pub, ann, bob } = await world.pair()
    bob.wire.cut()
    await world.run(0)
    t.deepEqual([...new Set(bob.stores.map((store) => doubtsOf(store).join()))], ['disconnected'])
    await countInAll(world, ann.stores)
    world.connect(bob, pub)
    t.deepEqual(await callsOnceCoherent(world, bob.stores), [1])
  }
}, {
  name: 'doubts a silent pub, and holds what it has missed when it is coherent again',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    bob.wire.stall()
    await world.run(12 * second)
    t.deepEqual([...new Set(bob.stores.map((store) => doubtsOf(store).join()))], ['silent'])
    await countInAll(world, ann.stores)
    await world.run(2 * second)
    bob.wire.resume()
    t.deepEqual(await callsOnceCoherent(world, bob.stores), [1])
  }
}, {
  name: 'has delivered its offline writes, and counts each once, when it is coherent again',
  async play(t, world) {
    const { pub, ann, bob } = await world.pair()
    for (const onlineMs of [25, 35, 50, 65, 85, 105]) {
      ann.wire.cut()
      ann.wire = world.connect(ann, pub)
      ann.store.counter('calls').increment()
      await world.run(onlineMs)
    }
    ann.wire.cut()
    t.deepEqual(ann.store.counter('calls').increment(), { coherent: false, value: 7 })
    await ann.reconnect()
    await world.runOffline(0)
    await bob.reconnect()
    t.deepEqual(callsIn([bob.store]), [7])
  }
}]
