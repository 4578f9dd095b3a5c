/**
 * Tests that a room which is loaded again and again counts like a store that stays open.
 */
import test from 'tape'
import { createBus, type Bus, type Store } from '../../../index.js'
import type { Core } from '../../../lib/host/core/core.js'
import { chunksOf } from '../../support/exports.js'
import { slow } from '../../support/slow.js'
import { codeOf } from '../../support/thrown.js'
import { authorsOf, bytesOf, flavours, hostOf, liveBytesOf, rest, type Flavour } from './loads/flavours.js'
import { hour, minute, second, World, type Host } from './world.js'

type Hosts = { world: World; ann: Host; pub: Host; restMs?: number }

/** Ann has counted 1, and the pub knows that. They are still connected. */
async function begin(flavour: Flavour, idleMs?: number): Promise<Hosts> {
  const world = new World()
  const [ann, pub] = [await world.start(hostOf(flavour, 'ann', idleMs)), await world.start(hostOf(flavour, 'pub', idleMs))]
  world.connect(ann, pub)
  await add({ world, ann, pub }, 1)
  return { world, ann, pub }
}

async function add({ world, ann, restMs }: Hosts, amount: number, times = 1): Promise<void> {
  for (let i = 0; i < times; i += 1) {
    await ann.add(amount)
    await rest(world, restMs)
  }
}

/** Connects both hosts, and returns their counts. */
async function meet({ world, ann, pub }: Hosts): Promise<(number | null)[]> {
  world.connect(ann, pub)
  await world.run(minute)
  return [await ann.storedCount(), await pub.storedCount()]
}

/** The backup has a write that no peer had. Ann goes on for 40 loads, more than a timeline has starts. */
async function silentBackup(hosts: Hosts): Promise<void> {
  const { world, ann, pub } = hosts
  await ann.start()
  await add(hosts, 1_000)
  const backup = ann.disk.backup()
  world.connect(ann, pub)
  await add(hosts, 1, 40)
  ann.kill()
  ann.disk.putBack(backup)
  await ann.start()
  await add(hosts, 100_000)
}

/** Ann counts an amount, which reaches the pub. Her disk then goes back to the state before. */
async function lose(hosts: Hosts, amount: number): Promise<void> {
  const { ann } = hosts
  const backup = ann.disk.backup()
  await add(hosts, amount)
  ann.kill()
  ann.disk.putBack(backup)
  await ann.start()
}

/** `isPlainOnly` marks the cases that need timelines, which signed stores lack. */
const cases: Record<string, { count: number; isPlainOnly?: true; play(hosts: Hosts): Promise<void> }> = {
  'the backup of a running host comes back silently': {
    count: 101_041,
    isPlainOnly: true,
    play: silentBackup
  },
  'a silently restored host writes forty times before it meets a peer': {
    count: 1_041,
    async play(hosts) {
      await lose(hosts, 1_000)
      await add(hosts, 1, 40)
    }
  },
  'a silently restored host repeats a lost write exactly': {
    count: 21,
    async play(hosts) {
      await lose(hosts, 10)
      await add(hosts, 10)
    }
  },
  'restored is passed one start too late': {
    count: 4_111,
    isPlainOnly: true,
    async play(hosts) {
      await lose(hosts, 10)
      await add(hosts, 100)
      await hosts.ann.start({ restored: true })
      await add(hosts, 1_000, 4)
    }
  },
  'a noticed copy has unconfirmed writes, and restarts before it meets a peer': {
    count: 4_111,
    isPlainOnly: true,
    async play(hosts) {
      const { ann } = hosts
      await lose(hosts, 10)
      await add(hosts, 100)
      ann.kill()
      ann.disk.putBack(ann.disk.backup(), { isNoticed: true })
      for (let starts = 0; starts < 2; starts += 1) {
        await ann.start()
        await add(hosts, 1_000, 2)
      }
    }
  }
}

for (const flavour of flavours) {
  for (const [name, { count, isPlainOnly, play }] of Object.entries(cases)) {
    const countsWith = async (idleMs: number): Promise<(number | null)[]> => {
      const hosts = await begin(flavour, idleMs)
      await play({ ...hosts, restMs: Math.min(idleMs, minute) + 3 * second })
      return meet(hosts)
    }
    if (flavour === 'plain' || isPlainOnly !== true) {
      test(`counts each write once in a ${flavour} room when ${name}`, async (t) => {
        t.deepEqual(await countsWith(second), [count, count])
      })
    } else {
      test(`counts like a ${flavour} room that stays loaded when ${name}`, slow, async (t) => {
        // Only the check repairs these, and it needs a session of five pings.
        t.deepEqual(await countsWith(30 * second), await countsWith(hour))
      })
    }
  }

  test(`writes nothing to the file of a ${flavour} room when loads only read it`, async (t) => {
    const { world, ann, pub } = await begin(flavour)
    const before = [ann, pub].map(bytesOf)
    for (let i = 0; i < 3; i += 1) {
      const store = await ann.open()
      await rest(world)
      await world.wait(store.close())
      await rest(world)
    }
    t.deepEqual([ann, pub].map(bytesOf), before)
    t.deepEqual([ann.disk.loads.length, pub.disk.loads.length], [4, 4])
  })

  test(`delivers each event once when the bus of a ${flavour} room emits in many loads, also after expiries`, async (t) => {
    const { world, ann, pub } = await begin(flavour)
    const busOf = (store: Store): Bus => createBus({ gossip: (store as Store & { gossip: Core }).gossip })
    const heard: unknown[] = []
    const listen = async (): Promise<void> => {
      const store = await pub.open()
      const bus = busOf(store).on('tick', (number) => heard.push(number))
      bus.stream.on('gap', (gap) => heard.push(gap))
      await rest(world)
      await world.wait(Promise.all([bus.end(), store.close()]))
      await rest(world)
    }
    await ann.add(1)
    await listen()
    for (let i = 0; i < 6; i += 1) {
      await ann.use((store) => {
        const bus = busOf(store)
        bus.emit('tick', i)
        void bus.end()
      })
      await rest(world)
      if (i % 2 === 0) continue
      await listen()
      world.cut()
      await world.run(hour)
      world.connect(ann, pub)
    }
    t.deepEqual(heard, [0, 1, 2, 3, 4, 5])
  })

  test(`keeps its author, count and size when a ${flavour} room is loaded 1,000 times in a year`, slow, async (t) => {
    const hosts = await begin(flavour)
    const { world, ann } = hosts
    const [authors, sizes] = [await authorsOf(ann), [] as number[]]
    await ann.start()
    for (let i = 1; i <= 1_000; i += 1) {
      await ann.use((store) => {
        store.counter('n').increment()
        store.counter(`visits/${i}`).increment(1, { expire: store.now() + hour })
        store.register('title').write(`${i}`.padEnd(200, '.'))
        store.set('online').add('ann')
        if (i % 2 === 0) store.set('online').delete('ann')
      })
      await world.run(9 * hour)
      if (i === 10 || i === 1_000) sizes.push(await liveBytesOf(world, ann))
    }
    const [early = 0, late = 0] = sizes
    t.ok(late < 1.1 * early, `${early} bytes after 10 loads, and ${late} after 1,000`)
    t.deepEqual([await meet(hosts), await authorsOf(ann), ann.errors], [[1_001, 1_001], authors, []])
    t.ok(ann.disk.loads.length > 1_000)
  })

  test(`keeps two authors and exact counts when both ends of a ${flavour} room write in 80 loads`, slow, async (t) => {
    const hosts = await begin(flavour)
    const { world, ann, pub } = hosts
    const sizes: number[] = []
    for (let i = 1; i <= 40; i += 1) {
      await add(hosts, 1)
      await pub.add(1_000)
      await rest(world)
      if (i === 10 || i === 40) sizes.push(await liveBytesOf(world, pub))
    }
    const [early = 0, late = 0] = sizes
    t.ok(late < 1.1 * early, `${early} bytes after 20 loads, and ${late} after 80`)
    t.deepEqual([await ann.storedCount(), await pub.storedCount(), (await authorsOf(pub))?.length], [40_041, 40_041, 2])
    t.ok(Math.min(ann.disk.loads.length, pub.disk.loads.length) > 80)
  })
}

test('waits in settled for an import when the room was loaded again since', async (t) => {
  const world = new World()
  const [old, ann, pub] = [await world.start('old'), await world.start(hostOf('plain', 'ann')), await world.start('pub')]
  await old.add(5)
  const chunks = await world.wait(chunksOf(await old.open()))
  const settled = async (store: Store): Promise<unknown> => {
    const outcome = await world.wait(store.settled({ timeoutMs: 5 * second }).catch(codeOf))
    await world.wait(store.close())
    return outcome
  }
  const store = await ann.open()
  await world.wait(store.importFrom(chunks))
  t.equal(await settled(store), 'ERR_TIMEOUT')
  await rest(world)
  t.deepEqual([await settled(await ann.open()), ann.disk.loads.length], ['ERR_TIMEOUT', 2])
  world.connect(ann, pub)
  t.deepEqual([await settled(await ann.open()), await pub.storedCount()], [['pub'], 5])
})
