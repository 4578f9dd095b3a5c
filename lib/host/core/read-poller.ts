/**
 * Checks the pending calls of `read({ peers })` at an interval, but only those that have news.
 *
 * A call has news if it has just begun, if a peer has answered it, or if its name or the peers have
 * changed. So calls that wait for an absent peer cost nothing while it is away.
 */
import { ignore } from '../../base/pull.js'
import { Subscribers } from '../../base/subscribers.js'
import type { PeerWait, PeerWaits } from '../waits/peer-waits.js'
import type { Core } from './core.js'
import { watchNames } from './watch-names.js'

type Read = PeerWait<string[]>

export class ReadPoller {
  readonly #all = new Set<Read>()
  readonly #byName = new Subscribers<Read>()
  /** The calls with news of their own. */
  readonly #due = new Set<Read>()
  /** The calls' names that have changed since the last poll. A write notes only its name, and visits no call. */
  readonly #changed = new Set<string>()
  /** The result of `describePeers` at the last poll. */
  #peers = ''
  #cancelPoll = ignore
  #stopWatching = ignore

  /** `describePeers` returns another text whenever a check could find something else about the peers. */
  constructor(
    private readonly core: Core,
    private readonly waits: PeerWaits<Read>,
    private readonly describePeers: () => string
  ) {}

  add(text: string, read: Read): void {
    if (this.#all.size === 0) {
      this.#stopWatching = watchNames(this.core, (_, changed) => {
        if (this.#byName.of(changed) !== undefined) this.#changed.add(changed)
      })
      this.#pollLater()
    }
    this.#all.add(read)
    this.#byName.join(text, read)
    this.#due.add(read)
  }

  /** Checks a call at the next poll, if it is still pending. */
  touch(read: Read): void {
    if (this.#all.has(read)) this.#due.add(read)
  }

  remove(text: string, read: Read): void {
    if (!this.#all.delete(read)) return
    this.#due.delete(read)
    this.#byName.leave(text, read)
    if (this.#all.size > 0) return
    this.#changed.clear()
    this.#cancelPoll()
    this.#stopWatching()
  }

  #pollLater(): void {
    this.#cancelPoll = this.core.time.after(this.core.limits.haveMs, () => this.#poll())
  }

  #poll(): void {
    for (const text of this.#changed) for (const read of this.#byName.of(text) ?? []) this.#due.add(read)
    this.#changed.clear()
    const peers = this.describePeers()
    const due = [...peers === this.#peers ? this.#due : this.#all]
    this.#peers = peers
    this.#due.clear()
    this.#pollLater()
    for (const read of due) this.waits.reviewOne(read)
  }
}
