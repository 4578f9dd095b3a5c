/**
 * A simulated host: a real store and a bus on one log, with its own clock.
 *
 * The host can crash, pause and restart.
 */
import { createBus } from '../../lib/host/bus/create.js'
import type { Bus } from '../../lib/host/bus/bus.js'
import { createGossip } from '../../lib/host/core/create.js'
import type { Core } from '../../lib/host/core/core.js'
import { createStore } from '../../lib/host/store/store.js'
import type { Store } from '../../lib/host/store/store.js'
import type { CoreOptions } from '../../lib/host/core/options.js'
import type { NameOptions } from '../../lib/host/store/options.js'
import type { Time } from '../../lib/base/time.js'
import type { Chance } from './chance.js'
import type { VirtualClock } from './clock.js'
import { Shelf } from './journal.js'
import type { ShelfOptions } from './journal.js'

/** Options of a simulated host's store. The simulator provides the clock and the random numbers. */
export type HostOptions = Omit<CoreOptions & NameOptions, 'host' | 'now' | 'time' | 'random' | 'journal'> & {
  /** Options of the host's simulated journal. Default: no journal. */
  journal?: ShelfOptions | undefined
  /** The offset of the host's clock from the true time. Negative if the clock is behind. */
  aheadMs?: number
}

export class SimHost {
  core: Core
  store: Store
  bus: Bus
  /** The offset of the host's clock from the true time. */
  aheadMs: number
  /** False from a crash or a stop until the next start. */
  running = true
  /** The number of starts, including the first. */
  lives = 0
  /** The errors that the host's stores and buses emitted. */
  readonly errors: unknown[] = []
  /** Called after each restart, before the new store is used. */
  onStart: (() => void) | null = null
  /** The storage of the host's journal, or null without a journal. */
  readonly shelf: Shelf | null
  private time: HostTime

  constructor(
    readonly name: string,
    /** The host's index in `network.hosts`. */
    readonly place: number,
    private readonly clock: VirtualClock,
    private readonly chance: Chance,
    private readonly options: HostOptions = {}
  ) {
    this.aheadMs = options.aheadMs ?? 0
    this.shelf = options.journal === undefined ? null : new Shelf(chance, options.journal)
    this.time = new HostTime(clock)
    ;[this.core, this.store, this.bus] = this.begin()
  }

  /** The time by the host's clock, in milliseconds since 1970. */
  get now(): number {
    return this.clock.date() + this.aheadMs
  }

  /** Stops the host immediately. All data that is not in its journal is lost. */
  crash(): void {
    this.running = false
    this.shelf?.crash()
    this.time.kill()
  }

  /** Closes the host gracefully. With `leave`, its peers do not expect it back. */
  async stop(leave = false): Promise<void> {
    this.running = false
    // A simulation loses writes on purpose.
    await this.core.on('undelivered', () => {}).close({ leave })
    this.shelf?.crash()
    this.time.kill()
  }

  /**
   * Starts a stopped host from its journal. Without a journal, the host starts empty, in a new
   * life.
   */
  start(): void {
    if (this.running) return
    this.time = new HostTime(this.clock)
    this.running = true
    ;[this.core, this.store, this.bus] = this.begin()
    this.onStart?.()
  }

  /** Suspends the host for `ms`, like a sleeping machine. Delayed callbacks run when it resumes. */
  pause(ms: number): void {
    this.time.pause(ms)
  }

  /** Schedules `run` on this host. A pause delays the call, and a crash cancels it. */
  soon(run: () => void): void {
    this.time.soon(run)
  }

  /** Like `soon`, but calls `run` synchronously if the host is not paused. */
  act(run: () => void): void {
    this.time.act(run)
  }

  private begin(): [Core, Store, Bus] {
    this.lives += 1
    const { aheadMs: _, journal: __, expireDefault, ...options } = this.options
    const journal = this.shelf?.open(this.time)
    const core = createGossip({
      ...options,
      journal,
      host: this.name,
      time: this.time,
      now: () => this.now,
      random: () => this.chance.next()
    })
    const [store, bus] = [createStore({ gossip: core, expireDefault }), createBus({ gossip: core })]
    // These faults are intended here, and need no process warning.
    for (const event of ['clock', 'refused', 'obstacle', 'unwritable', 'impostor'] as const) store.on(event, () => {})
    store.on('error', (error) => this.errors.push(error))
    bus.stream.on('error', (error) => this.errors.push(error)).on('gap', () => {})
    return [core, store, bus]
  }
}

/** The timers of one life of a host. A pause delays them, and a crash cancels them. */
class HostTime implements Time {
  private isAlive = true
  private pausedUntil = 0
  private isPaused = false
  private waiting: (() => void)[] = []

  constructor(private readonly clock: VirtualClock) {}

  now(): number {
    return this.clock.now()
  }

  soon(run: () => void): void {
    this.clock.soon(() => this.act(run))
  }

  after(ms: number, run: () => void): () => void {
    let wanted = true
    const cancel = this.clock.after(ms, () => this.act(() => {
      if (wanted) run()
    }))
    return () => {
      wanted = false
      cancel()
    }
  }

  kill(): void {
    this.isAlive = false
    this.waiting = []
  }

  pause(ms: number): void {
    this.pausedUntil = Math.max(this.pausedUntil, this.clock.now() + ms)
    this.isPaused = true
    this.clock.after(ms, () => this.resume())
  }

  act(run: () => void): void {
    if (!this.isAlive) return
    // A callback at the very instant of resuming must run after all delayed callbacks.
    if (this.isPaused) this.waiting.push(run)
    else run()
  }

  private resume(): void {
    if (this.clock.now() < this.pausedUntil) return
    this.isPaused = false
    for (const run of this.waiting.splice(0)) this.act(run)
  }
}
