/**
 * Stories in which one fault meets one write, at each moment of a session.
 *
 * Each plays many times, with a longer pause before the fault. No write follows, so nothing heals by luck.
 */
import { second, World, type Host, type Wire } from '../world.js'
import { messageOf } from '../world/wire.js'
import { countsAt, type Stories, type Story } from './story.js'

const limits = { idleMs: second, openMax: 1, turnMs: 1 }
const pausesMs = [0, 2, 8, 16, 30, 50, 80, 150, 300]

class Race {
  /** Called once, when the client's next `shut` is sent. */
  onShut: (() => void) | null = null

  constructor(readonly world: World, readonly phone: Host, readonly server: Host, readonly pauseMs: number) {}

  connect(): Wire {
    return this.world.connect(this.phone, this.server, {
      latencyMs: 30,
      client: { want: (name) => name === 'lunch' },
      toServer: (read) => (abort, cb) => {
        read(abort, (end, frame) => {
          if (messageOf(frame)[0] === 'shut') this.onShut?.()
          cb(end, frame)
        })
      }
    })
  }

  pause(): Promise<void> {
    return this.world.run(this.pauseMs)
  }

  /** Adds 16 at the phone, and waits until its session is finished, but not ended. */
  async beginSession(): Promise<void> {
    await this.phone.add(16)
    await this.world.run(700)
  }

  /** Makes a host put the room away, by opening another room. */
  evict(host: Host): void {
    void host.rooms.open('other').then((store) => store.close())
  }
}

/**
 * Both hosts begin with a count of 1, in a closed room. Both must end with the same one of `counts`.
 * The story returns the first miss.
 */
function race(counts: readonly number[], act: (race: Race) => Promise<void>): Story {
  return {
    right: null,
    isSlow: true,
    async play() {
      for (const pauseMs of pausesMs) {
        const world = new World(pauseMs + 1)
        const phone = await world.start({ host: 'phone', limits, writeMs: 5 })
        const server = await world.start({ host: 'server', limits, writeMs: 15 })
        const one = new Race(world, phone, server, pauseMs)
        one.connect()
        await phone.add(1)
        await world.run(5 * second)
        await act(one)
        if (world.wires.length === 0) one.connect()
        await world.run(8 * second)
        const found = await countsAt([phone, server])
        if (!counts.some((count) => found.every((seen) => seen === count))) return { pauseMs, found }
      }
      return null
    }
  }
}

export const raceStories = {
  'converges when the wire is cut after a write at the server': race([5], async (it) => {
    await it.server.add(4)
    await it.pause()
    it.world.cut()
  }),

  'converges when the receiver of a write crashes': race([5], async (it) => {
    await it.phone.add(4)
    await it.pause()
    await it.server.start()
  }),

  'converges when an offline writer crashes': race([1, 5], async (it) => {
    it.world.cut()
    await it.server.add(4)
    await it.pause()
    await it.server.start()
  }),

  'converges when the receiver of a write loses power': race([5], async (it) => {
    await it.phone.add(4)
    await it.pause()
    it.server.losePower()
    await it.server.start()
  }),

  'converges when the server crashes while it drops the room': race([1], async (it) => {
    it.world.cut()
    // A storage that lists its rooms would show the next start that one is missing.
    it.server.disk.hasNames = false
    void it.server.rooms.drop('lunch')
    await it.pause()
    await it.server.start()
  }),

  'converges when the server puts the room away after its own write': race([21], async (it) => {
    await it.beginSession()
    await it.server.add(4)
    await it.pause()
    it.evict(it.server)
  }),

  'converges when the server puts the room away after a write at the phone': race([21], async (it) => {
    await it.beginSession()
    await it.phone.add(4)
    await it.pause()
    it.evict(it.server)
  }),

  'converges when the phone puts the room away after its own write': race([21], async (it) => {
    await it.beginSession()
    await it.phone.add(4)
    await it.pause()
    it.evict(it.phone)
  }),

  'converges when the phone puts the room away after a write at the server': race([21], async (it) => {
    await it.beginSession()
    await it.server.add(4)
    await it.pause()
    it.evict(it.phone)
  }),

  'converges when the server writes after the phone has put the room away': race([21], async (it) => {
    await it.beginSession()
    it.evict(it.phone)
    await it.pause()
    await it.server.add(4)
  }),

  'converges when the phone writes after the server has put the room away': race([21], async (it) => {
    await it.beginSession()
    it.evict(it.server)
    await it.pause()
    await it.phone.add(4)
  }),

  'converges when the phone writes, puts the room away, and writes again': race([85], async (it) => {
    await it.beginSession()
    await it.phone.add(4)
    it.evict(it.phone)
    await it.pause()
    await it.phone.add(64)
  }),

  'converges when the phone ends an idle session, and writes before the answer': race([21], async (it) => {
    await it.beginSession()
    let isShut = false
    it.onShut = () => void (isShut = true)
    await it.world.until(() => isShut, 5 * second)
    await it.pause()
    await it.phone.add(4)
  })
} satisfies Stories
