/**
 * Implements `Disk` with node:fs.
 *
 * Rare operations, such as open and rename, are synchronous. Writes and syncs are asynchronous, so
 * they do not block a running host.
 */
import {
  closeSync,
  copyFileSync,
  fdatasync,
  fstatSync,
  fsync,
  fsyncSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  write
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { diskSizeOf } from '../../common/disk-size.js'
import { needsNode } from '../../../lib/base/needs-node.js'
import { accessOf, createLike, handOverFolder, makeLike, type Access } from './permissions.js'
import { FileReplaced, type Disk, type DiskFile, type DiskReader } from './disk.js'
import { retryBusySync } from './busy-retry.js'
import { birthOf, type Times } from './copy-detection.js'

needsNode(fsync)
const dataSync = (fd: number): Promise<void> => promisify(fdatasync)(fd)
const fullSync = promisify(fsync)

/**
 * Error codes of file systems that cannot sync a folder: FAT, network file systems, and shared
 * folders of virtual machines. These file systems store names without a sync.
 */
const unsyncable = new Set(['EINVAL', 'EPERM', 'EACCES', 'EISDIR', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP'])

/** Creates a folder and its missing parents, and syncs their names to the disk. Root gives each to the owner of its parent. */
export function makeFolder(path: string): void {
  const first = makeAll(resolve(path), undefined, handOverFolder)
  if (first === null || process.platform === 'win32') return
  for (let made = resolve(path); made.length >= first.length; made = dirname(made)) {
    try {
      const above = openSync(dirname(made), 'r')
      try {
        fsyncSync(above)
      } finally {
        closeSync(above)
      }
    } catch (error) {
      if (!unsyncable.has((error as NodeJS.ErrnoException).code ?? '')) throw error
    }
  }
}

/**
 * Creates a folder at an absolute path, and its missing parents. Returns the highest folder that
 * was created, or null.
 *
 * Node's `recursive` loops forever on file systems that refuse new folders with ENOENT, as
 * automounters do.
 */
export function makeAll(path: string, mode?: number, onMade?: (path: string) => void): string | null {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return null
  const first = dirname(path) === path ? null : makeAll(dirname(path), mode, onMade)
  try {
    mkdirSync(path, { mode })
    onMade?.(path)
  } catch (error) {
    // Another process may have created it meanwhile.
    const found = statSync(path, { throwIfNoEntry: false })
    if (found?.isFile() === true) throw new Error(`EEXIST: ${path} is a file, and a folder is needed`, { cause: error })
    if (found?.isDirectory() !== true) throw error
  }
  return first ?? path
}

/** Opens a file again. @throws FileReplaced if it is gone. */
export function reopen(path: string, flags: string): number {
  try {
    return openSync(path, flags)
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code === 'ENOENT' ? new FileReplaced(`${path} was removed`) : error
  }
}

/** Creates a file, and returns its descriptor for writing. */
export type CreateFile = (path: string) => number

export class Folder implements Disk {
  /** The files that were opened for writing, by their current names. */
  private readonly files = new Map<string, FolderFile>()

  /** @param createFirst creates a fresh file if there is no file `like` to take its owner and mode from */
  constructor(readonly path: string, private readonly createFirst?: CreateFile) {}

  reader(name: string): DiskReader | null {
    try {
      const file = retryBusySync(() => openSync(this.pathOf(name), 'r'))
      const { size } = fstatSync(file)
      return { size, read: (into, at) => readSync(file, into, 0, into.length, at), close: () => closeSync(file) }
    } catch (error) {
      // Windows also reports ENOENT if the folder is a file.
      const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT'
      if (isMissing && statSync(this.path, { throwIfNoEntry: false })?.isFile() !== true) return null
      throw error
    }
  }

  open(name: string, fresh: boolean, like?: string): DiskFile {
    // If that file was deleted, this process still knows its owner and mode.
    const model = like === undefined ? undefined : accessOf(this.pathOf(like)) ?? this.files.get(like)?.access
    const create = (model === undefined ? this.createFirst : undefined) ?? ((path) => createLike(path, model))
    const fd = retryBusySync(() => (fresh ? create(this.pathOf(name)) : openSync(this.pathOf(name), 'r+')))
    try {
      // A new file is unchanged, so its birth time is right even if it is really the change time.
      const birth = birthOf(fstatSync(fd, { bigint: true }), () => (fresh ? null : this.times()))
      // On exFAT under macOS, an empty file has no inode number yet. The head overwrites this byte.
      if (fresh) ftruncateSync(fd, 1)
      const file = new FolderFile(fd, birth)
      this.files.set(name, file)
      return file
    } catch (error) {
      closeSync(fd)
      throw error
    }
  }

  makeLike(name: string, like: string): void {
    makeLike(this.pathOf(name), this.pathOf(like))
  }

  /** The folder's times; null if the folder cannot be opened. */
  private times(): Times | null {
    try {
      const folder = openSync(this.path, 'r')
      try {
        return fstatSync(folder, { bigint: true })
      } finally {
        closeSync(folder)
      }
    } catch {
      return null
    }
  }

  rename(from: string, to: string): void {
    // Windows, and its shares on any system, refuse to replace a file that is open.
    this.files.get(to)?.release(this.pathOf(to))
    renameSync(this.pathOf(from), this.pathOf(to))
    const moved = this.files.get(from)
    this.files.delete(from)
    if (moved !== undefined) this.files.set(to, moved)
  }

  link(from: string, to: string): void {
    this.remove(to)
    try {
      linkSync(this.pathOf(from), this.pathOf(to))
    } catch {
      // FAT and some network file systems have no hard links.
      copyFileSync(this.pathOf(from), this.pathOf(to))
    }
  }

  remove(name: string): void {
    // The file is usually missing, and `rmSync` would then build two errors.
    if (lstatSync(this.pathOf(name), { throwIfNoEntry: false }) === undefined) return
    retryBusySync(() => rmSync(this.pathOf(name), { force: true }))
  }

  async sync(): Promise<void> {
    // Windows stores names without a sync, and cannot open folders.
    if (process.platform === 'win32') return
    try {
      const folder = openSync(this.path, 'r')
      try {
        await fullSync(folder)
      } finally {
        closeSync(folder)
      }
    } catch (error) {
      if (!unsyncable.has((error as NodeJS.ErrnoException).code ?? '')) throw error
    }
  }

  free(): number | null {
    return diskSizeOf(() => statfsSync(this.path))?.freeBytes ?? null
  }

  pathOf(name: string): string {
    return join(this.path, name)
  }
}

class FolderFile implements DiskFile {
  readonly identity: string
  /** Whether the file system counts hard links. Some always report zero. */
  private readonly countsNames: boolean
  private readonly accessAtOpen: Access
  /** The descriptor; or how the file was left when it was released; or null after `close`. */
  private handle: number | { path: string; state: string } | null

  constructor(fd: number, birth: bigint) {
    const { dev, ino, nlink, uid, gid, mode } = fstatSync(fd, { bigint: true })
    // The inode number is not enough: the system reuses it after a file is removed.
    this.identity = `${dev}:${ino}:${birth}`
    this.countsNames = nlink > 0n
    this.accessAtOpen = { uid: Number(uid), gid: Number(gid), mode: Number(mode) }
    this.handle = fd
  }

  get access(): Access {
    return typeof this.handle === 'number' ? fstatSync(this.handle) : this.accessAtOpen
  }

  /** Closes the descriptor. The next operation opens the file at `path` again. */
  release(path: string): void {
    const { handle } = this
    if (typeof handle !== 'number') return
    this.handle = { path, state: stateOf(handle) }
    closeSync(handle)
  }

  /** @throws FileReplaced if a released file is no longer as this process left it. */
  private get fd(): number {
    const { handle } = this
    if (typeof handle === 'number') return handle
    if (handle === null) throw new Error('the file is already closed')
    const fd = retryBusySync(() => reopen(handle.path, 'r+'))
    if (stateOf(fd) === handle.state) return (this.handle = fd)
    closeSync(fd)
    throw new FileReplaced(`${handle.path} was replaced by another program`)
  }

  async write(bytes: Uint8Array, at: number): Promise<void> {
    for (let done = 0; done < bytes.length;) {
      done += await new Promise<number>((resolve, reject) => {
        write(this.fd, bytes, done, bytes.length - done, at + done, (error, written) => {
          if (error === null) resolve(written)
          else reject(error)
        })
      })
    }
  }

  async sync(): Promise<void> {
    await dataSync(this.fd)
    // Writes to a removed file succeed, but its data is lost when this process ends.
    if (this.countsNames && fstatSync(this.fd).nlink === 0) throw new Error('the file "journal" was removed')
  }

  truncate(size: number): void {
    ftruncateSync(this.fd, size)
  }

  close(): void {
    const { handle } = this
    this.handle = null
    if (typeof handle === 'number') closeSync(handle)
  }
}

function stateOf(fd: number): string {
  const { ino, size } = fstatSync(fd, { bigint: true })
  return `${ino} ${size}`
}
