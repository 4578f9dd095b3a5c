/**
 * Runs a whole simulation: hosts write at random while links and hosts fail.
 *
 * At the end all faults are repaired, and all hosts must agree.
 *
 * Faults come in periods. After each period all faults are repaired, and writes pause until the
 * hosts agree. So no host is disconnected for longer than `graceMs`, which expiring names require.
 */
import { GossipError, shown } from '../../lib/base/errors.js'
import { limits as usual, withLimits } from '../../lib/base/limits.js'
import type { GivenLimits, Limits } from '../../lib/base/limits.js'
import { checkKeys } from '../../lib/base/option-rules.js'
import { checkNumber } from './check-number.js'
import type { SimHost } from './host.js'
import type { LinkOptions, Notice, SimLink } from './link.js'
import { Network } from './network.js'
import type { Report } from './report.js'
import { Reporter } from './reporter.js'
import { pairsOf, topologyOf } from './topology.js'
import type { Topology } from './topology.js'
import { kindsFor, Work } from './workload.js'
import type { WorkOptions } from './workload.js'

/**
 * The rate of each fault, per virtual minute in the whole network. True means 20, false means 0.
 */
export type Faults = {
  /** A link is cut, often in the middle of a frame. Both hosts notice, or one, or neither. */
  cuts: number | boolean
  /** The network is partitioned in two. The links between the parts are cut or silenced. */
  parts: number | boolean
  /** A link breaks several times in a row. */
  flaps: number | boolean
  /** A link delivers nothing in one or both directions, and neither host is notified. */
  silences: number | boolean
  /** A host crashes, loses its state, and restarts after a delay. */
  crashes: number | boolean
  /** A host loses its state and restarts immediately. */
  restarts: number | boolean
  /** A host is suspended for minutes, or until the period of faults ends. */
  pauses: number | boolean
  /** Clocks start with offsets, and one clock jumps. All stay within `skewMsMax` of each other. */
  clocks: number | boolean
}

export type SimulationOptions = {
  hosts: number
  /** Default `random:8`. */
  topology?: Topology | undefined
  /** Default 1. */
  seed?: number | undefined
  /** The virtual time during which hosts write. Breaks between periods do not count. Default 10. */
  seconds?: number | undefined
  /** The number of hosts that write. Default 10, or all if there are fewer. */
  writers?: number | undefined
  /** Writes per second of all writers together. Default 20, or `5000 / hosts` above 250 hosts. */
  rate?: number | undefined
  /** Options of the workload. */
  work?: Omit<WorkOptions, 'writers' | 'rate' | 'graceMs'> | undefined
  links?: LinkOptions | undefined
  /** True enables all faults. Default: no faults. */
  faults?: boolean | Partial<Faults> | undefined
  limits?: GivenLimits | undefined
  /** How long to wait at the end for all hosts to agree. Default 120,000. */
  settleMs?: number | undefined
}

const keys = ['hosts', 'topology', 'seed', 'seconds', 'writers', 'rate', 'work', 'links', 'faults', 'limits', 'settleMs']
const kinds: readonly (keyof Faults)[] = ['cuts', 'parts', 'flaps', 'silences', 'crashes', 'restarts', 'pauses', 'clocks']
const defaultRate = 20

/** The mean duration of a fault. */
const faultMs = 2_000
const pauseMs = [60_000, 180_000] as const

/**
 * The longest period of faults, as a fraction of `graceMs`. The rest is time for changes to spread.
 */
const periodShare = 0.6

/** The longest wait for agreement between two periods of faults. */
const calmMs = 30_000

/** Runs a simulation and returns its report. */
export function simulate(options: SimulationOptions): Report {
  return new Simulation(options).run()
}

/** A prepared simulation. Callers can watch its network before they call `run`. */
export class Simulation {
  readonly network: Network
  readonly reporter: Reporter
  readonly work: Work
  private readonly limits: Limits
  private readonly rates: [keyof Faults, number][]
  private readonly lastsMs: number
  private readonly settleMs: number
  /** The number of the current period of faults. Timers of earlier periods do nothing. */
  private period = 0
  private periodEndAt = 0

  /** @throws GossipError `ERR_OPTION` for an unknown or invalid option. */
  constructor(options: SimulationOptions) {
    checkKeys(options, keys, 'simulate')
    const { hosts, topology = 'random:8', seed = 1, seconds = 10, faults = false, settleMs = 120_000 } = options
    const { writers = Math.min(10, hosts), rate = Math.min(20, 5_000 / hosts) } = options
    checkNumber('hosts', hosts, 1, 100_000, true)
    checkNumber('seed', seed, 0, Number.MAX_SAFE_INTEGER, true)
    checkNumber('seconds', seconds, 0, 1e9)
    checkNumber('settleMs', settleMs, 0, 1e9)
    // The centre of a star needs many streams, and so do connections that are lost without notice.
    this.limits = withLimits({ peersMax: Math.max(usual.peersMax, 4 * hosts), ...options.limits })
    this.rates = ratesOf(faults)
    this.lastsMs = seconds * 1_000
    this.settleMs = settleMs
    const hostOptions = { limits: this.limits, kinds: kindsFor(options.work?.weights) }
    this.network = new Network({ seed, hosts: hostOptions, links: options.links ?? {} })
    this.build(hosts, topologyOf(topology))
    this.work = new Work(this.network, { ...options.work, writers, rate, graceMs: this.limits.graceMs })
    this.reporter = new Reporter(this.network, { seed, topology, work: this.work })
  }

  /** Runs writes and faults, repairs the faults, waits for agreement, and returns the report. */
  run(): Report {
    const { work, reporter, lastsMs } = this
    const periodMs = this.rates.length === 0 ? Infinity : periodShare * this.limits.graceMs
    for (let left = lastsMs; left > 0; left -= periodMs) {
      work.start()
      this.runFaults(Math.min(periodMs, left))
      work.stop()
      this.repairAll()
      if (left > periodMs && reporter.settle(calmMs)) work.welcome()
    }
    reporter.settle(this.settleMs)
    return reporter.report()
  }

  private build(hosts: number, topology: Topology): void {
    const { network } = this
    const skewed = this.rates.some(([kind]) => kind === 'clocks')
    for (let i = 0; i < hosts; i += 1) network.add(`h${i}`, { aheadMs: skewed ? this.skew() : 0 })
    for (const [a, b] of pairsOf(topology, hosts, network.chance)) network.link(`h${a}`, `h${b}`)
  }

  /** Runs one period of faults. */
  private runFaults(ms: number): void {
    const { clock } = this.network
    this.periodEndAt = clock.now() + ms
    for (const [kind, rate] of this.rates) this.repeat(this.period, 60_000 / rate, () => this.injectFault(kind))
    clock.runUntil(this.periodEndAt)
    this.period += 1
  }

  /** Starts all crashed hosts and heals all links. */
  private repairAll(): void {
    for (const host of this.network.hosts) this.begin(host)
    this.reporter.heal()
  }

  private repeat(period: number, meanMs: number, run: () => void): void {
    const { clock, chance } = this.network
    clock.after(chance.span(meanMs), () => {
      if (this.period !== period) return
      run()
      this.repeat(period, meanMs, run)
    })
  }

  private injectFault(kind: keyof Faults): void {
    const { network } = this
    const { chance, running, links } = network
    const link = links.length === 0 ? null : chance.pick(links)
    const host = running.length === 0 ? null : chance.pick(running)
    if (kind === 'cuts' && link !== null) this.cutLinks([link])
    else if (kind === 'silences' && link !== null) this.silenceLinks([link], () => true)
    else if (kind === 'flaps' && link !== null) this.flap(link, chance.whole(2, 8))
    else if (kind === 'parts') this.part()
    else if (kind === 'clocks' && host !== null) host.aheadMs = this.skew()
    else if (kind === 'pauses' && host !== null) this.pause(host)
    else if (running.length < 2 || host === null) return
    else if (kind === 'restarts') network.restart(host.name)
    else if (kind === 'crashes') this.crash(host)
  }

  private cutLinks(links: readonly SimLink[]): void {
    const { chance } = this.network
    for (const link of links) link.cut(this.notice(), chance.odds(0.5))
    this.scheduleRepair(() => links.forEach((link) => link.heal()))
  }

  /** Silences links in one or both directions. `isForward` returns the orientation of each link. */
  private silenceLinks(links: readonly SimLink[], isForward: (link: SimLink) => boolean): void {
    const [there, back] = this.network.chance.pick([[true, false], [false, true], [true, true]] as const)
    for (const link of links) link.silence(isForward(link) ? there : back, isForward(link) ? back : there)
    this.scheduleRepair(() => links.forEach((link) => link.silence(false, false)))
  }

  private flap(link: SimLink, times: number): void {
    const { clock, chance } = this.network
    link.lose(this.notice(), chance.odds(0.5))
    const { period } = this
    if (times > 1)
      clock.after(chance.span(150), () => {
        if (this.period === period) this.flap(link, times - 1)
      })
  }

  private part(): void {
    const { chance, hosts, links } = this.network
    const left = new Set(hosts.filter(() => chance.odds(0.5)))
    const between = links.filter(({ hosts: [a, b] }) => left.has(a) !== left.has(b))
    if (chance.odds(0.5)) this.cutLinks(between)
    else this.silenceLinks(between, ({ hosts: [first] }) => left.has(first))
  }

  private pause(host: SimHost): void {
    const { clock, chance } = this.network
    host.pause(Math.min(chance.whole(...pauseMs), this.periodEndAt - clock.now()))
  }

  private crash(host: SimHost): void {
    this.network.crash(host.name)
    this.scheduleRepair(() => this.begin(host))
  }

  private begin(host: SimHost): void {
    if (host.running) return
    host.start()
    for (const link of this.network.between(host.name)) link.connect()
  }

  /** Schedules the repair of a fault. If the period ends first, `repairAll` does the repair. */
  private scheduleRepair(run: () => void): void {
    const { clock, chance } = this.network
    const { period } = this
    clock.after(chance.span(faultMs), () => {
      if (this.period === period) run()
    })
  }

  private notice(): Notice {
    return this.network.chance.pick(['both', 'both', 'none', 'first', 'second'])
  }

  /** Returns a random clock offset. Any two offsets differ by less than `skewMsMax`. */
  private skew(): number {
    const most = Math.floor(this.limits.skewMsMax * 0.45)
    return this.network.chance.whole(-most, most)
  }
}

function ratesOf(faults: boolean | Partial<Faults>): [keyof Faults, number][] {
  if (typeof faults === 'boolean') return faults ? kinds.map((kind) => [kind, defaultRate]) : []
  checkKeys(faults, kinds, 'faults')
  const rates = kinds.map((kind): [keyof Faults, number] => {
    const rate = faults[kind] ?? false
    if (typeof rate === 'number') checkNumber(kind, rate, 0, 1e6)
    else if (typeof rate !== 'boolean') {
      throw new GossipError('ERR_OPTION', `${kind} must be a boolean, or a rate per minute, not ${shown(rate)}.`)
    }
    return [kind, typeof rate === 'number' ? rate : rate ? defaultRate : 0]
  })
  return rates.filter(([, rate]) => rate > 0)
}
