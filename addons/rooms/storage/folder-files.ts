/**
 * The files of one room, in the folder that all rooms share.
 *
 * A file is open only during an operation, so loaded rooms use no file descriptors. Each operation
 * also checks that the name still leads to the same file, because a backup may have replaced it.
 */
import {
  closeSync,
  fdatasync,
  fstatSync,
  ftruncateSync,
  readFileSync,
  readSync,
  statSync,
  write,
  type BigIntStats
} from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { FileReplaced, type Disk, type DiskFile, type DiskReader } from '../../journal/file/disk.js'
import { Folder, makeFolder, reopen } from '../../journal/file/folder.js'
import { retryBusy, retryBusySync } from '../../journal/file/busy-retry.js'
import { isSameFile } from '../../journal/file/copy-detection.js'
import { inMemory } from '../../journal/file/records.js'
import type { RoomTurns } from './file-turns.js'

const dataSync = (fd: number): Promise<void> => promisify(fdatasync)(fd)
const writeAt = promisify(write)

/** A file up to this size is read once, although a load reads its head twice. */
const smallBytesMax = 64 << 10

export class RoomDisk implements Disk {
  /** Whether a new file has replaced the journal's. */
  hasRenamed = false
  readonly #folder: Folder
  /** The files that the journal writes to, by their current names. */
  readonly #files = new Map<string, RoomFile>()

  constructor(
    readonly path: string,
    /** The names of the room's files begin with this. */
    private readonly prefix: string,
    private readonly turns: RoomTurns
  ) {
    this.#folder = new Folder(path)
  }

  reader(name: string): DiskReader | null {
    const path = this.pathOf(name)
    const size = statSync(path, { throwIfNoEntry: false })?.size
    if (size === undefined) return null
    if (size <= smallBytesMax) return { ...inMemory(retryBusySync(() => readFileSync(path))), close: () => {} }
    const file = new RoomFile(path, '', this.turns)
    return { size: file.size, read: (into, at) => file.read(into, at), close: () => {} }
  }

  open(name: string, fresh: boolean, like?: string): DiskFile {
    if (fresh) makeFolder(this.path)
    const opened = this.#folder.open(this.prefix + name, fresh, like && this.prefix + like)
    opened.close()
    const file = new RoomFile(this.pathOf(name), opened.identity, this.turns)
    this.#files.set(name, file)
    return file
  }

  rename(from: string, to: string): void {
    this.#folder.rename(this.prefix + from, this.prefix + to)
    this.hasRenamed = true
    this.#forget(to)
    const file = this.#files.get(from)
    if (file === undefined) return
    file.moveTo(this.pathOf(to))
    this.#files.delete(from)
    this.#files.set(to, file)
  }

  link(from: string, to: string): void {
    this.#folder.link(this.prefix + from, this.prefix + to)
  }

  remove(name: string): void {
    this.#forget(name)
    this.#folder.remove(this.prefix + name)
  }

  sync(): Promise<void> {
    return this.turns.sync(() => this.#folder.sync())
  }

  hurry(): () => void {
    return this.turns.hurry()
  }

  free(): number | null {
    return this.#folder.free()
  }

  /** Keeps a file's waiting operations from the next file of that name, which may reuse its inode. */
  #forget(name: string): void {
    this.#files.get(name)?.close()
    this.#files.delete(name)
  }

  pathOf(name: string): string {
    return join(this.path, this.prefix + name)
  }
}

type Numbers = Pick<BigIntStats, 'ino' | 'birthtimeNs'>

/** FAT on Linux may renumber a file whenever it is closed. Its birth time then decides. */
function isSame(before: Numbers, now: Numbers): boolean {
  return before.ino === now.ino || isSameFile(`:${before.ino}:${before.birthtimeNs}`, `:${now.ino}:${now.birthtimeNs}`)
}

class RoomFile implements DiskFile {
  /** The size that this process has left. A copy onto the file keeps the inode, but changes this. */
  size: number
  #path: string
  #isClosed = false
  #runningCount = 0
  #found: Numbers

  constructor(path: string, readonly identity: string, private readonly turns: RoomTurns) {
    const { ino, birthtimeNs, size } = statSync(path, { bigint: true })
    this.#path = path
    this.#found = { ino, birthtimeNs }
    this.size = Number(size)
  }

  read(into: Uint8Array, at: number): number {
    return this.#briefly('r', (fd) => readSync(fd, into, 0, into.length, at))
  }

  write(bytes: Uint8Array, at: number): Promise<void> {
    const writeAll = async (fd: number): Promise<void> => {
      for (let done = 0; done < bytes.length;) {
        done += (await writeAt(fd, bytes, done, bytes.length - done, at + done)).bytesWritten
        this.size = Math.max(this.size, at + done)
      }
    }
    return this.turns.write(() => this.#whileOpen(writeAll))
  }

  sync(): Promise<void> {
    return this.turns.sync(() => this.#whileOpen(dataSync))
  }

  truncate(size: number): void {
    this.#briefly('r+', (fd) => ftruncateSync(fd, size))
    this.size = size
  }

  moveTo(path: string): void {
    this.#path = path
    // FAT on Windows, and some network file systems, derive the inode number from the name.
    const { ino, birthtimeNs } = statSync(path, { bigint: true, throwIfNoEntry: false }) ?? this.#found
    this.#found = { ino, birthtimeNs }
  }

  close(): void {
    this.#isClosed = true
  }

  #briefly<Result>(flags: string, work: (fd: number) => Result): Result {
    const fd = retryBusySync(() => this.#open(flags))
    try {
      return work(fd)
    } finally {
      closeSync(fd)
    }
  }

  async #whileOpen(work: (fd: number) => Promise<void>): Promise<void> {
    const fd = await retryBusy(() => this.#open('r+'))
    this.#runningCount += 1
    try {
      await work(fd)
    } finally {
      this.#runningCount -= 1
      closeSync(fd)
    }
  }

  /** @throws FileReplaced if the path no longer leads to the file as this process left it. */
  #open(flags: string): number {
    if (this.#isClosed) throw new Error('the file is already closed')
    const fd = reopen(this.#path, flags)
    const now = fstatSync(fd, { bigint: true })
    if (isSame(this.#found, now) && (this.#runningCount > 0 || Number(now.size) === this.size)) return fd
    closeSync(fd)
    throw new FileReplaced(`${this.#path} was replaced by another program`)
  }
}
