/**
 * Holds the Web Lock that gives a node's journal, or all rooms, to one tab, and notices its loss.
 *
 * A frozen tab runs some tasks after it wakes, before it hears that its lock was stolen. So each
 * step that no fence guards (fenced-database.ts) first calls `confirm`.
 */
import { GossipError } from '../../../lib/base/errors.js'
import { hexOf } from '../../../lib/host/core/random-ids.js'
import { requestLock, webLocks, type HeldLock, type Release } from '../level/web-locks.js'

/** A tab that does not answer for this long loses its lock to a tab that asks. */
export const silenceMs = 1_000

export type Taking = 'ifAvailable' | 'steal'

const heldByPage = /* @__PURE__ */ new Set<TabLock>()

/** Resolves once this page knows which of its locks were stolen. */
export async function confirmLocks(): Promise<void> {
  await Promise.allSettled([...heldByPage].map((lock) => lock.confirm()))
}

export class TabLock {
  /** Set for good when another tab has the lock. */
  lost: GossipError | null = null
  readonly #watchers = new Set<() => void>()
  readonly #listening = new AbortController()
  #release: Release | null = null
  #retaking: Promise<void> | undefined

  constructor(readonly name: string) {}

  /** Aborts when the lock is released. */
  get signal(): AbortSignal {
    return this.#listening.signal
  }

  async takeWith(take: () => Promise<Release>): Promise<void> {
    this.#release = await take()
  }

  /** Takes the lock again, because the page may have lost it without notice. */
  retakeWith(take: () => Promise<Release>): void {
    void this.#release?.()
    this.#retaking = this.takeWith(take).catch(() => void this.lose())
    for (const watcher of [...this.#watchers]) watcher()
  }

  /** Takes the lock without waiting, and resolves with whether it has. */
  async request(how: Taking): Promise<boolean> {
    this.#release = await requestLock(this.name, { [how]: true }, () => this.lose())
    if (this.#release !== null) heldByPage.add(this)
    return this.#release !== null
  }

  /** Calls `watcher` when the lock is lost, or may have been with another tab. Returns a function that ends this. */
  watch(watcher: () => void): () => void {
    this.#watchers.add(watcher)
    return () => void this.#watchers.delete(watcher)
  }

  /** Resolves with all locks of the origin. Rejects with `ERR_LOCKED` unless this page still has this lock. */
  async confirm(): Promise<HeldLock[]> {
    await this.#retaking
    while (this.lost === null) {
      // Only a lock of its own tells a page its id.
      const own = hexOf(16)
      const askedAt = Date.now()
      const { held } = await webLocks().request(own, {}, () => webLocks().query())
      const holderOf = (name: string): string | undefined => held.find((one) => one.name === name)?.clientId
      if (holderOf(this.name) !== holderOf(own)) this.lose()
      // The page may have been frozen since an older answer.
      else if (this.lost === null && Date.now() - askedAt < silenceMs / 2) return held
    }
    throw this.lost
  }

  /** Leaves the lock to other tabs for good, and returns the error that says so. */
  lose(): GossipError {
    if (this.lost !== null) return this.lost
    this.lost = new GossipError('ERR_LOCKED', 'another tab has taken the journal, so this page stores nothing more. Reload it.')
    void this.release()
    for (const watcher of [...this.#watchers]) watcher()
    return this.lost
  }

  async release(): Promise<void> {
    heldByPage.delete(this)
    this.#listening.abort()
    await this.#retaking
    const released = this.#release?.()
    // A browser that has taken the lock without a word may not confirm its release either.
    if (this.lost === null) await released
  }
}
