/**
 * Finds and opens the files of a log: the current file, and older files that rotation created.
 */
import { existsSync, readdirSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { messageOf } from '../common/exit-codes.js'
import { statsOrNull } from './file-identity.js'
import { TextFile } from './text-file.js'

/** The open files of a log. The caller must close them. */
export type OpenedFiles = {
  /** The file that is at the log's path now, if any. */
  current: TextFile | null
  /** Older files, found by name or by inode. */
  older: TextFile[]
  /** `current`, then `older`. */
  all: TextFile[]
  /** An error message for each older file that cannot be read, by its path. */
  unreadable: Map<string, string>
  /** Files in a subfolder that is not read, which are newer than all other older files. */
  strays: string[]
  /** The modification time of each file with an older file's name, opened or not, by its path. */
  times: Map<string, number>
}

type Query = {
  /** The log's path, which may be a link. */
  path: string
  isLink: boolean
  /** The previous target of a link, which may be in another folder. */
  before: string | null
  inodes: ReadonlySet<number>
  /** Files last modified before this time are skipped, unless they are in `inodes`. */
  sinceMs: number
}

type Listing = Pick<OpenedFiles, 'strays' | 'times'> & { current: string | null; files: [path: string, ino: number][] }

const triesMax = 10

/**
 * Whether a name is a rotated form of `base`: app.log.1, app.log-20300101, app.1.log,
 * app-2030-01-01.log or app.log.old. Each may also be compressed.
 */
export function isRotated(name: string, base: string): boolean {
  const plain = unpackedName(name)
  if (plain === base) return name !== base
  const added = addedTo(base, plain)
  return added === '.old' || (/^[-._]/.test(added) && /\d/.test(added) && /^[-._:+TZ\d]+$/.test(added))
}

/** Whether two names differ only in their digits and their compression. */
export function isAlike(one: string, other: string): boolean {
  return unpackedName(one).replace(/\d+/g, '#') === unpackedName(other).replace(/\d+/g, '#')
}

/** Whether a name is that of an older file. A link's earlier targets differ only in digits. */
export function isOlder(name: string, base: string, isLink: boolean): boolean {
  return isRotated(name, base) || (isLink && name !== base && isAlike(name, base))
}

/** Opens the files of a log. Retries if the folder changes: a rotation could hide a file. */
export async function openLogFiles(query: Query): Promise<OpenedFiles> {
  for (let tries = 1;; tries += 1) {
    const listing = await list(query)
    const unreadable = new Map<string, string>()
    const opened = await Promise.all(listing.files.map(([path]) => open(path, path === listing.current ? null : unreadable)))
    const isSame = opened.every((file, i) => file === null || file.stats.ino === listing.files[i]?.[1])
    const after = await list(query)
    const all = opened.filter((file) => file !== null)
    if ((isSame && JSON.stringify(after.files) === JSON.stringify(listing.files)) || tries === triesMax) {
      const current = all.find(({ path }) => path === listing.current) ?? null
      return {
        current,
        older: all.filter((file) => file !== current),
        all,
        unreadable,
        strays: listing.strays,
        times: listing.times
      }
    }
    for (const file of all) await file.close()
  }
}

/** Returns a string that changes when the names or inodes of the log's older files change. */
export function olderFilesKey(path: string, isLink: boolean): string {
  const older = pathsIn(dirname(path)).filter((one) => isOlder(basename(one), basename(path), isLink))
  return JSON.stringify(older.map((one) => [one, statsOrNull(one)?.ino]))
}

/** The paths in a folder. The list is empty if the folder is missing or cannot be read. */
export function pathsIn(folder: string): string[] {
  try {
    return readdirSync(folder).map((name) => join(folder, name))
  } catch {
    return []
  }
}

/** Returns the only subfolder with older files of a log, as with logrotate's `olddir`. Null if such files lie next to the log. */
export function subfolderOf(path: string): string | null {
  if (rotatedIn(dirname(path), basename(path)).length > 0) return null
  const found = subfoldersOf(path)
  return found.length === 1 ? found[0] ?? null : null
}

/** The subfolders with older files of a log. Older files next to another log of that name are that log's. */
function subfoldersOf(path: string): string[] {
  const [base, folders] = [basename(path), pathsIn(dirname(path)).filter((one) => statsOrNull(one)?.isDirectory())]
  return folders.filter((folder) => !existsSync(join(folder, base)) && rotatedIn(folder, base).length > 0)
}

function rotatedIn(folder: string, base: string): string[] {
  return pathsIn(folder).filter((one) => isRotated(basename(one), base))
}

async function list({ path, isLink, before, inodes, sinceMs }: Query): Promise<Listing> {
  const current = await realpath(path).catch(() => null)
  const base = basename(current ?? before ?? path)
  const target = current ?? path
  const folders = new Set([dirname(target), before && dirname(before), subfolderOf(target)].filter((one) => one !== null))
  const files: Listing['files'] = []
  const seen = new Set<number>()
  const times = new Map<string, number>()
  const paths = [...folders].flatMap(pathsIn)
  // The current file comes first, so that its other names are skipped.
  for (const one of current === null ? paths : [current, ...paths.filter((other) => other !== current)]) {
    const stats = statsOrNull(one)
    if (stats?.isFile() !== true || seen.has(stats.ino)) continue
    const hasOlderName = one !== current && isOlder(basename(one), base, isLink)
    if (hasOlderName) times.set(one, stats.mtimeMs)
    // During compression, both the plain and the compressed file exist.
    const plain = unpackedName(one)
    const isDuplicate = hasOlderName && plain !== one && plain !== current && paths.includes(plain)
    if (one !== current && !inodes.has(stats.ino) && (!hasOlderName || isDuplicate || stats.mtimeMs < sinceMs)) continue
    seen.add(stats.ino)
    files.push([one, stats.ino])
  }
  const strays = newerFilesIn(subfoldersOf(target).filter((folder) => !folders.has(folder)), base, [...times.values()])
  return { current, files, strays: [...strays.keys()], times: new Map([...times, ...strays]) }
}

/** The rotated files that are newer than all of `times`, with their own times. An archive has no such files. */
function newerFilesIn(folders: readonly string[], base: string, times: readonly number[]): Map<string, number> {
  // A backup may have rounded times.
  const newestMs = times.reduce((a, b) => Math.max(a, b), 0) + 1
  const found = new Map<string, number>()
  for (const path of folders.flatMap((folder) => rotatedIn(folder, base))) {
    const stats = statsOrNull(path)
    if (stats?.isFile() === true && stats.mtimeMs > newestMs) found.set(path, stats.mtimeMs)
  }
  return found
}

export function unpackedName(name: string): string {
  return name.replace(/\.(gz|zst|xz|bz2|zip)$/, '')
}

/** The text that `name` adds to `base`, at the end or before the extension. */
function addedTo(base: string, name: string): string {
  if (name.startsWith(base)) return name.slice(base.length)
  const dot = base.lastIndexOf('.')
  const [stem, extension] = [base.slice(0, dot), base.slice(dot)]
  const isMatch = dot > 0 && name.length > base.length && name.startsWith(stem) && name.endsWith(extension)
  return isMatch ? name.slice(stem.length, -extension.length) : ''
}

/** Null if the file is missing. Other errors go into `unreadable`, or are thrown if it is null. */
async function open(path: string, unreadable: Map<string, string> | null): Promise<TextFile | null> {
  try {
    return await TextFile.open(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    if (unreadable === null) throw error
    unreadable.set(path, messageOf(error))
    return null
  }
}
