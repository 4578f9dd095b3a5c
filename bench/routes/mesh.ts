/**
 * Plays one scene of a mesh on delayed lines, in virtual time. A seed gives every system the same
 * lines, the same writes and the same frozen host.
 */
import type { Source } from '../../lib/base/pull.js'
import { Chance } from '../../addons/sim/chance.js'
import { VirtualClock } from '../../addons/sim/clock.js'
import { Pipe } from '../../addons/sim/pipe.js'
import { pairsOf, type Pair, type Topology } from '../../addons/sim/topology.js'
import { Downlink } from './downlink.js'
import type { CreateHost, MeshHost } from './systems.js'

/** `bytesPerMs` is the rate of each host's downlink. */
export type Scene = {
  hosts: number
  topology: Topology
  valueBytes: number
  bytesPerMs: number
  hasFrozenRelay: boolean
  isAfterOverload?: boolean
  isAfterJoin?: boolean
  /** Whether each write asks for its confirmation. */
  isConfirmed?: boolean
}

/** The delay of each delivery, and all that the working hosts have received meanwhile. */
export type Traffic = { delaysMs: number[]; copies: number; bytes: number }

type Machine = { host: MeshHost; downlink: Downlink }
type Line = { pair: Pair; delayMs: number; pipes: Pipe[] }

/** The first hosts write in turn, at random moments, so often together. */
const [writers, writesPerSecond] = [3, 25]

/** Begins each measured value, so that copies are counted on the wire, alike for all systems. */
const marker = '<measured>'

const nameOf = (i: number): string => `h${i}`

export class Mesh {
  private readonly clock = new VirtualClock()
  private readonly chance: Chance
  private readonly machines: Machine[] = []
  private readonly lines: Line[] = []
  private readonly writtenAt = new Map<string, number>()
  private readonly traffic: Traffic = { delaysMs: [], copies: 0, bytes: 0 }
  private writes = 0

  constructor(private readonly scene: Scene, seed: number) {
    this.chance = new Chance(seed)
  }

  /** Throws if a working host has not received every write five minutes after the last one. */
  async play(createHost: CreateHost): Promise<Traffic> {
    const { scene: { hosts, topology, valueBytes, hasFrozenRelay }, clock, traffic } = this
    for (let i = 0; i < hosts; i += 1) await this.start(createHost, nameOf(i))
    const pairs = pairsOf(topology, hosts, this.chance)
    const late = pairs.filter((pair) => this.scene.isAfterJoin === true && pair.includes(hosts - 1))
    for (const pair of pairs.filter((one) => !late.includes(one))) {
      this.connect(pair)
      clock.run(this.chance.whole(0, 1_000))
    }
    // Small values let each system find its routes first.
    this.write(10, 'warm')
    if (this.scene.isAfterOverload === true) this.overload()
    if (late.length > 0) this.join(late)
    if (hasFrozenRelay) this.freezeRelay()
    this.write(20, marker.padEnd(valueBytes, 'x'))
    const deliveries = this.writtenAt.size * (hosts - (hasFrozenRelay ? 2 : 1))
    const deadlineAt = clock.now() + 300_000
    for (let copies = -1; copies < traffic.copies || traffic.delaysMs.length !== deliveries;) {
      if (clock.now() > deadlineAt) throw new Error(`it made ${traffic.delaysMs.length} of ${deliveries} deliveries`)
      copies = traffic.copies
      clock.run(2_000)
    }
    return traffic
  }

  /** Systems draw different amounts of random numbers, so hosts and pipes have their own. */
  private forkChance(): Chance {
    return new Chance(this.chance.whole(1, 1_000_000))
  }

  private async start(createHost: CreateHost, name: string): Promise<void> {
    const { clock } = this
    const onChange = (changed: string): void => {
      const at = this.writtenAt.get(changed)
      if (at !== undefined) this.traffic.delaysMs.push(clock.now() - at)
    }
    const names = Array.from({ length: writers }, (_, i) => nameOf(i))
    const host = await createHost({ host: name, writers: names, clock, chance: this.forkChance(), onChange })
    this.machines.push({ host, downlink: new Downlink(clock, this.scene.bytesPerMs) })
    // Timers of different hosts and connections should not fire in step.
    clock.run(this.chance.whole(0, 1_000))
  }

  private connect(pair: Pair): void {
    const [client, server] = pair.map((i) => this.machines[i]) as [Machine, Machine]
    const [near, far] = [client.host.connect(nameOf(pair[1]), true), server.host.connect(nameOf(pair[0]), false)]
    const delayMs = this.chance.whole(20, 150)
    const [there, back] = [this.pipe(near.source, delayMs), this.pipe(far.source, delayMs)]
    far.sink(server.downlink.throttle(there.source))
    near.sink(client.downlink.throttle(back.source))
    this.lines.push({ pair, delayMs, pipes: [there, back] })
  }

  private pipe(from: Source<Uint8Array>, delayMs: number): Pipe {
    const jitter = this.forkChance()
    const options = { latencyMs: () => delayMs * (1 + jitter.next() / 10), bytesPerMs: Infinity, windowBytes: 65_536 }
    return new Pipe(this.clock, options, from, (chunk) => {
      if (this.writtenAt.size === 0) return
      this.traffic.bytes += chunk.length
      this.traffic.copies += Buffer.from(chunk).toString().split(marker).length - 1
    })
  }

  /** Writes one and a half times what the lines carry for ten seconds, and then as usual for forty. */
  private overload(): void {
    const { bytesPerMs, valueBytes } = this.scene
    this.write(10, 'x'.repeat(1.5 * bytesPerMs * 1_000 / writesPerSecond))
    this.write(40, 'x'.repeat(valueBytes))
  }

  /** Connects the last host after ten seconds of writes, and writes on for forty. */
  private join(pairs: readonly Pair[]): void {
    const value = 'x'.repeat(this.scene.valueBytes)
    this.write(10, value)
    for (const pair of pairs) this.connect(pair)
    this.write(40, value)
  }

  /** Silences the reader with the shortest line to a writer. Its connections stay open. */
  private freezeRelay(): void {
    const fromWriters = this.lines.filter(({ pair }) => Math.min(...pair) < writers && Math.max(...pair) >= writers)
    const shortest = fromWriters.reduce((best, line) => line.delayMs < best.delayMs ? line : best)
    const relay = Math.max(...shortest.pair)
    for (const { pair, pipes } of this.lines) if (pair.includes(relay)) pipes.forEach((pipe) => pipe.silence())
  }

  private write(seconds: number, value: string): void {
    for (let i = 0; i < seconds * writesPerSecond; i += 1) {
      this.writes += 1
      const name = `n${this.writes}`
      if (value.startsWith(marker)) this.writtenAt.set(name, this.clock.now())
      const host = this.machines[i % writers]?.host
      host?.write(name, value)
      if (this.scene.isConfirmed === true) host?.confirm?.()
      this.clock.run(this.chance.span(1_000 / writesPerSecond))
    }
  }
}
