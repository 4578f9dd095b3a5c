/**
 * The file operations that a journal needs. `Folder` implements them with node:fs, and
 * test/sim/disk.ts simulates a faulty disk.
 *
 * All methods throw or reject with the system's error.
 */
import type { Bytes } from './records.js'

export const journalName = 'journal'

export interface Disk {
  /** @internal The folder of the files, for logs. */
  readonly path?: string
  /** @internal The path of a file, for messages. */
  pathOf?(name: string): string
  /** Opens a file for reading; null if it does not exist. The caller must close it. */
  reader(name: string): DiskReader | null
  /**
   * Opens a file for writing. With `fresh`, the file must not exist, and is created with the owner and
   * mode of the file `like`, if there is one.
   */
  open(name: string, fresh: boolean, like?: string): DiskFile
  /** Gives an existing file the owner and mode of the file `like`, as far as it can. It never throws. */
  makeLike?(name: string, like: string): void
  /** Renames a file, replacing `to`, on which no operation may be running. */
  rename(from: string, to: string): void
  /** Makes a hard link, replacing `to`. */
  link(from: string, to: string): void
  /** Removes a file if it exists. */
  remove(name: string): void
  /** Resolves when the folder's file names are on the disk. */
  sync(): Promise<void>
  /**
   * Says that a write is pending, until the returned function is called. If syncs queue behind those
   * of other journals, this journal's may then go first.
   */
  hurry?(): () => void
  /** Free bytes on the disk. If they are unknown, the result is null or the method is missing. */
  free?(): number | null
}

/** The error of a file that another program has replaced or removed. Only a new file can help. */
export class FileReplaced extends Error {}

export interface DiskReader extends Bytes {
  close(): void
}

export interface DiskFile {
  /** Identifies the file under any name. A copy has another identity. */
  readonly identity: string
  /** Writes at an offset. Resolves when the system has all bytes. */
  write(bytes: Uint8Array, at: number): Promise<void>
  /** Resolves when all written bytes are on the disk. */
  sync(): Promise<void>
  truncate(size: number): void
  close(): void
}
