/**
 * Tests that a host remembers across restarts when a name's present use began. It then accepts the late counts
 * of that use, and no counts of an earlier one.
 */
import pull from 'pull-stream'
import test from 'tape'
import { createStore, type Store } from '../../index.js'
import { Machine } from '../addons/journal/image/machine.js'
import { slow } from '../support/slow.js'
import { Fleet, type Host } from './expiry/fleet.js'
import { sorts, today, type Sort } from './expiry/hosts.js'
import { modes } from './world/modes.js'
import { hour, minute, second } from './world/time.js'

const ttlMs = 20 * minute

/** Ann has counted 100 online and 20 offline, and is still away. */
class Scene {
  readonly fleet: Fleet

  private constructor(sort: Sort, room: string) {
    this.fleet = new Fleet(sort, room, 1, () => ({ product: today, aheadMs: 0 }))
  }

  static async start(sort: Sort = sorts.stores): Promise<Scene> {
    const scene = new Scene(sort, (await modes[sort.mode].rooms(1))[0] as string)
    const { fleet, ann, bob } = scene
    for (const host of fleet.hosts) await fleet.start(host)
    for (const host of [ann, bob]) fleet.connect(host)
    await scene.count(ann, 100)
    await fleet.leave(ann, 'is cut off')
    await scene.count(ann, 20)
    return scene
  }

  get ann(): Host {
    return this.fleet.hosts[1] as Host
  }

  get bob(): Host {
    return this.fleet.hosts[2] as Host
  }

  async count(host: Host, amount: number, expire: number | 'never' = this.fleet.time.date() + ttlMs): Promise<void> {
    await this.fleet.use(host, (store) => void store.counter('n').increment(amount, { expire }))
    await this.fleet.time.run(3 * second)
  }

  /** Bob counts 4 in an hour. */
  async keepAlive(): Promise<void> {
    for (let i = 0; i < 4; i += 1) {
      await this.count(this.bob, 1)
      await this.fleet.time.run(15 * minute)
    }
  }

  async restartHub(aheadMs = 0): Promise<void> {
    const { fleet, fleet: { hub } } = this
    await fleet.leave(hub, 'stops')
    hub.aheadMs = aheadMs
    await fleet.start(hub)
    fleet.connect(hub)
    await fleet.time.run(3 * second)
  }

  /** Returns what Bob and Ann read after Ann has connected, and ends all hosts. */
  async end(): Promise<number[]> {
    const { fleet, ann, bob } = this
    const values: number[] = []
    fleet.connect(ann)
    await fleet.time.run(10 * second)
    for (const host of [bob, ann]) await fleet.use(host, (store) => void values.push(store.counter('n').value))
    for (const host of fleet.hosts) await fleet.stop(host)
    return values
  }
}

for (const name of ['stores', 'rooms'] as const) {
  test(`keeps the unsent counts of a sliding expiry when the hub of ${name} restarts`, async (t) => {
    const scene = await Scene.start(sorts[name])
    await scene.keepAlive()
    await scene.restartHub()
    await scene.restartHub()
    t.deepEqual(await scene.end(), [124, 124])
  })
}

test('keeps the unsent counts of a counter that has lost its expiry when the hub restarts', async (t) => {
  const scene = await Scene.start()
  await scene.count(scene.bob, 4, 'never')
  await scene.fleet.time.run(hour)
  await scene.restartHub()
  t.deepEqual(await scene.end(), [124, 124])
})

test('keeps the unsent counts when the hub has once started with a clock that was ahead', slow, async (t) => {
  const scene = await Scene.start()
  await scene.keepAlive()
  await scene.restartHub(24 * hour)
  await scene.restartHub()
  t.deepEqual(await scene.end(), [124, 124])
})

test('adds no expired counts to the next use of a counter when the hub restarts', slow, async (t) => {
  for (const pauseMs of [ttlMs + 5 * minute, ttlMs + 40 * minute]) {
    const scene = await Scene.start()
    await scene.count(scene.bob, 8)
    await scene.restartHub()
    await scene.fleet.time.run(pauseMs)
    await scene.keepAlive()
    await scene.restartHub()
    t.deepEqual(await scene.end(), [4, 4])
  }
})

test('adds no expired counts to the next use when the hub has once started with a clock that was behind', slow, async (t) => {
  const scene = await Scene.start()
  await scene.fleet.time.run(hour)
  await scene.keepAlive()
  await scene.restartHub(-24 * hour)
  scene.fleet.hub.aheadMs = 0
  await scene.count(scene.bob, 1)
  await scene.restartHub()
  t.deepEqual(await scene.end(), [5, 5])
})

test('accepts a late count of a sliding expiry after a start from an image', async (t) => {
  const machine = new Machine()
  const count = (store: Store, amount: number) => store.counter('n').increment(amount, { expire: store.now() + ttlMs })
  const leftAt = machine.clock.date()
  const ann = createStore({ host: 'ann', time: machine.clock, now: () => leftAt })
  count(ann, 20)
  let unsent = ''
  await machine.finish(ann.exportTo(pull.drain((text: string | Uint8Array) => void (unsent += String(text)))))
  const hub = createStore({ host: 'hub', ...machine.open() })
  for (let i = 0; i < 4; i += 1) {
    count(hub, 1)
    await machine.run(15 * minute, 15)
  }
  await machine.writeImage()
  machine.kill()
  const restarted = createStore({ host: 'hub', ...machine.open() })
  t.ok(machine.isImaged)
  await machine.finish(restarted.importFrom(unsent))
  t.equal(restarted.counter('n').value, 24)
})
