/**
 * Keeps other tabs from taking a journal during `leave` or `erase`.
 *
 * The lock is a field of the catalog, and its holder sends heartbeats. Other tabs steal it from a
 * silent holder. That is safe, because the holder removes data only in a change that checks the field.
 */
import { ignore } from '../../../lib/base/pull.js'
import type { Contents } from '../catalog.js'
import type { GroupsContext } from '../context.js'
import { takenError } from './held-journal.js'
import type { OwnJournal } from './own-journal.js'

const heartbeatMs = 250

/** Browsers run the timers of a hidden tab once a second. */
const silentMs = 1_500

export type LockedUpdate = (change: (draft: Contents) => void) => Promise<void>

export class RemovalLock {
  #known: string | null = null
  #heardAt = -Infinity

  constructor(private readonly context: GroupsContext) {}

  /** Whether a running tab has the lock, perhaps this one. */
  get isTaken(): boolean {
    const { lock } = this.context.catalog.value
    return lock !== null && (lock !== this.#known || this.context.time.now() < this.#heardAt + silentMs)
  }

  /** Counts a new lock in the catalog as its holder's first heartbeat. */
  review(): void {
    const { lock } = this.context.catalog.value
    if (lock !== null && lock !== this.#known) this.hear()
    this.#known = lock
  }

  hear(): void {
    this.#heardAt = this.context.time.now()
    this.context.reviewAt(this.#heardAt + silentMs)
  }

  /** Runs `work` with the lock. Rejects with `ERR_LOCKED` if another tab has it, or steals it. */
  async hold(own: OwnJournal, work: (update: LockedUpdate) => Promise<void>): Promise<void> {
    const name = this.context.randomName()
    await own.update((draft) => {
      if (this.isTaken) throw takenError()
      draft.lock = name
    })
    const stop = this.#beat()
    try {
      await work((change) => own.update((draft) => {
        if (draft.lock !== name) throw takenError()
        change(draft)
      }))
    } finally {
      stop()
      // If this fails, the silence frees the lock.
      await this.context.catalog.update((draft) => {
        if (draft.lock === name) draft.lock = null
      }).catch(ignore)
    }
  }

  #beat(): () => void {
    let cancel: () => void = ignore
    const beat = (): void => {
      this.hear()
      this.context.tell(['busy'])
      cancel = this.context.time.after(heartbeatMs, beat)
    }
    beat()
    return () => cancel()
  }
}
