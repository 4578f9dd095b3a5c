/**
 * Holds what all parts of a running history share: its time, its writes, its hubs, and the faults found so far.
 */
import { World } from '../world.js'
import { Fleet } from './fleet.js'
import { Ledger } from './ledger.js'
import type { Script } from './script.js'
import type { Tab } from './tab.js'

/** The names that pages write. No two kinds have the same name. */
export const names = {
  counter: ['counter/a', 'counter/b', 'counter/c', 'counter/down'],
  register: ['register/a', 'register/b', 'register/c'],
  set: ['set/a', 'set/b']
} as const

export const kinds = ['counter', 'register', 'set'] as const

export class Stage {
  readonly world: World
  readonly ledger: Ledger
  readonly fleet = new Fleet(this)
  /** Every page that was ever opened. */
  readonly tabs: Tab[] = []
  /** The first fault of each rule. */
  readonly faults = new Map<string, string>()
  skippedDayAt = -Infinity
  /** When the hubs' clocks were last set. */
  hubClockSetAt = -Infinity
  /** Until this time, the hubs' clocks show times that they have shown before. */
  repeatsUntil = -Infinity
  /** When the last trouble that has begun will end. */
  troubledUntil = 0
  #hubsAheadMs = 0

  /** `print` gets each step, and each event. */
  constructor(readonly script: Script, private readonly print?: (line: string) => void) {
    this.world = new World(script.seed)
    this.ledger = new Ledger(8 * script.lineMs + 4 * script.diskMs + 50)
  }

  get now(): number {
    return this.world.clock.now()
  }

  get hubsDate(): number {
    return Math.floor(this.world.date()) + this.#hubsAheadMs
  }

  after(ms: number, run: () => void): void {
    this.world.clock.after(ms, run)
  }

  say(text: string): void {
    this.print?.(`${String(Math.round(this.now)).padStart(7)} ${text}`)
  }

  fail(rule: string, text: string): void {
    if (this.faults.has(rule)) return
    this.say(`WRONG, ${rule}: ${text}`)
    this.faults.set(rule, `at ${Math.round(this.now)} ms, ${text}`)
  }

  setHubClocks(byMs: number): void {
    this.#hubsAheadMs += byMs
    this.hubClockSetAt = this.now
    this.repeatsUntil = Math.max(this.repeatsUntil, this.now) + Math.max(0, -byMs)
    for (const tab of this.tabs) tab.loseTime()
  }

  /** Lets a day pass for all clocks, but not for the timers. */
  skipDay(): void {
    this.world.skippedMs += 90_000_000
    this.skippedDayAt = this.now
    this.setHubClocks(0)
  }
}
