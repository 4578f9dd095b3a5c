/**
 * Keeps the writes that IndexedDB does not have yet in localStorage, when a page is left.
 *
 * A page that is left gets one transaction at most, because Chromium aborts one that waits behind
 * another. localStorage takes the writes at once, and the next page moves them into the database.
 *
 * A record names the heads of the database to which it applies (fenced-database.ts). So it is void
 * once any page has written something else, or the database was deleted.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import { listen, type WakeScope } from '../../../lib/base/wake-from-sleep.js'
import type { Entry } from '../../../lib/protocol/persistence/journal.js'

export type Parting = [heads: string[], entries: readonly Entry[]]

type Storage = { getItem(key: string): string | null; setItem(key: string, text: string): void; removeItem(key: string): void }

export class PartingWrites {
  #isLeaving = false
  /** The record that this page has saved. */
  #saved: string | null = null
  readonly #stops: (() => void)[]

  /** `collect` returns null if there is nothing to keep. */
  constructor(private readonly name: string, private readonly collect: () => Parting | null) {
    const on = (type: string, isLeaving?: boolean): () => void => listen(globalThis as WakeScope, type, () => {
      const wasLeaving = this.#isLeaving
      this.#isLeaving = isLeaving ?? wasLeaving
      if (wasLeaving || this.#isLeaving) this.#save()
    })
    this.#stops = [on('pagehide', true), on('visibilitychange'), on('pageshow', false)]
  }

  /** Call it whenever a write of the journal begins or ends. */
  update(): void {
    if (this.#isLeaving) this.#save()
  }

  stop(): void {
    for (const stop of this.#stops) stop()
  }

  #save(): void {
    // If the new record does not fit, no outdated one may stay. But a later page may have replaced it with its own.
    if (this.#saved !== null && withStorage((storage) => storage.getItem(this.name)) === this.#saved) removeParting(this.name)
    const parting = this.#isLeaving ? this.collect() : null
    const text = this.#saved = parting && JSON.stringify(parting)
    if (text !== null) withStorage((storage) => storage.setItem(this.name, text))
  }
}

/** Returns the entries that a page has left for a database with this head. */
export function partingEntries(name: string, head: string): readonly Entry[] {
  const [heads = [], entries = []] = withStorage((storage) => parseJson(storage.getItem(name) ?? '[]') as Parting) ?? []
  return head !== '' && heads.includes(head) ? entries : []
}

export function removeParting(name: string): void {
  withStorage((storage) => storage.removeItem(name))
}

/** A worker has no localStorage, and a page may be denied it or have filled it. The writes then depend on IndexedDB alone. */
function withStorage<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return 'document' in globalThis ? use((globalThis as unknown as { localStorage: Storage }).localStorage) : undefined
  } catch {
    return undefined
  }
}
