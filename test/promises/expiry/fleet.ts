/**
 * Runs a hub and its edges, and takes them off the network in the ways that real hosts leave it.
 */
import type { Store } from '../../../index.js'
import type { RoomJournals } from '../../../addons/entries/rooms.js'
import { Chance } from '../../../addons/sim/chance.js'
import { connectionOf } from '../../addons/client/wire.js'
import { World as Pages, type Page } from '../../addons/client/world.js'
import { Wire, type WireOptions } from '../../addons/rooms/world/wire.js'
import { journalsInMemory } from '../world/journals.js'
import { minute, second, WorldTime } from '../world/time.js'
import type { Product, Running, Sort } from './hosts.js'
import { Machine } from './machine.js'
import { shapes } from './weathers.js'

/** For each host, the peers that it dials. The hub is first. */
export type Links = Readonly<Record<string, readonly string[]>>

export type Host = {
  name: string
  product: Product
  /** How far its clock is ahead. */
  aheadMs: number
  /** The peers that it waits for from its start. */
  expect: readonly string[]
  journals: RoomJournals
  machine: Machine
  /** Null while it is down. */
  running: Running | null
  /** Whether it is on the network. */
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
  /** The speed of the wires that are made from now on. */
  line: Pick<WireOptions, 'latencyMs' | 'bytesPerMs'> = {}
  readonly #pages: Pages
  readonly #chance: Chance
  #wires: { wire: Wire; ends: Host[] }[] = []
  /** During a split, the hosts on one side of it. */
  #side: readonly string[] = []

  constructor(
    private readonly sort: Sort,
    private readonly room: string,
    seed: number,
    setUp: (name: string) => Pick<Host, 'product' | 'aheadMs'> & Partial<Pick<Host, 'expect'>>,
    private readonly links: Links = shapes.star
  ) {
    this.#pages = new Pages(seed)
    this.#chance = new Chance(seed)
    const { clock } = this.#pages
    this.time = new WorldTime(clock, clock.epoch)
    this.hosts = Object.entries(links).map(([name, expect]) => (
      {
        name,
        expect,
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

  /** The bytes that the latest wire has delivered. */
  get lastWireBytes(): number {
    return this.#wires.at(-1)?.wire.bytes ?? 0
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

  /** Connects a running host with each peer that it has a link to, and can reach. */
  connect(host: Host): void {
    this.#cut((ends) => ends.includes(host))
    host.isOnline = true
    for (const peer of this.#peersOf(host)) this.#link(host, peer)
  }

  /** Cuts the links between some hosts and all others. */
  split(side: readonly string[]): void {
    this.#side = side
    this.#cut((ends) => new Set(ends.map(({ name }) => side.includes(name))).size > 1)
  }

  /** Ends the split. */
  heal(): void {
    const side = this.hosts.filter(({ name }) => this.#side.includes(name))
    this.#side = []
    for (const host of side) for (const peer of this.#peersOf(host)) if (!side.includes(peer)) this.#link(host, peer)
  }

  /** The hosts that get a host's writes, directly or through others. That includes the host itself. */
  reachOf(host: Host): Host[] {
    const reached = new Set([host])
    for (const one of reached) for (const peer of this.#peersOf(one)) reached.add(peer)
    return this.hosts.filter((one) => reached.has(one))
  }

  /** The peers that a host dials, if it is connected with all of them. */
  awaitedBy(host: Host): Host[] {
    const dialled = this.#peersOf(host).filter((peer) => this.#dials(host, peer))
    return dialled.length === this.links[host.name]?.length ? dialled : []
  }

  /** Lends a host's store, after `ready()` if the host has all the peers that it dials. */
  async use(host: Host, act: (store: Store) => void): Promise<void> {
    const hasPeers = this.awaitedBy(host).length > 0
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

  #dials(host: Host, peer: Host): boolean {
    return this.links[host.name]?.includes(peer.name) === true
  }

  #peersOf(host: Host): Host[] {
    const canReach = ({ isOnline, name }: Host) => isOnline && this.#side.includes(name) === this.#side.includes(host.name)
    return this.hosts.filter((peer) => host.isOnline && canReach(peer) && (this.#dials(host, peer) || this.#dials(peer, host)))
  }

  #cut(isCut: (ends: Host[]) => boolean): void {
    for (const { wire, ends } of this.#wires) if (isCut(ends)) wire.cut()
    this.#wires = this.#wires.filter(({ ends }) => !isCut(ends))
  }

  #link(one: Host, other: Host): void {
    const ends: [Host, Host] = this.#dials(one, other) ? [one, other] : [other, one]
    const endOf = ({ name, machine, running }: Host, peer: Host) => (
      { name, process: machine.process, stream: (running as Running).createStream(peer.name, peer === ends[1]) }
    )
    const count: NonNullable<ConstructorParameters<typeof Wire>[3]['toServer']> = (read) => (abort, cb) =>
      read(abort, (end, frame) => {
        if (/"k":"-?(counter|set|register)"/.test(JSON.stringify(frame ?? null))) this.changes += 1
        cb(end, frame)
      })
    const wire = new Wire(this.time.clock, endOf(ends[0], ends[1]), endOf(ends[1], ends[0]), {
      ...this.line,
      toServer: count,
      toClient: count
    })
    this.#wires.push({ wire, ends })
  }
}
