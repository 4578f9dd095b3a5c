/**
 * A folder of rooms in memory, with real file journals. It can be copied as a crash would leave it.
 */
import { withLimits } from '../../../../lib/base/limits.js'
import { realTime } from '../../../../lib/base/time.js'
import type { Disk } from '../../../../addons/journal/file/disk.js'
import { FileJournal } from '../../../../addons/journal/file/file.js'
import type { RoomJournals } from '../../../../addons/entries/rooms.js'

type File = { readonly inode: number; bytes: Buffer; synced: Buffer }

export class MemoryFolder {
  /** Called after each step that changes the disk, and in the middle of each write. */
  onStep = (): void => {}
  /** The files by the room's name, a newline, and the file's name. */
  #files = new Map<string, File>()
  #syncedFiles = new Map<string, File>()
  #inodes = 0
  #boots = 0

  /** Tells the states of one run apart. */
  get summary(): string {
    return [...this.#files].map(([key, { inode, bytes }]) => [key, inode, bytes.length]).join()
  }

  /** Returns what a killed process leaves, or a loss of power that keeps nothing unsynced. */
  after(fault: 'a kill' | 'a loss of power'): MemoryFolder {
    const copy = new MemoryFolder()
    for (const [key, { inode, bytes, synced }] of fault === 'a kill' ? this.#files : this.#syncedFiles) {
      copy.#files.set(key, { inode, bytes: fault === 'a kill' ? bytes : synced, synced })
    }
    copy.#syncedFiles = new Map(copy.#files)
    copy.#inodes = this.#inodes
    copy.#boots = this.#boots + Number(fault !== 'a kill')
    return copy
  }

  /** Without `canList`, the storage tells no names and sizes, as a database. */
  journals(canList: boolean): RoomJournals {
    const keyOf = (name: string): string => `${name}\njournal`
    const listing = {
      names: async () => [...this.#files.keys()].flatMap((key) => /^(.+)\njournal$/.exec(key)?.[1] ?? []),
      sizeOf: async (name: string) => this.#files.get(keyOf(name))?.bytes.length ?? 0
    }
    return {
      open: async (name) => {
        const options = { durable: 'sync', boot: `boot ${this.#boots}`, limits: withLimits({}), after: realTime.after } as const
        return new FileJournal(this.#diskOf(`${name}\n`), options)
      },
      remove: (name) => (this.#move(keyOf(name), null), this.#sync()),
      rename: (from, to) => (this.#move(keyOf(from), keyOf(to)), this.#sync()),
      ...(canList && listing)
    }
  }

  /** Returns a database that renames by a copy and a deletion, as a page does. */
  copyingJournals(): RoomJournals {
    const journals = this.journals(false)
    return {
      ...journals,
      rename: async (from, to) => {
        this.#files.set(`${to}\njournal`, { ...this.#files.get(`${from}\njournal`) as File, inode: this.#inodes += 1 })
        await this.#sync()
        await journals.remove(from)
      }
    }
  }

  #diskOf(prefix: string): Disk {
    return {
      reader: (name) => {
        const bytes = this.#files.get(prefix + name)?.bytes
        return bytes === undefined ? null : { size: bytes.length, read: (into, at) => bytes.copy(into, 0, at), close: () => {} }
      },
      open: (name, fresh) => {
        if (fresh) this.#files.set(prefix + name, { inode: this.#inodes += 1, bytes: Buffer.alloc(0), synced: Buffer.alloc(0) })
        const file = this.#files.get(prefix + name) as File
        return {
          identity: `1:${file.inode}`,
          write: async (bytes, at) => {
            for (const end of [bytes.length >> 1, bytes.length]) {
              await Promise.resolve()
              file.bytes = Buffer.concat([file.bytes.subarray(0, at), bytes.subarray(0, end)])
              this.onStep()
            }
          },
          sync: async () => {
            file.synced = file.bytes
            this.onStep()
          },
          truncate: (size) => void (file.bytes = file.bytes.subarray(0, size)),
          close: () => {}
        }
      },
      rename: (from, to) => this.#move(prefix + from, prefix + to),
      link: (from, to) => void this.#files.set(prefix + to, this.#files.get(prefix + from) as File),
      remove: (name) => this.#move(prefix + name, null),
      sync: () => this.#sync()
    }
  }

  #move(from: string, to: string | null): void {
    const file = this.#files.get(from)
    if (file === undefined) return
    this.#files.delete(from)
    if (to !== null) this.#files.set(to, file)
    this.onStep()
  }

  async #sync(): Promise<void> {
    this.#syncedFiles = new Map(this.#files)
    this.onStep()
  }
}
