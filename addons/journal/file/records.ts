/**
 * Encodes and decodes the records of a journal file. Each record has checksums:
 *
 *     length  4 bytes, little-endian: bytes of the text
 *     check   4 bytes: CRC-32 of the length
 *     check   4 bytes: CRC-32 of the text
 *     text    UTF-8: a mark, then its content
 *
 * The length has its own checksum, so a truncated record can be distinguished from a damaged one.
 * Only a record that a crash truncated is certain to be unknown to peers.
 */
import type { Each, Entry } from '../../../lib/protocol/persistence/journal.js'
import { crc32 } from './crc.js'

/**
 * A record's type: `h` file head, `s` start of a process or key of an image, `e` its clean end, `p` put, `d` delete.
 *
 * An unknown mark counts as damage, so a new mark needs a higher `version` in read-records.ts. Older
 * versions refuse such a file, so no host could downgrade. A new type of entry needs no new mark:
 * see `protocol/persistence/entries.ts`.
 */
export type Mark = 'h' | 's' | 'e' | 'p' | 'd'

/** How a file ends: after a complete record, within a record, or at corrupt bytes. */
export type Ending = 'whole' | 'torn' | 'damaged'

const headBytes = 12
const encoder = new TextEncoder()
const noBytes: Uint8Array = new Uint8Array(0)

/** A buffer of encoded records. */
export class Records {
  private bytes = noBytes
  private view = viewOf(noBytes)
  /** Total bytes. */
  size = 0
  /** Count and bytes of the `p` records. */
  puts = 0
  putBytes = 0

  add(mark: Mark, text: string): this {
    const at = this.size
    this.fit(at + headBytes + 1 + 3 * text.length)
    const { bytes, view } = this
    const start = at + headBytes
    bytes[start] = mark.charCodeAt(0)
    const length = 1 + encoder.encodeInto(text, bytes.subarray(start + 1)).written
    view.setUint32(at, length, true)
    view.setUint32(at + 4, crc32(view, at, at + 4), true)
    view.setUint32(at + 8, crc32(view, start, start + length), true)
    this.size = start + length
    return this
  }

  entry(key: string, value: string | null): this {
    const before = this.size
    this.add(value === null ? 'd' : 'p', value === null ? key : `${key}\n${value}`)
    if (value === null) return this
    this.puts += 1
    this.putBytes += this.size - before
    return this
  }

  /** Adds entries. Their space is allocated at once, which suffices if they are ASCII. */
  entries(entries: readonly Entry[]): this {
    let [total, longest] = [0, 0]
    for (const [key, value] of entries) {
      const length = headBytes + 2 + key.length + (value?.length ?? 0)
      total += length
      longest = Math.max(longest, length)
    }
    this.fit(this.size + total + 2 * longest)
    for (const [key, value] of entries) this.entry(key, value)
    return this
  }

  /** Adds a copy of other records. */
  addAll({ bytes, size, puts, putBytes }: Records): this {
    this.fit(this.size + size)
    this.bytes.set(bytes.subarray(0, size), this.size)
    this.size += size
    this.puts += puts
    this.putBytes += putBytes
    return this
  }

  /** Returns the bytes and empties the buffer. Later records do not overwrite the result. */
  take(): Uint8Array {
    const taken = this.bytes.subarray(0, this.size)
    this.bytes = noBytes
    this.view = viewOf(noBytes)
    this.size = 0
    return taken
  }

  private fit(size: number): void {
    if (size <= this.bytes.length) return
    const larger = new Uint8Array(Math.max(size, 2 * this.bytes.length, 1_024))
    larger.set(this.bytes.subarray(0, this.size))
    this.bytes = larger
    this.view = viewOf(larger)
  }
}

/** A source of bytes that is read in pieces. */
export interface Bytes {
  readonly size: number
  /** Reads into a buffer from an offset. Returns the number of bytes read. */
  read(into: Uint8Array, at: number): number
}

/** Size of one read. A larger record is read whole. */
const pieceBytes = 1 << 20

/** Iterates over the intact records of a file, with one piece in memory at a time. */
export class RecordScan {
  /** Offset of the next record. All bytes before it are intact. */
  at = 0
  ending: Ending = 'whole'
  private readonly source: Bytes
  /** Holds `filled` bytes of the file, from offset `from`. */
  private piece = Buffer.alloc(0)
  private view = viewOf(this.piece)
  private from = 0
  private filled = 0
  private length = 0
  /** The current record's text, and the index of its first newline; null until they are needed. */
  private decoded: string | null = null
  private newlineAt: number | null = null

  constructor(bytes: Bytes | Uint8Array, readonly size = bytes instanceof Uint8Array ? bytes.length : bytes.size) {
    this.source = bytes instanceof Uint8Array ? inMemory(bytes) : bytes
  }

  /** Moves to the next record and returns its mark. At the end, sets `ending` and returns null. */
  next(): string | null {
    const { at } = this
    const left = this.size - at
    if (left === 0) return null
    if (left < headBytes) return this.end('torn')
    const head = this.fetch(at, headBytes)
    const length = this.view.getUint32(head, true)
    const isLengthIntact = this.view.getUint32(head + 4, true) === crc32(this.view, head, head + 4)
    if (!isLengthIntact) return this.end(this.isBlank(at) ? 'torn' : 'damaged')
    if (length > left - headBytes) return this.end('torn')
    const start = this.fetch(at, headBytes + length) + headBytes
    const isTextIntact = length > 0 && this.view.getUint32(start - 4, true) === crc32(this.view, start, start + length)
    if (!isTextIntact) return this.end('damaged')
    this.length = length
    this.decoded = this.newlineAt = null
    this.at = at + headBytes + length
    return String.fromCharCode(this.piece[start] as number)
  }

  /** Moves on to the next record whose length is intact, or to the end. Returns the longest run of zeros on the way. */
  skipDamage(): number {
    let [zeros, zerosMax] = [0, 0]
    for (const from = this.at; this.size - this.at >= headBytes; this.at += 1) {
      const head = this.fetch(this.at, headBytes)
      if (this.at > from && this.view.getUint32(head + 4, true) === crc32(this.view, head, head + 4)) return zerosMax
      zeros = this.piece[head] === 0 ? zeros + 1 : 0
      zerosMax = Math.max(zerosMax, zeros)
    }
    this.at = this.size
    return zerosMax
  }

  /** The current record's text, without its mark. */
  get text(): string {
    const end = this.at - this.from
    // Without a name of an encoding, Node takes its shortest way to UTF-8.
    return this.decoded ??= this.piece.toString(undefined, end - this.length + 1, end)
  }

  /** Whether the current record has a key, as a `p` record must. */
  get hasKey(): boolean {
    return this.keyLength >= 0
  }

  /** Calls `each` if the current record is a put or a delete. */
  readEntry(mark: string, each: Each): void {
    if (mark === 'd') each(this.text, null)
    if (mark !== 'p') return
    const { text, keyLength } = this
    each(text.slice(0, keyLength), text.slice(keyLength + 1))
  }

  private get keyLength(): number {
    return this.newlineAt ??= this.text.indexOf('\n')
  }

  /** Size of the current record. */
  get bytes(): number {
    return headBytes + this.length
  }

  /** Loads a range of the file into the piece, and returns its offset there. */
  private fetch(at: number, length: number): number {
    if (at >= this.from && at + length <= this.from + this.filled) return at - this.from
    const wanted = Math.min(Math.max(pieceBytes, length), this.size - at)
    if (this.piece.length < wanted || this.piece.length > 2 * pieceBytes) this.piece = Buffer.allocUnsafe(wanted)
    this.view = viewOf(this.piece)
    this.from = at
    this.filled = 0
    while (this.filled < wanted) {
      const count = this.source.read(this.piece.subarray(this.filled, wanted), at + this.filled)
      if (count === 0) throw new Error(`the file ends at byte ${at + this.filled}, but its size was ${this.size}`)
      this.filled += count
    }
    return 0
  }

  private end(ending: Ending): null {
    this.ending = ending
    return null
  }

  /**
   * Whether the rest of the file is zeros, as when the system extended it but never wrote the data.
   */
  private isBlank(from: number): boolean {
    for (let at = from; at < this.size; at = this.from + this.filled) {
      const start = this.fetch(at, 1)
      if (this.piece.subarray(start, this.filled).some((byte) => byte !== 0)) return false
    }
    return true
  }
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length)
}

export function inMemory(bytes: Uint8Array): Bytes {
  return {
    size: bytes.length,
    read: (into, at) => {
      const some = bytes.subarray(at, at + into.length)
      into.set(some)
      return some.length
    }
  }
}
