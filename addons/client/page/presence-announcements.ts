/**
 * Holds what `client.here` has announced, and tells the server of it. Each presence is a register,
 * whose name is the caller's prefix plus a suffix that is new for each connection.
 */
import type { Json } from '../../../lib/base/json.js'
import { presencesMax, type Request } from '../messages.js'
import { fullError } from './argument-checks.js'

/** Each call of `here` has its own object, even if `who` is the same. */
type Entry = { who: Json }

export class PresenceAnnouncements {
  readonly #byPrefix = new Map<string, Entry>()
  /** What servers were told, by the register's name. */
  readonly #announced = new Map<string, Entry>()

  /**
   * Sets `who` for a prefix. Returns a function that removes it, unless it was replaced.
   *
   * @throws GossipError `ERR_FULL`
   */
  set(prefix: string, who: Json): () => void {
    const [entries, entry] = [this.#byPrefix, { who }]
    if (!entries.has(prefix) && entries.size >= presencesMax)
      throw fullError(`can announce its presence at ${presencesMax} places at most: leave one first`)
    entries.set(prefix, entry)
    return () => {
      if (entries.get(prefix) === entry) entries.delete(prefix)
    }
  }

  whoOf(name: string): Json | undefined {
    return this.#announced.get(name)?.who
  }

  /**
   * Returns the requests for what has changed since the last call. They also remove the names of
   * earlier connections, whose end the server may not have noticed.
   */
  takeRequests(suffix: string): Request[] {
    const announced = this.#announced
    const current = new Map([...this.#byPrefix].map(([prefix, entry]) => [prefix + suffix, entry]))
    const requests: Request[] = []
    for (const name of announced.keys()) if (!current.has(name) && announced.delete(name)) requests.push({ here: [name] })
    for (const [name, entry] of current) {
      if (announced.get(name) !== entry) requests.push({ here: [name, entry.who] })
      announced.set(name, entry)
    }
    return requests
  }
}
