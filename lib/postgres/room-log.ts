/**
 * Reads, appends to and compacts the log of one loaded room. The caller runs one call at a time.
 *
 * The *anchor* is the last row that this server has read, and each append needs it. If it is gone,
 * or an append has failed, the server reads the whole log, and appends what that lacks. This one
 * rule covers other servers' compactions, restored backups, and commits whose answer was lost.
 */
import { GossipError, shown } from '../base/errors.js'
import type { Slicer, Work } from '../base/slices.js'
import { hexOf } from '../host/core/random-ids.js'
import type { Replica } from '../protocol/replica/replica.js'
import type { Feed } from './feed.js'
import { carriedRuns } from './rows/carried.js'
import { DeadLines } from './rows/dead-lines.js'
import { Ledger } from './rows/ledger.js'
import { modeIn } from './rows/owner.js'
import { Packer } from './rows/packer.js'
import { Replay } from './rows/replay.js'
import type { Row } from './rows/row.js'
import { logStart, type Anchor, type LogPart, type Purpose, type Tables } from './sql/tables.js'

/** What the logs of a server share. A log below `compactBytesMin` is not compacted for its size. */
export type LogContext = { tables: Tables; feed: Feed; slicer: Slicer; compactBytesMin: number }

/** What a row costs in the table and its indexes, besides its body. */
const rowBytes = 150

/** An append or compaction fails after so many refusals. */
const triesMax = 10

/** No shorter gap in the polls counts as an absence, whatever the room's `graceMs`. */
const absenceMsMin = 10_000

export class RoomLog {
  anchor: Anchor = logStart
  /** Whether the room exists for `exists` and `list`. */
  isPresent = false
  /** Whether the log may lack changes that the core counts as stored. */
  needsRefill = false
  /** Why this load must end without another append; null while it may go on. */
  ending: GossipError | null = null
  readonly packer: Packer
  private ledger = new Ledger()
  /** What must be read before the next append. */
  private due: 'nothing' | 'rest' | 'all' = 'all'
  /** Memory has all rows from before this time. Null if it has all that the feed knows of. */
  #behindSince: number | null
  #hasRead = false
  /** The tokens of this load's appends begin with it. */
  #tokenPrefix = newTokenPrefix()
  #appends = 0
  /** The size of the log, and of the compaction in it. */
  #bytes = 0
  #compactionBytes = 0

  constructor(readonly name: string, private readonly replica: Replica, private readonly context: LogContext) {
    this.packer = new Packer(replica)
    this.#behindSince = replica.clock()
  }

  get isBehind(): boolean {
    return this.due !== 'nothing'
  }

  /** Whether memory and the log up to the anchor hold the same. Ask it after the last append. */
  get isMirror(): boolean {
    return this.due !== 'all' && !this.needsRefill && this.ledger.unfollowed.size === 0
  }

  /** Whether the log has doubled since its compaction, and is larger than the room in memory. */
  get isOversized(): boolean {
    return this.#bytes > Math.max(2 * this.#compactionBytes, this.replica.quota.bytes, this.context.compactBytesMin)
  }

  /** Whether the log has changes of an author that this server has begun to follow. */
  get hasNewFollows(): boolean {
    for (const author of this.ledger.unfollowed) if (!this.#isUnfollowed(author)) return true
    return false
  }

  /** Whether this server needs no read for a log that ends with this row. An append finds earlier rows by itself. */
  knows(token: string): boolean {
    return token === this.anchor.token || token.startsWith(this.#tokenPrefix)
  }

  /** Makes the next call read the new rows, or all. */
  expect(rows: 'rest' | 'all'): void {
    this.#behindSince ??= this.context.feed.polledAt
    if (this.due !== 'all') this.due = rows
  }

  /** Notes the authors that `block` has removed from memory. */
  reviewFollows(): void {
    const { ledger, replica: { signing } } = this
    if (signing === null) return
    for (const { id } of ledger.authors()) if (!signing.wants(id)) ledger.unfollowed.add(id)
  }

  /** Reads what is due. */
  async read(): Promise<void> {
    if (this.isBehind) await this.#read()
  }

  /** Resolves when the log has all that memory had at the call. Returns whether it has appended. */
  async append(): Promise<boolean> {
    // Timers may not notice that the machine was suspended.
    if (this.isLongAgo(this.context.feed.polledAt)) this.expect('rest')
    for (let tries = 0; tries < triesMax; tries += 1) {
      await this.read()
      const bodies = await this.#pack(this.packer.missing(this.ledger))
      this.needsRefill = false
      if (bodies.length === 0) return tries > 0
      if (await this.send(bodies, 'add') && !this.needsRefill) return true
    }
    throw this.#contention()
  }

  /** Removes the values that have ended from the log, unless another server has done that. */
  async scrub(): Promise<void> {
    const { replica, context: { slicer } } = this
    let dead: DeadLines | undefined
    for (let tries = 0; tries < triesMax; tries += 1) {
      const beganAt = replica.clock()
      const rows = await this.readForCompaction()
      if (this.#bytes === 0) return
      // Values that end later get a scrub of their own.
      dead ??= await slicer.run(DeadLines.find(rows, replica))
      if (this.#compactionBytes > 0 && await slicer.run(dead.areGoneFrom(rows))) return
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
    const followed = [...this.ledger.authors()]
    const bodies = await this.#packAll(rows)
    // A jump of the clock, or a `block`, may have removed changes from memory meanwhile.
    if (this.isLongAgo(beganAt) || followed.some(({ id }) => this.#isUnfollowed(id))) {
      this.expect('all')
      return false
    }
    return this.send(bodies, purpose)
  }

  #packAll(rows: readonly Row[]): Promise<string[]> {
    const { unfollowed } = this.ledger
    const carried = carriedRuns(rows, unfollowed, this.replica.clock())
    this.ledger = new Ledger()
    for (const { author } of carried) if (unfollowed.has(author)) this.ledger.unfollowed.add(author)
    return this.#pack(this.packer.all(this.ledger, carried))
  }

  #pack(work: Work<string[]>): Promise<string[]> {
    return this.context.slicer.run(work).catch((error: unknown) => {
      this.doubt()
      throw error
    })
  }

  /** Returns whether the rows are in the log. The ledger has them already, so it is void otherwise. */
  private async send(bodies: string[], purpose: Purpose): Promise<boolean> {
    const { name, anchor, replica, context: { tables } } = this
    const token = this.#tokenPrefix + (this.#appends += 1).toString(36)
    try {
      const number = await tables.append(name, anchor, token, bodies, purpose, replica.clock())
      if (number === null) return this.doubt()
      if (number !== anchor.number + bodies.length) {
        const { rows, isAnchored } = await this.#read()
        return !isAnchored || rows.some((row) => row.token === token) || this.doubt()
      }
      this.anchor = { ...anchor, number, token }
      this.isPresent = true
      if (purpose !== 'add') this.#bytes = this.#compactionBytes = 0
      for (const body of bodies) this.#count(body, purpose !== 'add')
      return true
    } catch (error) {
      this.doubt()
      throw error
    }
  }

  /** Gives up the ledger. A failed append may still be committed later, and must then cause a read. */
  private doubt(): false {
    this.#tokenPrefix = newTokenPrefix()
    this.needsRefill = true
    this.expect('all')
    return false
  }

  async #read(): Promise<LogPart & { parsed: Row[] }> {
    const { name, anchor, replica, context: { tables, feed, slicer } } = this
    const [isAll, beganAt] = [this.due === 'all', replica.clock()]
    const currentAt = this.#behindSince ??= feed.polledAt
    this.due = 'nothing'
    const part = await tables.read(name, anchor, isAll, beganAt).catch((error: unknown) => {
      this.expect(isAll ? 'all' : 'rest')
      throw error
    })
    if (this.#hasRead && part.end.drops > anchor.drops) throw this.#end('ERR_CLOSED', 'another server has dropped it')
    if (isAll || !part.isAnchored) this.forgetLog()
    const parsed = await slicer.run(this.#take(part, currentAt)).catch((cause: Error) => {
      throw this.ending ??
        this.#end('ERR_JOURNAL', `${cause.message}. Its log is unchanged: use the options that it was written with`)
    })
    this.anchor = part.end
    this.isPresent = part.isPresent
    this.#hasRead = true
    this.#behindSince = this.isBehind ? beganAt : null
    return { ...part, parsed }
  }

  private forgetLog(): void {
    this.ledger = new Ledger()
    this.needsRefill = this.#hasRead
    this.#bytes = this.#compactionBytes = 0
  }

  *#take({ rows: found, isAnchored }: LogPart, currentAt: number): Work<Row[]> {
    const rows: Row[] = []
    for (const { number, body } of found) {
      const row = this.#parse(body)
      const isUnseen = this.#hasRead && (!isAnchored || number > this.anchor.number)
      if (isUnseen && this.hasMissedExpiries(row, currentAt)) {
        throw this.#end('ERR_CLOSED', 'this server was away so long that names may have expired unseen. Open it again')
      }
      rows.push(row)
      yield 5 + body.length / 100
    }
    yield* new Replay(this.replica, this.ledger).run(rows)
    return rows
  }

  #parse(body: string): Row {
    const { packer } = this
    const row = JSON.parse(body) as Row
    if (row.owner !== packer.owner && modeIn(row.owner) !== modeIn(packer.owner)) {
      throw new Error(`its keys, signed net, group or generation differ: "${row.owner}" wrote it, and this is "${packer.owner}"`)
    }
    if (row.expiry !== undefined) packer.noteExpiries()
    this.#count(body, row.isCompaction === true)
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

  #count({ length }: string, isCompaction: boolean): void {
    this.#bytes += length + rowBytes
    if (isCompaction) this.#compactionBytes += length + rowBytes
  }

  #end(code: 'ERR_CLOSED' | 'ERR_JOURNAL', reason: string): GossipError {
    return this.ending = new GossipError(code, `room ${shown(this.name)} cannot stay in memory: ${reason}.`)
  }

  #contention(): GossipError {
    return new GossipError('ERR_DISK', `other servers keep compacting room ${shown(this.name)}; its changes stay in memory.`)
  }
}

/** It never uses the option `random`, because servers with equal seeds must differ here. */
function newTokenPrefix(): string {
  return hexOf(16, undefined)
}
