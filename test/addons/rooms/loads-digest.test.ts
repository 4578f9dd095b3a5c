/**
 * Tests what a room's digest tells apart, and that a large room's digest does not block the event loop.
 */
import test from 'tape'
import { createStore, type Store } from '../../../index.js'
import { realTime } from '../../../lib/base/time.js'
import { createCore } from '../../../lib/host/core/create.js'
import { emptyDigest, HostClock, loadStore, type LoadedStore } from '../../../addons/rooms/loaded-store.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { slow } from '../../support/slow.js'
import { authorsOf, flavours, hostOf, rest } from './loads/flavours.js'
import { minute, World } from './world.js'

/** Every store of this function has the same author. */
async function loaded(write: (store: Store) => void): Promise<LoadedStore> {
  const journal = new Shelf(new Chance(1)).open(realTime)
  const before = { startState: undefined, clock: new HostClock(realTime, Date.now) }
  const room = await loadStore(createCore, { host: 'ann', journal, now: () => 1e12, random: () => 0.5 }, before)
  write(createStore({ gossip: room.core }))
  return room
}

async function digestAfter(write: (store: Store) => void): Promise<string> {
  const room = await loaded(write)
  const [{ digest }] = await Promise.all([room.close(), new Promise((resolve) => setTimeout(resolve, 20))])
  return digest
}

test('differs when one seq has another name, part, value or expiry', async (t) => {
  const writes: ((store: Store) => void)[] = [
    () => {},
    (store) => store.counter('n').increment(1),
    (store) => store.counter('n').increment(2),
    (store) => store.counter('m').increment(1),
    (store) => store.counter('n').increment(1, { expire: 1e12 + minute }),
    (store) => store.set('n').add('a'),
    (store) => store.set('n').add('b')
  ]
  const digests = await Promise.all(writes.map(digestAfter))
  t.equal(new Set(digests).size, writes.length)
  t.equal(digests[0], emptyDigest)
  t.deepEqual(await Promise.all(writes.map(digestAfter)), digests)
})

test('lets other work run, and equals nothing, when a large room changes meanwhile', slow, async (t) => {
  const room = await loaded((store) => {
    for (let i = 0; i < 10_000; i += 1) store.counter(`n${i}`).increment()
  })
  setImmediate(() => createStore({ gossip: room.core }).counter('late').increment())
  t.equal(await room.digest(), '')
  t.equal((await room.close()).digest.length, emptyDigest.length)
})

for (const flavour of flavours) {
  test(`loads nothing at a reconnect when a ${flavour} room with all kinds of changes is equal`, slow, async (t) => {
    const world = new World()
    const hosts = [await world.start(hostOf(flavour, 'ann')), await world.start(hostOf(flavour, 'pub'))] as const
    world.connect(...hosts)
    for (const host of [...hosts, ...hosts]) {
      await host.use((store) => {
        store.counter('n').increment()
        store.counter('gone').increment()
        store.delete({ kind: 'counter', name: 'gone' })
        store.register('title').write({ by: host.name, é: [1.5, null] }, { expire: store.now() + 60 * minute })
        for (let i = 0; i < 100; i += 1) store.set('tags').add(`${host.name} ${i}`)
        for (const tag of [...store.set('tags').value].slice(10)) store.set('tags').delete(tag)
      })
      await rest(world)
    }
    world.cut()
    const loads = (): number[] => hosts.map(({ disk }) => disk.loads.length)
    const before = loads()
    world.connect(...hosts)
    await world.run(minute)
    t.deepEqual([loads(), (await authorsOf(hosts[1]))?.length], [before, 2])
  })
}

test('repairs two changes under one seq when two clones of a host have fed two servers', async (t) => {
  const world = new World()
  const ann = await world.start('ann')
  await ann.add(1)
  await world.run(minute)
  const clone = await world.start('ann', { backup: ann.disk.backup() })
  const [left, right] = [await world.start('left'), await world.start('right')]
  for (const [host, server, amount] of [[ann, left, 10], [clone, right, 20]] as const) {
    await host.add(amount)
    world.connect(host, server)
  }
  await world.run(2 * minute)
  world.cut()
  world.connect(left, right)
  await world.run(2 * minute)
  t.deepEqual([await left.storedCount(), await right.storedCount()], [21, 21])
})
