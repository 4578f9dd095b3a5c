/**
 * Lists a host's rooms with their digests, in memory and in a journal.
 *
 * A stored digest may be lost, but must never be old: a closed room would then keep its writes from
 * peers. So an index that is in doubt erases all digests, and takes the names from the storage.
 */
import { misuse, type GossipError } from '../../../lib/base/errors.js'
import { promiseOf } from '../../../lib/host/core/journal-closer.js'
import { callJournal } from '../../../lib/protocol/persistence/call-journal.js'
import type { Done, Entry, Journal } from '../../../lib/protocol/persistence/journal.js'
import { GatedJournal } from './gated-journal.js'
import { changedError, changedRooms, hasData, isChanged, lostIndexError } from './index-check.js'
import { headEntry, readRows, rowKey, rowValue, type RoomRow } from './index-entries.js'
import type { RoomJournals } from './journals.js'

export type { RoomRow }

const restoredRow: RoomRow = { digest: '', isRestored: true }

export class RoomIndex {
  /** What the start found wrong, for the host to report; null if nothing. */
  trouble: Error | null = null
  readonly #journals: RoomJournals
  readonly #journal: Journal
  readonly #rows: Map<string, RoomRow>
  /** The names whose rows no write has taken yet, or whose write has failed. */
  #unsaved = new Set<string>()
  /** Whether the next write must replace the whole journal. */
  #isRewriteDue = false
  /** The last write that was started or queued. */
  #last: Promise<void> = Promise.resolve()
  #isQueued = false

  private constructor(journals: RoomJournals, journal: Journal, rows: Map<string, RoomRow>) {
    this.#journals = journals
    this.#journal = journal
    this.#rows = rows
    journal.source = {
      get size() {
        return rows.size + 1
      },
      *entries() {
        yield headEntry()
        for (const [name, row] of rows) yield [rowKey(name), rowValue(row)]
      }
    }
  }

  /**
   * Opens the index, which takes the host's lock. With `restored`, every room is marked as restored.
   *
   * Rejects as the journal's opening does, or with `ERR_JOURNAL` if the journal is not an index.
   */
  static async open(journals: RoomJournals, { restored = false }: { restored?: boolean | undefined } = {}): Promise<RoomIndex> {
    const journal = await journals.open('')
    try {
      const stored = readRows(journal)
      const rows = stored ?? new Map<string, RoomRow>()
      const changed = await changedRooms(journals, rows)
      const index = new RoomIndex(journals, journal, rows)
      for (const [name, row] of rows) if (row.isLeaving === true) await index.#settle(name)
      for (const name of changed) index.#set(name, restoredRow)
      // The lost part of a damaged index may have marked rooms as restored. If it is a copy, so are the rooms.
      const isRestored = restored || journal.damaged || (stored !== null && journal.doubt !== null)
      if (isRestored || stored === null) index.#distrust(isRestored)
      if (journal.damaged || (stored === null && changed.length > 0)) {
        index.trouble = lostIndexError(journal.damaged ? 'damaged' : 'missing', journals.names !== undefined)
      } else if (changed.length > 0 && !restored) index.trouble = changedError(changed)
      // On a full disk the rooms stay readable, and the next start finds the same doubt. But the
      // user gives `restored` only once.
      if (restored) await index.#flush()
      else await index.#flush().catch((error: Error) => {
          index.trouble ??= error
        })
      return index
    } catch (error) {
      journal.source = null
      await journalCall((done) => journal.close(done)).catch(() => {})
      throw error
    }
  }

  /** Calls `report` for a failure outside any call, as when a page loses its lock. */
  watch(report: (error: Error) => void): void {
    this.#journal.onFault = report
  }

  get size(): number {
    return this.#rows.size
  }

  /** Erases all digests when the storage is cleared, and then calls `review`. */
  watchClearing(review: () => void): void {
    this.#journals.watchClearing?.(() => {
      this.#distrust(false)
      this.#flush().catch((error: Error) => this.#journal.onFault?.(error))
      review()
    })
  }

  /** Call it when a room's load has failed. Resolves with whether its journal is empty now, and worth another load. */
  async discardIfCleared(name: string, error: unknown): Promise<boolean> {
    return await this.#journals.discardIfCleared?.(name, error) ?? false
  }

  names(): Iterable<string> {
    return this.#rows.keys()
  }

  get(name: string): RoomRow | undefined {
    return this.#rows.get(name)
  }

  /**
   * Sets or removes a row. `get` sees it at once, and the promise resolves when it is on the disk.
   *
   * If it rejects, the row stays in memory, and the next write includes it.
   */
  save(name: string, row: RoomRow | null): Promise<void> {
    this.#set(name, row)
    return this.#flush()
  }

  /**
   * Erases a room's digest, or adds its row, and opens its journal. Read the row after this: it
   * says `isRestored` if the journal was replaced, and `report` has then received an error.
   *
   * If the index cannot be written, the room can still be read. Its writes then fail until the
   * index works again.
   */
  async openRoom(name: string, report: (error: GossipError) => void = () => {}): Promise<Journal> {
    if (await isChanged(this.#journals, name, this.#rows.get(name))) {
      this.#set(name, restoredRow)
      report(changedError([name]))
    }
    const isErased = await this.#erase(name).then(() => true, () => false)
    const journal = await this.#journals.open(name)
    return isErased ? journal : new GatedJournal(journal, () => this.#flush())
  }

  /** Stores the digest of a room whose journal has closed without an error. */
  async closeRoom(name: string, digest: string): Promise<void> {
    await this.save(name, { digest, isRestored: false, size: await this.#journals.sizeOf?.(name) })
  }

  /** Stores the size of a journal that was refused, so that the next load notices if it was replaced. */
  async refuseRoom(name: string): Promise<void> {
    const isRestored = this.#rows.get(name)?.isRestored === true
    await this.save(name, { digest: '', isRestored, size: await this.#journals.sizeOf?.(name) })
  }

  /** Removes a closed room. It needs no free space, so it can free a full disk. */
  async remove(name: string): Promise<void> {
    await this.#erase(name, true).catch((error: unknown) => {
      // Only by its size or its absence can the next start tell that the digest is old.
      if (this.#journals.sizeOf === undefined && this.#journals.names === undefined) throw error
    })
    await this.#journals.remove(name)
    // A small room may free too little for this write. The room is gone all the same, and the next write says so.
    await this.save(name, null).catch((error: Error) => this.#journal.onFault?.(error))
  }

  /** Gives a closed room another name. After a crash, it has exactly one of the two. `isNewAuthor` marks it as restored. */
  async rename(from: string, to: string, isNewAuthor = false): Promise<void> {
    const journals = this.#journals
    if (journals.rename === undefined) throw misuse('this journal cannot rename rooms: give it the method rename')
    const row = this.#rows.get(from)
    const isRestored = isNewAuthor || row?.isRestored === true || await isChanged(journals, from, row)
    const leaving = { digest: '', isRestored, isLeaving: true }
    // After a crash, any data under the new name counts as this room's.
    await journals.remove(to)
    try {
      await Promise.all([this.save(from, { ...leaving, movesTo: to }), this.save(to, leaving)])
      await journals.rename(from, to)
    } catch (error) {
      this.#set(from, { digest: '', isRestored })
      await this.#settle(to)
      throw error
    }
    // The room has its new name even if this fails: the next write or start completes the index.
    await Promise.allSettled([this.save(from, null), this.#erase(to)])
  }

  /** Writes the remaining rows, and frees the host's lock. The lock is freed also if that rejects. */
  async close(): Promise<void> {
    try {
      await this.#flush()
    } finally {
      await journalCall((done) => this.#journal.close(done))
    }
  }

  #set(name: string, row: RoomRow | null): void {
    const was = this.#rows.get(name)
    if ((was && rowValue(was)) !== (row === null ? undefined : rowValue(row))) this.#unsaved.add(name)
    if (row === null) this.#rows.delete(name)
    else this.#rows.set(name, row)
  }

  #erase(name: string, isLeaving = false): Promise<void> {
    return this.save(name, { digest: '', isRestored: this.#rows.get(name)?.isRestored ?? false, isLeaving })
  }

  /** Completes or undoes a drop or a renaming that was interrupted. */
  async #settle(name: string): Promise<void> {
    const { movesTo = '' } = this.#rows.get(name) ?? {}
    const hasMoved = this.#rows.has(movesTo) && await hasData(this.#journals, movesTo).catch(() => false)
    const isKept = !hasMoved && await hasData(this.#journals, name).catch(() => true)
    // Opening may have created an empty journal.
    if (!isKept) await this.#journals.remove(name).catch(() => {})
    this.#set(name, isKept ? { digest: '', isRestored: this.#rows.get(name)?.isRestored ?? false } : null)
  }

  #distrust(isRestored: boolean): void {
    for (const [name, row] of this.#rows) this.#rows.set(name, isRestored ? restoredRow : { ...row, digest: '' })
    this.#isRewriteDue = true
  }

  /** Queues one write for all callers that wait. */
  #flush(): Promise<void> {
    if (this.#isQueued) return this.#last
    this.#isQueued = true
    const write = (): Promise<void> => this.#write()
    this.#last = this.#last.then(write, write)
    return this.#last
  }

  async #write(): Promise<void> {
    const names = this.#unsaved
    this.#unsaved = new Set()
    this.#isQueued = false
    try {
      if (this.#isRewriteDue) await journalCall((done) => this.#journal.rewrite(done))
      else if (names.size > 0)
        await journalCall((done) => this.#journal.write([...names].map((name) => this.#entryOf(name)), done))
      this.#isRewriteDue = false
    } catch (error) {
      for (const name of names) this.#unsaved.add(name)
      throw error
    }
  }

  #entryOf(name: string): Entry {
    const row = this.#rows.get(name)
    return [rowKey(name), row === undefined ? null : rowValue(row)]
  }
}

function journalCall(call: (done: Done) => unknown): Promise<void> {
  return promiseOf((done) => callJournal(call, done))
}
