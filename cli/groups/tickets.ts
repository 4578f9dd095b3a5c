/**
 * Knows the rooms that a pub serves, and keeps them equal to its tickets file.
 */
import { roomOf } from '../../addons/private/secret.js'
import { Failure, messageOf } from '../common/exit-codes.js'
import { FileChanges } from '../host/file-changes.js'
import { readTickets } from './ticket-file.js'

/** Rooms' names that are computed at once. Each waits for another thread, which is slow on a busy machine. */
const hashesMax = 500

/** The rooms that a new file has added, and those that it has removed. */
export type TicketChange = { added: string[]; removed: string[] }

export class Tickets {
  /** The warning about the file in use, or null. */
  doubt: string | null = null
  /** Why the file on the disk is not the one in use, or null. */
  fault: string | null = null
  /** By room, in the order of the file. */
  #entries = new Map<string, { ticket: string; label: string }>()
  readonly #changes = new FileChanges()

  private constructor(private readonly path: string) {}

  /** Rejects with a `Failure` if the file is not valid. */
  static async open(path: string): Promise<Tickets> {
    const tickets = new Tickets(path)
    await tickets.#read()
    // From now on, a removal of the file is noticed.
    tickets.#changes.take(path)
    return tickets
  }

  get size(): number {
    return this.#entries.size
  }

  rooms(): Iterable<string> {
    return this.#entries.keys()
  }

  has(room: string): boolean {
    return this.#entries.has(room)
  }

  ticketOf(room: string): string | undefined {
    return this.#entries.get(room)?.ticket
  }

  labelOf(room: string): string {
    return this.#entries.get(room)?.label ?? ''
  }

  /**
   * Applies the file if it has changed. Resolves with null if there is nothing to report.
   *
   * Rejects if the file is not valid, or is gone. The old tickets then stay.
   */
  async renew(): Promise<TicketChange | null> {
    try {
      const state = this.#changes.take(this.path)
      if (state === null) return null
      if (state === 'gone') throw new Failure(`the tickets file ${this.path} is gone. To close all rooms, leave an empty file.`)
      const change = await this.#read()
      const isNews = this.fault !== null || change.added.length + change.removed.length > 0
      this.fault = null
      return isNews ? change : null
    } catch (error) {
      this.fault = messageOf(error)
      throw error
    }
  }

  async #read(): Promise<TicketChange> {
    const { labels, doubt } = readTickets(this.path)
    const before = this.#entries
    const known = new Map([...before].map(([room, { ticket }]) => [ticket, room]))
    const entries: typeof before = new Map()
    const all = [...labels].map(([ticket, label]) => ({ ticket, label }))
    for (let i = 0; i < all.length; i += hashesMax) {
      const named = all.slice(i, i + hashesMax).map(async (entry) =>
        [known.get(entry.ticket) ?? await roomOf(entry.ticket), entry] as const
      )
      for (const [room, entry] of await Promise.all(named)) entries.set(room, entry)
    }
    this.#entries = entries
    this.doubt = doubt
    return {
      added: [...entries.keys()].filter((room) => !before.has(room)),
      removed: [...before.keys()].filter((room) => !entries.has(room))
    }
  }
}
