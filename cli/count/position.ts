/**
 * Defines the position that a host stores for a log, and compares files with its fingerprints.
 *
 * A fingerprint consists of checksums of the counted text. It identifies a file after a rename, a
 * copy or compression. The field names are stored in registers, so they must not change.
 */
import { createHash } from 'node:crypto'
import { windowBytes, type TextFile } from './text-file.js'

/** The last line of a file, if it was counted before its line end was written. */
export type PartialLine = {
  bytes: number
  /** The counter that got the line. Null if unknown; the count is then never corrected. */
  name: string | null
}

/** How far one file was counted, with its fingerprint. 0.1.0 stored only the first five fields. */
export type FilePosition = {
  dev: number
  ino: number
  /** Bytes of text up to the end of the last complete line. */
  offset: number
  /** Checksum of the first `headBytes` bytes of the counted text, 256 at most. */
  head: string
  headBytes: number
  /** Checksum of the last 256 bytes of the counted text. */
  tail?: string
  /** The file's birth time in milliseconds since 1970. File systems reuse inode numbers. */
  born?: number
  rest?: PartialLine
  /** Checksums of the text before bytes 16, 32, 64 and so on, 8 digits each. */
  steps?: string
  /** The column of the `--by` field, from the log's last `#Fields:` line. */
  column?: number
  /** Bytes before `offset` that contain the first parts of a container's unfinished line. */
  reread?: number
}

/** The position of a log. The newest file's fields are at the top. */
export type Position = FilePosition & {
  /** The number of files started. It makes positions differ even if files have the same text. */
  turn?: number
  /** Rotated files last modified before this time are not counted. Milliseconds since 1970. */
  since?: number
  /**
   * When the current file and the newest older files were last modified, in seconds since 1970.
   * Renaming and compression keep these times, so a file from before `since` with another one is unknown.
   */
  seen?: number[]
  /** The link's target, if the log is a link. */
  path?: string
  /** The name of the machine or container that counted. */
  machine?: string
  /** The `markOf` of another host's position, if the run began there. */
  continues?: string
  /** The log's `key`, by which a run under another path finds this position. */
  key?: string
  /** The log's name, without its folder. */
  base?: string
  /** The older files, newest first. */
  older?: FilePosition[]
  /** The counted bytes of files that do not fit into `older`. The host takes a batch only if the position moves. */
  unlistedBytes?: number
}

export type FilePositions = [newest: FilePosition, ...older: FilePosition[]]

const firstStepBytes = 16
const stepDigits = 8

export function filePositionsOf(position: Position): FilePositions {
  const { turn: _turn, since: _since, seen: _seen, path: _path, machine: _machine, continues: _continues, ...files } = position
  const { key: _key, base: _base, unlistedBytes: _unlistedBytes, older = [], ...newest } = files
  return [newest, ...older]
}

/** The number of counted bytes, including a partial last line. */
export function endOf({ offset, rest }: { offset: number; rest?: PartialLine | null }): number {
  return offset + (rest?.bytes ?? 0)
}

/** Says briefly where a position ends: in which of the log's files, and after how many bytes. */
export function markOf(position: Position): string {
  return `${position.turn ?? 0}/${endOf(position)}`
}

export function checksum(text: Buffer): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

/** Compares inode and birth time. The device number can change when a volume is attached again. */
export function hasInode({ stats }: Pick<TextFile, 'stats'>, { ino, born = stats.birthtimeMs }: FilePosition): boolean {
  return stats.ino === ino && stats.birthtimeMs === born
}

/** Whether the file contains the counted text, judged by the first and last bytes of that text. */
export async function hasFingerprint(file: TextFile, position: FilePosition): Promise<boolean> {
  const { head, headBytes, tail } = position
  const end = endOf(position)
  // If no text was counted, only the inode identifies the file.
  if (headBytes === 0 && !hasInode(file, position)) return false
  if (!file.isPacked && file.stats.size < end) return false
  if (checksum(await file.slice(0, headBytes)) !== head) return false
  if (tail !== undefined) return checksum(await file.windowBefore(end)) === tail
  // Version 0.1.0 stored no tail. A copy has a line end at the position. A different file with the
  // same header rarely has one there.
  return hasInode(file, position) || end === headBytes || (await file.slice(end - 1, end)).toString() === '\n'
}

/** Adds the steps that lie in newly read text. A file read from its middle gets no steps. */
export function extendSteps(before: string, { from, text }: { from: number; text: Buffer }): string {
  let steps = before
  for (let at = firstStepBytes * 2 ** (steps.length / stepDigits); at <= from + text.length; at *= 2) {
    const start = Math.max(0, at - windowBytes)
    if (start < from) break
    steps += checksum(text.subarray(start - from, at - from)).slice(0, stepDigits)
  }
  return steps
}

/**
 * If the file may be a copy that was made before the last counted lines came, returns the offset
 * of the last step at which it has the counted text. Otherwise returns 0.
 */
export async function sharedStepOf(file: TextFile, position: FilePosition): Promise<number> {
  const length = await file.length()
  if (length < firstStepBytes || length >= endOf(position)) return 0
  const i = Math.floor(Math.log2(length / firstStepBytes))
  const [at, step] = [firstStepBytes * 2 ** i, (position.steps ?? '').slice(i * stepDigits, (i + 1) * stepDigits)]
  return step === checksum(await file.windowBefore(at)).slice(0, stepDigits) ? at : 0
}

/** Whether the file is too short for the position, but may be an unfinished rewrite of its text. */
export async function mayBeRewriting(file: TextFile, position: FilePosition): Promise<boolean> {
  const [{ size }, { head, headBytes }] = [await file.stat(), position]
  return size < endOf(position) && (size < headBytes || checksum(await file.slice(0, headBytes)) === head)
}
