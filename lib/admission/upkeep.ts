/**
 * Keeps a pub's rooms in line with its admissions: polls for changes of other processes, tells the
 * streams, and deletes released rooms.
 */
import { GossipError } from '../base/errors.js'
import { ignore } from '../base/pull.js'
import type { Rooms } from '../rooms/rooms.js'
import type { Admissions } from './admissions.js'
import type { Change } from './ledger.js'

const pollMs = 1_000

/** A server without members reads a shared storage only this often. A member's first frame causes a read. */
const idlePollMs = 30_000

export class Upkeep {
  /** When each released room may be deleted. Before that, another server could write it again. */
  readonly #deletableAt = new Map<string, number>()
  #polledAt: number
  #lastProblem: string | null = null
  #cancel: () => void = ignore

  constructor(private readonly rooms: Rooms, private readonly admissions: Admissions) {
    this.#polledAt = rooms.time.now()
    admissions.watch((change) => this.#review(change))
    rooms.on('close', () => this.#cancel())
    this.#plan()
  }

  /** Emits an error of the storage, once while it lasts. */
  report(error: unknown): void {
    if (this.rooms.isClosed || String(error) === this.#lastProblem) return
    this.#lastProblem = String(error)
    this.rooms.report('error', error, null)
  }

  #review(change: Change | null): void {
    if (change === null) {
      const problem = 'the storage has lost admissions, as after a restore; the pub now serves the stored ones.'
      this.report(new GossipError('ERR_JOURNAL', `${problem} Repeat the withdrawals of tokens since the backup.`))
      return this.rooms.review()
    }
    const ofOwners = (change.owners ?? []).flatMap(({ name }) => this.admissions.rules.ledger.keptBy(name))
    for (const { room } of [...change.rooms ?? [], ...ofOwners]) this.rooms.review(room)
  }

  #plan(): void {
    if (this.rooms.isClosed) return
    const run = (): void => void this.#poll().catch((error: unknown) => this.report(error)).then(() => this.#plan())
    this.#cancel = this.rooms.time.after(pollMs, run, true)
  }

  async #poll(): Promise<void> {
    const { admissions, rooms: { time, streams } } = this
    const isIdle = admissions.isShared && admissions.fault === null && streams.open.size === 0
    if (!isIdle || time.now() - this.#polledAt >= idlePollMs) {
      this.#polledAt = time.now()
      await admissions.refresh()
    }
    await this.#deleteReleased()
    this.#lastProblem = null
  }

  /** A room that cannot be deleted does not hold up the others. */
  async #deleteReleased(): Promise<void> {
    const { admissions, rooms } = this
    const failures: unknown[] = []
    for (const { room } of admissions.rules.ledger.released()) {
      if (!this.#deletableAt.has(room)) this.#deletableAt.set(room, rooms.time.now() + admissions.spreadMs)
    }
    for (const [room, at] of this.#deletableAt) {
      if (rooms.time.now() >= at) await this.#delete(room).catch((error: unknown) => failures.push(error))
    }
    if (failures.length > 0) throw failures[0]
  }

  async #delete(room: string): Promise<void> {
    if (this.admissions.rules.ledger.room(room)?.data === 'released') await this.rooms.drop(room)
    if (this.rooms.isClosed) return
    await this.admissions.change(({ ledger }) => {
      const entry = ledger.room(room)
      return entry?.data === 'released' ? { rooms: [{ ...entry, data: 'deleted' }] } : null
    })
    this.#deletableAt.delete(room)
  }
}
