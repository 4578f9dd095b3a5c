/**
 * Tracks the files of one log through rotations: the current file, and older files with late lines.
 *
 * The log's position alone says which lines were counted, whatever the files are named.
 */
import { stat } from 'node:fs/promises'
import { hostname } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { markedFilesMax, olderFilesMax } from '../common/limits.js'
import type { Plan } from './entry-parsers.js'
import { FileReader } from './file-reader.js'
import { statsOrNull } from './file-identity.js'
import type { LogPath } from './input.js'
import { isReadElsewhere, matchFiles, type CountedFile, type MatchResult } from './match-files.js'
import { endOf, filePositionsOf, type FilePosition, type Position } from './position.js'
import { olderFilesKey, openLogFiles, subfolderOf, type OpenedFiles } from './rotation.js'

/** How long a deleted file stays open after its last line. */
const quietMs = 5_000

export class LogFiles {
  /** Oldest first. */
  private files: CountedFile[] = []
  private turn = 0
  private sinceMs: number | null = null
  private seen: number[] | null = null
  /** Whether files that were counted may be newer than `sinceMs`, and missing from `files`. */
  private isSinceStale = false
  private newestMs = 0
  /** The real path of the current file. */
  private target: string | null = null
  /** The subfolder that had the older files at the last scan. */
  private subfolder: string | null = null
  /** The folder's modification time and its older files, at the last check. */
  private folder = { mtimeMs: -1, olderKey: '' }
  /** The size of a log that has shrunk, and when that size was first seen. */
  private shrunk: { size: number; at: number } | null = null

  constructor(
    readonly input: LogPath,
    private readonly plan: Plan,
    start: Position | null
  ) {
    if (start === null) return
    this.files = filePositionsOf(start).reverse().map((position) => ({ position, reader: null }))
    this.turn = start.turn ?? 0
    this.target = start.path ?? null
    this.seen = start.seen ?? null
    this.sinceMs = start.since ?? null
    // Version 0.18.0 forgot a file that was rotated into another folder, and did not move `since` past it.
    this.isSinceStale = this.seen === null && this.turn > this.files.length
  }

  /** The readers of the open files, oldest first. */
  get readers(): FileReader[] {
    return this.files.flatMap(({ reader }) => reader ?? [])
  }

  /** Whether the current file is compressed or in UTF-16. */
  get isPacked(): boolean {
    return this.files.at(-1)?.reader?.file.isPacked === true
  }

  /** The position after all counts that the readers returned. Null if there is no file yet. */
  get position(): Position | null {
    const files = this.files.toReversed()
    const [newest, ...older] = files.slice(0, markedFilesMax).map(positionOf)
    if (newest === undefined) return null
    // Counted files that do not fit into the position must not be taken as missed later.
    const unlisted = files.slice(markedFilesMax).filter((one) => endOf(positionOf(one)) > 0)
    const since = Math.max(this.sinceMs ?? 0, ...unlisted.map(({ reader }) => reader?.file.stats.mtimeMs ?? 0))
    const unlistedBytes = unlisted.reduce((sum, one) => sum + endOf(positionOf(one)), 0)
    return {
      ...newest,
      turn: this.turn,
      since,
      ...(this.seen === null ? {} : { seen: this.seen }),
      machine: hostname(),
      key: this.input.key,
      base: basename(this.input.path),
      ...(this.input.isLink && this.target !== null ? { path: this.target } : {}),
      ...(older.length > 0 ? { older } : {}),
      ...(unlistedBytes > 0 ? { unlistedBytes } : {})
    }
  }

  /** Whether another file is at the log's path now, or the file was rewritten. */
  isReplaced(): boolean {
    const stats = statsOrNull(this.input.path)
    const newest = this.files.at(-1)?.reader ?? null
    return stats !== null && (newest === null || newest.isRewritten || !newest.file.is(stats))
  }

  /**
   * Whether the log kept its inode, but its older files changed. Call this before reading on.
   *
   * After `copytruncate`, the log may again have the same text up to its position. Then only the
   * copy shows the rotation.
   */
  async mayBeCopied(): Promise<boolean> {
    const stats = statsOrNull(this.input.path)
    return stats !== null && this.files.at(-1)?.reader?.file.is(stats) === true && await this.checkFolder()
  }

  /**
   * Matches the counted files with the existing files, and opens a reader for each.
   *
   * Returns false and changes nothing if the log may be in the middle of a rewrite. A log that does
   * not grow for `patienceMs` is taken as a new file.
   *
   * @throws Failure if the count may become wrong, and `--inexact` is not given.
   */
  async scan(patienceMs: number): Promise<boolean> {
    const { input, files, sinceMs, seen, isSinceStale } = this
    await this.checkFolder()
    const inodes = new Set(files.flatMap(({ position, reader }) => [position.ino, reader?.file.stats.ino ?? position.ino]))
    // An idle log keeps its time when it is compressed.
    const openSinceMs = files.length === 0 ? Infinity : Math.min(sinceMs ?? 0, 1_000 * (seen?.[0] ?? Infinity))
    const opened = await openLogFiles({ ...input, before: this.target, inodes, sinceMs: openSinceMs })
    const { current } = opened
    const counted = files.map((one) => ({ position: positionOf(one), reader: one.reader }))
    try {
      const result = await matchFiles(counted.toReversed(), opened, input.isLink, { sinceMs, seen, isSinceStale })
      if (result.mayBeRewriting && current !== null && this.unchangedMs(current.stats.size) < patienceMs) return false
      for (const doubt of result.doubts) this.plan.notes.refuse(doubt)
      await this.openReaders(counted, result, opened)
      this.noteTimes(result, opened, counted.at(-1))
      return true
    } finally {
      const used = new Set(this.readers.map(({ file }) => file))
      for (const file of opened.all) if (!used.has(file)) await file.close()
    }
  }

  /** Forgets the files that will not grow again. Call this after all readers reached their end. */
  async prune(): Promise<void> {
    const mayGrow = this.files.slice(0, -1).filter(({ reader }) => reader?.file.isPacked !== true)
    const kept = new Set([...mayGrow.slice(-olderFilesMax), ...this.files.slice(-1)])
    for (const one of this.files) if (!kept.has(one)) await one.reader?.close()
    this.files = [...kept]
    this.sinceMs = this.newestMs
    for (const one of this.files.slice(0, -1)) await closeIfDeleted(one)
  }

  async close(): Promise<void> {
    await Promise.all(this.readers.map((reader) => reader.close()))
  }

  private noteTimes(
    { sinceMs, doubts, matches }: MatchResult,
    { current, times }: OpenedFiles,
    last: CountedFile | undefined
  ): void {
    const [currentMs, olderMs] = [current?.stats.mtimeMs ?? 0, [...times.values()].sort((a, b) => b - a)]
    this.shrunk = null
    this.subfolder = subfolderOf(this.target ?? this.input.path)
    // Older files that exist at the first run are not counted.
    this.sinceMs = sinceMs ?? Math.max(olderMs[0] ?? 0, currentMs)
    this.isSinceStale = false
    // A counted file that is out of sight must not count again when it turns up. Version 0.18.0 kept no trace of such files.
    const mayTurnUp = doubts.length > 0 || isReadElsewhere(last, matches) || this.seen === null
    this.newestMs = Math.max(olderMs[0] ?? 0, this.sinceMs, mayTurnUp ? currentMs : 0)
    this.seen = [currentMs, ...olderMs.slice(0, markedFilesMax)].map((ms) => Math.floor(ms / 1_000))
  }

  /** Returns whether the older files changed since the last call. */
  private async checkFolder(): Promise<boolean> {
    const path = this.target ?? this.input.path
    const [before, folder] = [this.folder, this.subfolder ?? dirname(path)]
    const mtimeMs = (await stat(folder).catch(() => null))?.mtimeMs ?? -1
    if (mtimeMs === before.mtimeMs) return false
    this.folder = { mtimeMs, olderKey: olderFilesKey(join(folder, basename(path)), this.input.isLink) }
    return this.folder.olderKey !== before.olderKey
  }

  /** How long the shrunk log has had this size. */
  private unchangedMs(size: number): number {
    const now = performance.now()
    if (this.shrunk?.size !== size) this.shrunk = { size, at: now }
    return now - this.shrunk.at
  }

  private async openReaders(counted: CountedFile[], result: MatchResult, { current }: OpenedFiles): Promise<void> {
    const { matches, missed, startAtEnd } = result
    const files: CountedFile[] = []
    const isNew = current !== null && ![...matches.values()].includes(current)
    for (const one of counted) {
      const { position, reader } = one
      const file = matches.get(one)
      if (reader !== null && !reader.isRewritten && (file === undefined || reader.file.is(file.stats))) files.push(one)
      else {
        await reader?.close()
        if (file !== undefined) files.push({ position, reader: await FileReader.from(file, this.plan, position) })
      }
    }
    for (const file of [...missed, ...(isNew ? [current] : [])]) {
      const reader = await (startAtEnd.has(file) ? FileReader.atEnd(file, this.plan) : FileReader.from(file, this.plan, null))
      files.push({ position: reader.position, reader })
      this.turn += 1
    }
    // The current file comes last, even if an older file was renamed back to the log's name. Before it come the
    // files that a killed run has listed but not read, because counting them moves `since` past the missed ones.
    const missedAt = missed.at(-1)?.stats.mtimeMs ?? Infinity
    const rankOf = ({ position, reader }: CountedFile): number => {
      if (current !== null && reader?.file.is(current.stats) === true) return 2
      return endOf(position) === 0 && (reader?.file.stats.mtimeMs ?? 0) > missedAt ? 1 : 0
    }
    this.files = files.sort((a, b) => rankOf(a) - rankOf(b))
    if (current !== null) this.target = current.path
  }
}

function positionOf({ position, reader }: CountedFile): FilePosition {
  return reader?.position ?? position
}

/** Closes a deleted file that gets no more lines, to free its disk space. Keeps its position. */
async function closeIfDeleted(counted: CountedFile): Promise<void> {
  const { reader } = counted
  if (reader === null || performance.now() - reader.activeAt < quietMs || (await reader.file.stat()).nlink > 0) return
  counted.position = reader.position
  counted.reader = null
  await reader.close()
}
