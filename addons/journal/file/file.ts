/**
 * A journal in an append-only file, which is compacted when most of its records are superseded.
 *
 * The design is that of Bitcask (Sheehy, Smith 2010), but the host's memory serves as the index.
 * Compaction copies the live entries from there to a new file, a chunk at a time. Meanwhile batches
 * go to both files. The new file replaces the old one only when it is complete and on the disk.
 */
import { asyncDispose } from '../../../lib/base/dispose.js'
import { GossipError, reportable } from '../../../lib/base/errors.js'
import { inspect } from '../../../lib/base/inspectable.js'
import type {
  Damage,
  Done,
  Durable,
  Each,
  Entry,
  Journal,
  JournalImage,
  Logging,
  Source
} from '../../../lib/protocol/persistence/journal.js'
import { atOnce, type Work } from '../../../lib/base/slices.js'
import { promiseOf } from '../../../lib/host/core/journal-closer.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { Appender } from './appender.js'
import { FileReplaced, journalName, type Disk, type DiskReader } from './disk.js'
import { retryBusy } from './busy-retry.js'
import { storeKey, type ImageDraft } from './image-keeper-interface.js'
import { bytesMax, whileLocked, type FileJournalOptions } from './options.js'
import { checkFormat, judge, scanInSteps, version, watched, type Broken, type FileState, type Found } from './read-records.js'
import { Records } from './records.js'
import { ReplacementFile, replacementName } from './replacement-file.js'
import { RewriteBackoff } from './rewrite-backoff.js'
import { checkUnused, SerialQueue } from '../serial-queue.js'

const damagedName = 'journal.damaged'

/** After a failed compaction, the file must grow by this factor before the next try. */
const growth = 1.25

export class FileJournal implements Journal {
  readonly durable: Durable
  source: Source | null = null
  onFault: ((error: Error) => void) | null = null
  /** The existing file, until the first write; null if there was none. */
  private unread: DiskReader | null
  /** The state of the existing file; null until the file was read. */
  private state: FileState | null = null
  private file: Appender | null = null
  /** The new file that replaces `file` when it has all live entries. */
  private next: ReplacementFile | null = null
  /** The background work that fills a new file, even if that file was abandoned. */
  private filling: Promise<void> | null = null
  private broken: Broken = null
  /** Whether the file has the start record of this process. */
  private isStarted = false
  private readonly queue = new SerialQueue('the journal')
  private cancelSync: (() => void) | null = null
  /** Called when all files are closed. */
  onClose: (() => void) | null = null
  /** Called with the reason when compaction fails. The file grows until compaction succeeds. */
  onCompactionError: ((error: Error) => void) | null = null
  private readonly backoff: RewriteBackoff
  /** After a failed compaction: the size at which the next one may start. */
  private bytesMin = 0

  /** @throws GossipError `ERR_JOURNAL` for a newer format. System errors pass through. */
  constructor(private readonly disk: Disk, private readonly options: FileJournalOptions) {
    this.durable = options.durable
    this.backoff = new RewriteBackoff(disk)
    disk.remove(replacementName)
    this.unread = disk.reader(journalName)
    if (this.unread === null) return
    checkFormat(this.unread)
    try {
      this.file = new Appender(disk.open(journalName, false))
    } catch (error) {
      this.unread.close()
      throw error
    }
  }

  /** @internal */
  [inspect](): unknown {
    return { folder: this.disk.path, durable: this.durable, isClosed: this.queue.isClosed }
  }

  get doubt(): string | null {
    return this.readState().doubt
  }

  get damaged(): boolean {
    return this.readState().damage !== null
  }

  get damage(): Damage | null {
    const { damage } = this.readState()
    return damage && { ...damage, path: this.disk.pathOf?.(journalName) ?? journalName }
  }

  get image(): JournalImage | undefined {
    return this.options.images
  }

  beforeLoad(replica: Replica, logging: Logging): void {
    checkUnused(this)
    this.options.images?.attach(replica, logging)
  }

  load(each: Each): void {
    atOnce(this.loadInSteps(each))
  }

  *loadInSteps(each: Each): Work {
    checkUnused(this)
    if (this.unread !== null) yield* this.read(each)
  }

  private readState(): FileState {
    return this.state ?? atOnce(this.read(null))
  }

  /**
   * Reads the existing file and returns its state, which decides how the file is written.
   *
   * The file is read only once if `load` comes before `doubt` and `damaged`.
   */
  private *read(each: Each | null): Work<FileState> {
    const { unread, options: { lock, images } } = this
    if (unread === null) return this.state ?? this.judge(null)
    // Reading a large file can outlast the lock, and perhaps no timer runs meanwhile.
    const renewLock = (): void => lock?.renewDue()
    const bytes = watched(unread, renewLock)
    const tail = each && images?.load(bytes, each, renewLock)
    const found = yield* scanInSteps(bytes, tail?.each ?? each, tail?.position)
    const state = this.state ?? this.judge(found)
    if (each !== null && this.file !== null) images?.follow(this.file, bytes)
    return state
  }

  /** Decides how the file is written. `found` is null if there is no file. */
  private judge(found: Found | null): FileState {
    const { file, options: { lock, boot, syncedLength, isRenewed = false } } = this
    const syncedBytes = found === null ? 0 : syncedLength?.read(found.head?.file)
    const state = this.state = judge(found, file?.identity ?? '', lock?.seized === true && !isRenewed, boot, syncedBytes)
    if (found !== null && state.isWritable) file?.begin(found)
    else {
      file?.close()
      this.file = null
    }
    this.broken = state.broken
    return state
  }

  write(entries: readonly Entry[], done: Done): void {
    const records = new Records().entries(entries)
    // A replacement that starts later gets these entries from the source.
    const { next } = this
    const draft = next === null ? this.options.images?.draft() : undefined
    this.enqueue(async () => {
      if (!await this.repair(records) && records.size > 0) await this.append(records, next, draft)
    }, (error) => {
      this.options.images?.afterWrite(error)
      done(error)
    })
  }

  rewrite(done: Done): void {
    this.enqueue(() => this.rewriteFile(this.source), done)
  }

  /** Compacts the file. A compaction that is under way may have copied old entries, so it ends. */
  scrub(done: Done): void {
    const end: Done = (cause) => {
      const message = `the journal could not be compacted: ${cause?.message}; its file still holds the removed entries.`
      done(cause && new GossipError('ERR_DISK', message, { cause }))
    }
    this.enqueue(async () => {
      if (this.source !== null && this.broken !== null) await this.repair(new Records())
      if (this.source === null || this.file === null) return end(null)
      if (this.next !== null) await this.stopCompaction()
      this.compact(this.source, end)
    }, (error) => {
      if (error !== null) end(error)
    })
  }

  close(done: Done = () => {}): void {
    if (this.queue.isClosed) return queueMicrotask(() => done(null))
    this.queue.add(async () => {
      this.queue.isClosed = true
      this.cancelSync?.()
      await this.options.images?.close()
      await this.stopCompaction()
      this.unread?.close()
      const { file } = this
      try {
        if (file !== null && (this.broken === null || this.broken === 'file'))
          await whileLocked(this.options, () => this.end(file))
      } finally {
        this.file?.close()
        this.onClose?.()
      }
    }, done)
  }

  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void> {
    return promiseOf((done) => this.close(done))
  }

  /** Queues an operation that writes. */
  private enqueue(run: () => Promise<void>, done: Done): void {
    const endHurry = this.disk.hurry?.()
    this.queue.add(() => {
      this.readState()
      // Until now a store could refuse the entries, and another one load them.
      this.unread?.close()
      this.unread = null
      return whileLocked(this.options, run)
    }, (error) => {
      endHurry?.()
      done(error)
    })
  }

  /**
   * Repairs or creates the file before a write. Returns true if that also wrote `records`. They
   * then precede the source's entries, which are newer.
   */
  private async repair(records: Records): Promise<boolean> {
    const { source } = this
    if (this.broken === 'file' || (this.broken === 'head' && source !== null)) {
      await this.rewriteFile(source, records)
      return source !== null
    }
    // A new journal starts empty: all entries come with the batches.
    if (this.file === null) await this.rewriteFile(null)
    else if (this.broken !== null) this.file.truncate()
    this.broken = null
    return false
  }

  /**
   * Writes the record of a clean end. If the file is missing or broken, the live entries go to a
   * new file.
   */
  private async end(file: Appender): Promise<void> {
    if (this.broken === null) {
      try {
        return await (this.isStarted ? this.putEnd(file) : this.sync(file))
      } catch (error) {
        if (this.broken !== 'file') throw error
        // No file may be created in a folder that another process owns.
        if (this.source === null || (this.options.lock?.lost ?? null) !== null) throw error
      }
    }
    if (this.source === null) return
    await this.rewriteFile(this.source)
    await this.putEnd(this.file as Appender)
  }

  /** The record says that all before it is on the disk, so it must not get there first. */
  private async putEnd(file: Appender): Promise<void> {
    if (file.unsynced > 0) await this.sync(file)
    await this.put(file, new Records().add('e', ''))
    await this.sync(file)
  }

  /**
   * @param next the replacement that was being filled when `write` was called
   * @param draft the image of the state after these records, if one is due
   */
  private async append(records: Records, next: ReplacementFile | null, draft: ImageDraft | undefined): Promise<void> {
    const file = this.file as Appender
    this.options.images?.makeSpace(records.size)
    // The start record ends the doubt. So it follows the first batch, which may begin a new life.
    if (!this.isStarted) this.start(records)
    const copy = next === null || next !== this.next ? null : new Records().addAll(records)
    await this.put(file, records)
    this.isStarted = true
    if (draft?.isCurrent === true && !await storeKey(file, this.start(new Records(), draft.key), draft)) this.broken = 'end'
    if (this.durable === 'sync') await this.sync(file)
    else this.syncSoon()
    if (copy !== null) await next?.add(copy)
    if (
      this.source !== null && this.next === null &&
      file.bytes > Math.max(this.bytesMin, bytesMax(this.options, this.source, file))
    ) this.compact(this.source)
  }

  private async put(file: Appender, records: Records): Promise<void> {
    try {
      await file.append(records)
    } catch (error) {
      this.broken = error instanceof FileReplaced ? 'file' : 'end'
      throw error
    }
  }

  /**
   * Syncs the file. After a failure only a new file can be trusted: the data may be lost even if a
   * second sync succeeds.
   */
  private async sync(file: Appender): Promise<void> {
    try {
      await file.sync()
    } catch (error) {
      this.broken = 'file'
      // If the whole folder was removed, report the lost lock, not a disk error.
      await this.options.lock?.check()
      throw error
    }
    if (this.isStarted) this.options.syncedLength?.note(file.headIdentity, file.bytes, this.queue.isClosed)
  }

  /** Later writes queue behind that sync. So a slow disk delays writes, and unsynced ones do not pile up. */
  private syncSoon(): void {
    this.cancelSync ??= this.options.after(this.options.limits.syncMs, () => {
      this.cancelSync = null
      this.queueSync(() => {})
    }, true)
  }

  syncNow(done: Done): void {
    const endHurry = this.disk.hurry?.()
    this.queueSync((error) => {
      endHurry?.()
      const hasFailed = this.file !== null && this.broken === 'file'
      done(error ?? (hasFailed ? new GossipError('ERR_DISK', 'the journal could not be synced; the write is retried.') : null))
    })
  }

  /** The batches before a failed write are synced too. */
  private queueSync(done: Done): void {
    this.queue.add(async () => {
      if (this.file !== null && this.broken !== 'file' && this.file.unsynced > 0) await this.sync(this.file)
    }, (error) => {
      this.reportFault(error)
      done(error)
    })
  }

  /**
   * Writes the live entries to a new file while batches continue. If that fails, the old file
   * stays, and the next try comes when it has grown.
   */
  private compact(source: Source, done: Done = () => {}): void {
    this.bytesMin = growth * (this.file as Appender).bytes
    let next: ReplacementFile
    try {
      next = this.begin()
    } catch (error) {
      this.onCompactionError?.(error as Error)
      return done(error as Error)
    }
    let failure = new Error('the new file was not adopted')
    const adopt = (): void => this.queue.add(() => this.replace(next, (error) => (failure = error)), (error) => {
      this.reportFault(error)
      done(this.file === next.file ? error : failure)
    })
    this.filling = next.fill(this.head(next), source, true).then(adopt, (cause: unknown) => {
      // An abandoned replacement reports no error: a newer file has replaced it.
      if (this.next === next) this.onCompactionError?.(reportable(cause))
      this.abandon(next)
      done(reportable(cause))
    })
  }

  /** Resolves when the new file is closed. Until then, Windows creates no other file of its name. */
  private stopCompaction(): Promise<void> | null {
    this.abandon(this.next)
    return this.filling
  }

  /** Adopts a compacted file. `onKept` gets the reason if the old file stays in use. */
  private async replace(next: ReplacementFile, onKept: (error: Error) => void): Promise<void> {
    if (this.next !== next) return
    try {
      await this.adopt(next)
    } catch (error) {
      this.abandon(next)
      if (this.broken !== null) throw error
      this.onCompactionError?.(error as Error)
      onKept(error as Error)
    }
  }

  private reportFault(error: Error | null): void {
    if (error !== null && !this.queue.isClosed) this.onFault?.(error)
  }

  /** Writes the live entries to a new file. All other writes wait. */
  private async rewriteFile(source: Source | null, records = new Records()): Promise<void> {
    if (source === null && this.broken === 'file' && !this.damaged) {
      throw new Error('its file cannot be trusted, and no store can supply its entries')
    }
    this.backoff.check()
    if (this.next !== null) await this.stopCompaction()
    const next = this.begin()
    try {
      await next.fill(this.head(next).addAll(records), source)
      await this.adopt(next)
      this.backoff.note(null, next.file.bytes)
    } catch (error) {
      this.backoff.note(error as Error, next.file.bytes)
      this.abandon(next)
      throw error
    }
  }

  private begin(): ReplacementFile {
    this.options.images?.discard('the journal is being rewritten')
    return (this.next = new ReplacementFile(this.disk, this.options.images?.isActive === true))
  }

  /** The first records of a new file. */
  private head({ file }: ReplacementFile): Records {
    return this.start(new Records().add('h', JSON.stringify({ version, file: file.identity })))
  }

  private start(records: Records, imageKey?: string): Records {
    return records.add('s', JSON.stringify({ boot: this.options.boot, durable: this.durable, imageKey }))
  }

  /** Replaces the old file with a new one. */
  private async adopt({ file }: ReplacementFile): Promise<void> {
    if (file.unsynced > 0) await file.sync()
    await retryBusy(async () => {
      await this.options.lock?.check()
      if (this.damaged && this.file === null) this.disk.link(journalName, damagedName)
      this.disk.rename(replacementName, journalName)
    }, this.options.after)
    const old = this.file
    old?.close()
    this.file = file
    this.options.images?.adopt(file)
    this.next = null
    this.isStarted = true
    this.bytesMin = 0
    this.broken = 'file'
    await this.disk.sync()
    this.broken = null
    // The old file's note must go, because the next file may get the same identity.
    if (old !== null) this.options.syncedLength?.note(file.headIdentity, file.bytes, false)
  }

  private abandon(next: ReplacementFile | null): void {
    if (next === null || next.file === this.file) return
    if (this.next === next) this.next = null
    next.abandon()
  }
}
