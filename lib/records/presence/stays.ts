/**
 * Finds the stays that count at one place: each visitor's latest. So a reload leaves no second entry.
 */
import type { Core } from '../../host/core/core.js'
import { registerExpiry, registerNames } from '../../host/core/inspect-registers.js'
import { isSigned } from '../../host/core/inspect.js'
import { placeOf, visitorOf } from './names.js'

/** A stay that expires later is ignored. Its writer's clock is wrong, and it would be shown long after a crash. */
const aheadMsMax = 600_000

export class Stays {
  readonly #names = new Set<string>()

  constructor(private readonly core: Core, place: string) {
    for (const names of registerNames(core, isSigned(core) ? '' : place)) {
      for (const name of names) if (placeOf(name, isSigned(core)) === place) this.take(name)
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
    const expireAt = registerExpiry(this.core, name) ?? 0
    return expireAt <= this.core.clock() + aheadMsMax ? expireAt : 0
  }
}
