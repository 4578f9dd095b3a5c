/**
 * Finds the stays that count at one place: each visitor's latest. So a reload leaves no second entry.
 */
import type { RowNaming } from '../row-naming.js'
import { copyOf, type Port } from '../port.js'
import { HeardStays } from './heard-stays.js'
import { aheadMsMax, placeOf, visitorOf } from './names.js'

/** `text` is null if the visitor has left. `isTimed` says that the store's expiry will not report the end. */
export type Stay = { name: string; text: string | null; endsAt: number; isTimed: boolean }

export class LatestStays {
  /** The names that count by their expiry. */
  readonly #dated = new Set<string>()
  readonly heard: HeardStays

  constructor(private readonly port: Port, naming: RowNaming, place: string) {
    this.heard = new HeardStays(port, (name) => this.#dated.has(name))
    for (const batch of port.scan(place, naming.offset)) {
      for (const { name } of batch) if (placeOf(name, naming) === place) this.#takeStored(copyOf(name))
    }
  }

  /** Takes a name of this place that has changed or expired. */
  take(name: string): void {
    if (this.#expiryOf(name) === 0) this.#dated.delete(name)
    else this.#dated.add(name)
  }

  /** Each visitor's latest stay, even if the visitor has left it. */
  latest(): Map<string, Stay> {
    const [latest, now] = [new Map<string, Stay>(), this.port.clock()]
    for (const name of [...new Set([...this.#dated, ...this.heard.names])].sort()) {
      const [visitor, stay] = [visitorOf(name), this.#stayOf(name, now)]
      if (stay.endsAt > (latest.get(visitor)?.endsAt ?? now)) latest.set(visitor, stay)
    }
    return latest
  }

  /** The name of a visitor's latest stay among those that count by their expiry. */
  latestDated(visitor: string): string | undefined {
    let [latest, endsAt]: [string | undefined, number] = [undefined, 0]
    for (const name of [...this.#dated].filter((one) => visitorOf(one) === visitor).sort())
      if (this.#expiryOf(name) > endsAt) [latest, endsAt] = [name, this.#expiryOf(name)]
    return latest
  }

  #stayOf(name: string, now: number): Stay {
    const heard = this.heard.get(name, now)
    if (heard?.isSkewed === true) return { name, text: heard.text, endsAt: heard.endsAt, isTimed: true }
    const expireAt = this.#dated.has(name) ? this.#expiryOf(name) : 0
    const endsAt = Math.min(expireAt, heard?.endsAt ?? Infinity)
    return { name, text: this.port.textOf(name), endsAt, isTimed: endsAt < expireAt }
  }

  #takeStored(name: string): void {
    const { port } = this
    this.take(name)
    const expireAt = port.expiryOf(name) ?? Infinity
    if (expireAt < Infinity) this.heard.take(name, { text: port.textOf(name), stamp: port.stampOf(name), expireAt }, true)
  }

  /** Returns 0 for a name that does not count by its expiry. */
  #expiryOf(name: string): number {
    const expireAt = this.port.expiryOf(name) ?? 0
    return expireAt <= this.port.clock() + aheadMsMax ? expireAt : 0
  }
}
