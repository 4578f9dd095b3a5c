/**
 * Presents a room's log to its core as a journal, and runs the work on that log in order.
 *
 * The journal looks empty, and is filled through `Replica.learn`. A batch counts as written once its
 * rows are committed. So the core's own barrier holds back each frame and acknowledgement until then.
 */
import { GossipError, isGossipError, messageOf, shown } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { AsyncQueue } from '../common/async-queue.js'
import type { Core } from '../../lib/host/core/core.js'
import type { Done, Entry, Journal, Source } from '../../lib/protocol/persistence/journal.js'
import type { Identity } from '../../lib/protocol/signed/identity.js'
import { RoomLog, type LogContext } from './room-log.js'
import { continueAuthor, spareAuthorOf } from './author-reuse.js'

/** The pause after a compaction for size that has failed, or given way. Each further failure doubles it. */
const shrinkPauseMs = 10_000
const shrinkPauseMsMax = 600_000

export class RoomLogJournal implements Journal {
  readonly durable = 'sync'
  readonly doubt = 'other servers write to this room too'
  readonly damaged = false
  readonly isLogOfServers = true
  source: Source | null = null
  onFault: ((error: Error) => void) | null = null
  /** Null before `fill`, and if that has failed. */
  #room: { core: Core; log: RoomLog } | null = null
  readonly #jobs = new AsyncQueue()
  /** The read that is queued, and has not begun. */
  #nextRead: Promise<void> | null = null
  #isClosed = false
  #mustExist = false
  /** Whether the room had no users at the last news, which it has not read yet. */
  #isDormant = false
  #shrinkAt = -Infinity
  #shrinkFailures = 0
  #drops = 0
  /** The calls of `follow` and `block` from before `fill`. */
  readonly #earlyCalls: [identity: Identity, isFollowed: boolean | null][] = []

  constructor(readonly name: string, private readonly context: LogContext) {}

  get isStored(): boolean {
    return this.#room?.log.isPresent === true
  }

  load(): void {}

  write(_: readonly Entry[], done: Done): void {
    this.rewrite(done)
  }

  rewrite(done: Done): void {
    this.#queue((log, core) => this.#store(log, core)).then(() => {
      done(null)
      this.#room?.core.replica.events?.trimSoon()
    }, done)
  }

  noteTurn(kind: string, text: string): void {
    this.#room?.log.packer.noteTurn(kind, text)
  }

  noteCall(identity: Identity, isFollowed: boolean | null): void {
    if (this.#room === null) this.#earlyCalls.push([identity, isFollowed])
    else this.#room.log.noteCall(identity, isFollowed)
  }

  unfollowedAuthors(): Iterable<string> {
    return this.#room?.log.unfollowed ?? []
  }

  scrub(done: Done): void {
    this.#queue((log) => log.scrub()).finally(() => this.#refill()).then(() => done(null), done)
  }

  close(done: Done): void {
    // The core no longer writes, so this stores what the last read may have found missing.
    const stored = this.#queue(async (log) => {
      if (log.needsRefill) await log.append()
    })
    this.#isClosed = true
    void stored.catch(ignore).then(() => done(null))
  }

  /** Reads the log into the core, which must be new. */
  fill(core: Core): Promise<void> {
    this.#room = { core, log: new RoomLog(this.name, core.replica, this.context) }
    for (const call of this.#earlyCalls.splice(0)) this.noteCall(...call)
    return this.#queue(async (log) => {
      await log.read()
      await continueAuthor(core.replica, log, this.context.tables)
    }).catch((error: unknown) => {
      this.#room = null
      throw error
    })
  }

  /** Resolves when memory has all rows that were committed before this call, or the room has had to close. */
  refresh(): Promise<void> {
    this.#room?.log.expect('rest')
    return this.#read()
  }

  /**
   * Takes a poll's news that the log ends with this row. Resolves when memory has it, and never rejects.
   *
   * A room without users reads only at its next use. It would otherwise never be idle.
   */
  notice(appendId: string, hasUsers: boolean): Promise<void> {
    const log = this.#room?.log
    if (log === undefined || log.knows(appendId)) return this.#idle()
    log.expect('rest')
    this.#isDormant = !hasUsers
    return hasUsers ? this.#read().catch(ignore) : this.#idle()
  }

  /** Compares memory with a log that may have lost rows. A wrong clock may also have dropped names here. */
  compareWithLog(): void {
    const room = this.#room
    room?.log.expect(room.log.packer.hasExpiries ? 'all' : 'rest')
    void this.#flush().catch(ignore)
  }

  /** Reads the changes of the authors that this server has begun to follow. */
  readNewFollows(): void {
    const log = this.#room?.log
    if (log?.hasNewFollows !== true || log.isBehind) return
    log.expect('all')
    void this.#read().catch(ignore)
  }

  /** Makes the room exist, also after a restore. Call it for each new holder. */
  async keep(): Promise<void> {
    this.#isDormant = false
    this.#mustExist = true
    if (this.#room?.log.isPresent === false) await this.#flush()
    else if (this.#room?.log.isBehind === true) void this.#read().catch(ignore)
  }

  /** Leaves the digest and the author to the next load. Call it once, after the core has closed without an error. */
  async handOn(digest: string): Promise<void> {
    if (this.#room === null) return
    const { core, log } = this.#room
    if (!log.isPresent || log.ending !== null || this.context.feed.staleness !== null) return
    const author = spareAuthorOf(core.replica, log)
    // Both only save work, so a failure loses nothing.
    await this.context.tables.closeRoom(this.name, log.cursor, log.isMirror ? digest : null, author).catch(ignore)
  }

  /** Callers share a read that has not begun. A failure makes the room unwritable, so no user is told `synced`. */
  #read(): Promise<void> {
    if (this.#nextRead !== null) return this.#nextRead
    void this.#jobs.run(async () => {
      this.#nextRead = null
    })
    this.#nextRead = this.#queue((log) => log.read()).then(() => this.#refill(), (error: Error) => {
      if (this.#room?.log.ending?.code === 'ERR_CLOSED') return
      this.onFault?.(error)
      throw error
    })
    return this.#nextRead
  }

  #refill(): void {
    if (this.#room?.log.needsRefill === true) this.#room.core.replica.writer?.keepOwner()
  }

  /** Makes the core write a batch now. The core reports a failure, and tries again. */
  async #flush(): Promise<void> {
    if (this.#room === null || this.#isClosed) return
    this.#room.core.replica.writer?.keepOwner()
    await this.#room.core.journalCloser.kept()
  }

  async #store(log: RoomLog, core: Core): Promise<void> {
    if (core.replica.log.drops !== this.#drops) log.noteUnfollowed()
    this.#drops = core.replica.log.drops
    const hasAppended = await log.append()
    if (this.#mustExist && !log.isPresent) await log.create()
    // A success would make the room writable again.
    this.#checkPolls()
    if (hasAppended && log.isOversized && core.time.now() >= this.#shrinkAt) void this.#shrink(core)
  }

  /** Compacts after the write has been confirmed. So a failure fails no write. */
  async #shrink(core: Core): Promise<void> {
    try {
      await this.#queue(async (log) => {
        this.#shrinkAt = core.time.now() + Math.min(shrinkPauseMs * 2 ** this.#shrinkFailures, shrinkPauseMsMax)
        const isDone = await log.shrink()
        if (isDone) this.#shrinkAt = -Infinity
      })
      this.#shrinkFailures = 0
    } catch (cause) {
      this.#shrinkFailures += 1
      const problem = `the log of room ${shown(this.name)} was not compacted, and grows; writes go on. ${messageOf(cause)}`
      core.emitError(new GossipError('ERR_DISK', problem, { cause }))
    }
    this.#refill()
  }

  #queue(job: (log: RoomLog, core: Core) => Promise<void>): Promise<void> {
    if (this.#isClosed) return this.#idle()
    return this.#jobs.run(() => this.#run(job))
  }

  /** Resolves when the jobs so far have ended, and never rejects. */
  #idle(): Promise<void> {
    return this.#jobs.run(async () => {})
  }

  async #run(job: (log: RoomLog, core: Core) => Promise<void>): Promise<void> {
    if (this.#room === null) return
    const { core, log } = this.#room
    try {
      if (log.ending !== null) throw log.ending
      this.#checkPolls()
      await job(log, core)
      this.#isDormant &&= log.isBehind
    } catch (cause) {
      if (log.ending === null) throw diskErrorOf(cause)
      // A copy that no user has seen since makes way for a new load without a word.
      if (!this.#isDormant || log.ending.code !== 'ERR_CLOSED') this.onFault?.(log.ending)
      core.close().catch(ignore)
      throw log.ending
    }
  }

  #checkPolls(): void {
    const { staleness } = this.context.feed
    if (staleness !== null) throw staleness
  }
}

/** A journal fails with `ERR_DISK`, also for a password or a right that was withdrawn. */
function diskErrorOf(cause: unknown): Error {
  return isGossipError(cause) && cause.code === 'ERR_DISK' ? cause : new GossipError('ERR_DISK', messageOf(cause), { cause })
}
