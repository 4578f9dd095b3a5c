/**
 * Simulates the folder of a host's rooms. Each room has a real file journal on a faulty disk, whose
 * writes take virtual time.
 */
import { GossipError } from '../../../../lib/base/errors.js'
import { limits } from '../../../../lib/base/limits.js'
import type { Disk, DiskFile } from '../../../../addons/journal/file/disk.js'
import { FileJournal } from '../../../../addons/journal/file/file.js'
import type { Journal } from '../../../../lib/protocol/persistence/journal.js'
import type { RoomJournals } from '../../../../addons/rooms/storage/journals.js'
import type { Chance } from '../../../../addons/sim/chance.js'
import { FaultyDisk } from '../../../sim/disk.js'
import type { Process } from './process.js'

/** The name of the index among the journals. */
export const indexName = ''

const fileName = 'journal'

/** The folder of one journal. Its `identity` tells a journal whether its file is a copy. */
type Folder = { files: FaultyDisk; identity: number; owner: Process | null }

/** The files of a disk at one instant, by the names of their journals. */
export type Backup = ReadonlyMap<string, { bytes: Uint8Array | null; identity: number }>

/** With `isNoticed`, journals see that their files are copies. A disk's snapshot gives no such sign. */
export type PutBackOptions = { isNoticed?: boolean }

export class RoomDisk {
  /** The duration of one write or sync. */
  writeMs = 2
  /** Whether the storage tells the sizes of journals, by which a host notices one that was put back. */
  hasSizes = false
  /** Whether the storage has the method `names`. */
  hasNames = true
  /** Decides whether the next write or sync of a journal fails. */
  fails: (name: string) => boolean = () => false
  /** The rooms whose journals were opened, in that order. */
  readonly loads: string[] = []
  /** The rooms that were opened, renamed or removed while the same process had their journals open. */
  readonly overlaps: string[] = []
  /** How many writes and syncs were started. */
  writeCount = 0
  readonly #folders = new Map<string, Folder>()
  #boots = 0

  constructor(private readonly chance: Chance) {}

  /** The rooms that have a folder. */
  get names(): string[] {
    return [...this.#folders.keys()].filter((name) => name !== indexName)
  }

  /** The rooms whose journals are open. */
  get loaded(): string[] {
    return this.names.filter((name) => this.#folders.get(name)?.owner?.isRunning === true)
  }

  /** Returns the option `journal` for a process. */
  journalsOf(process: Process): RoomJournals {
    const later = async (name: string, act: () => void): Promise<void> => {
      await process.sleep(this.writeMs)
      this.#checkUnused(name, process)
      act()
      await process.sleep(this.writeMs)
    }
    return {
      open: (name) => process.sleep(1).then(() => this.#open(name, process)),
      remove: (name) => later(name, () => this.#folders.delete(name)),
      rename: (from, to) => later(from, () => this.#rename(from, to)),
      ...this.hasNames ? { names: () => process.sleep(1).then(() => this.names.filter((name) => this.#sizeOf(name) > 0)) } : {},
      ...this.hasSizes ? { sizeOf: (name) => process.sleep(1).then(() => this.#sizeOf(name)) } : {}
    }
  }

  /** Loses a random part of all that is not synced. No process may be running. */
  losePower(): void {
    this.#boots += 1
    for (const { files } of this.#folders.values()) files.blackout()
  }

  backup(): Backup {
    return new Map([...this.#folders].map(([name, { files, identity }]) => [name, { bytes: files.read(fileName), identity }]))
  }

  /** Replaces all folders by those of a backup. */
  putBack(backup: Backup, options: PutBackOptions = {}): void {
    this.#folders.clear()
    for (const name of backup.keys()) this.putBackOne(name, backup, options)
  }

  /** Replaces the folder of one journal by that of a backup, or removes it if the backup has none. */
  putBackOne(name: string, backup: Backup, { isNoticed = false }: PutBackOptions = {}): void {
    const saved = backup.get(name)
    if (saved === undefined) return void this.#folders.delete(name)
    const folder = this.#create(name)
    if (!isNoticed) folder.identity = saved.identity
    if (saved.bytes !== null) folder.files.plant(fileName, saved.bytes)
  }

  /** Whether any file has this text. */
  contains(text: string): boolean {
    return [...this.backup().values()].some(({ bytes }) => bytes !== null && Buffer.from(bytes).includes(text))
  }

  #sizeOf(name: string): number {
    return this.#folders.get(name)?.files.size ?? 0
  }

  #create(name: string): Folder {
    const folder = { files: new FaultyDisk(this.chance), identity: this.chance.whole(1, 2 ** 31), owner: null }
    this.#folders.set(name, folder)
    return folder
  }

  #rename(from: string, to: string): void {
    const folder = this.#folders.get(from)
    if (folder === undefined) throw new GossipError('ERR_DISK', `the simulated disk has no folder "${from}".`)
    this.#folders.delete(from)
    this.#folders.set(to, folder)
  }

  #checkUnused(name: string, process: Process): void {
    const owner = this.#folders.get(name)?.owner
    if (owner?.isRunning !== true) return
    if (owner === process) this.overlaps.push(name)
    throw new GossipError('ERR_LOCKED', `the simulated journal "${name}" is open; nothing was changed.`)
  }

  #open(name: string, process: Process): Journal {
    this.#checkUnused(name, process)
    const folder = this.#folders.get(name) ?? this.#create(name)
    const journal = new FileJournal(this.#diskOf(name, folder, process), {
      durable: name === indexName ? 'sync' : 'batch',
      boot: `boot ${this.#boots}`,
      limits,
      after: (ms, run) => process.after(ms, run)
    })
    folder.owner = process
    journal.onClose = () => void (folder.owner = null)
    if (name !== indexName) this.loads.push(name)
    return journal
  }

  /** Wraps a folder's files, so that writes take time and may fail. A killed process changes nothing. */
  #diskOf(name: string, { files, identity }: Folder, process: Process): Disk {
    const reached = (): Disk => (process.isRunning ? files : new FaultyDisk(this.chance))
    const slowly = async (act: () => Promise<void>): Promise<void> => {
      this.writeCount += 1
      await process.sleep(this.writeMs / 2)
      if (this.fails(name)) throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' })
      await act()
      await process.sleep(this.writeMs / 2)
    }
    const slowFile = (file: DiskFile): DiskFile => ({
      identity: `1:${identity}`,
      write: (bytes, at) => slowly(() => file.write(bytes, at)),
      sync: () => slowly(() => file.sync()),
      truncate: (size) => void (process.isRunning && file.truncate(size)),
      close: () => file.close()
    })
    return {
      reader: (file) => files.reader(file),
      open: (file, isFresh) => slowFile(reached().open(file, isFresh)),
      rename: (from, to) => reached().rename(from, to),
      link: (from, to) => reached().link(from, to),
      remove: (file) => reached().remove(file),
      sync: () => slowly(() => files.sync())
    }
  }
}
