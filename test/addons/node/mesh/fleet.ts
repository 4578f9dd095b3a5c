/**
 * Runs real nodes over simulated connections, in virtual time. Hosts can crash or lose power, and
 * the network can be cut. The same seed gives the same run.
 */
import { setImmediate as turn } from 'node:timers/promises'
import { encoder } from '../../../../lib/base/json.js'
import {
  createNode,
  type Connection,
  type GossipNode,
  type NodeOptions,
  type Transport
} from '../../../../addons/entries/node.js'
import type { Source } from '../../../../lib/base/pull.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { VirtualClock } from '../../../../addons/sim/clock.js'
import { Pipe } from '../../../../addons/sim/pipe.js'
import type { Time } from '../../../../lib/base/time.js'
import { broken, unreached } from '../../../../lib/transport/connection.js'
import { withLossReported } from '../../../support/warnings.js'

/**
 * The options of a node, its machine's number, and how far its clock is ahead. `create` can be a
 * `createNode` of a test, which wraps the transport.
 */
export type HostOptions = Partial<NodeOptions> & { machine?: number; aheadMs?: number; create?: typeof createNode }

/** One run of a node. `power`: the machine answers nothing any more. */
export type Host = { name: string; machine: number; node: GossipNode; state: 'running' | 'stopped' | 'power' }

type Booted = { host: string; time: Time; now(): number; random(): number; transports: Record<'tcp' | 'tls', Transport> }

type Cable = { ends: [Host, Host]; pipes: Pipe[] }

type Accept = (connection: Connection, from: string | null) => void

export function ipOf(machine: number): string {
  return `10.0.${machine >> 8}.${machine & 255}`
}

export function uriOf(machine: number, scheme = 'tcp'): string {
  return `${scheme}://${ipOf(machine)}:4000`
}

/** A name that resolves to all machines on which a node listens, like a service of Kubernetes. */
export const service = 'tcp://service:4000'

export class Fleet {
  readonly chance: Chance
  /** The last run of each name. */
  readonly hosts = new Map<string, Host>()
  /** Every dial so far. */
  readonly dials: { host: string; uri: string; at: number }[] = []
  /** What other addresses with a name resolve to. */
  readonly names = new Map<string, string[]>()
  /** Load balancers by their address. Each returns the address to which it leads a host's dial. */
  readonly balancers = new Map<string, (host: string) => string>()
  /** What the nodes emitted as `error`. */
  readonly errors: unknown[] = []
  /** The bytes that have arrived at all hosts. */
  bytes = 0
  /** The bandwidth of new connections, in each direction. */
  bytesPerMs = 100_000
  /** Called with the text of each frame that arrives. */
  onFrame: ((from: string, to: string, text: string) => void) | null = null
  /** Called when a dial succeeds, with the name of the host that has dialled. */
  onConnect: ((host: string) => void) | null = null
  readonly #listeners = new Map<string, { host: Host; accept: Accept }>()
  readonly #cables = new Set<Cable>()
  readonly #unpowered = new Set<string>()
  #isCut: (a: Host, b: Host) => boolean = () => false
  #machines = 0
  /** Whether a promise may have settled, so that the event loop must run before time goes on. */
  #hasPromises = false

  constructor(
    seed: number,
    private readonly defaults: HostOptions = { mesh: true, expect: 'all' },
    readonly clock = new VirtualClock()
  ) {
    this.chance = new Chance(seed)
  }

  get running(): Host[] {
    return [...this.hosts.values()].filter(({ state }) => state === 'running')
  }

  host(name: string): Host {
    const host = this.hosts.get(name)
    if (host === undefined) throw new Error(`no host is called ${name}`)
    return host
  }

  node(name: string): GossipNode {
    return this.host(name).node
  }

  /** Starts a node. By default it listens on a new machine, or on that of its last run. */
  start(name: string, options: HostOptions = {}): GossipNode {
    const { create = createNode, aheadMs, machine, ...given } = { ...this.defaults, ...options }
    const booted = this.boot(name, { aheadMs, machine })
    const host = this.host(name)
    host.node = create({ ...booted, listen: uriOf(host.machine), ...given })
    return host.node.on('backoff', () => {}).on('error', (error) => this.errors.push(error))
  }

  /** Starts a process without a node. Returns the options that give it its name, its clocks and its network. */
  boot(name: string, options: { aheadMs?: number | undefined; machine?: number | undefined }): Booted {
    const { clock, chance } = this
    const { aheadMs = 0, machine = this.hosts.get(name)?.machine ?? this.#machines + 1 } = options
    this.#machines = Math.max(this.#machines, machine)
    const host = { name, machine, state: 'running' } as Host
    const whileRunning = (run: () => void) => (): void => {
      if (host.state === 'running') run()
    }
    const time: Time = {
      now: () => clock.now(),
      soon: (run) => clock.soon(whileRunning(run)),
      after: (ms, run) => clock.after(ms, whileRunning(run))
    }
    const transport = this.#transportOf(host)
    this.hosts.set(name, host)
    this.#unpowered.delete(ipOf(machine))
    this.#hasPromises = true
    return {
      host: name,
      time,
      now: () => Math.floor(clock.date() + aheadMs),
      random: () => chance.next(),
      transports: { tcp: transport, tls: transport }
    }
  }

  /** Starts `count` hosts h1, h2, …, of which all but the first connect to the first. */
  startAll(count: number, options: HostOptions = {}): void {
    for (let i = 1; i <= count; i += 1) this.start(`h${i}`, { ...i === 1 ? {} : { connect: uriOf(1) }, ...options })
  }

  /** Ends a process at once. Its peers see their connections break, unless it has lost power. */
  crash(name: string, how: 'kill' | 'power' = 'kill'): void {
    const host = this.host(name)
    host.state = how === 'power' ? 'power' : 'stopped'
    if (how === 'power') this.#unpowered.add(ipOf(host.machine))
    for (const [uri, listener] of this.#listeners) if (listener.host === host) this.#listeners.delete(uri)
    for (const cable of this.#cables) if (cable.ends.includes(host)) this.#break(cable, how === 'kill')
  }

  /** Closes a node, and waits until it has. */
  async close(name: string, leave = false): Promise<void> {
    const host = this.host(name)
    void withLossReported(host.node.close({ leave })).then(() => {
      host.state = 'stopped'
    })
    await this.until(
      () => {
        this.#hasPromises = true
        return host.state === 'stopped'
      },
      62_000,
      10
    )
  }

  /** Stops all bytes between the pairs of hosts for which `isCut` holds, and lets all others pass. */
  cut(isCut: (a: string, b: string) => boolean = () => false): void {
    this.#isCut = (a, b) => isCut(a.name, b.name) || isCut(b.name, a.name)
    for (const { ends, pipes } of this.#cables) {
      for (const pipe of pipes) {
        if (this.#isCut(...ends)) pipe.silent = true
        else if (pipe.silent) pipe.speak()
      }
    }
  }

  /** Breaks the connections between two hosts, which both notice. */
  reset(a: string, b: string): void {
    for (const cable of this.#cables) if (cable.ends.every(({ name }) => name === a || name === b)) this.#break(cable, true)
  }

  async run(ms: number): Promise<void> {
    const { clock } = this
    const endAt = clock.now() + ms
    for (let isOver = false; !isOver;) {
      for (clock.settle(); this.#hasPromises; clock.settle()) {
        this.#hasPromises = false
        await turn()
      }
      isOver = clock.now() >= endAt
      clock.runUntil(Math.min(endAt, clock.nextAt))
    }
  }

  /** Runs until a condition holds, and returns how long that took; `Infinity` beyond `msMax`. */
  async until(holds: () => boolean, msMax: number, stepMs = 50): Promise<number> {
    for (let ms = 0; ms <= msMax; ms += stepMs) {
      if (holds()) return ms
      await this.run(stepMs)
    }
    return Infinity
  }

  /** Returns the members of a host that have a state. */
  named(name: string, state = 'there'): string[] {
    return this.node(name).members().filter((member) => member.state === state).map(({ host }) => host)
  }

  /** Returns the running hosts that have no link with the given one. */
  unlinked(name: string): string[] {
    const linked = this.node(name).peers().filter(({ connected }) => connected).map(({ host }) => host)
    return this.running.map((host) => host.name).filter((other) => other !== name && !linked.includes(other))
  }

  /** Whether each running host says that exactly the running hosts are there. */
  readonly isWhole = (): boolean => {
    const names = this.running.map(({ name }) => name).sort()
    return names.every((name) => this.named(name).join() === names.join())
  }

  /** Whether links that work lead from each running host to each other one. */
  readonly isConnected = (): boolean => {
    const { running } = this
    const reached = new Set(running.slice(0, 1))
    for (const { node } of reached) {
      for (const { host, synced, silent } of node.peers()) {
        const peer = this.hosts.get(host)
        if (synced && !silent && peer?.state === 'running') reached.add(peer)
      }
    }
    return reached.size === running.length
  }

  #transportOf(host: Host): Transport {
    return {
      listen: async (uri, accept) => {
        this.#listeners.set(uri, { host, accept })
        return {
          uri,
          close: () => {
            this.#listeners.delete(uri)
          }
        }
      },
      places: async (uri) => {
        this.#hasPromises = true
        if (uri === service && this.#listeners.size === 0) throw unreached(new Error('the name has no address'))
        return uri === service ? this.chance.shuffled([...this.#listeners.keys()]) : this.names.get(uri) ?? [uri]
      },
      connect: (uri, signal) => new Promise((resolve, reject) => {
        this.dials.push({ host: host.name, uri, at: this.clock.now() })
        signal.addEventListener('abort', () => {
          this.#hasPromises = true
          reject(unreached(signal.reason))
        })
        this.#hasPromises = true
        const latencyMs = this.chance.whole(1, 10)
        // As TCP does, the dial tries again each second while nothing answers.
        const knock = (): void => {
          if (signal.aborted || host.state !== 'running') return
          const listener = this.#listeners.get(this.balancers.get(uri)?.(host.name) ?? uri)
          const isLost = listener === undefined ? this.#unpowered.has(new URL(uri).hostname) : this.#isCut(host, listener.host)
          if (isLost) return void this.clock.after(1_000, knock)
          this.#hasPromises = true
          if (listener === undefined) return reject(unreached(new Error('connection refused')))
          const [near, far] = this.#join([host, listener.host], latencyMs)
          this.onConnect?.(host.name)
          listener.accept(far, ipOf(host.machine))
          resolve(near)
        }
        this.clock.after(2 * latencyMs, knock)
      })
    }
  }

  #join(ends: [Host, Host], latencyMs: number): [Connection, Connection] {
    const cable: Cable = { ends, pipes: [] }
    const [there, back] = [this.#pipe(ends[0], ends[1], latencyMs), this.#pipe(ends[1], ends[0], latencyMs)]
    cable.pipes.push(there.pipe, back.pipe)
    this.#cables.add(cable)
    const destroy = (): void => this.#break(cable, !this.#isCut(...ends))
    return [
      { source: back.pipe.source, sink: there.sink, destroy, remoteAddress: ipOf(ends[1].machine) },
      { source: there.pipe.source, sink: back.sink, destroy, remoteAddress: ipOf(ends[0].machine) }
    ]
  }

  /** A pipe may be read before its sender has attached a source. */
  #pipe(from: Host, to: Host, latencyMs: number): { pipe: Pipe; sink: Connection['sink'] } {
    let source: Source<Uint8Array | string> | null = null
    const waiting: (() => void)[] = []
    const read: Source<Uint8Array> = (abort, cb) => {
      if (source === null) return void waiting.push(() => read(abort, cb))
      if (from.state !== 'running' || (abort && this.#isCut(from, to))) return
      source(abort, (end, data) => cb(end, typeof data === 'string' ? encoder.encode(data) : data))
    }
    const pipe = new Pipe(
      this.clock,
      { latencyMs: () => latencyMs, bytesPerMs: this.bytesPerMs, windowBytes: 1 << 16 },
      read,
      (chunk) => {
        this.bytes += chunk.length
        this.onFrame?.(from.name, to.name, Buffer.from(chunk).toString())
      }
    )
    return {
      pipe,
      sink: (given) => {
        source = given
        for (const run of waiting.splice(0)) run()
      }
    }
  }

  #break(cable: Cable, isNoticed: boolean): void {
    this.#cables.delete(cable)
    const [there, back] = cable.pipes as [Pipe, Pipe]
    for (const [pipe, reader] of [[there, cable.ends[1]], [back, cable.ends[0]]] as const) {
      const wasSilent = pipe.silent
      pipe.break(false)
      if (isNoticed && !wasSilent)
        this.clock.after(2, () => {
          if (reader.state === 'running') pipe.end(broken(new Error('reset')))
        })
    }
  }
}
