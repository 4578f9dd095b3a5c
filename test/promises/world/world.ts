/**
 * Plays one case: users, their pubs, and the wires between them. A case looks only at the users'
 * stores, because a pub may be unable to read, or be several servers.
 */
import type { Test } from 'tape'
import { Process } from '../../addons/rooms/world/process.js'
import { Wire, type WireEnd, type WireOptions } from '../../addons/rooms/world/wire.js'
import type { Feature } from '../what-works-where.js'
import { startPub, startUser, type HostOptions, type Pub, type Setting, type User } from './hosts.js'
import { modes } from './modes.js'
import type { Sort } from './sort.js'
import { minute, WorldTime } from './time.js'

/** One promise. It runs on every sort of store that has the feature which it `needs`. */
export type Case = { name: string; needs?: Feature; play(t: Test, world: World): Promise<void> }

/** A user that expects one pub. */
export type Member = User & {
  /** Its latest wire to the pub. */
  wire: Wire
  /** Makes a new wire, and waits until all its stores are coherent. */
  reconnect(): Promise<void>
}

export class World extends WorldTime {
  /** The events `error` of all hosts. */
  readonly errors: unknown[] = []
  readonly #hosts: Pub[] = []
  readonly #wires: Wire[] = []

  constructor(private readonly sort: Sort) {
    super()
  }

  pub(label = 'pub', options: HostOptions = {}): Promise<Pub> {
    return this.#start((setting) => startPub(setting, label, options))
  }

  /** Starts a user, with all its rooms open and no wire. */
  user(label: string, options: HostOptions = {}): Promise<User> {
    return this.#start((setting) => startUser(setting, label, options))
  }

  /** Starts a user that expects `pub`, and waits until all its stores are coherent. */
  async member(label: string, pub: Pub, options: HostOptions = {}): Promise<Member> {
    const user = await this.user(label, { expect: [pub.host], ...options })
    const untilCoherent = (): Promise<void> => this.until(() => user.stores.every(({ coherent }) => coherent))
    const reconnect = (): Promise<void> => {
      member.wire = this.connect(user, pub)
      return untilCoherent()
    }
    const member: Member = Object.assign(user, { wire: this.connect(user, pub), reconnect })
    await untilCoherent()
    return member
  }

  /** Starts a pub with the members Ann and Bob. */
  async pair(options: { pub?: HostOptions; ann?: HostOptions } = {}): Promise<{ pub: Pub; ann: Member; bob: Member }> {
    const pub = await this.pub('pub', options.pub)
    return { pub, ann: await this.member('ann', pub, options.ann), bob: await this.member('bob', pub) }
  }

  /** Connects through the real codec, by default with 10 ms each way. Nothing dials again after a cut. */
  connect(user: User, pub: Pub, options: WireOptions = {}): Wire {
    const endOf = (host: Pub, peer: Pub): WireEnd => {
      return { name: host.label, process: new Process(this.clock), stream: host.createStream(peer) }
    }
    const wire = new Wire(this.clock, endOf(user, pub), endOf(pub, user), options)
    this.#wires.push(wire)
    return wire
  }

  /** Cuts all wires, and lets `ms` pass. */
  async runOffline(ms: number): Promise<void> {
    for (const wire of this.#wires.splice(0)) wire.cut()
    await this.run(ms)
  }

  async close(): Promise<void> {
    await this.runOffline(0)
    await this.wait(Promise.all(this.#hosts.map((host) => host.close())), minute)
  }

  async #start<Host extends Pub>(start: (setting: Setting) => Promise<Host>): Promise<Host> {
    const { sort } = this
    const rooms = await modes[sort.mode].rooms(Math.max(1, sort.openRooms))
    const host = await this.wait(start({ sort, time: this, rooms, onError: (error) => void this.errors.push(error) }))
    this.#hosts.push(host)
    return host
  }
}
