/**
 * Plays the members and pubs of a group in the world of rooms.
 */
import type { Store } from '../../../../index.js'
import { distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../../addons/entries/kinds.js'
import { openGroup, pubOptions, type Group } from '../../../../addons/entries/private.js'
import type { RoomOptions } from '../../../../addons/entries/rooms.js'
import { minute, second, World, type Host, type HostOptions, type Wire } from '../../rooms/world.js'
import { secretOf } from '../groups.js'
import { tapped, type Tap } from './taps.js'

/** `up` alters what a member sends, and `down` what it is sent. */
export type Lies = { up?: (() => Tap) | undefined; down?: (() => Tap) | undefined; latencyMs?: number; bytesPerMs?: number }

/** What an app does before it connects, and once it is in sync. */
type Acts = { before?: (store: Store) => unknown; during?: (store: Store) => unknown }

/** How a member stood at the end of a call, and how many boxes it sent and received. */
type Called = { obstacle: unknown; pending: unknown[]; boxes: number }

type More = Omit<HostOptions, 'host' | 'options'>

const kinds = [distinct, expiringCounter, expiringRegister, slidingWindow]

export class Circle {
  /** What members have sent, as JSON. */
  sent = ''
  /** Makes pubs keep superseded boxes, as those up to 0.18.0 do. */
  dropsForget = false

  private constructor(
    readonly world: World,
    /** The group in use, the one to move to, and one that only takes space. */
    readonly groups: readonly [first: Group, next: Group, other: Group]
  ) {}

  static async open(seed = 1): Promise<Circle> {
    const groupOf = (word: string): Promise<Group> => openGroup(secretOf(word))
    return new Circle(new World(seed), [await groupOf('first'), await groupOf('next'), await groupOf('other')])
  }

  get room(): string {
    return this.groups[0].room
  }

  /** Whether a member has asked for all changes of an author. */
  get hasExchanged(): boolean {
    return /"w":\{"[^"]+":0\b/.test(this.sent)
  }

  member(host: string, more: More = {}, options: RoomOptions = {}): Promise<Host> {
    return this.world.start({ host, ...more, options: (name) => ({ group: this.#groupIn(name), kinds, ...options }) })
  }

  pub(host = 'pub', more: More = {}, options: RoomOptions = {}): Promise<Host> {
    return this.world.start({ host, ...more, options: (name) => ({ ...pubOptions(this.#groupIn(name)?.ticket), ...options }) })
  }

  /** Starts Ann, Bob and a pub. */
  async three(): Promise<[ann: Host, bob: Host, pub: Host]> {
    return [await this.member('ann'), await this.member('bob'), await this.pub()]
  }

  /** Opens the group's room for one call. */
  use<T>(host: Host, act: (store: Store) => T): Promise<T> {
    return host.use(act, this.room)
  }

  /** Reads the group's room from a copy of the disk. */
  stored<T>(host: Host, read: (store: Store) => T): Promise<T | null> {
    return host.stored(read, this.room)
  }

  connect(member: Host, pub: Host, { up, down, ...wire }: Lies = {}): Wire {
    const watch = (tap = up?.()): Tap => (message) => {
      if (this.dropsForget && 'forget' in message) return []
      this.sent += JSON.stringify(message)
      return tap?.(message) ?? [message]
    }
    return this.world.connect(member, pub, { ...wire, toServer: tapped(watch), ...down && { toClient: tapped(down) } })
  }

  /** Connects a member until its room has come to rest. The member then has the room, but does not hold it. */
  async visit(member: Host, pub: Host, lies: Lies = {}): Promise<Wire> {
    if (!member.rooms.has(this.room)) await this.use(member, () => {})
    const wire = this.connect(member, pub, lies)
    await this.world.run(2 * minute)
    wire.cut()
    await this.world.run(100)
    return wire
  }

  /** Opens the room, and connects for some seconds, as an app on a phone does. */
  async call(member: Host, pub: Host, { before, during, ...lies }: Acts & Lies = {}): Promise<Called> {
    const { world } = this
    const store = await member.open(this.room)
    const countBoxes = (): number => store.statistics().sentChanges + store.statistics().recvChanges
    const boxesBefore = countBoxes()
    before?.(store)
    const wire = this.connect(member, pub, lies)
    await world.run(2 * second)
    during?.(store)
    await world.run(8 * second)
    const called = {
      obstacle: store.peers()[0]?.obstacle ?? null,
      pending: member.rooms.pending(),
      boxes: countBoxes() - boxesBefore
    }
    await world.wait(store.close())
    wire.cut()
    await world.run(100)
    return called
  }

  /** Lets a member write so soon after its sync that the anchor must wait, and kills it before that. */
  async crashAfter(member: Host, pub: Host, write: (store: Store) => unknown): Promise<void> {
    const store = await member.open(this.room)
    this.connect(member, pub)
    await this.world.run(second / 2)
    write(store)
    await this.world.run(second / 2)
    member.kill()
  }

  /** Connects members to a pub that does not lie, until all has come to rest. Nobody opens the room. */
  async meet(members: readonly Host[], pub: Host): Promise<Wire[]> {
    this.world.cut()
    const wires = members.map((member) => this.connect(member, pub))
    await this.world.run(3 * minute)
    return wires
  }

  /** Closes a host in order, and starts it again. */
  async restart(host: Host): Promise<void> {
    await this.world.wait(host.close())
    await host.start()
  }

  #groupIn(name: string): Group | undefined {
    return this.groups.find(({ room }) => room === name)
  }
}
