/**
 * Joins the records into which a container runtime splits a long line.
 *
 * - Docker (`json-file`) writes `{"log":"…","stream":"stdout","time":"…"}`. It splits after
 *   every 16 KiB, and only the last part ends with a line end.
 * - Kubernetes (CRI) writes `TIME STREAM TAG TEXT`. The tag is `F` for the last part, else `P`.
 *
 * Records of the other stream may come between the parts. A line counts at its last part.
 */
import { parseJson } from '../../lib/base/parse-json.js'
import { lineBytesMax } from '../common/limits.js'
import type { Line } from './line-splitter.js'

/** A shorter record without a line end is the last output of a container, and is complete. */
const dockerPartBytes = 16_384

/** The most that a later run reads again to restore the parts of an unfinished line. */
const rereadBytesMax = 4 * lineBytesMax

const dockerPrefix = '{"log":"'
const criPrefix = /^\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[-+]\d\d:\d\d) (stdout|stderr) ([PF])(?::\S*)?(?: |$)/

type DockerRecord = { log: string; stream: string; time: string }

/** One record. `withText` returns the same record with another text. */
type Part = { stream: string; text: Buffer; isLast: boolean; withText: (text: Buffer) => Buffer }

/** The parts of a line so far. `from` is the offset of its first record. */
type Unfinished = { from: number; texts: Buffer[]; bytes: number }

export class SplitLineJoiner {
  private readonly byStream = new Map<string, Unfinished>()
  private offset = 0

  get hasUnfinished(): boolean {
    return this.byStream.size > 0
  }

  /** How many of the last bytes a new joiner must read to get the same unfinished lines. */
  get rereadBytes(): number {
    if (!this.hasUnfinished) return 0
    const distances = [...this.byStream.values()].map(({ from }) => this.offset - from)
    return Math.max(0, ...distances.filter((bytes) => bytes <= rereadBytesMax))
  }

  /** Returns the joined line for a last part, and null for an earlier part. Other lines pass. */
  take(line: Line): Line | null {
    const from = this.offset
    this.offset += line.bytes
    // Skips the cost of parsing JSON for records that cannot belong to a split line.
    const mayBeDocker = this.hasUnfinished || line.text.length > dockerPartBytes
    const part = criPart(line.text) ?? (mayBeDocker ? dockerPart(line.text) : null)
    if (part === null || (part.isLast && !this.byStream.has(part.stream))) return line
    const unfinished = this.byStream.get(part.stream) ?? { from, texts: [], bytes: 0 }
    // Copies the text, because a small slice would keep its whole chunk in memory.
    if (unfinished.bytes < lineBytesMax && part.text.length > 0) unfinished.texts.push(Buffer.from(part.text))
    unfinished.bytes += part.text.length
    this.byStream.set(part.stream, unfinished)
    if (!part.isLast) return null
    this.byStream.delete(part.stream)
    const text = part.withText(Buffer.concat(unfinished.texts).subarray(0, lineBytesMax))
    return { text, bytes: line.bytes, isCut: line.isCut || unfinished.bytes > lineBytesMax }
  }
}

/** Parses a record of Docker's `json-file` driver. Returns null for any other line. */
export function dockerRecord(line: string): DockerRecord | null {
  if (!line.startsWith(dockerPrefix)) return null
  try {
    const record = parseJson(line) as Record<keyof DockerRecord, unknown>
    return [record.log, record.stream, record.time].every((value) => typeof value === 'string') ? record as DockerRecord : null
  } catch {
    return null
  }
}

function dockerPart(line: Buffer): Part | null {
  const record = line.toString('latin1', 0, dockerPrefix.length) === dockerPrefix ? dockerRecord(line.toString()) : null
  if (record?.stream !== 'stdout' && record?.stream !== 'stderr') return null
  const text = Buffer.from(record.log)
  const isLast = record.log.endsWith('\n') || text.length < dockerPartBytes
  const withText = (joined: Buffer): Buffer => Buffer.from(JSON.stringify({ ...record, log: joined.toString() }))
  return { stream: record.stream, text, isLast, withText }
}

function criPart(line: Buffer): Part | null {
  // Checks the "T" of the time first, because this runs for every line of every log.
  const [prefix, stream, tag] = (line[10] === 0x54 ? criPrefix.exec(line.toString('latin1', 0, 80)) : null) ?? []
  if (prefix === undefined || stream === undefined) return null
  const withText = (joined: Buffer): Buffer => Buffer.concat([Buffer.from(`${prefix.trimEnd()} `, 'latin1'), joined])
  return { stream, text: line.subarray(prefix.length), isLast: tag === 'F', withText }
}
