/**
 * Reads each entry of one file once, tracks the file's position, and detects a rewrite.
 */
import { parserOf, type LogEntry, type EntryParser, type Plan } from './entry-parsers.js'
import { checksum, endOf, extendSteps, type FilePosition, type PartialLine } from './position.js'
import { windowBytes, type TextFile } from './text-file.js'

/** An entry to count. */
export type Count = {
  /** The counter to increment. Null if a partial line turned out to be a header, for example. */
  name: string | null
  /** The counter to decrement, because it got this entry as a partial line. */
  instead?: string | null
}

const headerBytes = 65_536

export class FileReader {
  /** Whether text that was already read has changed. */
  isRewritten = false
  /** When new text was last read, by `performance.now()`. */
  activeAt = performance.now()
  /** Bytes up to the end of the last complete entry. */
  private offset = 0
  /** The first 256 bytes. */
  private head: Buffer = Buffer.alloc(0)
  /** The text before `offset`, saved in case the next entry is longer than one chunk. */
  private tail: Buffer = Buffer.alloc(0)
  /** The last chunk that was read, preceded by 256 older bytes. `from` is the offset of `text`. */
  private latest: { from: number; text: Buffer } = { from: 0, text: Buffer.alloc(0) }
  private rest: PartialLine | null = null
  /** Checksum of the text before the end of `rest`. */
  private restTail = ''
  private steps = ''
  private column: number | null = null
  private rereadBytes = 0
  private parser: EntryParser | null = null
  private chunks: AsyncGenerator<Buffer, boolean> | null = null
  private seen = { size: -1, mtimeMs: -1 }

  private constructor(readonly file: TextFile, private readonly plan: Plan) {}

  /** Continues at a position, or starts at the beginning of the file. */
  static async from(file: TextFile, plan: Plan, position: FilePosition | null): Promise<FileReader> {
    const reader = new FileReader(file, plan)
    if (position === null) return reader
    const { offset, rest = null } = position.tail === undefined ? await splitAtLineStart(file, position) : position
    const end = endOf({ offset, rest })
    reader.offset = offset
    reader.tail = await file.windowBefore(offset)
    reader.latest = { from: offset - reader.tail.length, text: reader.tail }
    reader.rest = rest
    reader.steps = position.steps ?? ''
    reader.column = position.column ?? null
    reader.rereadBytes = position.reread ?? 0
    if (rest !== null) reader.restTail = checksum(await file.windowBefore(end))
    reader.head = await file.slice(0, Math.min(windowBytes, end))
    return reader
  }

  /** Reads only the text that was appended after the file was opened. */
  static async atEnd(file: TextFile, plan: Plan): Promise<FileReader> {
    const { dev, ino } = file.stats
    return FileReader.from(file, plan, { dev, ino, offset: await file.length(), head: '', headBytes: 0 })
  }

  /** The position after all counts that were returned so far. */
  get position(): FilePosition {
    const { offset, rest, steps, column, rereadBytes: reread } = this
    const { dev, ino, birthtimeMs: born } = this.file.stats
    const head = this.head.subarray(0, endOf({ offset, rest }))
    const tail = rest === null ? checksum(this.currentTail()) : this.restTail
    return {
      dev,
      ino,
      offset,
      head: checksum(head),
      headBytes: head.length,
      tail,
      born,
      steps,
      ...(rest === null ? {} : { rest }),
      ...(column === null ? {} : { column }),
      ...(reread === 0 ? {} : { reread })
    }
  }

  /** Returns the counts of the next chunk, or null if there is no new text. */
  async next(): Promise<Iterable<Count> | null> {
    if (this.isRewritten) return null
    if (this.chunks === null) {
      const { size, mtimeMs } = await this.file.stat()
      if (size === this.seen.size && mtimeMs === this.seen.mtimeMs) return null
      this.seen = { size, mtimeMs }
      if (this.parser === null || this.head.length === 0) this.parser = await this.startParser()
      this.chunks = this.file.read(this.latest.from + this.latest.text.length, this.latest.text.subarray(-windowBytes))
    }
    const chunk = await this.chunks.next()
    if (chunk.done !== true) return this.take(chunk.value)
    this.chunks = null
    this.isRewritten = !chunk.value
    return null
  }

  /**
   * Yields the last entry if it has no line end. If the entry grows later, its count is corrected.
   * An entry that is visibly truncated counts only if the file is rotated.
   */
  *last(isRotated: boolean): Generator<Count> {
    const entries = [...this.parser?.end(isRotated) ?? []]
    // Any further text continues that entry, so a new parser must read it from its start.
    this.parser = null
    for (const { bytes, name } of entries) {
      if (name === null || this.rest?.bytes === bytes) continue
      const count = this.countOf(name)
      this.rest = { bytes, name: count?.name ?? null }
      this.restTail = checksum(this.latest.text.subarray(-windowBytes))
      if (count !== null) yield count
    }
  }

  async close(): Promise<void> {
    await this.chunks?.return(true)
    await this.file.close()
  }

  /** Starts a parser after the last complete entry. */
  private async startParser(): Promise<EntryParser> {
    const { file, offset, column, rereadBytes } = this
    this.tail = this.currentTail()
    this.latest = { from: offset - this.tail.length, text: this.tail }
    const plan = this.plan.encoding !== undefined && await file.hasMark() ? { ...this.plan, encoding: undefined } : this.plan
    if (offset === 0) return parserOf(plan)
    const reread = rereadBytes === 0 ? Buffer.alloc(0) : await file.slice(offset - rereadBytes, offset)
    return parserOf(plan, { head: await file.slice(0, headerBytes), column, reread })
  }

  private *take(chunk: Buffer): Generator<Count> {
    this.activeAt = performance.now()
    this.tail = this.currentTail()
    const before = this.latest.text.subarray(-windowBytes)
    this.latest = { from: this.latest.from + this.latest.text.length - before.length, text: Buffer.concat([before, chunk]) }
    if (this.latest.from === 0) this.head = this.latest.text.subarray(0, windowBytes)
    this.steps = extendSteps(this.steps, this.latest)
    for (const entry of this.parser?.take(chunk) ?? []) {
      const count = this.advance(entry)
      if (count !== null) yield count
    }
  }

  private advance({ name, bytes }: LogEntry): Count | null {
    const count = this.countOf(name)
    this.rest = null
    this.offset += bytes
    this.column = this.parser?.column ?? null
    this.rereadBytes = this.parser?.rereadBytes ?? 0
    return count
  }

  /** Null if no counter changes. A partial line that 0.1.0 counted stays in its unknown counter. */
  private countOf(name: string | null): Count | null {
    const instead = this.rest?.name ?? null
    return this.rest?.name === null || (name === null && instead === null) ? null : { name, instead }
  }

  /** The text just before the offset. */
  private currentTail(): Buffer {
    const { from, text } = this.latest
    const end = this.offset - from
    return end >= windowBytes || from === 0 ? text.subarray(Math.max(0, end - windowBytes), end) : this.tail
  }
}

/** Converts an offset of version 0.1.0, which can point into a line that was already counted. */
async function splitAtLineStart(file: TextFile, { offset }: FilePosition): Promise<{ offset: number; rest?: PartialLine }> {
  let from = offset
  while (from > 0) {
    const to = from
    from = Math.max(0, from - headerBytes)
    const newline = (await file.slice(from, to)).lastIndexOf(0x0a)
    if (newline < 0) continue
    from += newline + 1
    break
  }
  return from === offset ? { offset } : { offset: from, rest: { bytes: offset - from, name: null } }
}
