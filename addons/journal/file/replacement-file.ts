/**
 * The new file of a compaction. It receives the live entries, and a copy of each batch that goes to
 * the old file meanwhile.
 */
import type { Source } from '../../../lib/protocol/persistence/journal.js'
import { Appender } from './appender.js'
import { journalName, type Disk } from './disk.js'
import { Records } from './records.js'

export const replacementName = 'journal.new'

/** Bytes of live entries in one write. Encoding them takes about a millisecond. */
const chunkBytes = 1 << 16

/** Bytes between two syncs. This keeps the last sync short, for which batches wait. */
const syncBytes = 4 << 20

/** Disk space that a compaction leaves for writes to the old file. */
const spareBytes = 1 << 18

/**
 * Bytes of live entries to write for each byte of a new batch. Otherwise a fast writer could keep
 * the compaction from ending.
 */
const pace = 2

export class ReplacementFile {
  readonly file: Appender
  private state: 'filling' | 'filled' | 'abandoned' = 'filling'
  /** Bytes of live entries that a batch waits for. `onFilled` wakes that batch. */
  private owed = 0
  private onFilled: (() => void) | null = null

  constructor(private readonly disk: Disk, hasCrc = false) {
    disk.remove(replacementName)
    this.file = new Appender(disk.open(replacementName, true, journalName))
    if (hasCrc) this.file.keepCrc(0)
  }

  /**
   * Writes `first`, then the source's entries, which are newer. Without a source, all entries come
   * with later batches.
   *
   * Reading the source starts synchronously, so the caller must `add` every later batch. Rejects if
   * this file was abandoned. With `leavesSpace`, also rejects before the disk is full.
   */
  async fill(first: Records, source: Source | null, leavesSpace = false): Promise<void> {
    let records = first
    let checkedBytes = leavesSpace ? 0 : Infinity
    let count = 0
    const sizeBefore = source?.size ?? 0
    for (const [key, value] of source?.entries() ?? []) {
      records.entry(key, value)
      count += 1
      const { size } = records
      if (size < chunkBytes) continue
      checkedBytes -= size
      if (checkedBytes < 0) checkedBytes = this.spaceFor(size)
      await this.file.append(records)
      this.owed = Math.max(0, this.owed - size)
      this.onFilled?.()
      records = new Records()
      if (this.file.unsynced > syncBytes) await this.file.sync()
    }
    await this.file.append(records)
    if (source !== null) this.file.noteAllLive(count - Math.max(sizeBefore, source.size))
    await this.file.sync()
    this.end('filled')
  }

  /**
   * Bytes to write before the next check of free space: half of it, since other programs write too.
   */
  private spaceFor(size: number): number {
    const space = ((this.disk.free?.() ?? Infinity) - spareBytes) / 2
    if (space < size) throw new Error('the disk has no room for a second file')
    return space
  }

  /** Adds a batch that went to the old file, and waits until enough live entries are written. */
  async add(batch: Records): Promise<void> {
    this.owed += pace * batch.size
    await this.file.append(batch).catch(() => this.abandon())
    while (this.state === 'filling' && this.owed > 0)
      await new Promise<void>((resolve) => {
        this.onFilled = resolve
      })
  }

  /** Closes and removes the file. A second call does nothing. */
  abandon(): void {
    if (this.state === 'abandoned') return
    this.end('abandoned')
    this.file.close()
    try {
      this.disk.remove(replacementName)
    } catch {
      // The next replacement removes the file before it starts.
    }
  }

  private end(state: 'filled' | 'abandoned'): void {
    this.state = state
    this.onFilled?.()
  }
}
