/**
 * Tests that a closed room keeps its counts like an open one, when others extend a counter's expiry during an absence.
 */
import test from 'tape'
import type { Store } from '../../index.js'
import type { OwnTransport } from '../../lib/transport/transport.js'
import { createRooms, type RoomOptions, type Rooms } from '../../addons/entries/rooms.js'
import { Groups } from '../../addons/groups/groups.js'
import { Wire } from '../addons/rooms/world/wire.js'
import { slow } from '../support/slow.js'
import { pings } from './expiry/hosts.js'
import { Machine } from './expiry/machine.js'
import { deviceWith } from './world/device.js'
import { journalsInMemory } from './world/journals.js'
import { modes } from './world/modes.js'
import { minute, second, WorldTime } from './world/time.js'

const ttlMs = 20 * minute
const fail = (): Promise<never> => Promise.reject(new Error('the device is offline'))
const down: OwnTransport = { connect: fail, listen: fail }

/** A host whose journals outlast its processes. In a group, a member is a device of `Groups`. */
class Host {
  machine!: Machine
  rooms!: Rooms | Groups
  readonly #journal

  constructor(readonly name: string, private readonly scene: Scene) {
    this.#journal = journalsInMemory(scene.time.clock)
  }

  /** With `isDialling`, the host dials a server that is down. */
  async start(isDialling = false): Promise<void> {
    const { name: host, scene: { time, mode, room } } = this
    this.machine = new Machine(time.clock)
    const options = async (): Promise<RoomOptions> => {
      const given = await time.holdFor(modes[mode].optionsOf(host, host === 'pub' ? 'pub' : 'user', room))
      return { ...given, limits: { ...given.limits, ...pings } }
    }
    const all = { host, time: this.machine, now: time.date, limits: { ...pings, warmMs: 1 }, options }
    const transports = { down }
    if (mode === 'group' && host !== 'pub') {
      const dialling = isDialling ? { connect: 'down://pub', transports } : {}
      const groups = this.rooms = new Groups(deviceWith([room], time, this.#journal), { ...all, ...dialling })
      groups.status.subscribe(() => {})
      await time.wait(groups.start())
    } else {
      const rooms = this.rooms = await time.wait(createRooms({ ...all, journal: this.#journal }))
      if (isDialling) rooms.connect('down://pub', { transports }).status.subscribe(() => {})
    }
  }

  async restart(isDialling = false): Promise<void> {
    await this.stop()
    await this.start(isDialling)
  }

  async stop(): Promise<void> {
    this.machine.wake()
    await this.scene.time.wait(this.rooms.close(), minute)
    this.machine.process.kill()
  }

  connect(id?: string, pub = this.scene.pub): Wire {
    const { time } = this.scene
    const options = { id, onEnd() {} }
    const { rooms } = this
    const near = rooms instanceof Groups ? rooms.createStream(options) : rooms.createStream({ ...options, want: true })
    const far = (pub.rooms as Rooms).createStream({ allow: true, onEnd() {} })
    const endOf = ({ name, machine }: Host, stream: typeof far) => ({ name, process: machine.process, stream })
    return new Wire(time.clock, endOf(this, near), endOf(pub, far), {})
  }

  /** Keeps the room open for `ms` before it acts, and for a second afterwards. */
  async use<T>(act: (store: Store) => T, ms = second): Promise<T> {
    const { time, room } = this.scene
    const store = await time.wait<Store>(this.rooms.open(room))
    await time.run(ms)
    const result = act(store)
    await time.run(second)
    await time.wait(store.close())
    return result
  }

  async count(amount: number): Promise<void> {
    await this.use((store) => store.counter('n').increment(amount, { expire: this.scene.time.date() + ttlMs }))
  }

  read(ms?: number): Promise<number> {
    return this.use((store) => store.counter('n').value, ms)
  }

  /** The cells of values that the room holds, once it has been open for two minutes. */
  async cells(): Promise<number> {
    const { cells, historyCells } = await this.use((store) => store.statistics(), 2 * minute)
    return cells - historyCells
  }
}

class Scene {
  readonly time = new WorldTime()
  readonly pub = new Host('pub', this)
  readonly ann = new Host('ann', this)
  readonly bob = new Host('bob', this)

  private constructor(readonly mode: 'plain' | 'group', readonly room: string) {}

  static async start(mode: Scene['mode']): Promise<Scene> {
    const scene = new Scene(mode, (await modes[mode].rooms(1))[0] as string)
    for (const host of [scene.pub, scene.ann, scene.bob]) await host.start()
    scene.bob.connect('pub')
    return scene
  }

  /** Ann counts 100 online and 20 offline, as the room's only author. */
  async countAndLeave(id?: string): Promise<void> {
    const wire = this.ann.connect(id)
    await this.ann.count(100)
    wire.cut()
    await this.ann.count(20)
  }

  /** Bob counts 4 in an hour, by whose end the counter is over for a host that has missed it. The pub loads the room for each count. */
  async keepAlive(): Promise<void> {
    for (let i = 0; i < 4; i += 1) {
      await this.bob.count(1)
      await this.time.run(15 * minute)
    }
  }

  /** Returns what Bob and Ann read after Ann has connected, and ends all hosts. Ann opens the room last. */
  async end(): Promise<number[]> {
    this.ann.connect()
    await this.time.run(10 * second)
    const values = [await this.bob.read(), await this.ann.read()]
    for (const host of [this.ann, this.bob, this.pub]) await host.stop()
    return values
  }
}

const absences: Record<string, (scene: Scene) => Promise<unknown>> = {
  async 'the room is loaded only to sync'(scene) {
    await scene.countAndLeave()
    await scene.keepAlive()
  },
  async 'a new process connects after some minutes'(scene) {
    await scene.countAndLeave()
    await scene.keepAlive()
    await scene.ann.restart()
    await scene.time.run(2 * minute)
  },
  async 'the room is opened again after its stream has ended'(scene) {
    await scene.countAndLeave('pub')
    await scene.keepAlive()
    await scene.ann.read()
  },
  async 'several processes dial in vain, and open the room'(scene) {
    await scene.countAndLeave()
    await scene.keepAlive()
    for (let i = 0; i < 3; i += 1) {
      await scene.ann.restart(true)
      await scene.ann.read(70 * second)
    }
    await scene.ann.restart()
  }
}

for (const mode of ['plain', 'group'] as const) {
  const options = mode === 'plain' ? {} : slow
  for (const [when, play] of Object.entries(absences)) {
    test(`keeps the unsent counts of a closed ${mode} room when ${when}`, options, async (t) => {
      const scene = await Scene.start(mode)
      await play(scene)
      t.deepEqual(await scene.end(), [124, 124])
    })
  }

  test(`keeps earlier counts when a machine sleeps while a closed ${mode} room syncs, and then counts`, options, async (t) => {
    const scene = await Scene.start(mode)
    const { ann, bob, time } = scene
    const wire = ann.connect()
    await ann.count(100)
    await time.run(5 * minute)
    await bob.count(1)
    wire.cut('server')
    ann.machine.sleep()
    await scene.keepAlive()
    ann.machine.wake()
    await time.run(second)
    await ann.count(20)
    wire.cut()
    t.deepEqual(await scene.end(), [125, 125])
  })

  test(`frees the expired counter of a closed ${mode} room when no peer has extended it`, options, async (t) => {
    const scene = await Scene.start(mode)
    await scene.countAndLeave('pub')
    await scene.time.run(60 * minute)
    t.equal(await scene.ann.cells(), 1)
    scene.ann.connect('pub')
    t.equal(await scene.ann.cells(), 0)
    await scene.bob.count(1)
    t.deepEqual(await scene.end(), [1, 1])
  })
}

for (const mode of ['plain', 'group'] as const) {
  test(`adds no expired counts to the next period of a closed ${mode} room`, slow, async (t) => {
    for (const pauseMs of [ttlMs + 5 * minute, ttlMs + 40 * minute]) {
      const scene = await Scene.start(mode)
      await scene.countAndLeave()
      await scene.bob.count(8)
      await scene.time.run(pauseMs)
      await scene.keepAlive()
      t.deepEqual(await scene.end(), [4, 4])
    }
  })
}

test("keeps a group's unsent counts when new processes open it without any stream", slow, async (t) => {
  const scene = await Scene.start('group')
  await scene.countAndLeave()
  await scene.keepAlive()
  for (let i = 0; i < 3; i += 1) {
    await scene.ann.restart()
    await scene.ann.read(70 * second)
  }
  t.deepEqual(await scene.end(), [124, 124])
})

test('frees its own expired counts when a pub that wants the room from another pub loads it for a visitor', async (t) => {
  const scene = await Scene.start('plain')
  const { pub, ann, bob, time } = scene
  const wire = pub.connect('ann', ann)
  await pub.count(100)
  await bob.count(1)
  await time.run(90 * minute)
  await bob.read()
  await time.run(5 * minute)
  wire.cut()
  t.equal(await pub.cells(), 0)
  await scene.end()
})

test("finishes a visitor's sync when a pub keeps expired counts, because the pub that it dials is down", async (t) => {
  const scene = await Scene.start('plain')
  const { pub, bob, time } = scene
  await pub.restart(true)
  bob.connect('pub')
  await pub.count(100)
  await bob.count(1)
  await time.run(90 * minute)
  await bob.read()
  await bob.restart()
  bob.connect('pub')
  await time.run(2 * minute)
  t.deepEqual((bob.rooms as Rooms).pending(), [])
  await scene.end()
})

test('frees its own expired counts, and starts from empty, when a host only serves rooms', async (t) => {
  const scene = await Scene.start('plain')
  const { pub, bob, time } = scene
  await pub.count(100)
  await bob.count(1)
  await bob.stop()
  await time.run(ttlMs + minute)
  await pub.count(5)
  t.equal(await pub.read(), 5)
  await time.run(60 * minute)
  t.equal(await pub.cells(), 0)
  await bob.start()
  await scene.end()
})
