/**
 * Finds the stays that count at one place: each visitor's latest. So a reload leaves no second entry.
 */
import type { RowNaming } from '../row-naming.js'
import { copyOf, type Port } from '../port.js'
import { placeOf, visitorOf } from './names.js'

/** A stay that expires later is ignored. Its writer's clock is wrong, and it would be shown long after a crash. */
const aheadMsMax = 600_000

export class LatestStays {
  readonly #names = new Set<string>()

  constructor(private readonly port: Port, naming: RowNaming, place: string) {
    for (const batch of port.scan(place, naming.offset)) {
      for (const { name } of batch) if (placeOf(name, naming) === place) this.take(copyOf(name))
    }
  }

  /** Takes a name of this place that has changed or expired. */
  take(name: string): void {
    if (this.#expiryOf(name) === 0) this.#names.delete(name)
    else this.#names.add(name)
  }

  /** The name of each visitor's latest stay, even if the visitor has left it. */
  latest(): Map<string, string> {
    const latest = new Map<string, string>()
    for (const name of [...this.#names].sort()) {
      const visitor = visitorOf(name)
      const other = latest.get(visitor)
      if (this.#expiryOf(name) > (other === undefined ? 0 : this.#expiryOf(other))) latest.set(visitor, name)
    }
    return latest
  }

  /** Returns 0 for a name that does not count. */
  #expiryOf(name: string): number {
    const expireAt = this.port.expiryOf(name) ?? 0
    return expireAt <= this.port.clock() + aheadMsMax ? expireAt : 0
  }
}
