/**
 * Finds the streams whose peers want a room.
 */

export interface Watcher {
  tell(name: string): void
  review(name: string): void
}

/** In place of a name: any room may concern the watcher. No room has this name. */
export const anyRoom = ''

export class Watchers {
  /** The pairs of a room and a watcher. */
  size = 0
  /** Most rooms have one watcher, and a set for each would take five times the memory. */
  readonly #byName = new Map<string, Watcher | Set<Watcher>>()

  /** The watcher must not have this name yet. */
  add(name: string, watcher: Watcher): void {
    this.size += 1
    const known = this.#byName.get(name)
    if (known instanceof Set) known.add(watcher)
    else this.#byName.set(name, known === undefined ? watcher : new Set([known, watcher]))
  }

  /** The watcher must have this name. */
  remove(name: string, watcher: Watcher): void {
    this.size -= 1
    const known = this.#byName.get(name)
    if (known instanceof Set) known.delete(watcher)
    if (known === watcher || (known instanceof Set && known.size === 0)) this.#byName.delete(name)
  }

  count(name: string): number {
    const known = this.#byName.get(name)
    return known instanceof Set ? known.size : known === undefined ? 0 : 1
  }

  of(name: string): Watcher[] {
    const known = this.#byName.get(name)
    if (known === undefined) return []
    return known instanceof Set ? [...known] : [known]
  }

  /** Tells each watcher that the room has changed. */
  tell(name: string): void {
    const known = this.#byName.get(name)
    if (known instanceof Set) { for (const watcher of known) watcher.tell(name) }
    else known?.tell(name)
  }
}
