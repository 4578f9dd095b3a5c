/**
 * Remembers the number of the last write of each visit, so that no write of a client counts twice.
 *
 * A visit is named `at-random`, where `at` is the server's clock. The table forgets the visits that
 * were unused longest. `floor` is the highest `at` that it has forgotten. So an unknown visit above
 * the floor has never written, and any other one may have. No visit has begun above `ceiling`, which
 * holds even if the clock is set back.
 *
 * The table has a random id, which is part of the server's name. The id changes whenever the table
 * may have lost entries: with each new life of the host, or if a journal lacks the table.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Did, Do, WireWrite } from '../messages.js'
import { hexOf } from '../../../lib/host/core/random-ids.js'
import { isGossipError } from '../../../lib/base/errors.js'
import { visitKey } from '../../../lib/protocol/persistence/entries.js'
import { transactionsOf } from '../../../lib/protocol/persistence/transactions.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { nameOf, type NameOf, type ClientWrites } from './client-writes.js'

/** A table that 0.3.0 stored has no ceiling. */
type Head = [life: string, id: string, floor: number, ceiling?: number]

/** `code` is set if the last write was refused. */
type Outcome = [last: number, code?: string]

const headKey = visitKey('')

/** An idle iterator keeps every earlier hash table of its Map alive. So it is dropped this often. */
const movesMax = 10_000

/** How far the ceiling is raised above a new visit. Each raise is one entry in the journal. */
const headroomMs = 10_000

export class VisitDeduplication {
  /** The journal's entries of the table, the least recently used first. */
  readonly #entries: Map<string, string>
  /** Finds the oldest entry. A new iterator would have to skip all deleted entries each time. */
  #oldest: Iterator<string, undefined> | null = null
  #moves = 0
  /** The keys of the visits of open connections. They are not forgotten. */
  private readonly open = new Set<string>()
  private head: Head

  constructor(private readonly replica: Replica, private readonly random: (() => number) | undefined) {
    this.#entries = replica.writer?.visits ?? new Map<string, string>()
    this.head = parseJson(this.#entries.get(headKey) ?? '["","",0]') as Head
  }

  /** The name that clients know this table by; null before the first client of this life. */
  get server(): string | null {
    const [life, id] = this.head
    const { own } = this.replica
    return life === own.life ? `${own.host}~${id}` : null
  }

  /** Starts the visit of a new connection. Flush the journal before sending the result. */
  begin(): { visit: string; server: string } {
    const { replica, random, head: [, id, floor, ceiling = 0] } = this
    const at = this.#latestAt
    if (this.server === null) this.#setHead([replica.own.life, hexOf(12, random), floor, at + headroomMs])
    else if (at > ceiling) this.#setHead([replica.own.life, id, floor, at + headroomMs])
    const visit = `${at}-${hexOf(20, this.random)}`
    this.open.add(visitKey(visit))
    return { visit, server: this.server as string }
  }

  /** Notes that the connection of a visit has ended. */
  end(visit: string): void {
    this.open.delete(visitKey(visit))
    this.#moveToEnd(visitKey(visit))
    this.#forgetOldest()
  }

  /**
   * Makes the writes that follow the visit's last one, up to the first that is refused. Returns the
   * answer, which may be sent once the journal is flushed.
   *
   * @throws GossipError `ERR_DISK` while the journal cannot be written.
   */
  take([visit, server, known, first, writes]: Do, writer: ClientWrites): Did {
    // This may begin a new life, and so change `server`.
    this.replica.checkWritable()
    const found = server === this.server ? this.outcomeOf(visit) : null
    if (found === null || known > found[0]) return [visit, null]
    let outcome = found
    for (const write of this.newWrites(found[0], first, writes)) {
      // The table has only the last refusal. So the client must know it before the next write.
      if (outcome[1] !== undefined && known < outcome[0]) break
      const next = this.#make(visit, outcome[0] + 1, write, writer)
      if (next === null) break
      outcome = next
    }
    this.#forgetOldest()
    return [visit, ...outcome]
  }

  /** Returns the last outcome of a visit; null if the table may have forgotten it. */
  private outcomeOf(visit: string): Outcome | null {
    const entry = this.#entries.get(visitKey(visit))
    if (entry !== undefined) return parseJson(entry) as Outcome
    // An invented visit of the future would raise the floor above all real ones.
    const at = parseInt(visit)
    const [, , floor, ceiling = 0] = this.head
    return this.open.has(visitKey(visit)) || (at > floor && at <= Math.max(ceiling, this.#latestAt)) ? [0] : null
  }

  /** Returns the writes after number `last`; none if some are missing before them. */
  private newWrites(last: number, first: number, writes: readonly WireWrite[]): readonly WireWrite[] {
    return first > last + 1 ? [] : writes.slice(last + 1 - first)
  }

  /** Returns null if the store has closed. */
  #make(visit: string, number: number, write: WireWrite, writer: ClientWrites): Outcome | null {
    let code = writer.refusalOf(write)
    if (code === null) {
      // The table comes first, because a listener of the write may start a batch of the journal.
      this.set(visitKey(visit), `[${number}]`, nameOf(write))
      try {
        writer.apply(write)
        return [number]
      } catch (error) {
        if (!isGossipError(error)) throw error
        // This is no refusal: the client sends the write again, to this server or the next.
        if (error.code === 'ERR_CLOSED') {
          this.set(visitKey(visit), `[${number - 1}]`)
          return null
        }
        code = error.code
      }
    }
    this.set(visitKey(visit), JSON.stringify([number, code]))
    return [number, code]
  }

  #forgetOldest(): void {
    const entries = this.#entries
    // One of the entries is the head.
    while (entries.size - 1 > this.replica.limits.visitsMax + this.open.size) {
      const key = (this.#oldest ??= entries.keys()).next().value as string
      if (key === headKey || this.isKept(key)) this.#moveToEnd(key)
      else this.forget(key)
    }
  }

  #moveToEnd(key: string): void {
    const value = this.#entries.get(key)
    if (value !== undefined) this.#put(key, value)
  }

  /** Puts an entry at the end, or removes it. */
  #put(key: string, value: string | null): void {
    this.#entries.delete(key)
    if (value !== null) this.#entries.set(key, value)
    this.#moves += 1
    if (this.#moves % movesMax === 0) this.#oldest = null
  }

  private isKept(key: string): boolean {
    return this.open.has(key)
  }

  private forget(key: string): void {
    const [life, id, floor, ceiling = 0] = this.head
    this.#setHead([life, id, Math.max(floor, parseInt(key.slice(headKey.length))), ceiling])
    this.set(key, null)
  }

  /** The `at` of a visit that begins now. */
  get #latestAt(): number {
    return Math.max(Math.floor(this.replica.clock()), this.head[2] + 1)
  }

  #setHead(head: Head): void {
    this.head = head
    this.set(headKey, JSON.stringify(head))
  }

  /** Sets or removes an entry. The journal gets it together with this host's cells of `name`. */
  private set(key: string, value: string | null, name: NameOf | null = null): void {
    this.#put(key, value)
    transactionsOf(this.replica)?.commit(key, name)
  }
}
