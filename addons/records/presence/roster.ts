/**
 * Lists who is at one place, for all handles of a host. A heartbeat that changes nothing calls no listener.
 */
import { Listeners } from '../../../lib/base/emitter.js'
import { alarmOf, clockCheckAt, type Alarm } from '../../../lib/base/time.js'
import { HandleCache } from '../handle-cache.js'
import type { RowNaming } from '../row-naming.js'
import { ownerOf, type ExpiringWrite, type Port } from '../port.js'
import { isEqual } from '../schema.js'
import { visitorAt } from './names.js'
import { OwnStay } from './own-stay.js'
import { LatestStays, type Stay } from './latest-stays.js'

/** The name of each stay, and its `who` as JSON. */
export type Entries = readonly (readonly [name: string, text: string])[]

/** After a jump of the clock, as when a laptop wakes, the core reports expiries late. */
const freshMs = 1_000

export class Roster {
  readonly own: OwnStay
  readonly handles = new HandleCache<object>()
  readonly #stays: LatestStays
  readonly #listeners = new Listeners()
  /** Rings at the end of a stay that the store does not report. */
  readonly #alarm: Alarm
  #entries: Entries = []
  /** When the entries were read; `-Infinity` after a change. */
  #readAt = -Infinity
  #isCallDue = false

  constructor(private readonly port: Port, naming: RowNaming, place: string) {
    this.#stays = new LatestStays(port, naming, place)
    this.own = new OwnStay(port, place, visitorAt(place, port.host, naming), this.#stays, () => this.markStale())
    this.#alarm = alarmOf(port.time, () => this.markStale(), true)
  }

  /** Takes a name of this place that has changed or expired. */
  take(name: string): void {
    this.#stays.take(name)
    this.markStale()
  }

  /** Takes a write to a name of this place, even one that the store has dropped as expired. */
  hear(name: string, write: ExpiringWrite, isStored: boolean): void {
    this.#stays.heard.take(name, write, isStored)
    this.markStale()
  }

  /** Brings the entries up to date, and returns them: the same array until they change. */
  refresh(): Entries {
    const now = this.port.clock()
    if (Math.abs(now - this.#readAt) < freshMs) return this.#entries
    const stays = this.#stays.latest()
    const entries = this.#entriesOf(stays)
    const endsAt = [...stays.values()].reduce((first, stay) => (stay.isTimed ? Math.min(first, stay.endsAt) : first), Infinity)
    this.#alarm(clockCheckAt(this.port.time, endsAt - now))
    if (!isEqual(entries, this.#entries)) this.#entries = entries
    this.#readAt = now
    return this.#entries
  }

  /** The listener must not throw. Returns a function that removes it. */
  listen(listener: () => void): () => void {
    let told = this.refresh()
    const tell = (): void => {
      const entries = this.refresh()
      if (isEqual(entries, told)) return
      told = entries
      listener()
    }
    return this.#listeners.add('change', tell)
  }

  /** This host's entry comes from its calls, so it is right also offline. */
  #entriesOf(stays: Map<string, Stay>): Entries {
    const { port, own } = this
    const all = new Map<string, Pick<Stay, 'name' | 'text'>>(stays).set(own.visitor, own)
    return [...all.values()].sort((a, b) => (a.name < b.name ? -1 : 1)).flatMap(({ name, text }) => {
      const owner = ownerOf(name)
      return text === null || (owner !== null && port.hidden.has(owner)) ? [] : [[name, text] as const]
    })
  }

  /**
   * Notes that the entries may have changed. Listeners are called after the turn, so
   * an effect that leaves and comes back causes no render.
   */
  markStale(): void {
    this.#readAt = -Infinity
    if (this.#isCallDue) return
    this.#isCallDue = true
    this.port.time.soon(() => {
      this.#isCallDue = false
      this.#listeners.notify(undefined, 'change', [], (error) => this.port.reportError(error))
    })
  }
}
