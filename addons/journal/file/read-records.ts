/**
 * Reads a journal file record by record, and judges whether it is intact.
 */
import { GossipError } from '../../../lib/base/errors.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { atOnce, portionSteps, type Work } from '../../../lib/base/slices.js'
import type { Damage, Durable, Each } from '../../../lib/protocol/persistence/journal.js'
import { stepsOfEntry } from '../read-in-steps.js'
import type { DiskReader } from './disk.js'
import { isSameFile } from './copy-detection.js'
import { RecordScan, type Bytes } from './records.js'
import { doubtAfter } from '../serial-queue.js'

/** The file format. A file of a newer format is never changed. */
export const version = 1

/** The head of a record has shorter runs of zeros. */
const unwrittenBytesMin = 8

/** The smallest unit that a disk writes. */
const sectorBytes = 512

/** A power loss can tear this many synced bytes, because an append writes the last page again. */
const pageBytes = 4_096

type Head = { version: number; file: string }
type Start = { boot: string | null; durable: Durable }

export type Found = {
  /** Length of the intact first part. */
  wholeBytes: number
  torn: boolean
  damaged: boolean
  /** Whether intact records follow the damage, and if so, whether it looks like pages that were never written. */
  gap: 'none' | 'unwritten' | 'corrupt'
  head: Head | null
  start: Start | null
  /** Whether the last writer closed the journal. */
  clean: boolean
  /** All records. `puts` and `putBytes` count only those with a key and a value. */
  records: number
  puts: number
  putBytes: number
}

/** A place in a file right before a record `s`, and the counts of `Found` up to there. */
export type Position = Pick<Found, 'wholeBytes' | 'puts' | 'putBytes'>

/** Represents a missing file. */
export const noFile: Bytes = { size: 0, read: () => 0 }

/** Reads a file up to its last intact record, and calls `each` for every entry. */
export function scanFile(bytes: Bytes, each: Each | null = null): Found {
  return atOnce(scanInSteps(bytes, each))
}

/** Like `scanFile`, but it can be paused. With `skipTo`, it reads only the head before that position. */
export function* scanInSteps(bytes: Bytes, each: Each | null, skipTo?: Position): Work<Found> {
  const scan = new RecordScan(bytes)
  const found: Found = {
    wholeBytes: 0,
    torn: false,
    damaged: false,
    gap: 'none',
    head: null,
    start: null,
    clean: false,
    records: 0,
    puts: 0,
    putBytes: 0
  }
  let steps = 0
  for (let mark = scan.next(); mark !== null && note(found, mark, scan); mark = scan.next()) {
    found.wholeBytes = scan.at
    found.records += 1
    if (mark === 'h' && skipTo !== undefined) scan.at = Object.assign(found, skipTo).wholeBytes
    if (each !== null) scan.readEntry(mark, each)
    steps += stepsOfEntry(scan.bytes)
    if (steps < portionSteps) continue
    yield steps
    steps = 0
  }
  found.damaged = found.wholeBytes < scan.at || scan.ending === 'damaged' || (found.head === null && bytes.size > 0)
  found.torn = !found.damaged && scan.ending === 'torn'
  if (found.damaged) found.gap = found.head === null ? 'corrupt' : gapAt(scan, found.wholeBytes)
  return found
}

/**
 * Reads on behind the damage. After a power loss, a page that was never written reads as zeros, and
 * later pages may have been written. But a later record of a clean end shows that the page was synced.
 */
function gapAt(scan: RecordScan, damageAt: number): Found['gap'] {
  scan.at = damageAt
  // The last sync may have ended just before the end of a sector.
  const isUnwritten = scan.skipDamage() >= Math.min(unwrittenBytesMin, sectorBytes - damageAt % sectorBytes)
  let gap: Found['gap'] = 'none'
  while (scan.at < scan.size) {
    const mark = scan.next()
    if (mark === null) scan.skipDamage()
    else if (isUnwritten && mark !== 'e') gap = 'unwritten'
    else return 'corrupt'
  }
  return gap
}

/**
 * Checks the format of a file. Closes the file if it throws.
 *
 * @throws GossipError `ERR_JOURNAL` for a newer format.
 */
export function checkFormat(file: DiskReader): void {
  try {
    const scan = new RecordScan(file)
    if (scan.next() === 'h') readHead(scan.text)
  } catch (error) {
    file.close()
    throw error
  }
}

/** Wraps a reader: calls `before` before each read, and turns read errors into `ERR_DISK`. */
export function watched(bytes: Bytes, before: () => void): Bytes {
  return {
    size: bytes.size,
    read: (into, at) => {
      before()
      try {
        return bytes.read(into, at)
      } catch (cause) {
        const message = `the journal cannot be read: ${(cause as Error).message}; nothing was changed.`
        throw new GossipError('ERR_DISK', message, { cause })
      }
    }
  }
}

/** Adds a record to `found`. Returns false if the record is invalid at this position. */
function note(found: Found, mark: string, scan: RecordScan): boolean {
  if ((mark === 'h') !== (found.head === null)) return false
  found.clean = mark === 'e'
  if (mark === 'h') found.head = readHead(scan.text)
  else if (mark === 's') found.start = readStart(scan.text)
  else if (mark === 'p') {
    found.puts += 1
    found.putBytes += scan.bytes
    return scan.hasKey
  }
  return mark === 'h' ? found.head !== null : mark === 's' ? found.start !== null : mark === 'd' || mark === 'e'
}

/** @throws GossipError `ERR_JOURNAL` for a newer format. */
function readHead(text: string): Head | null {
  const head = read(text)
  if (typeof head['version'] !== 'number' || typeof head['file'] !== 'string') return null
  if (head['version'] === version) return { version, file: head['file'] }
  const problem = `the journal is of format ${head['version']}, and this version knows ${version}`
  throw new GossipError('ERR_JOURNAL', `${problem}; it was left as it is. Use the version that wrote it or a newer one.`)
}

function readStart(text: string): Start | null {
  const { boot, durable } = read(text)
  if ((typeof boot !== 'string' && boot !== null) || (durable !== 'sync' && durable !== 'batch')) return null
  return { boot, durable }
}

function read(text: string): Record<string, unknown> {
  try {
    const value = parseJson(text)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
  } catch {
    return {}
  }
}

/**
 * The repair that must precede the next write.
 * - `end`: the file ends with an incomplete record.
 * - `head`: the head names another file, or a former owner may still write to this one.
 * - `file`: the file cannot be trusted.
 */
export type Broken = 'end' | 'head' | 'file' | null

/** A file's state. `doubt`: why peers may know more. `isWritable`: records can be appended. */
export type FileState = { doubt: string | null; damage: Omit<Damage, 'path'> | null; broken: Broken; isWritable: boolean }

/**
 * Whether no crash explains what the file lacks. `syncedBytes` of it are known to have been on the
 * disk, and `boot` is the current boot id.
 */
export function isCorrupt(found: Found, syncedBytes: number, boot: string | null): boolean {
  const { head, damaged, torn, wholeBytes, gap, start } = found
  if (gap === 'corrupt' || (head === null && syncedBytes > 0)) return true
  if ((damaged || torn) && syncedBytes - wholeBytes > pageBytes) return true
  return gap === 'unwritten' && boot !== null && start?.boot === boot
}

/**
 * Judges a file; `found` is null if there was none. `identity` is the file's current identity.
 * `isSeized` is true if a former owner may still have the file open.
 */
export function judge(found: Found | null, identity: string, isSeized: boolean, boot: string | null, syncedBytes = 0): FileState {
  if (found === null) return { doubt: 'there was no journal', damage: null, broken: null, isWritable: false }
  const { head, damaged, torn, start, clean, wholeBytes } = found
  const damage = { at: wholeBytes, isCorrupt: isCorrupt(found, syncedBytes, boot) }
  if (damaged || damage.isCorrupt) return { doubt: 'the journal is damaged', damage, broken: 'file', isWritable: false }
  if (head === null) return { doubt: 'the journal is damaged', damage: null, broken: null, isWritable: false }
  // A backup that is copied over the file gets the file's identity, but is shorter.
  const isMoved = wholeBytes < syncedBytes || !isSameFile(head.file, identity)
  const doubt = isMoved ? 'the journal is a copy, or was put back from one' : start && doubtAfter(start, clean, boot)
  // A former owner cannot reach a new file.
  return { doubt, damage: null, broken: isMoved || isSeized ? 'head' : torn ? 'end' : null, isWritable: true }
}
