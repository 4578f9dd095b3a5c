/**
 * A virtual clock, which advances only when the caller runs it.
 *
 * Callbacks passed to `soon` run before time advances. Timers run in the order of their deadlines,
 * and in the order of creation if deadlines are equal. So a program always runs the same way.
 */
import { DeadlineHeap } from '../../lib/base/deadline-heap.js'
import type { Due } from '../../lib/base/deadline-heap.js'
import type { Time } from '../../lib/base/time.js'
import { checkNumber } from './check-number.js'

type Timer = Due & { order: number; run: () => void }

/** More callbacks than this at one instant count as an endless loop. */
const turnsMax = 5_000_000

/**
 * Time that passes only in `run`. Pass the clock to stores, buses and floods as `time`, and its
 * `date` as `now`.
 */
export class VirtualClock implements Time {
  /** The start of `date`, in milliseconds since 1970. */
  readonly epoch = 1_700_000_000_000
  private made = 0
  private turn: (() => void)[] = []
  private readonly timers = new DeadlineHeap<Timer>((a, b) => a.at < b.at || (a.at === b.at && a.order < b.order))
  private waiting = 0

  constructor(private moment = 0) {}

  /** Milliseconds since the clock started. */
  now(): number {
    return this.moment
  }

  /** Milliseconds since 1970. Pass this function to a store as `now`. */
  readonly date = (): number => this.epoch + this.moment

  soon(run: () => void): void {
    this.turn.push(run)
  }

  after(ms: number, run: () => void): () => void {
    if (!(ms >= 0)) throw new Error(`the delay of a timer must be at least 0 ms, not ${ms}`)
    this.made += 1
    const timer: Timer = { at: 0, heapIndex: -1, order: this.made, run }
    this.timers.set(timer, this.moment + ms)
    this.waiting += 1
    return () => {
      if (timer.heapIndex >= 0) this.waiting -= 1
      this.timers.remove(timer)
    }
  }

  /** The number of pending timers. */
  get pending(): number {
    return this.waiting
  }

  /** Runs all callbacks passed to `soon`, without advancing time. */
  settle(): void {
    for (let turns = 0; this.turn.length > 0;) {
      const { turn } = this
      this.turn = []
      for (const run of turn) run()
      turns += turn.length
      if (turns > turnsMax) throw new Error('endless loop: callbacks of soon() keep scheduling more callbacks')
    }
  }

  /** Advances time to `at`, and runs all timers that become due. */
  runUntil(at: number): void {
    this.settle()
    let stood = this.moment
    for (let turns = 0, next = this.timers.first; next !== undefined && next.at <= at; next = this.timers.first) {
      this.timers.remove(next)
      this.waiting -= 1
      this.moment = Math.max(this.moment, next.at)
      next.run()
      this.settle()
      turns = this.moment > stood ? 0 : turns + 1
      stood = this.moment
      if (turns > turnsMax) throw new Error('endless loop: timers keep firing while time does not advance')
    }
    this.moment = Math.max(this.moment, at)
  }

  /** Advances time by `ms`. */
  run(ms: number): void {
    checkNumber('the time to run', ms, 0, Infinity)
    this.runUntil(this.moment + ms)
  }

  /** The deadline of the next timer, or `Infinity` without timers. */
  get nextAt(): number {
    return this.timers.first?.at ?? Infinity
  }
}
