/**
 * Matches the files that were counted before with the files that exist now, and finds new files.
 *
 * A file with the same inode and fingerprint is the same file. Otherwise the fingerprint alone
 * decides, because editors, rsync, `copytruncate` and gzip put the same text into a new inode.
 * Where the files leave it open whether lines are missed or count twice, the result has a doubt.
 */
import type { Stats } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { markedFilesMax } from '../common/limits.js'
import type { FileReader } from './file-reader.js'
import { statsOrNull } from './file-identity.js'
import { hasFingerprint, hasInode, mayBeRewriting, sharedStepOf, type FilePosition } from './position.js'
import { isAlike, isOlder, unpackedName, type OpenedFiles } from './rotation.js'
import { TextFile, windowBytes } from './text-file.js'

/** A file that was counted before. It has a reader while this process keeps it open. */
export type CountedFile = { position: FilePosition; reader: FileReader | null }

/** The existing file for each counted file that was found. */
type Matches = Map<CountedFile, TextFile>

type Missed = {
  /** Files that were created and rotated since the last scan, oldest first. */
  missed: TextFile[]
  /** Missed files that hold only a header or a copy. Only their future lines count. */
  startAtEnd: ReadonlySet<TextFile>
  /** A sentence for each reason why the count may become wrong. */
  doubts: string[]
}

export type MatchResult = Missed & {
  matches: Matches
  /** Whether the log is shorter than the counted text, and may be in the middle of a rewrite. */
  mayBeRewriting: boolean
  /** The time after which a modified file was taken as missed. Null if none is known. */
  sinceMs: number | null
}

/** What the position says about the time of the last scan. */
type Times = { sinceMs: number | null; seen: readonly number[] | null; isSinceStale: boolean }

type Scan = {
  /** Newest first. */
  counted: readonly CountedFile[]
  /** The older files whose names rotation could have made. */
  rotated: readonly TextFile[]
  matches: Matches
  isLink: boolean
}

const ifOlder = 'If it has uncounted lines of this log, pipe it into count.'

const noneMissed: Missed = { missed: [], startAtEnd: new Set(), doubts: [] }

/** `counted` starts with the newest file. */
export async function matchFiles(
  counted: readonly CountedFile[],
  files: OpenedFiles,
  isLink: boolean,
  { sinceMs, seen, isSinceStale }: Times
): Promise<MatchResult> {
  const { current, older } = files
  const rotated = older.filter(({ name }) => current !== null && isOlder(name, current.name, isLink))
  const matches: Matches = new Map()
  const scan = { counted, rotated, matches, isLink }
  const [last] = counted
  const fromMs = isSinceStale ? notBeforeBirth(sinceMs, last) : sinceMs
  const hasCopy = await matchCounted(scan, files, fromMs ?? Infinity)
  // The fingerprint alone does not rule out a rotation: a new file may have the same header. The
  // inode does not either if nothing was counted: the log may have been copied and truncated.
  const isSameInode = [...matches].some(([{ position }, file]) => file === current && hasInode(file, position))
  if (last === undefined || current === null || (isSameInode && last.position.offset !== 0 && !hasCopy)) {
    return { matches, ...noneMissed, mayBeRewriting: false, sinceMs: isSinceStale && current !== null ? null : sinceMs }
  }
  const lastFile = matches.get(last)
  const isGone = lastFile === undefined || (lastFile !== current && !rotated.includes(lastFile))
  // Version 0.1.0 stored no time. The modification time of the file that it counted replaces it.
  const stored = fromMs ?? lastFile?.stats.mtimeMs ?? Infinity
  const [since, sureMs] = isSinceStale ? unsureSpanOf(scan, current, last, stored) : [stored, -Infinity]
  const found = await findMissed(scan, current, last, since, [...files.times.keys()])
  const unsure = found.missed.filter((file) => file.stats.mtimeMs <= sureMs && !found.startAtEnd.has(file))
  if (isSinceStale) unsure.push(...await matchedByHeader(scan, current, last))
  return {
    matches,
    ...found,
    missed: found.missed.filter((file) => !unsure.includes(file)),
    doubts: [
      ...await lossOf(scan, current, last),
      ...found.doubts,
      ...await unreadFiles(scan, files, since, seen),
      ...unsure.map(({ name }) => `${name} may have been counted by an earlier version, which kept no record of it. ${ifOlder}`)
    ],
    mayBeRewriting: isGone && await mayBeRewriting(current, last.position),
    sinceMs: Number.isFinite(since) ? since : null
  }
}

/** Each file that is new since the last scan was modified after the birth of the newest counted file. */
function notBeforeBirth(sinceMs: number | null, last: CountedFile | undefined): number | null {
  return sinceMs === null ? null : Math.max(sinceMs, last?.position.born ?? 0)
}

/**
 * For a stale `sinceMs`, returns the span of modification times in which a file may or may not have
 * been counted. Files from before that span preceded the newest counted file, and later ones are new.
 */
function unsureSpanOf(scan: Scan, current: TextFile, last: CountedFile, sinceMs: number): [fromMs: number, toMs: number] {
  const lastFile = scan.rotated.find((file) => file === scan.matches.get(last))
  // Version 0.18.0 stored an empty log's position only at first, or together with the file before it.
  if (lastFile === undefined) return [sinceMs, last.position.offset === 0 ? sinceMs : Infinity]
  // Late lines or compression may date a file after the next one. Otherwise copies are in order.
  const { mtimeMs, birthtimeMs } = lastFile.stats
  const isInOrder = hasInode(current, last.position) && (!lastFile.isPacked || mtimeMs < birthtimeMs)
  return [isInOrder ? Math.max(sinceMs, mtimeMs) : sinceMs, mtimeMs]
}

/** If only a header was counted, and the file before it was forgotten, that file matches too. Returns the doubtful match. */
async function matchedByHeader({ counted, matches }: Scan, current: TextFile, last: CountedFile): Promise<TextFile[]> {
  const file = matches.get(last)
  if (counted.length > 1 || file === undefined || file === current || await isSameFile(last, file)) return []
  return await hasText(last, current) ? [file] : []
}

/** Says that the newest counted file is lost. After `copytruncate`, its copy may lack the last counted lines. */
async function lossOf(scan: Scan, current: TextFile, last: CountedFile): Promise<string[]> {
  const { offset } = last.position
  if (offset === 0 || filesOf([last], scan.matches).length > 0) return []
  for (const file of scan.rotated) if (await isSureCopy(file, last, current)) return []
  return [
    `${current.name} was counted up to byte ${offset}, but no readable file in its folder has that text now. ` +
    'If it was rotated into another folder, move all its older files there, and overwrite none. Unless that is a subfolder, ' +
    'also put a symbolic link to it next to the log. If it was renamed, put it back. ' +
    'If it was edited or emptied, no exact count is possible.'
  ]
}

/** Names the older files that are new, but are not read: they are unreadable, lie elsewhere, or seem older than the last scan. */
async function unreadFiles(scan: Scan, files: OpenedFiles, sinceMs: number, seen: readonly number[] | null): Promise<string[]> {
  const [{ counted, matches }, { unreadable, strays, times }] = [scan, files]
  const isNew = (path: string): boolean => (times.get(path) ?? 0) > sinceMs
  const causes = [...unreadable].flatMap(([path, why]) => (isNew(path) ? why : []))
  const elsewhere: string[] = []
  for (const path of isReadElsewhere(counted[0], matches) ? [] : strays.filter(isNew)) {
    if (!await isBackup(path, files.all).catch(() => false)) elsewhere.push(path)
  }
  // A counted file that has been compressed in another format explains one of them.
  const lostCount = counted.filter((one) => !matches.has(one) && (one.reader !== null || one.position.offset > 0)).length
  const matched = new Set([...matches.values()].map(({ path }) => path))
  const oldest = seen === null ? Infinity : seen[markedFilesMax] ?? -Infinity
  const backdated = [...times].filter(([path, ms]) => {
    const second = Math.floor(ms / 1_000)
    return ms <= sinceMs && second > oldest && seen?.includes(second) === false && !matched.has(path) && !strays.includes(path)
  })
  return [
    ...causes.length > lostCount ? causes.map((why) => `an older file cannot be read: ${why}`) : [],
    ...elsewhere.map((path) =>
      `${path} is newer than the log's older files in another folder, and is not read. ` +
      `If it is a backup or belongs to another log, create the empty file ${join(dirname(path), files.current?.name ?? '')}, ` +
      `so that count ignores that folder. Otherwise move all the log's older files into ${dirname(path)}, and overwrite none.`
    ),
    ...backdated.map(([path]) => `${basename(path)} is new, but is dated before the last run. ${ifOlder}`)
  ]
}

/** Whether one of `files` has all the text of the file at `path`. Throws if a file cannot be read. */
async function isBackup(path: string, files: readonly TextFile[]): Promise<boolean> {
  const file = await TextFile.open(path)
  try {
    return await isPrefixOfAny(file, files)
  } finally {
    await file.close()
  }
}

/** Whether a counted file has left the folders that are searched, but is still open. */
export function isReadElsewhere(one: CountedFile | undefined, matches: Matches): boolean {
  return one?.reader?.isRewritten === false && !matches.has(one)
}

/** Fills `matches`. Returns whether a candidate for the newest file seems to be an old copy. */
async function matchCounted(scan: Scan, { current, older, all }: OpenedFiles, sinceMs: number): Promise<boolean> {
  const { counted, rotated, matches } = scan
  const free = new Set(all)
  const matchFirst = async (one: CountedFile, files: Iterable<TextFile>, isMatch = hasText): Promise<void> => {
    for (const file of files) {
      if (!free.has(file) || !await isMatch(one, file)) continue
      const before = matches.get(one)
      if (before !== undefined) free.add(before)
      matches.set(one, file)
      free.delete(file)
      return
    }
  }
  // Only the inode identifies an empty file, so files with text are matched first.
  const withText = counted.filter(({ position }) => position.headBytes > 0)
  for (const one of withText) await matchFirst(one, free, isSameFile)
  const [last] = counted
  for (const one of withText) {
    if (one === last || matches.has(one)) continue
    // Text that the current file has too, such as a header, does not identify an older file.
    if (current === null || !await hasText(one, current)) await matchFirst(one, older)
  }
  let hasCopy = false
  if (last !== undefined && withText.includes(last) && !rotated.some((file) => file === matches.get(last))) {
    // If only a header was counted, a new file looks like the old one. A rotated file with that
    // header and with lines of its own shows the rotation.
    const candidates: TextFile[] = []
    for (const file of rotated.filter((one) => free.has(one) && one.stats.mtimeMs > sinceMs)) {
      if (!await hasText(last, file)) continue
      if (await isOldCopy(file, scan)) hasCopy = true
      else candidates.push(file)
    }
    const originals = await withoutCopies(candidates, [current, matches.get(last) ?? null, ...filesOf(counted.slice(1), matches)])
    await matchFirst(last, originals)
    // An editor may rename the old file, to app.log~ for example, and write its text to a new file.
    if (originals.length === 0 && current !== null) await matchFirst(last, [current])
    if (!matches.has(last)) await matchFirst(last, older)
  }
  for (const one of counted) if (!withText.includes(one)) await matchFirst(one, free, isSameFile)
  return hasCopy
}

/** Finds files that were created and rotated after `sinceMs`. `paths` are those of all older files. */
async function findMissed(scan: Scan, current: TextFile, newest: CountedFile, sinceMs: number, paths: string[]): Promise<Missed> {
  const { counted, rotated, matches, isLink } = scan
  const last = newest.position
  const matched = new Set(matches.values())
  const free = rotated.filter((file) => !matched.has(file) && file.stats.mtimeMs > sinceMs)
  // The log's own inode may have been truncated and then renamed. That file is never a copy.
  const own = free.filter((file) => hasInode(file, last)).slice(0, 1)
  const hasCountedInode = (file: TextFile): boolean => counted.some(({ position }) => hasInode(file, position))
  const others = free.filter((file) => !own.includes(file) && (hasCountedInode(file) || isBornAfter(file, sinceMs)))
  // app.1.log may belong to another process. So a name needs a date, or a pattern that rotation is seen to use.
  const examples = rotated.filter((file) => matched.has(file))
  const isEmptied = (file: TextFile): boolean => current.stats.size === 0 && current.stats.mtimeMs >= file.stats.mtimeMs
  const hasKnownPattern = (file: TextFile): boolean => {
    const { name } = file
    if (/\d{4}-\d\d-\d|\d{8}/.test(name)) return true
    if (examples.length > 0) return examples.some((example) => isAlike(name, example.name))
    if (isEmptied(file) || paths.some((path) => isAlike(name, basename(path)) && isRetired(path))) return true
    return !matches.has(newest) || name.startsWith(current.name) || (isLink && isAlike(name, current.name))
  }
  const [expected, unexpected] = [others.filter(hasKnownPattern), others.filter((file) => !hasKnownPattern(file))]

  const covered = [current, ...own, ...rotated.filter(({ stats }) => stats.mtimeMs <= sinceMs), ...filesOf(counted, matches)]
  const originals = [...await withoutCopies(expected, covered), ...await withoutCopies(unexpected, [...covered, ...expected])]
  const copies: TextFile[] = []
  for (const file of originals) if (await isOldCopy(file, scan)) copies.push(file)
  // A renamed file without lines of its own may still get late lines; a copy gets none. If the log
  // still has its inode, nothing was renamed.
  const mayGrow = others.filter((file) =>
    !originals.includes(file) && (isLink || (!hasInode(current, last) && !file.isPacked && wasRenamed(file.stats)))
  )
  const added = [...originals.filter((file) => !copies.includes(file)), ...mayGrow]
  const doubts = added.filter((file) => !hasKnownPattern(file)).map(({ name }) => {
    return `${name} is named like an older file of ${current.name}, but may be the log of another program. If it is not, compress it with gzip.`
  })
  for (const file of copies) {
    const areSure = await Promise.all(counted.map((one) => isSureCopy(file, one, current)))
    if (!areSure.includes(true))
      doubts.push(`${file.name} starts like a counted file that is gone, and may be its copy. ${ifOlder}`)
  }
  return {
    missed: [...own, ...copies, ...added.filter(hasKnownPattern)].sort(oldestFirst),
    startAtEnd: new Set([...copies, ...mayGrow]),
    doubts
  }
}

/** Whether a file shares more with a counted one than the header, which the current file has too. */
async function isSureCopy(file: TextFile, { position }: CountedFile, current: TextFile): Promise<boolean> {
  const at = await sharedStepOf(file, position)
  return at > 0 && !(await file.windowBefore(at)).equals(await current.windowBefore(at))
}

async function isSameFile({ position, reader }: CountedFile, file: TextFile): Promise<boolean> {
  if (reader !== null && !reader.isRewritten && reader.file.is(file.stats)) return true
  return hasInode(file, position) && hasFingerprint(file, position)
}

function hasText({ position }: CountedFile, file: TextFile): Promise<boolean> {
  return hasFingerprint(file, position)
}

/** The files where counting continues. An open, deleted file may be longer than its copy. */
function filesOf(counted: readonly CountedFile[], matches: Matches): TextFile[] {
  return counted.flatMap((one) => matches.get(one) ?? (one.reader === null || one.reader.isRewritten ? [] : one.reader.file))
}

/** Whether a file may be a copy of a counted file that is gone, and lacks its last lines. */
async function isOldCopy(file: TextFile, { counted, matches }: Scan): Promise<boolean> {
  for (const one of counted) if (filesOf([one], matches).length === 0 && await sharedStepOf(file, one.position) > 0) return true
  return false
}

/**
 * Drops each file whose text is a prefix of another one in `files` or `covered`, and sorts the rest
 * oldest first.
 *
 * Of equal files the oldest is kept. A backup is newer, and may be overwritten before it is read.
 */
async function withoutCopies(files: readonly TextFile[], covered: readonly (TextFile | null)[]): Promise<TextFile[]> {
  const kept = new Set([...covered.filter((one) => one !== null), ...files])
  const sorted = files.toSorted(oldestFirst)
  for (const file of sorted.toReversed()) {
    kept.delete(file)
    if (!await isPrefixOfAny(file, kept)) kept.add(file)
  }
  return sorted.filter((file) => kept.has(file))
}

async function isPrefixOfAny(file: TextFile, others: Iterable<TextFile>): Promise<boolean> {
  const length = await file.length()
  // An empty file may be the copy of an empty log, which the next copy overwrites.
  if (length === 0) return true
  const isEqualBefore = async (other: TextFile, end: number): Promise<boolean> => {
    return (await file.windowBefore(end)).equals(await other.windowBefore(end))
  }
  for (const other of others) {
    if (await isEqualBefore(other, Math.min(length, windowBytes)) && await isEqualBefore(other, length)) return true
  }
  return false
}

function oldestFirst(a: TextFile, b: TextFile): number {
  return a.stats.mtimeMs - b.stats.mtimeMs
}

/** Also true if the file system has no birth times. */
function isBornAfter({ stats: { birthtimeMs } }: TextFile, sinceMs: number): boolean {
  return birthtimeMs === 0 || birthtimeMs > sinceMs
}

/** Whether the file got its name after its last write. A copy gets its name before its text. */
function wasRenamed({ birthtimeMs, mtimeMs, ctimeMs }: Stats): boolean {
  return birthtimeMs <= mtimeMs && mtimeMs < ctimeMs
}

/** Whether a file was compressed or renamed, so that it is no program's current log. */
function isRetired(path: string): boolean {
  const stats = statsOrNull(path)
  return unpackedName(path) !== path || (stats !== null && stats.size > 0 && wasRenamed(stats))
}
