/**
 * Implements the option `keep`: copies the outbox into IndexedDB, leaves it to the next page, and
 * takes over the writes of closed pages.
 *
 * A write must not be sent while a record may hold it without its present number. The next page would
 * send it a second time. Nor must a placeholder while a record may hold its write, because the next
 * page would take the answer for that to the write. Any other write is sent at once, because a page
 * may end before it is stored.
 */
import { GossipError, isStorageLost } from '../../../lib/base/errors.js'
import type { Time } from '../../../lib/base/time.js'
import type { Answer } from '../messages.js'
import type { WriteOutbox } from './outbox.js'
import type { Pending } from './pending-writes.js'
import { KeptWrites } from './kept-writes.js'
import { LentWrites, type Others } from './lent-writes.js'
import { isAddition } from './removal-gate.js'
import { uniqueName, type Scope } from './globals.js'

export interface KeepEvents {
  /** The outbox has changed. */
  change(): void
  /** Writes that had to wait may be free to be sent. */
  saved(): void
  error(error: GossipError): void
}

export class OutboxStorage {
  readonly lent: LentWrites
  /** The number of running searches for the writes of closed pages. */
  #adopting = 0
  #saving = 0
  /** The version of the outbox at the last save; -1 if a save is due in any case. */
  #version = 0
  /** An offline page tries a failed save again at this version of the outbox, or from this time on. */
  #retry = { version: 0, at: 0 }
  #records!: KeptWrites
  /** Resolves when the writes that this page has left are stored, or are back in the outbox. */
  #left: Promise<unknown> | undefined
  /** Whether a failure was reported since writes were last stored. */
  #hasFailed = false
  #hasReportedUnreadable = false

  constructor(
    private readonly scope: Scope,
    private readonly time: Time,
    private readonly name: string,
    private readonly outbox: WriteOutbox,
    private readonly events: KeepEvents
  ) {
    this.lent = new LentWrites(uniqueName(scope), outbox)
  }

  get isAdopting(): boolean {
    return this.#adopting > 0
  }

  /** Starts a new record. Call it first, and again after `leave`. */
  open(): void {
    this.#records = new KeptWrites(this.scope, this.time, `pull-gossip client ${this.name}`, this.outbox)
    void this.adopt()
  }

  /** Call it with the user of each hello. Another tab may have stored another one meanwhile. */
  saveUser(user: string): void {
    this.#records.saveUser(user).catch((cause: unknown) => this.#report(cause))
  }

  mustWait(one: Pending): boolean {
    return this.#records.mayContradict(one)
  }

  /** Tells the lenders of these answered writes which seq includes their additions. */
  confirm({ made }: Answer, answered: readonly Pending[]): void {
    if (!made?.[1]) return
    const lenders = new Set(answered.flatMap(({ write, lender }) => lender !== undefined && isAddition(write) ? lender : []))
    for (const lender of lenders) this.#records.confirm([lender, ...made, this.scope.Date.now()])
  }

  /** Takes over the writes of closed pages, and looks what has become of lent writes. */
  async adopt(): Promise<void> {
    const records = this.#records
    this.#adopting += 1
    await this.#left
    try {
      const [error] = await records.adopt((adopted, others, user) => {
        if (user !== undefined) this.outbox.recall(user)
        if (adopted.length > 0) this.outbox.adopt(adopted.flat())
        this.#review(others)
      })
      if (error !== undefined) this.#reportUnreadable(error)
    } catch (cause) {
      this.#report(cause)
      if (!records.isClosed) this.lent.forget()
    }
    this.#adopting -= 1
    this.events.change()
  }

  /**
   * Stores the outbox if it has changed. Waits for a running save, unless `isLast`.
   *
   * If that fails, it deletes the old record, the client goes on without one, and the next call tries again.
   * Each such try has to write the whole outbox. So an offline page, where nothing waits for the save,
   * first lets a second pass, or an eighth of the outbox change.
   */
  async save(isLast: boolean, isOffline: boolean): Promise<void> {
    const [records, { outbox }] = [this.#records, this]
    const isEarly = this.#saving > 0 || (isOffline && outbox.version < this.#retry.version && this.time.now() < this.#retry.at)
    if (this.#version === outbox.version || (isEarly && !isLast)) return
    const hasWrites = outbox.hasKept
    this.#version = outbox.version
    this.#retry = { version: outbox.version + Math.floor(outbox.index.size / 8), at: this.time.now() + 1_000 }
    this.#saving += 1
    const isSaved = await records.save().then(() => {
      if (hasWrites) this.#hasFailed = false
      this.#retry.version = 0
      return true
    }, async (cause: unknown) => {
      this.#report(cause)
      if (!records.isClosed) await records.erase().catch(() => {})
      return false
    })
    this.#saving -= 1
    this.events.saved()
    // If that has begun another save, each failure would begin the next one.
    if (!isSaved && this.#saving === 0) this.#version = -1
  }

  /**
   * Moves the writes out of the outbox into a record that any page may take over. If they cannot be
   * stored, they return to the outbox, except for those that an older record will send.
   */
  leave(mayReturn: boolean): Promise<unknown> {
    const records = this.#records
    if (mayReturn) this.lent.lend()
    const saved = records.close()
    const writes = this.outbox.clear()
    const left = saved.catch((cause: unknown) => {
      this.lent.takeBack()
      this.outbox.adopt(without(writes, writes.filter((one) => one.write && records.mayContradict(one))))
      this.#report(cause)
      this.events.change()
    })
    return (this.#left = Promise.all([this.#left, left]))
  }

  #review(others: Others): void {
    const needless = this.lent.review(others, this.scope.Date.now())
    this.#records.discard(needless)
    if (needless.length > 0) this.#version = -1
  }

  #reportUnreadable(cause: Error): void {
    if (this.#hasReportedUnreadable) return
    this.#hasReportedUnreadable = true
    const message = 'keep cannot read the writes that another page has saved. Ask the user to check their last changes.'
    this.events.error(new GossipError('ERR_DISK', message, { cause }))
  }

  #report(cause: unknown): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    const remedy = isStorageLost(cause) ? 'Reload the page' : 'It needs a browser, free space, and HTTPS or localhost'
    const message = `keep cannot use IndexedDB; closing the page may lose writes. ${remedy}.`
    this.events.error(new GossipError('ERR_DISK', message, { cause }))
  }
}

/**
 * Removes the writes that had to wait. The writes behind them in a visit were never sent either.
 * They lose their numbers, because a server takes no write after a gap.
 */
function without(writes: readonly Pending[], waiting: readonly Pending[]): Pending[] {
  const removed = new Set(waiting)
  const gaps = waiting.flatMap(({ sent }) => sent ?? [])
  return writes.filter((one) => !removed.has(one)).flatMap((one) => {
    const { sent, ...unsent } = one
    if (!sent || !gaps.some(({ visit, number }) => visit === sent.visit && number < sent.number)) return [one]
    return one.write === null ? [] : [unsent]
  })
}
