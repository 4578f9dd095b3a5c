/**
 * Keeps the journals of rooms in a folder, under one lock.
 *
 *     journal                        the index
 *     lock                           the host's lock
 *     lock.reserve                   space for the next lock, so that `drop` can free a full disk
 *     rooms/room-lunch.journal       the room `lunch`, in the format of any journal's file
 *     rooms/room-%41%2fb.journal     the room `A/b`
 */
import { existsSync, statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { GossipError, isGossipError, wrongOption } from '../../../lib/base/errors.js'
import { withLimits } from '../../../lib/base/limits.js'
import { realTime } from '../../../lib/base/time.js'
import { warn } from '../../../lib/base/warn.js'
import { FileJournal } from '../../journal/file/file.js'
import type { FileJournalOptions } from '../../journal/file/options.js'
import { Folder } from '../../journal/file/folder.js'
import { retryBusy } from '../../journal/file/busy-retry.js'
import type { FolderLock } from '../../journal/file/lock.js'
import { bootOf } from '../../journal/file/lock-owner.js'
import { openLocked, type JournalOptions } from '../../journal/open.js'
import { remedyOf } from '../../journal/error-remedies.js'
import type { Journal } from '../../../lib/protocol/persistence/journal.js'
import { FolderTurns, RoomTurns } from './file-turns.js'
import { RoomDisk } from './folder-files.js'
import type { RoomJournals } from './journals.js'

/** The default of `journalBytesMin` for a room. Each load reads the whole file, and a host has many. */
const roomBytesMin = 16 << 10

/** The endings of a room's files. The journal is last, so that a removal never leaves only copies. */
const endings = ['journal.new', 'journal.damaged', 'journal']

/**
 * Keeps rooms in a folder, which is created if needed. The options are those of `openJournal`, and
 * apply to every room. A path as the option `journal` of `createRooms` uses the defaults.
 *
 * @throws GossipError `ERR_OPTION`
 * @example
 * ```ts
 * import { createRooms, journalsInFolder } from 'pull-gossip/rooms'
 *
 * const journal = journalsInFolder('synced-rooms', { durable: 'sync' })
 * const rooms = await createRooms({ host: 'pub', journal })
 * const lunch = await rooms.open('lunch')
 * lunch.counter('soup').increment()
 * console.log(rooms.names()) // prints: [ 'lunch' ]
 * await rooms.close()
 * ```
 */
export function journalsInFolder(path: string, options: JournalOptions = {}): RoomJournals {
  const { durable = 'batch' } = options
  if (durable !== 'batch' && durable !== 'sync') throw wrongOption('durable', "'batch' or 'sync'", durable)
  let files: RoomFiles | null = null
  const opened = (): RoomFiles => {
    if (files === null) throw new GossipError('ERR_OPTION', 'the index of the rooms must be opened first; nothing was changed.')
    return files
  }
  return {
    async open(name) {
      if (name !== '') return opened().open(name)
      const { journal, lock, folder } = await openLocked(path, { ...options, durable: 'sync' })
      files = new RoomFiles(join(folder, 'rooms'), lock, options)
      return journal
    },
    remove: async (name) => opened().remove(name),
    rename: async (from, to) => opened().rename(from, to),
    names: async () => opened().names(),
    sizeOf: (name) => opened().sizeOf(name)
  }
}

/** Returns the path of a room's journal within the folder. */
export function fileOf(name: string): string {
  return join('rooms', `${prefixOf(name)}journal`)
}

class RoomFiles {
  readonly #turns: FolderTurns
  readonly #options: FileJournalOptions
  /** After a seized lock: the rooms that have a new file, which the former owner cannot reach. */
  readonly #renewed = new Set<string>()
  #nextTurn: Promise<void> | null = null

  constructor(
    private readonly path: string,
    private readonly lock: FolderLock,
    { durable = 'batch', limits: given }: JournalOptions
  ) {
    const limits = withLimits({ ...given, journalBytesMin: given?.journalBytesMin ?? roomBytesMin })
    this.#turns = new FolderTurns(durable)
    this.#options = { durable, boot: bootOf(), limits, after: realTime.after, lock }
    if (existsSync(path)) lock.keepSpace()
  }

  open(name: string): Promise<Journal> {
    this.lock.keepSpace()
    return this.#attempt(`the journal of the room "${name}" cannot be opened`, () => {
      const { lock } = this
      const disk = this.#diskOf(name)
      const journal = new FileJournal(disk, { ...this.#options, isRenewed: this.#renewed.has(name) })
      journal.onClose = () => {
        if (lock.seized && disk.hasRenamed) this.#renewed.add(name)
      }
      journal.onCompactionError = ({ message }) =>
        warn(`the journal of the room "${name}" cannot be compacted, and grows: ${message}`)
      return journal
    })
  }

  remove(name: string): Promise<void> {
    return this.#attempt(`the room "${name}" cannot be removed`, async () => {
      if (!existsSync(this.path)) return
      const disk = this.#diskOf(name)
      for (const ending of endings) await retryBusy(() => disk.remove(ending))
      await disk.sync()
    })
  }

  rename(from: string, to: string): Promise<void> {
    return this.#attempt(`the room "${from}" cannot be renamed`, async () => {
      if (!existsSync(this.path)) return
      const folder = new Folder(this.path)
      for (const ending of endings) {
        const old = prefixOf(from) + ending
        const fresh = prefixOf(to) + ending
        await retryBusy(() => existsSync(join(this.path, old)) ? folder.rename(old, fresh) : folder.remove(fresh))
      }
      await this.#diskOf(to).sync()
    })
  }

  names(): Promise<string[]> {
    return this.#attempt('the rooms cannot be listed', async () => {
      const names: string[] = []
      const strays: string[] = []
      for (const file of existsSync(this.path) ? await readdir(this.path) : []) {
        const name = nameOf(file)
        if (name !== null) names.push(name)
        else if (/^room-.*\.journal$/i.test(file)) strays.push(file)
      }
      if (strays.length > 0)
        warn(`no room has the file ${join(this.path, strays[0] ?? '')}, so it is not read (${strays.length} such files)`)
      return names
    })
  }

  /** A start asks for every room. So this uses the cheaper, synchronous call, after a turn. */
  async sizeOf(name: string): Promise<number> {
    this.#nextTurn ??= new Promise<void>((resolve) => realTime.soon(resolve))
    await this.#nextTurn
    this.#nextTurn = null
    try {
      return statSync(`${this.path}${sep}${prefixOf(name)}journal`, { throwIfNoEntry: false })?.size ?? 0
    } catch (cause) {
      throw diskError(`the journal of the room "${name}" cannot be read`, cause as Error)
    }
  }

  #diskOf(name: string): RoomDisk {
    return new RoomDisk(this.path, prefixOf(name), new RoomTurns(this.#turns))
  }

  /** Runs a step if this process still has the lock. Turns a system error into `ERR_DISK`. */
  async #attempt<Result>(problem: string, step: () => Result | Promise<Result>): Promise<Result> {
    try {
      await this.lock.check()
      return await step()
    } catch (cause) {
      throw isGossipError(cause) ? cause : diskError(problem, cause as Error)
    }
  }
}

function diskError(problem: string, cause: Error): GossipError {
  return new GossipError('ERR_DISK', `${problem}: ${cause.message}; no data was lost.${remedyOf(cause.message)}`, { cause })
}

/**
 * Returns the start of the names of a room's files. Capitals are escaped, because many file systems
 * ignore case. `room-` avoids the names that Windows reserves, such as `con`.
 */
function prefixOf(name: string): string {
  return `room-${name.replace(/[^a-z0-9_-]/g, (char) => `%${char.charCodeAt(0).toString(16).padStart(2, '0')}`)}.`
}

/** Returns the room whose journal has this file name, or null. */
function nameOf(file: string): string | null {
  const escaped = /^room-(.+)\.journal$/.exec(file)?.[1] ?? ''
  const name = escaped.replace(/%([2-7][0-9a-f])/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)))
  return name !== '' && `${prefixOf(name)}journal` === file ? name : null
}
