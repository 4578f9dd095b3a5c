/**
 * Writes and reads the file of an image.
 *
 *     position   6 bytes: where the journal has the record with the key
 *     frames     each: its length in 4 bytes, its type in 1 byte, its content in AES-256-GCM, and the tag
 *
 * A frame holds the bytes of a run, or a value as V8 serializes it. The first value is the `Tie`, each
 * later one a list of pieces, and the last one null. A frame's offset is its nonce, so frames cannot be
 * moved. The tags show any damage, so the file needs no sync.
 *
 * Each image has a new key, which only a record `s` of the journal holds. Every compaction drops that
 * record, also in releases that know no images. So deleted values cannot be read from a leftover image.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import { journalName, type Disk, type DiskFile } from '../file/disk.js'
import { crcAfter } from '../file/crc.js'
import type { Position } from '../file/read-records.js'
import { RecordScan, type Bytes } from '../file/records.js'
import type { Piece } from './pieces.js'
import { releasable } from './releasable-buffers.js'

export const imageName = 'journal.image'

/** An image that is being written. It must never be `journal.new`, which a compaction renames to `journal`. */
export const partName = 'journal.image.part'

const [positionBytes, lengthBytes, headBytes, nonceBytes, tagBytes] = [6, 4, 5, 12, 16]
const [valueType, runType] = [0, 1]
const cipherName = 'aes-256-gcm'

/** The size of one read while a CRC is computed. */
const chunkBytes = 1 << 18

/** What must be true for an image to be loaded. `crc` covers the journal up to `position`. */
export type Tie = { build: string; options: string; position: Position; crc: number }

/** The pieces of an image, and the bytes of each of its runs. */
export type Content = { pieces: Piece[]; runs: Buffer[] }

/** These modules are loaded on first use, because a small store never needs them. */
const crypto = () => process.getBuiltinModule('node:crypto')
const v8 = () => process.getBuiltinModule('node:v8')

export function newKey(): string {
  return crypto().randomBytes(32).toString('hex')
}

/** Bun has only a stub of V8's serializer, which throws. */
export function hasSerializer(): boolean {
  try {
    new (v8().Serializer)().writeHeader()
    return true
  } catch {
    return false
  }
}

/** Writes `partName`, with the journal's owner and mode. All methods throw or reject with the system's error. */
export class ImageWriter {
  readonly #file: DiskFile
  #at = 0

  constructor(disk: Disk, private readonly key: string) {
    disk.remove(partName)
    this.#file = disk.open(partName, true, journalName)
  }

  async begin(tie: Tie): Promise<void> {
    await this.#append(bytesOf(tie.position.wholeBytes, positionBytes))
    await this.add(tie)
  }

  /** Adds a value. Null ends the image. */
  async add(value: Tie | readonly Piece[] | null): Promise<void> {
    const serializer = new (v8().Serializer)()
    serializer.writeHeader()
    serializer.writeValue(value)
    await this.#addFrame(valueType, serializer.releaseBuffer())
  }

  async addRun(bytes: Buffer): Promise<void> {
    await this.#addFrame(runType, bytes)
  }

  close(): void {
    this.#file.close()
  }

  async #addFrame(type: number, content: Buffer): Promise<void> {
    const head = Buffer.concat([bytesOf(content.length, lengthBytes), Uint8Array.of(type)])
    const cipher = crypto().createCipheriv(cipherName, Buffer.from(this.key, 'hex'), bytesOf(this.#at, nonceBytes))
    const encrypted = cipher.setAAD(head).update(content)
    cipher.final()
    for (const bytes of [head, encrypted, cipher.getAuthTag()]) await this.#append(bytes)
  }

  async #append(bytes: Uint8Array): Promise<void> {
    await this.#file.write(bytes, this.#at)
    this.#at += bytes.length
  }
}

/** Reads an image. All methods throw an error whose message says why the image cannot be used. */
export class ImageReader {
  readonly tie: Tie
  readonly #key: Buffer
  #at = 0
  #buffer = Buffer.alloc(0)

  constructor(private readonly image: Bytes, journal: Bytes) {
    this.#key = keyAt(journal, this.#take(positionBytes).readUIntLE(0, positionBytes))
    this.tie = this.#next() as Tie
  }

  /** Reads all that follows the tie. */
  content(): Content {
    const content: Content = { pieces: [], runs: [] }
    for (let frame = this.#next(); frame !== null; frame = this.#next()) {
      if (Buffer.isBuffer(frame)) content.runs.push(frame)
      else for (const piece of frame as Piece[]) content.pieces.push(piece)
    }
    return content
  }

  #next(): unknown {
    const decipher = crypto().createDecipheriv(cipherName, this.#key, bytesOf(this.#at, nonceBytes))
    const head = this.#take(headBytes)
    const [length, type] = [head.readUInt32LE(), head[lengthBytes]]
    decipher.setAAD(head)
    const frame = this.#take(length + tagBytes)
    const decrypted = decipher.update(frame.subarray(0, length))
    try {
      decipher.setAuthTag(frame.subarray(length)).final()
    } catch (cause) {
      throw new Error('it is damaged, or belongs to another journal', { cause })
    }
    if (type === runType) return releasable(decrypted)
    const deserializer = new (v8().Deserializer)(decrypted)
    deserializer.readHeader()
    return deserializer.readValue()
  }

  /** The next bytes of the image. They are valid until the next call. */
  #take(length: number): Buffer {
    if (length > this.image.size - this.#at) throw new Error('it is damaged or incomplete')
    if (length > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(Math.max(length, 2 * this.#buffer.length))
    const bytes = this.#buffer.subarray(0, length)
    readFully(this.image, bytes, this.#at)
    this.#at += length
    return bytes
  }
}

/** Continues the CRC `before` over a range of a file. */
export function crcOfRange(file: Bytes, before: number, from: number, to: number): number {
  const buffer = Buffer.allocUnsafeSlow(Math.min(chunkBytes, to - from))
  let crc = before
  for (let at = from; at < to; at += chunkBytes) {
    const chunk = buffer.subarray(0, to - at)
    readFully(file, chunk, at)
    crc = crcAfter(crc, chunk)
  }
  return crc
}

function keyAt(journal: Bytes, position: number): Buffer {
  // A loss of power can leave a file of zeros.
  if (position === 0) throw new Error('it is damaged or incomplete')
  const scan = new RecordScan(journal)
  scan.at = Math.min(position, journal.size)
  const { imageKey } = scan.next() === 's' ? parseJson(scan.text) as { imageKey?: unknown } : {}
  if (typeof imageKey !== 'string') throw new Error('the journal was compacted or replaced since it was written')
  return Buffer.from(imageKey, 'hex')
}

function readFully(file: Bytes, into: Uint8Array, at: number): void {
  for (let done = 0; done < into.length;) {
    const count = file.read(into.subarray(done), at + done)
    if (count === 0) throw new Error(`a file ends at byte ${at + done}, but its size was ${file.size}`)
    done += count
  }
}

/** A number in so many bytes, little-endian. */
function bytesOf(number: number, length: number): Buffer {
  const bytes = Buffer.alloc(length)
  bytes.writeUIntLE(number, 0, Math.min(positionBytes, length))
  return bytes
}
