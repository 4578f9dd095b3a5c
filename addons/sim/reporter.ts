/**
 * Watches a network and builds its report.
 *
 * A reporter has no effect on the run.
 */
import { isGossipError, reportable } from '../../lib/base/errors.js'
import type { Store } from '../../lib/host/store/store.js'
import type { Statistics } from '../../lib/host/core/peer-view.js'
import { replicaOf } from './checks/check.js'
import { differ, differencesOf, describeDifference } from './cell-differences.js'
import { Spreads } from './spread-drawing.js'
import type { SimHost } from './host.js'
import type { Network } from './network.js'
import type { Figures, Report } from './report.js'
import type { Work } from './workload.js'

export type ReporterOptions = {
  /** `seed` and `topology` are only copied into the report. */
  seed?: number
  topology?: string
  /** The workload, which knows the writers and the correct counter values. */
  work?: Work
}

/** The minimum interval between two samples of a host. */
const sampleMs = 250

/** Counts of the changes that a store received. */
type ReceivedCounts = Pick<Statistics, 'recvChanges' | 'duplicates' | 'refused'>

/** The maximum number of differences that a report describes. */
const describedMax = 5

export class Reporter {
  /** The paths of changes through the network. */
  readonly spreads = new Spreads()
  private readonly stores = new Map<SimHost, Store>()
  private readonly places = new Map<string, number>()
  /** The counts of stores that were replaced by a restart. */
  private readonly past: ReceivedCounts = { recvChanges: 0, duplicates: 0, refused: 0 }
  private readonly writers = new Set<SimHost>()
  private readonly ends = new Map<string, number>()
  private readonly refused = new Map<string, number>()
  private readonly most = { lag: 0, load: 0, cells: 0, authors: 0, ranges: 0 }
  private readonly sampledAt: number[] = []
  private writes = 0
  private lives = 0
  private healedAt: number | null = null
  private coherentMs: number | null = null
  private suspect: SimHost | null = null

  constructor(
    private readonly network: Network,
    private readonly options: ReporterOptions = {}
  ) {
    for (const host of network.hosts) this.watchStore(host, host.store)
    network.watch({
      change: (host, change, from) => {
        if (from === null) {
          this.writes += 1
          this.writers.add(host)
        }
        // A foe is no host of the network, and so lies on no path.
        const via = this.places.get(from ?? host.name)
        if (via !== undefined) this.spreads.note(host.place, change, via, network.clock.now())
        this.sampleIfDue(host)
      },
      chunk: (link, to) => {
        this.most.load = Math.max(this.most.load, link.load)
        this.sampleIfDue(to)
      },
      start: (host, store) => {
        if (this.stores.has(host)) this.healedAt = network.clock.now()
        this.watchStore(host, store)
      }
    })
  }

  /** Heals every link. `coherentMs` is measured from this call. */
  heal(): void {
    this.network.heal()
    this.healedAt = this.network.clock.now()
  }

  /**
   * Advances time until all running hosts agree, checked every `stepMs`. Returns false after `ms`.
   */
  settle(ms: number, stepMs = 20): boolean {
    const { clock } = this.network
    const from = this.healedAt ?? clock.now()
    const agreed = this.network.until(() => this.agreed(), ms, stepMs)
    this.coherentMs = agreed ? clock.now() - from : null
    return agreed
  }

  /** Returns the report of the run so far. */
  report(): Report {
    const { network, most, spreads, options: { seed = null, topology = null, work } } = this
    const { running, links, hosts } = network
    const came = { ...this.past }
    for (const store of this.stores.values()) add(came, store.statistics())
    const { recvChanges: received, duplicates, refused } = came
    const kept = received - duplicates - refused
    const differences = differencesOf(running, network)
    running.forEach((host) => this.sample(host))
    return {
      seed,
      topology,
      trace: network.trace,
      hosts: hosts.length,
      running: running.length,
      lives: this.lives,
      links: links.length,
      writers: work?.writers.length ?? this.writers.size,
      writes: this.writes,
      refusedWrites: Object.fromEntries(work?.refused ?? []),
      virtualMs: network.clock.now(),
      missed: differences.reduce((sum, { lacking }) => sum + lacking.length, 0),
      miscounted: work?.miscounted() ?? null,
      differences: differences.slice(0, describedMax).map(describeDifference),
      hops: {
        median: medianOf(spreads.hops),
        lastMedian: medianOf(spreads.lastHops),
        greatest: Math.max(0, spreads.hops.length - 1)
      },
      received,
      kept,
      redundancy: kept === 0 ? 0 : received / kept - 1,
      frames: figuresOf(links.map(({ frames }) => frames)),
      bytes: figuresOf(links.map(({ bytes }) => bytes)),
      coherentMs: this.coherentMs,
      lag: most.lag,
      load: most.load,
      cells: most.cells,
      memory: { authors: most.authors, ranges: most.ranges },
      ends: Object.fromEntries(this.ends),
      errors: Object.fromEntries(errorsOf(hosts)),
      refused: Object.fromEntries(this.refused)
    }
  }

  private watchStore(host: SimHost, store: Store): void {
    const before = this.stores.get(host)
    if (before !== undefined) add(this.past, before.statistics())
    this.stores.set(host, store)
    this.places.set(host.name, host.place)
    this.lives += 1
    store.on('disconnect', (_, error) => {
      if (error !== null) count(this.ends, codeOf(error), 1)
    })
    store.on('refused', ({ code, count: more, by }) => {
      if (by === 'us') count(this.refused, code, more)
    })
  }

  /** Samples a host, unless its last sample is recent. */
  private sampleIfDue(host: SimHost): void {
    const now = this.network.clock.now()
    if (now < (this.sampledAt[host.place] ?? -Infinity) + sampleMs) return
    this.sampledAt[host.place] = now
    this.sample(host)
  }

  /** Updates the maxima from a host's log and sessions. */
  private sample(host: SimHost): void {
    const { most } = this
    const { log, sessions } = replicaOf(host.store)
    most.cells = Math.max(most.cells, log.size)
    for (const { lag, connected } of host.store.peers()) if (connected) most.lag = Math.max(most.lag, lag)
    for (const { peer } of sessions) {
      if (peer === null) continue
      let ranges = 0
      for (const held of peer.vector.values()) ranges += held.ranges().length
      most.authors = Math.max(most.authors, peer.vector.size)
      most.ranges = Math.max(most.ranges, ranges)
    }
  }

  /**
   * Whether all running hosts hold the same cells. Checks first the host that differed last time.
   */
  private agreed(): boolean {
    const { network, suspect } = this
    const [first, ...others] = network.running
    if (first === undefined) return true
    const { log, digest } = replicaOf(first.store)
    const differs = (host: SimHost): boolean => {
      const other = replicaOf(host.store)
      return (other.log.size !== log.size || other.digest !== digest) && differ(first, host, network)
    }
    if (suspect?.running === true && differs(suspect)) return false
    this.suspect = others.find(differs) ?? null
    return this.suspect === null
  }
}

function add(sum: ReceivedCounts, more: Statistics): void {
  for (const key of ['recvChanges', 'duplicates', 'refused'] as const) sum[key] += more[key]
}

function errorsOf(hosts: readonly SimHost[]): Map<string, number> {
  const errors = new Map<string, number>()
  for (const host of hosts) for (const error of host.errors) count(errors, codeOf(error), 1)
  return errors
}

function codeOf(error: unknown): string {
  return isGossipError(error) ? error.code : String(reportable(error))
}

function count(counts: Map<string, number>, code: string, more: number): void {
  counts.set(code, (counts.get(code) ?? 0) + more)
}

/** Returns the median of a histogram, in which `counts[i]` is the frequency of `i`. */
function medianOf(counts: readonly number[]): number {
  const total = counts.reduce((sum, some) => sum + some, 0)
  const at = (rank: number): number => {
    let i = 0
    for (let left = rank; left >= (counts[i] ?? Infinity); i += 1) left -= counts[i] ?? 0
    return i
  }
  return total === 0 ? 0 : (at(Math.floor((total - 1) / 2)) + at(Math.floor(total / 2))) / 2
}

function figuresOf(figures: number[]): Figures {
  const sorted = figures.sort((a, b) => a - b)
  const at = (rank: number): number => sorted[rank] ?? 0
  const last = sorted.length - 1
  const total = sorted.reduce((sum, one) => sum + one, 0)
  return { total, median: (at(last >> 1) + at((last + 1) >> 1)) / 2, greatest: at(last) }
}
