/**
 * Tests that a member of a group with many expiring values has them whole at `ready()`, although it
 * can compare no anchor, and their writer is offline.
 */
import test, { type Test } from 'tape'
import type { Store } from '../../index.js'
import { Wire } from '../addons/rooms/world/wire.js'
import { slow } from '../support/slow.js'
import { Fleet, type Host } from './expiry/fleet.js'
import { sorts, today, type Product, type Running } from './expiry/hosts.js'
import { modes } from './world/modes.js'
import { minute, second } from './world/time.js'

const slide = (store: Store) => ({ expire: store.now() + 20 * minute })

/** Ann keeps counters and sets alive, and has reset each counter once. */
class Scene {
  readonly ann: Host
  readonly bob: Host
  readonly #names: string[]
  /** What Bob has added to `k1`. */
  #early = 0

  constructor(readonly fleet: Fleet, count: number) {
    ;[, this.ann, this.bob] = fleet.hosts as [Host, Host, Host]
    this.#names = Array.from({ length: count }, (_, i) => `k${i}`)
  }

  static async open(t: Test, count: number, sort: 'group' | 'devices' = 'group', product = today): Promise<Scene> {
    const links = { hub: [], ann: ['hub'], bob: ['hub'], carl: [] }
    const fleet = new Fleet(sorts[sort], (await modes.group.rooms(1))[0] as string, 1, () => ({ product, aheadMs: 0 }), links)
    const scene = new Scene(fleet, count)
    for (const host of fleet.hosts) await fleet.start(host)
    fleet.connect(scene.ann)
    await scene.write(100)
    t.teardown(async () => {
      for (const host of fleet.hosts) await fleet.leave(host, 'stops')
    })
    return scene
  }

  async write(amount: number): Promise<void> {
    await this.fleet.use(this.ann, (store) => {
      for (const name of this.#names) {
        store.counter(name).increment(amount, slide(store))
        store.set(name).add(String(amount), slide(store))
      }
    })
    await this.fleet.time.run(10 * second)
  }

  /** Lets Bob fetch what there is, and stop. Returns the bytes of that visit. */
  async visit(): Promise<number> {
    this.fleet.connect(this.bob)
    await this.fleet.use(this.bob, () => {})
    const bytes = this.fleet.lastWireBytes
    await this.fleet.time.run(10 * second)
    await this.fleet.leave(this.bob, 'stops')
    await this.fleet.start(this.bob)
    return bytes
  }

  /** Ann resets the counters, counts to 6 in more than an hour, and stops. */
  async slideOn(): Promise<void> {
    await this.fleet.use(this.ann, (store) => {
      for (const name of this.#names) store.counter(name).reset()
      store.counter('starts').increment()
    })
    for (let i = 0; i < 6; i += 1) {
      await this.fleet.time.run(12 * minute)
      await this.write(1)
    }
    await this.fleet.leave(this.ann, 'stops')
  }

  /** The number of names at which Bob reads a wrong counter or set after `ready()`. */
  async wrongAtBob(): Promise<number> {
    let wrong = Infinity
    await this.fleet.use(this.bob, (store) => {
      const isRight = (name: string): boolean =>
        store.counter(name).value === (name === 'k1' ? 6 + this.#early : 6) && store.set(name).values().sort().join() === '1,100'
      wrong = this.#names.filter((name) => !isRight(name)).length
    })
    return wrong
  }

  /** Bob writes offline to a name that Ann has written too, so that no anchor gives an exact comparison. */
  async writeEarly(name: 'k1' | 'starts' = 'k1'): Promise<void> {
    if (name === 'k1') this.#early += 1_000
    await this.fleet.use(this.bob, (store) => {
      store.counter(name).increment(1_000, name === 'k1' ? slide(store) : {})
      if (name === 'k1') store.set(name).add('1', slide(store))
    })
  }
}

const returns = [
  [300, 'k1', 'group'],
  [300, 'k1', 'devices'],
  [300, 'starts', 'group'],
  [3_000, 'k1', 'group']
] as const

for (const [count, name, sort] of returns) {
  test(
    `has ${count} forgotten counters and sets whole after an offline write to ${name} (${sort})`,
    slow,
    async (t) => {
      const scene = await Scene.open(t, count, sort)
      await scene.visit()
      await scene.fleet.leave(scene.bob, 'stops')
      await scene.slideOn()
      await scene.fleet.start(scene.bob)
      await scene.writeEarly(name)
      scene.fleet.connect(scene.bob)
      t.equal(await scene.wrongAtBob(), 0)
    }
  )
}

test('has the counters and sets whole when a new member has written before its first visit', slow, async (t) => {
  const scene = await Scene.open(t, 300)
  await scene.slideOn()
  await scene.writeEarly()
  scene.fleet.connect(scene.bob)
  t.equal(await scene.wrongAtBob(), 0)
})

const breaks = [
  ['is cut off', false, 'group'],
  ['is cut off', true, 'devices'],
  ['stops', false, 'devices'],
  ['stops', true, 'group'],
  ['crashes', false, 'group']
] as const

for (const [how, writes, sort] of breaks) {
  test(
    `has the values whole when a member on a slow line ${how} midway${writes ? ', and writes' : ''} (${sort})`,
    slow,
    async (t) => {
      for (const seconds of [4, 10, 16, 22]) {
        const scene = await Scene.open(t, 150, sort)
        const { fleet, bob } = scene
        await scene.visit()
        await scene.slideOn()
        await scene.writeEarly()
        fleet.line = { latencyMs: 300, bytesPerMs: 10 }
        fleet.connect(bob)
        await fleet.time.run(seconds * second)
        if (how === 'crashes') bob.machine.process.kill()
        await fleet.leave(bob, how === 'stops' ? how : 'is cut off')
        if (how !== 'is cut off') await fleet.start(bob)
        if (writes) await scene.writeEarly()
        fleet.connect(bob)
        t.equal(await scene.wrongAtBob(), 0, `after ${seconds} seconds`)
      }
    }
  )
}

test('has the values whole when a member that holds nothing connects in the middle of the catch-up', slow, async (t) => {
  const scene = await Scene.open(t, 150)
  const { fleet, bob } = scene
  await scene.slideOn()
  await scene.writeEarly()
  fleet.line = { latencyMs: 300, bytesPerMs: 10 }
  fleet.connect(bob)
  await fleet.time.run(14 * second)
  const endOf = ({ name, machine, running }: Host, peer: string) => (
    { name, process: machine.process, stream: (running as Running).createStream(peer, false) }
  )
  void new Wire(fleet.time.clock, endOf(fleet.hosts[3] as Host, 'bob'), endOf(bob, 'carl'), {})
  t.equal(await scene.wrongAtBob(), 0)
})

test('has the values whole when the member sends no changes', async (t) => {
  const scene = await Scene.open(t, 5)
  const running = scene.bob.running as Running
  await scene.slideOn()
  await scene.writeEarly('starts')
  await running.use?.((store) => {
    running.createStream = (id, expected) => store.createStream({ id, expected, send: false, onEnd() {} })
  })
  scene.fleet.connect(scene.bob)
  t.equal(await scene.wrongAtBob(), 0)
})

test('leaves no author behind when a member without a journal only reads the values', slow, async (t) => {
  const createStore =
    ((options) => today.createStore(options?.host === 'bob' ? { ...options, journal: undefined } : options)) as Product[
      'createStore'
    ]
  const scene = await Scene.open(t, 150, 'group', { ...today, createStore })
  await scene.slideOn()
  await scene.visit()
  scene.fleet.connect(scene.bob)
  t.equal(await scene.wrongAtBob(), 0)
  await scene.fleet.use(scene.bob, (store) => t.equal(store.statistics().authors, 2, 'Ann, and Bob himself'))
})

test('fetches no value twice when a member has forgotten none since its last visit', slow, async (t) => {
  const bytes = []
  for (const writesEarly of [false, true]) {
    const scene = await Scene.open(t, 300)
    await scene.slideOn()
    await scene.writeEarly()
    await scene.visit()
    await scene.fleet.start(scene.ann)
    scene.fleet.connect(scene.ann)
    await scene.write(1)
    await scene.fleet.leave(scene.ann, 'stops')
    if (writesEarly) await scene.writeEarly()
    bytes.push(await scene.visit())
  }
  const [compared = 0, uncompared = 0] = bytes
  t.ok(uncompared < 1.05 * compared, `${uncompared} bytes without an exact comparison, and ${compared} with one`)
})
