/**
 * Appends records to one journal file.
 */
import { crcAfter } from './crc.js'
import { FileReplaced, type DiskFile } from './disk.js'
import type { Found } from './read-records.js'
import type { Records } from './records.js'

export class Appender {
  /** Bytes written since the last sync. */
  unsynced = 0
  /** Count and bytes of the written `p` records. They yield the average size of an entry. */
  puts = 0
  putBytes = 0
  /** Average bytes of a live entry, if the file was filled from the source; otherwise 0. */
  private liveEntryBytes = 0
  private pending = 0
  private isClosed = false

  /** End of the last complete record. The next record is written there. */
  bytes = 0
  /** The live entries that the source's `size` left out, when the file was filled from it. */
  uncounted = 0
  /** The CRC-32 of the first `bytes` bytes, as they were written; null unless `keepCrc` was called. */
  crc: number | null = null
  /** The identity that the file's head names. The system's own can change, as when it renumbers devices. */
  headIdentity: string

  constructor(private readonly file: DiskFile) {
    this.headIdentity = file.identity
  }

  /** Continues after the last complete record of an existing file. */
  begin({ wholeBytes, puts, putBytes, clean, head }: Found): void {
    if (head !== null) this.headIdentity = head.file
    this.bytes = wholeBytes
    // A process that was killed may not have synced its last writes.
    if (!clean) this.unsynced = wholeBytes
    this.count(puts, putBytes)
  }

  /** Keeps `crc` up to date from now on. Pass that of the bytes so far. */
  keepCrc(crc: number): void {
    this.crc = crc
  }

  get identity(): string {
    return this.file.identity
  }

  /**
   * Estimated bytes of an entry.
   *
   * The average of all records is too low if each batch repeats a small entry.
   */
  get entryBytes(): number {
    return Math.max(this.liveEntryBytes, this.puts === 0 ? 0 : this.putBytes / this.puts)
  }

  /** Notes that all records so far are live entries, and how many the source did not count. */
  noteAllLive(uncounted: number): void {
    this.uncounted = Math.max(0, uncounted)
    this.liveEntryBytes = this.entryBytes
  }

  private count(puts: number, putBytes: number): void {
    this.puts += puts
    this.putBytes += putBytes
  }

  /** Appends records. If that fails, the write position stays unchanged. */
  async append(records: Records): Promise<void> {
    const { puts, putBytes } = records
    const bytes = records.take()
    const { bytes: at, crc } = this
    if (crc !== null) this.crc = crcAfter(crc, bytes)
    this.bytes += bytes.length
    try {
      await this.run(() => this.file.write(bytes, at))
    } catch (error) {
      this.bytes = at
      this.crc = crc
      throw error
    } finally {
      // A sync that began during the write does not cover it.
      this.unsynced += bytes.length
    }
    this.count(puts, putBytes)
  }

  async sync(): Promise<void> {
    this.unsynced = 0
    await this.run(() => this.file.sync())
  }

  /** Truncates the file after the last complete record. */
  truncate(): void {
    try {
      this.file.truncate(this.bytes)
    } catch (error) {
      // The next write reports it, and the journal then makes a new file.
      if (!(error instanceof FileReplaced)) throw error
    }
  }

  /** Closes the file when no operation is pending, because the system may reuse its descriptor. */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    if (this.pending === 0) this.file.close()
  }

  private async run(work: () => Promise<void>): Promise<void> {
    if (this.isClosed) throw new Error('the file is already closed')
    this.pending += 1
    try {
      await work()
    } finally {
      this.pending -= 1
      if (this.isClosed && this.pending === 0) this.file.close()
    }
  }
}
