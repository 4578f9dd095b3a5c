/**
 * Keeps a pub's rooms in line with its admissions: polls for changes of other processes, tells the
 * streams, and deletes released rooms.
 */
import { GossipError, messageOf } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { isGroupRoom } from '../../lib/host/core/group-part.js'
import type { Rooms } from '../rooms/rooms.js'
import type { Admissions } from './admissions.js'
import type { Change } from './ledger.js'

const pollMs = 1_000

/** A server without members reads a shared storage only this often. A member's first frame causes a read. */
const idlePollMs = 30_000

const pageMax = 10_000

export class RoomUpkeep {
  /** When each released room may be deleted. Before that, another server could write it again. */
  readonly #deletableAt = new Map<string, number>()
  #polledAt: number
  #lastProblem: string | null = null
  #cancel: () => void = ignore

  constructor(private readonly rooms: Rooms, private readonly admissions: Admissions) {
    this.#polledAt = rooms.time.now()
    admissions.watch((change) => this.#review(change))
    admissions.watchLosses((lost) => {
      for (const { room } of lost.flatMap((change) => change.rooms ?? [])) this.#planDeletion(room)
    })
    rooms.on('close', () => this.#cancel())
    this.#plan()
  }

  /** Emits an error of the storage, once while it lasts. */
  report(error: unknown): void {
    const problem = messageOf(error)
    if (this.rooms.isClosed || problem === this.#lastProblem) return
    this.#lastProblem = problem
    this.rooms.report('error', error, null)
  }

  /**
   * Deletes again the rooms that a backup has brought back. Resolves with the *strays*: the stored
   * groups that have neither an admission nor a listed ticket.
   */
  async checkStoredRooms(): Promise<string[]> {
    const names = await storedNamesOf(this.rooms)
    // In this order, a room that another server has just admitted is no stray.
    await this.admissions.refresh()
    for (const room of names) this.#planDeletion(room)
    const { rules } = this.admissions
    return names.filter((room) => isGroupRoom(room) && rules.ledger.room(room) === undefined && !rules.isServed(room))
  }

  #review(change: Change | null): void {
    if (change === null) {
      const problem = 'the storage has lost admissions, as after a restore; the pub has merged them with the newer ones.'
      this.report(new GossipError('ERR_JOURNAL', `${problem} Check the tokens and owners that you changed since the restore.`))
      return this.rooms.review()
    }
    const ofOwners = (change.owners ?? []).flatMap(({ name }) => this.admissions.rules.ledger.keptBy(name))
    for (const { room } of [...change.rooms ?? [], ...ofOwners]) this.rooms.review(room)
  }

  #plan(): void {
    if (this.rooms.isClosed) return
    const run = async (): Promise<void> => {
      await this.#poll().catch((error: unknown) => this.report(error))
      this.#plan()
    }
    this.#cancel = this.rooms.time.after(pollMs, () => void run(), true)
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
    for (const { room } of admissions.rules.ledger.released()) this.#planDeletion(room)
    for (const [room, at] of this.#deletableAt) {
      if (rooms.time.now() >= at) await this.#delete(room).catch((error: unknown) => failures.push(error))
    }
    if (failures.length > 0) throw failures[0]
  }

  /** Does nothing for a room that the pub keeps. */
  #planDeletion(room: string): void {
    if (!this.#isReleased(room) || this.#deletableAt.has(room)) return
    this.#deletableAt.set(room, this.rooms.time.now() + this.admissions.spreadMs)
  }

  #isReleased(room: string): boolean {
    const entry = this.admissions.rules.ledger.room(room)
    return entry !== undefined && entry.data !== 'kept'
  }

  async #delete(room: string): Promise<void> {
    if (this.#isReleased(room)) await this.rooms.drop(room)
    if (this.rooms.isClosed) return
    await this.admissions.change(({ ledger }) => {
      const entry = ledger.room(room)
      return entry?.data === 'released' ? { rooms: [{ ...entry, data: 'deleted' }] } : null
    })
    this.#deletableAt.delete(room)
  }
}

async function storedNamesOf(rooms: Rooms): Promise<string[]> {
  if (rooms.loader.shared === null) return rooms.names()
  const names: string[] = []
  for (;;) {
    const page = await rooms.list({ after: names.at(-1), limit: pageMax })
    names.push(...page)
    if (page.length < pageMax) return names
  }
}

/** Tells the operator of stored groups that the pub does not serve. */
export function sentenceOnStrays(strays: readonly string[]): string {
  const subject = strays.length === 1
    ? `the stored room ${strays[0]} has`
    : `${strays.length} stored rooms, such as ${strays[0]}, have`
  return `${subject} neither an admission nor a ticket, so members are refused there; nothing was deleted. ` +
    'If the admissions (admissions.log) or the tickets were lost, restore them from a backup.'
}
