/**
 * Reads an open file by offsets in its text. For a packed file, offsets refer to the unpacked text.
 */
import type { Stats } from 'node:fs'
import { open, type FileHandle } from 'node:fs/promises'
import { basename } from 'node:path'
import { Failure } from '../common/exit-codes.js'
import { statsOf } from './file-identity.js'
import { formBytes, formOf, textOf, type Form } from './unpack.js'

const chunkBytes = 262_144

/** The number of bytes that are compared to check that the text before an offset is unchanged. */
export const windowBytes = 256

export class TextFile {
  private form: Form | null = null

  private constructor(
    readonly path: string,
    private readonly handle: FileHandle,
    /** From the time when the file was opened. */
    readonly stats: Stats
  ) {}

  /** @throws Failure for an unsupported compression; the system's error if opening fails. */
  static async open(path: string): Promise<TextFile> {
    const handle = await open(path)
    try {
      const file = new TextFile(path, handle, statsOf(handle.fd))
      await file.detectForm()
      return file
    } catch (error) {
      await handle.close()
      throw withPath(path, error)
    }
  }

  get name(): string {
    return basename(this.path)
  }

  /** Whether the file is compressed or in UTF-16. Such a file is read from its start, and must not grow. */
  get isPacked(): boolean {
    return this.form !== null && this.form !== 'utf-8'
  }

  /** Whether the text has a byte order mark. It is then read as UTF-8. */
  async hasMark(): Promise<boolean> {
    let hasMark = false
    for await (const _ of textOf(this.rawChunks(), (form) => hasMark = form.startsWith('utf'))) break
    return hasMark
  }

  /** Whether the stats belong to this file. */
  is({ ino, dev }: { ino: number; dev: number }): boolean {
    return this.stats.ino === ino && this.stats.dev === dev
  }

  /** The length of the text when the file was opened. Text that is appended later is new. */
  async length(): Promise<number> {
    if (!this.isPacked) return this.endOfText(this.stats.size)
    let length = 0
    for await (const chunk of this.unpack(0)) length += chunk.length
    return length
  }

  stat(): Promise<Stats> {
    return this.handle.stat()
  }

  /** The text between two offsets. The result is shorter if the text ends earlier. */
  async slice(from: number, to: number): Promise<Buffer> {
    if (!this.isPacked) return this.readAt(from, to - from)
    const chunks: Buffer[] = []
    let length = 0
    for await (const chunk of this.unpack(from)) {
      chunks.push(chunk)
      length += chunk.length
      if (length >= to - from) break
    }
    return Buffer.concat(chunks).subarray(0, to - from)
  }

  /** The last `windowBytes` bytes before an offset, or fewer at the start of the file. */
  windowBefore(offset: number): Promise<Buffer> {
    return this.slice(Math.max(0, offset - windowBytes), offset)
  }

  /**
   * Yields the text from an offset to the current end. `before` is the text that was read just
   * before that offset. Returns false if that text has changed: the file was rewritten.
   */
  async *read(from: number, before: Buffer): AsyncGenerator<Buffer, boolean> {
    // The file may have been empty when it was opened.
    if (from === 0) await this.detectForm()
    if (this.isPacked) {
      yield* this.unpack(from)
      return true
    }
    const end = await this.endOfText((await this.stat()).size)
    // One read gets both the known text and the new text, so a rewrite cannot come between them.
    for (let [at, known] = [from, before];;) {
      const chunk = await this.readAt(at - known.length, known.length + Math.min(chunkBytes, Math.max(0, end - at)))
      if (!chunk.subarray(0, known.length).equals(known)) return false
      if (chunk.length === known.length) return true
      yield chunk.subarray(known.length)
      at += chunk.length - known.length
      known = chunk.subarray(-windowBytes)
    }
  }

  close(): Promise<void> {
    return this.handle.close()
  }

  private async detectForm(): Promise<void> {
    this.form = formOf(await this.readAt(0, formBytes))
  }

  /** The size without trailing zeros. Programs that preallocate a log leave them, as do crashes. */
  private async endOfText(size: number): Promise<number> {
    for (let end = size; end > 0;) {
      const from = Math.max(0, end - chunkBytes)
      const last = (await this.readAt(from, end - from)).findLastIndex((byte) => byte !== 0)
      if (last >= 0) return from + last + 1
      end = from
    }
    return 0
  }

  private async readAt(offset: number, length: number): Promise<Buffer> {
    const buffer = Buffer.allocUnsafe(length)
    let read = 0
    while (read < length) {
      const { bytesRead } = await this.handle.read(buffer, read, length - read, offset + read)
      if (bytesRead === 0) break
      read += bytesRead
    }
    return buffer.subarray(0, read)
  }

  /** Yields the raw bytes. A Node stream would close the file when its reader stops early. */
  private async *rawChunks(): AsyncGenerator<Buffer> {
    for (let at = 0;;) {
      const chunk = await this.readAt(at, chunkBytes)
      if (chunk.length === 0) return
      yield chunk
      at += chunk.length
    }
  }

  private async *unpack(from: number): AsyncGenerator<Buffer> {
    let skip = from
    try {
      for await (const chunk of textOf(this.rawChunks())) {
        if (chunk.length > skip) yield chunk.subarray(skip)
        skip = Math.max(0, skip - chunk.length)
      }
    } catch (error) {
      throw withPath(this.path, error)
    }
  }
}

function withPath(path: string, error: unknown): unknown {
  return error instanceof Failure ? new Failure(`${path}: ${error.message}`, error.exitCode) : error
}
