/**
 * Runs a hub and two edges, and takes them off the network in the ways that real hosts leave it.
 */
import type { Store } from '../../../index.js'
import type { RoomJournals } from '../../../addons/entries/rooms.js'
import { Chance } from '../../../addons/sim/chance.js'
import { connectionOf } from '../../addons/client/wire.js'
import { World as Pages, type Page } from '../../addons/client/world.js'
import { Wire } from '../../addons/rooms/world/wire.js'
import { journalsInMemory } from '../world/journals.js'
import { minute, second, WorldTime } from '../world/time.js'
import type { Product, Running, Sort } from './hosts.js'
import { Machine } from './machine.js'

export type Host = {
  name: string
  product: Product
  /** How far its clock is ahead. */
  aheadMs: number
  journals: RoomJournals
  machine: Machine
  /** Null while it is down. */
  running: Running | null
  /** Whether it is connected. */
  isOnline: boolean
}

export type Absence = 'is cut off' | 'stops' | 'sleeps'

export class Fleet {
  readonly time: WorldTime
  readonly hosts: Host[]
  /** The events `error` of all hosts. */
  readonly errors: unknown[] = []
  /** The changes that the wires have carried. */
  changes = 0
  readonly #pages: Pages
  readonly #chance: Chance
  #wires: { wire: Wire; ends: Host[] }[] = []

  constructor(
    private readonly sort: Sort,
    private readonly room: string,
    seed: number,
    setUp: (name: string) => Pick<Host, 'product' | 'aheadMs'>
  ) {
    this.#pages = new Pages(seed)
    this.#chance = new Chance(seed)
    const { clock } = this.#pages
    this.time = new WorldTime(clock, clock.epoch)
    this.hosts = ['hub', 'ann', 'bob'].map((name) => (
      {
        name,
        ...setUp(name),
        journals: journalsInMemory(clock),
        machine: new Machine(clock),
        running: null,
        isOnline: name === 'hub'
      }
    ))
  }

  get hub(): Host {
    return this.hosts[0] as Host
  }

  async start(host: Host): Promise<void> {
    const { time, sort, room } = this
    host.machine = new Machine(time.clock)
    const clocks = { time: host.machine, now: () => time.date() + host.aheadMs, random: () => this.#chance.next() }
    const start = { ...host, room, world: time, clocks, onError: (error: unknown) => void this.errors.push(error) }
    host.running = await time.wait(host === this.hub ? sort.startHub(start) : sort.startEdge(start), minute)
  }

  async stop(host: Host): Promise<void> {
    host.machine.wake()
    await this.time.wait(host.running?.close() ?? Promise.resolve(), 2 * minute)
    host.machine.process.kill()
    host.running = null
  }

  /** A sleeping host does not learn that its connections have ended. */
  async leave(host: Host, absence: Absence): Promise<void> {
    host.isOnline = false
    for (const { wire, ends } of this.#wires) {
      if (ends.includes(host)) wire.cut(absence !== 'sleeps' ? 'both' : ends[0] === host ? 'server' : 'client')
    }
    if (absence === 'sleeps') host.machine.sleep()
    else if (absence === 'stops') await this.stop(host)
    await this.time.run(second)
  }

  /** Connects a running host with each connected one that it has a link to. */
  connect(host: Host): void {
    for (const { wire, ends } of this.#wires) if (ends.includes(host)) wire.cut()
    this.#wires = this.#wires.filter(({ ends }) => !ends.includes(host))
    for (const peer of this.hosts) {
      const isLinked = this.sort.isMesh === true || [host, peer].includes(this.hub)
      if (peer !== host && peer.isOnline && isLinked) this.#link(host === this.hub ? [peer, host] : [host, peer])
    }
    host.isOnline = true
  }

  /** Lends a host's store, after `ready()` if the host has all the peers that it expects. */
  async use(host: Host, act: (store: Store) => void): Promise<void> {
    const hasPeers = this.sort.isMesh === true ? this.hosts.every(({ isOnline }) => isOnline) : host.isOnline && host !== this.hub
    const using = host.running?.use?.(async (store) => {
      if (hasPeers) await store.ready()
      act(store)
    })
    if (using !== undefined) await this.time.wait(using, 2 * minute)
  }

  /** Opens a page with a client of the hub. */
  openPage(): Page {
    const dial = (more = {}) => {
      const accept = this.hub.running?.accept
      if (accept === undefined) return null
      const [near, far] = this.#pages.wire()
      accept(connectionOf(far, more))
      return near
    }
    return this.#pages.page({ route: () => ({ dial }), user: 'carl' })
  }

  #link(ends: [Host, Host]): void {
    const endOf = ({ name, machine, running }: Host, peer: Host) => (
      { name, process: machine.process, stream: (running as Running).createStream(peer.name) }
    )
    const count: NonNullable<ConstructorParameters<typeof Wire>[3]['toServer']> = (read) => (abort, cb) =>
      read(abort, (end, frame) => {
        if (/"k":"-?(counter|set|register)"/.test(JSON.stringify(frame ?? null))) this.changes += 1
        cb(end, frame)
      })
    const wire = new Wire(this.time.clock, endOf(ends[0], ends[1]), endOf(ends[1], ends[0]), { toServer: count, toClient: count })
    this.#wires.push({ wire, ends })
  }
}
