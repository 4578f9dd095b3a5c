/**
 * Reads, appends to and compacts the log of one loaded room. The caller runs one call at a time.
 *
 * The *cursor* is the last row that this server has read, and each append needs it. If it is gone,
 * or an append has failed, the server reads the whole log, and appends what that lacks. This one
 * rule covers other servers' compactions, restored backups, and commits whose answer was lost.
 */
import { GossipError, messageOf, shown } from '../../lib/base/errors.js'
import { parseJson } from '../../lib/base/parse-json.js'
import type { Slicer, Work } from '../../lib/base/slices.js'
import { hexOf } from '../../lib/host/core/random-ids.js'
import type { Replica } from '../../lib/protocol/replica/replica.js'
import { identityIn, type Identity } from '../../lib/protocol/signed/identity.js'
import type { ChangeFeed } from './change-feed.js'
import { callsIn, lastCallsIn } from './rows/calls.js'
import { carriedRuns } from './rows/compaction-carry-over.js'
import { dropForgottenBoxes } from './rows/forgotten-boxes.js'
import { ObsoleteLines } from './rows/obsolete-lines.js'
import { StoredState } from './rows/stored-state.js'
import { modeIn } from './rows/owner.js'
import { RowPacker } from './rows/packer.js'
import { RowReplay } from './rows/replay.js'
import type { Call, Row } from './rows/row.js'
import { logStart, type LogCursor, type LogPart, type Purpose, type RoomTables } from './sql/room-tables.js'

/** What the logs of a server share. A log below `compactBytesMin` is not compacted for its size. */
export type LogContext = { tables: RoomTables; feed: ChangeFeed; slicer: Slicer; compactBytesMin: number }

/** What a row costs in the table and its indexes, besides its body. */
const rowBytes = 150

/** An append or compaction fails after so many refusals. */
const triesMax = 10

/** No shorter gap in the polls counts as an absence, whatever the room's `graceMs`. */
const absenceMsMin = 10_000

export class RoomLog {
  cursor: LogCursor = logStart
  /** Whether the room exists for `exists` and `list`. */
  isPresent = false
  /** Whether the log may lack changes that the core counts as stored. */
  needsRefill = false
  /** Why this load must end without another append; null while it may go on. */
  ending: GossipError | null = null
  readonly packer: RowPacker
  private stored = new StoredState()
  /** What must be read before the next append. */
  private due: 'nothing' | 'rest' | 'all' = 'all'
  /** Memory has all rows from before this time. Null if it has all that the feed knows of. */
  #behindSince: number | null
  #hasRead = false
  /** The calls of `follow` and `block` that the log may lack. */
  readonly #dueCalls = new Map<Identity, Call>()
  /** The ids of this load's appends begin with it. */
  #idPrefix = newIdPrefix()
  #appends = 0
  /** The size of the log, and of the compaction in it. */
  #bytes = 0
  #compactionBytes = 0

  constructor(readonly name: string, private readonly replica: Replica, private readonly context: LogContext) {
    this.packer = new RowPacker(replica)
    this.#behindSince = replica.clock()
    // The log may still have the cells that memory has dropped. The next load would show them, and no peer would get them.
    replica.lifetimes.onLostUse = () => this.expect('all')
  }

  get isBehind(): boolean {
    return this.due !== 'nothing'
  }

  /** Whether memory and the log up to the cursor hold the same. Ask it after the last append. */
  get isMirror(): boolean {
    return this.due !== 'all' && !this.needsRefill && this.stored.unfollowed.size === 0
  }

  /** Whether the log has doubled since its compaction, and is larger than the room in memory. */
  get isOversized(): boolean {
    return this.#bytes > Math.max(2 * this.#compactionBytes, this.replica.quota.bytes, this.context.compactBytesMin)
  }

  /** The authors whose changes are in the log, but not in memory. */
  get unfollowed(): ReadonlySet<string> {
    return this.stored.unfollowed
  }

  /** Whether the log has changes of an author that this server has begun to follow. */
  get hasNewFollows(): boolean {
    for (const author of this.stored.unfollowed) if (!this.#isUnfollowed(author)) return true
    return false
  }

  /** Whether this server needs no read for a log that ends with this row. An append finds earlier rows by itself. */
  knows(appendId: string): boolean {
    return appendId === this.cursor.appendId || appendId.startsWith(this.#idPrefix)
  }

  /** Makes the next call read the new rows, or all. */
  expect(rows: 'rest' | 'all'): void {
    this.#behindSince ??= this.context.feed.polledAt
    if (this.due !== 'all') this.due = rows
  }

  /** Notes the authors that `block` has removed from memory. */
  noteUnfollowed(): void {
    const { stored, replica: { signing } } = this
    if (signing === null) return
    for (const { id } of stored.authors()) if (!signing.wants(id)) stored.unfollowed.add(id)
  }

  /** Makes the next append hold a call. */
  noteCall(...call: Call): void {
    this.#dueCalls.set(call[0], call)
  }

  /** Reads what is due. */
  async read(): Promise<void> {
    if (this.isBehind) await this.#read()
    // The new rows may have brought a dropped use back.
    if (this.due === 'all') await this.#read()
  }

  /** Resolves when the log has all that memory had at the call. Returns whether it has appended. */
  async append(): Promise<boolean> {
    // Timers may not notice that the machine was suspended.
    if (this.isLongAgo(this.context.feed.polledAt)) this.expect('rest')
    for (let tries = 0; tries < triesMax; tries += 1) {
      await this.read()
      const calls = [...this.#dueCalls.values()]
      const bodies = await this.#pack(this.packer.missing(this.stored, calls))
      this.needsRefill = false
      if (bodies.length === 0) return tries > 0
      const isInLog = await this.send(bodies, 'add')
      if (!isInLog || this.needsRefill || this.due === 'all') continue
      for (const call of calls) if (this.#dueCalls.get(call[0]) === call) this.#dueCalls.delete(call[0])
      return true
    }
    throw this.#contention()
  }

  /** Removes the values that have ended from the log, unless another server has done that. */
  async scrub(): Promise<void> {
    const { forgottenBoxes } = this.replica
    // A box that is forgotten meanwhile may be in the new rows.
    const removed = [...forgottenBoxes]
    await this.#scrub()
    for (const box of removed) forgottenBoxes.delete(box)
  }

  async #scrub(): Promise<void> {
    const { replica, context: { slicer } } = this
    let obsolete: ObsoleteLines | undefined
    for (let tries = 0; tries < triesMax; tries += 1) {
      const beganAt = replica.clock()
      const rows = await this.readForCompaction()
      if (this.#bytes === 0) return
      // Values that end later get a scrub of their own.
      obsolete ??= await slicer.run(ObsoleteLines.find(rows, replica))
      if (this.#compactionBytes > 0 && await slicer.run(obsolete.areGoneFrom(rows))) return
      const isCompacted = await this.#compact(rows, beganAt, 'scrub')
      if (isCompacted) return
    }
    throw this.#contention()
  }

  /** Compacts an oversized log. Returns false if it has given way to other servers. */
  async shrink(): Promise<boolean> {
    const beganAt = this.replica.clock()
    const rows = await this.readForCompaction()
    if (!this.isOversized) return true
    return this.#compact(rows, beganAt, 'shrink')
  }

  async create(): Promise<void> {
    await this.context.tables.create(this.name)
    this.isPresent = true
  }

  /** Memory may have dropped changes by a wrong clock, or by `block`. */
  private async readForCompaction(): Promise<Row[]> {
    this.expect('all')
    return (await this.#read()).parsed
  }

  /** Replaces the rows, whose read began at `beganAt`, by the live changes. Returns whether it has. */
  async #compact(rows: readonly Row[], beganAt: number, purpose: 'scrub' | 'shrink'): Promise<boolean> {
    const followed = [...this.stored.authors()]
    const bodies = await this.#packAll(rows)
    // A jump of the clock, or a `block`, may have removed changes from memory meanwhile.
    if (this.isLongAgo(beganAt) || followed.some(({ id }) => this.#isUnfollowed(id))) {
      this.expect('all')
      return false
    }
    return this.send(bodies, purpose)
  }

  #packAll(rows: readonly Row[]): Promise<string[]> {
    const { unfollowed } = this.stored
    const calls = lastCallsIn(rows)
    const isBlocked = (author: string): boolean => calls.get(identityIn(author)) === false
    const carried = carriedRuns(rows, unfollowed, isBlocked, this.replica.clock())
    this.stored = new StoredState()
    for (const { author } of carried) if (unfollowed.has(author)) this.stored.unfollowed.add(author)
    return this.#pack(this.packer.all(this.stored, carried, [...calls]))
  }

  #pack(work: Work<string[]>): Promise<string[]> {
    return this.context.slicer.run(work).catch((error: unknown) => {
      this.doubt()
      throw error
    })
  }

  /** Returns whether the rows are in the log. The stored state has them already, so it is void otherwise. */
  private async send(bodies: string[], purpose: Purpose): Promise<boolean> {
    try {
      const isInLog = await this.#appendRows(bodies, purpose)
      if (!isInLog) this.doubt()
      return isInLog
    } catch (error) {
      this.doubt()
      throw error
    }
  }

  async #appendRows(bodies: string[], purpose: Purpose): Promise<boolean> {
    const { name, cursor, replica, context: { tables } } = this
    this.#appends += 1
    const appendId = this.#idPrefix + this.#appends.toString(36)
    const number = await tables.append(name, cursor, appendId, bodies, purpose, replica.clock())
    if (number === null) return false
    if (number !== cursor.number + bodies.length) {
      // Other servers' rows came first. A read without the cursor compares the whole log with memory.
      const { rows, hasCursor } = await this.#read()
      return !hasCursor || rows.some((row) => row.appendId === appendId)
    }
    this.cursor = { ...cursor, number, appendId }
    this.isPresent = true
    if (purpose !== 'add') this.#resetSize()
    for (const body of bodies) this.#count(body, purpose !== 'add')
    return true
  }

  /** Gives up the stored state. A failed append may still be committed later, and must then cause a read. */
  private doubt(): void {
    this.#idPrefix = newIdPrefix()
    this.needsRefill = true
    this.expect('all')
  }

  async #read(): Promise<LogPart & { parsed: Row[] }> {
    const { name, cursor, replica, context: { tables, feed, slicer } } = this
    const isAll = this.due === 'all'
    const beganAt = replica.clock()
    this.#behindSince ??= feed.polledAt
    const currentAt = this.#behindSince
    this.due = 'nothing'
    const part = await tables.read(name, cursor, isAll, beganAt).catch((error: unknown) => {
      this.expect(isAll ? 'all' : 'rest')
      throw error
    })
    if (this.#hasRead && part.end.drops > cursor.drops) this.#end('ERR_CLOSED', 'another server has dropped it')
    if (isAll || !part.hasCursor) this.forgetLog()
    const parsed = await slicer.run(this.#take(part, isAll, currentAt)).catch((cause: unknown) => {
      if (this.ending !== null) throw this.ending
      this.#end('ERR_JOURNAL', `${messageOf(cause)}. Its log is unchanged: use the options that it was written with`)
    })
    this.cursor = part.end
    this.isPresent = part.isPresent
    this.#hasRead = true
    this.#behindSince = this.isBehind ? beganAt : null
    return { ...part, parsed }
  }

  private forgetLog(): void {
    this.stored = new StoredState()
    this.needsRefill = this.#hasRead
    this.#resetSize()
  }

  *#take({ rows: found, hasCursor }: LogPart, isAll: boolean, currentAt: number): Work<Row[]> {
    const rows: Row[] = []
    const seenCount = hasCursor ? found.filter(({ number }) => number <= this.cursor.number).length : 0
    for (const { number, body } of found) {
      const row = this.#parse(body)
      if (row.expiry !== undefined) this.packer.noteExpiries()
      this.#count(body, row.isCompaction === true)
      const isUnseen = this.#hasRead && (!hasCursor || number > this.cursor.number)
      if (isUnseen && this.hasMissedExpiries(row, currentAt)) {
        this.#end('ERR_CLOSED', 'this server was away so long that names may have expired unseen. Open it again')
      }
      rows.push(row)
      yield 5 + body.length / 100
    }
    for (const [identity, call] of lastCallsIn(rows))
      if (call === null) this.replica.signing?.journal.calls.noteReplaced(identity)
    if (this.#hasRead) this.#takeCalls(rows, isAll || !hasCursor)
    else this.#restoreCalls(rows)
    yield* new RowReplay(this.replica, this.stored).run(rows, seenCount)
    if (this.#hasRead && !hasCursor) yield* dropForgottenBoxes(rows, this.replica, this.stored)
    return rows
  }

  /** A compaction may be older than rows that this server has read before, so it counts only with the whole log. */
  #takeCalls(rows: readonly Row[], isWhole: boolean): void {
    const calls = callsIn(isWhole ? rows : rows.filter(({ isCompaction }) => isCompaction !== true))
    for (const [identity, , isTakeover] of this.#dueCalls.values())
      if (isTakeover !== true || calls.get(identity) === true) calls.delete(identity)
    this.replica.signing?.applyStoredCalls(calls)
  }

  /** Only a load ends a follow that another server's list has taken over. */
  #restoreCalls(rows: readonly Row[]): void {
    const { signing, limits, writer } = this.replica
    const calls = callsIn(rows, this.#dueCalls.values())
    signing?.journal.calls.restore(calls, limits.followsMax)
    signing?.journal.calls.store(writer)
    for (const [identity, isFollowed] of this.#dueCalls.values())
      if (isFollowed === null && calls.get(identity) === true) this.noteCall(identity, null, true)
  }

  #parse(body: string): Row {
    const { packer } = this
    const row = parseJson(body) as Row
    if (row.owner !== packer.owner && modeIn(row.owner) !== modeIn(packer.owner)) {
      throw new Error(`its keys, signed net, group or generation differ: "${row.owner}" wrote it, and this is "${packer.owner}"`)
    }
    return row
  }

  /**
   * Whether a name may have been extended, or have got an expiry and ended, without this server.
   * Memory would then lack live changes, or bring ended ones back.
   */
  private hasMissedExpiries({ expiry, at, isCompaction }: Row, currentAt: number): boolean {
    return expiry !== undefined && this.isLongAgo(currentAt) && (isCompaction === true || this.isLongAgo(at))
  }

  /** The core allows a change `graceMs + skewMsMax` on its way. Half of that is left for the clocks. */
  private isLongAgo(at: number): boolean {
    const { clock, limits: { graceMs, skewMsMax } } = this.replica
    return Math.abs(clock() - at) > Math.max(absenceMsMin, (graceMs + skewMsMax) / 2)
  }

  #isUnfollowed(author: string): boolean {
    return this.replica.signing?.wants(author) === false
  }

  #resetSize(): void {
    this.#bytes = 0
    this.#compactionBytes = 0
  }

  #count({ length }: string, isCompaction: boolean): void {
    this.#bytes += length + rowBytes
    if (isCompaction) this.#compactionBytes += length + rowBytes
  }

  /** Ends this load for good, and throws why. */
  #end(code: 'ERR_CLOSED' | 'ERR_JOURNAL', reason: string): never {
    this.ending = new GossipError(code, `room ${shown(this.name)} cannot stay in memory: ${reason}.`)
    throw this.ending
  }

  #contention(): GossipError {
    return new GossipError('ERR_DISK', `other servers keep compacting room ${shown(this.name)}; its changes stay in memory.`)
  }
}

/** It never uses the option `random`, because servers with equal seeds must differ here. */
function newIdPrefix(): string {
  return hexOf(16, undefined)
}
