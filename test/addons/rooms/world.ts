/**
 * Plays hosts of rooms, their disks and their wires in virtual time. It uses only the public API of rooms.
 *
 *     const world = new World(seed)
 *     const [ann, pub] = [await world.start('ann'), await world.start('pub')]
 *     world.connect(ann, pub)
 *     await ann.add(1)
 *     await world.run(minute)
 *     await pub.storedCount() // 1
 *
 * A later session heals most mistakes. So write nothing after a fault, and read with `stored`, which wakes nothing.
 */
import { Chance } from '../../../addons/sim/chance.js'
import { VirtualClock } from '../../../addons/sim/clock.js'
import type { Backup } from './world/disk.js'
import { Host, type HostOptions, type StartOptions, type StreamOptions } from './world/host.js'
import { Wire, type WireOptions } from './world/wire.js'

export type { Host, HostOptions, Wire }

export const [second, minute, hour] = [1_000, 60_000, 3_600_000]

/** A promise that is not settled after this time hangs. */
const waitMsMax = 10 * minute

/** The options of the two streams replace the defaults: the client wants all, and the server asks its `allow`. */
export type ConnectOptions = WireOptions & { client?: StreamOptions; server?: StreamOptions }

export class World {
  readonly clock: VirtualClock
  readonly chance: Chance
  #wires: Wire[] = []

  constructor(readonly seed = 1, startAt = 0) {
    this.clock = new VirtualClock(startAt)
    this.chance = new Chance(seed)
  }

  /** The wires that are up. */
  get wires(): readonly Wire[] {
    return this.#wires = this.#wires.filter(({ isUp }) => isUp)
  }

  /** Returns a host that is not started yet. Its disk is empty, or has a backup. */
  host(options: string | HostOptions, backup?: Backup): Host {
    const host = new Host(this, typeof options === 'string' ? { host: options } : options)
    if (backup !== undefined) host.disk.putBack(backup)
    return host
  }

  async start(options: string | HostOptions, { backup, ...start }: StartOptions & { backup?: Backup } = {}): Promise<Host> {
    const host = this.host(options, backup)
    await host.start(start)
    return host
  }

  /** Returns an empty world at the same instant. Nothing in it affects this one. */
  aside(): World {
    return new World(this.seed, this.clock.now())
  }

  /** Lets `client` dial `server`. Nothing dials again after a cut. */
  connect(client: Host, server: Host, options: ConnectOptions = {}): Wire {
    const allow = (name: string): boolean => server.options.allow?.(name, client.name) ?? true
    const ends = [client.createEnd(options.client ?? { want: true }), server.createEnd(options.server ?? { allow })] as const
    const wire = new Wire(this.clock, ...ends, options)
    this.#wires.push(wire)
    return wire
  }

  /** Cuts all wires. */
  cut(): void {
    for (const wire of this.wires) wire.cut()
  }

  /** Advances time by `ms`. */
  async run(ms: number): Promise<void> {
    await this.until(() => false, ms)
  }

  /** Advances time until a condition holds, but by `msMax` at most. Returns whether it holds. */
  async until(isMet: () => boolean, msMax: number): Promise<boolean> {
    const { clock } = this
    for (const end = clock.now() + msMax;;) {
      await this.#finishInstant()
      if (isMet()) return true
      if (clock.now() >= end) return false
      clock.runUntil(Math.min(end, clock.nextAt))
    }
  }

  /** Advances time until a promise is settled. Rejects if it hangs. */
  async wait<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const settle = (): void => void (isSettled = true)
    promise.then(settle, settle)
    if (!await this.until(() => isSettled, waitMsMax)) throw new Error(`a promise still hangs after ${waitMsMax} ms`)
    return promise
  }

  /** Runs promises and callbacks of `soon` in turns, until neither is left. */
  async #finishInstant(): Promise<void> {
    for (let turns = 0; turns < 100_000; turns += 1) {
      // Node runs this callback only when no promise has anything left to do.
      await new Promise((resolve) => process.nextTick(resolve))
      if (this.clock['turn'].length === 0) return
      this.clock.settle()
    }
    throw new Error('endless loop: promises and callbacks of soon() keep scheduling each other')
  }
}
