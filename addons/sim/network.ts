/**
 * Simulates a network of real stores in one thread, without real timers.
 *
 * Connections have latency and can fail. The same seed and the same calls produce the same run, and
 * `trace` is its hash. `watch` observes all events.
 */
import type { Gap } from '../../lib/protocol/events/topic-readers.js'
import { GossipError, shown } from '../../lib/base/errors.js'
import type { Json } from '../../lib/base/json.js'
import { checkKeys } from '../../lib/base/option-rules.js'
import { sha256 } from '../../lib/base/sha256.js'
import type { ChangeView } from '../../lib/host/core/change-view.js'
import type { Store } from '../../lib/host/store/store.js'
import { Chance } from './chance.js'
import { checkNumber } from './check-number.js'
import { VirtualClock } from './clock.js'
import { SimHost } from './host.js'
import type { HostOptions } from './host.js'
import { checkLinks, SimLink } from './link.js'
import type { LinkOptions, Notice } from './link.js'

/** Callbacks that observe a network. */
export type Watch = {
  /** A host accepted a change. `from` is null for the host's own write. */
  change?(host: SimHost, change: ChangeView, from: string | null): void
  /** A host's bus delivered an event. */
  hear?(host: SimHost, event: string, args: readonly Json[]): void
  /** A host's bus reported a gap: events of an author that it will never deliver. */
  gap?(host: SimHost, gap: Gap): void
  /** Bytes arrived at the host `to`. */
  chunk?(link: SimLink, to: SimHost, bytes: Uint8Array): void
  /** A host started or restarted. */
  start?(host: SimHost, store: Store): void
  /** A host is about to crash. Its store is still readable. */
  crash?(host: SimHost): void
}

export type NetworkOptions = {
  seed?: number
  /** Default options of all hosts. */
  hosts?: HostOptions
  /** Default options of all links. */
  links?: LinkOptions
}

const encoder = new TextEncoder()

export class Network {
  readonly clock = new VirtualClock()
  readonly chance: Chance
  readonly hosts: SimHost[] = []
  readonly links: SimLink[] = []
  private readonly byName = new Map<string, SimHost>()
  private readonly watches: Watch[] = []
  private digest = ''
  private noted: string[] = []

  /** @throws GossipError `ERR_OPTION` for an unknown or invalid option. */
  constructor(private readonly options: NetworkOptions = {}) {
    checkKeys(options, ['seed', 'hosts', 'links'], 'a network')
    const { seed = 1, links = {} } = options
    checkLinks(links)
    this.chance = new Chance(checkNumber('seed', seed, -Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER))
  }

  /** The running hosts. */
  get running(): SimHost[] {
    return this.hosts.filter((host) => host.running)
  }

  /** Adds an observer, which sees existing and future hosts from now on. */
  watch(watch: Watch): this {
    this.watches.push(watch)
    return this
  }

  /** Adds and starts a host. */
  add(name: string, options: HostOptions = {}): SimHost {
    if (this.byName.has(name)) throw new GossipError('ERR_OPTION', `there is a host ${shown(name)} already.`)
    const host = new SimHost(name, this.hosts.length, this.clock, this.chance, { ...this.options.hosts, ...options })
    this.hosts.push(host)
    this.byName.set(name, host)
    host.onStart = () => this.watchHost(host)
    this.watchHost(host)
    return host
  }

  /** @throws GossipError `ERR_OPTION` if no host has this name. */
  host(name: string): SimHost {
    const host = this.byName.get(name)
    if (host === undefined) throw new GossipError('ERR_OPTION', `there is no host ${shown(name)} in this network.`)
    return host
  }

  /** Links two hosts. */
  link(first: string, second: string, options: LinkOptions = {}): SimLink {
    if (first === second) throw new GossipError('ERR_OPTION', `a link joins two hosts, not ${shown(first)} with itself.`)
    checkLinks(options)
    const watch = { chunk: (link: SimLink, to: SimHost, bytes: Uint8Array): void => this.notifyChunk(link, to, bytes) }
    const hosts = [this.host(first), this.host(second)] as const
    const link = new SimLink(hosts, this.clock, this.chance, { ...this.options.links, ...options }, watch)
    this.links.push(link)
    return link
  }

  /** Returns the links between two hosts, or all links of one host. */
  between(first: string, second?: string): SimLink[] {
    const a = this.host(first)
    return this.links.filter((link) => (second === undefined ? link.hosts.includes(a) : link.joins(a, this.host(second))))
  }

  /** Cuts all links between two groups of hosts. */
  part(left: readonly string[], right: readonly string[], notice: Notice = 'both'): SimLink[] {
    const cut = left.flatMap((a) => right.flatMap((b) => this.between(a, b)))
    for (const link of cut) link.cut(notice)
    return cut
  }

  /** Heals every link. */
  heal(): void {
    for (const link of this.links) link.heal()
  }

  /** Crashes a host, and breaks its connections. */
  crash(name: string): void {
    const host = this.host(name)
    if (!host.running) return
    for (const watch of this.watches) watch.crash?.(host)
    this.note(`crash ${name}`)
    host.crash()
    for (const link of this.between(name)) link.abandon(host)
  }

  /** Crashes a host, starts it again and reconnects its links. Only its journal survives. */
  restart(name: string): void {
    this.crash(name)
    this.host(name).start()
    for (const link of this.between(name)) link.connect()
  }

  /** Advances virtual time by `ms`. */
  run(ms: number): void {
    this.clock.run(ms)
  }

  /** Advances time until `holds` returns true, checked every `stepMs`. Returns false after `ms`. */
  until(holds: () => boolean, ms: number, stepMs = 10): boolean {
    for (const end = this.clock.now() + ms; this.clock.now() < end; this.clock.run(stepMs)) if (holds()) return true
    return holds()
  }

  /** A hash of the run so far. The same seed and the same calls produce the same hash. */
  get trace(): string {
    if (this.noted.length > 0) {
      this.digest = sha256(encoder.encode(this.digest + this.noted.join('\n')))
      this.noted = []
    }
    return this.digest.slice(0, 32)
  }

  private watchHost(host: SimHost): void {
    const { store, bus } = host
    for (const watch of this.watches) watch.start?.(host, store)
    bus.onAny((event, ...args) => {
      for (const watch of this.watches) watch.hear?.(host, event, args)
    })
    bus.stream.on('gap', (gap) => {
      for (const watch of this.watches) watch.gap?.(host, gap)
    })
    store.on('change', (change, from) => {
      for (const watch of this.watches) watch.change?.(host, change, from)
    })
  }

  private notifyChunk(link: SimLink, to: SimHost, bytes: Uint8Array): void {
    this.note(`${this.clock.now()} ${link.hosts[0].place}-${link.hosts[1].place} ${to.place} ${bytes.length}`)
    for (const watch of this.watches) watch.chunk?.(link, to, bytes)
  }

  private note(line: string): void {
    if (this.noted.push(line) >= 4_096) void this.trace
  }
}
