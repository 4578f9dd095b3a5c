/**
 * Opens the journal in a folder, and takes its lock.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { existsSync, lstatSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { GossipError, isGossipError, shown, wrongOption } from '../../lib/base/errors.js'
import type { Durable, Journal } from '../../lib/protocol/persistence/journal.js'
import { withLimits } from '../../lib/base/limits.js'
import type { GivenLimits } from '../../lib/base/limits.js'
import { checkKeys } from '../../lib/base/option-rules.js'
import { realTime } from '../../lib/base/time.js'
import { journalName } from './file/disk.js'
import { FileJournal } from './file/file.js'
import { Folder, type CreateFile, makeFolder } from './file/folder.js'
import { FolderLock } from './file/lock.js'
import { bootOf } from './file/lock-owner.js'
import { SyncedLength } from './file/synced-length.js'
import { hasTilde, withHome } from './expand-home.js'
import { sourcesHash } from './image/sources-hash.js'
import { ImageKeeper } from './image/keeper.js'
import { measureMemory } from './image/memory-check.js'
import { PacedSchedule } from './image/schedule.js'
import { remedyOf } from './error-remedies.js'

export type JournalOptions = {
  /**
   * When a write counts as done.
   * - `batch` (default): when the system has it. It then survives a crash of the process. It is on
   *   the disk within `syncMs`, and then survives a loss of power.
   * - `sync`: when it is on the disk.
   */
  durable?: Durable | undefined
  /**
   * Whether the folder keeps an *image*: a disposable copy of the store, from which a restart is
   * much faster. The folder may then be twice as large. Default: true.
   */
  image?: boolean | undefined
  /** The journal uses `syncMs`, `journalRatio` and `journalBytesMin`. */
  limits?: GivenLimits | undefined
  /**
   * How long to wait for another process to close the journal, as in a roll-out that starts the new
   * process first. 0 refuses at once. Default: 5,000.
   */
  waitMs?: number | undefined
}

/** `pm2 reload` signals the old process after 3 s, and kills it 1.6 s later. */
const waitMsDefault = 5_000

/**
 * Opens the journal in a folder, and creates the folder if needed. Pass the journal to
 * `createStore({ journal })`; the store's `close()` closes it.
 *
 * Waits up to `waitMs` for another process to close the journal. If that process ran in another
 * container or on another machine, its death is noticed after twelve seconds.
 *
 * Rejects with `ERR_LOCKED` if a running process keeps the journal open, `ERR_JOURNAL` for a newer
 * format, `ERR_DISK` for a system error, or `ERR_OPTION`.
 *
 * @example
 * ```ts
 * import { createStore } from 'pull-gossip'
 * import { openJournal } from 'pull-gossip/journal'
 *
 * const store = createStore({ host: 'alpha', journal: await openJournal('alpha-data') })
 * store.counter('starts').increment()
 * await store.settled({ disk: true })
 * console.log(store.counter('starts').value) // prints: 1
 * await store.close()
 * ```
 */
export async function openJournal(folder: string, options: JournalOptions = {}): Promise<Journal & AsyncDisposable> {
  return (await openLocked(folder, options)).journal
}

/** An open journal, its lock, and the absolute path of its folder. @internal */
export type Locked = { journal: Journal & AsyncDisposable; lock: FolderLock; folder: string }

/**
 * `openJournal` for a caller that keeps more files under the journal's lock. If the folder has no
 * journal yet, `createFirst` creates its file, and so chooses its owner and mode.
 *
 * @internal
 */
export async function openLocked(folder: string, options: JournalOptions, createFirst?: CreateFile): Promise<Locked> {
  const opening = open(folder, options, createFirst)
  let step = opening.next()
  for (; step.done !== true; step = opening.next()) {
    const ms = step.value
    await new Promise<void>((resolve) => realTime.after(ms, resolve))
  }
  return step.value
}

/**
 * Synchronous `openJournal`. It blocks the thread while it waits.
 *
 * @internal
 */
export function journalIn(folder: string, options: JournalOptions = {}): Journal {
  const opening = open(folder, options)
  let step = opening.next()
  for (; step.done !== true; step = opening.next()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, step.value)
  return step.value.journal
}

function refuseUnderPermission(): void {
  if (!Object.hasOwn(process, 'permission')) return
  const remedy = 'Start Node without that flag, or leave out the journal.'
  throw new GossipError(
    'ERR_OPTION',
    `a journal needs fsync, which Node forbids under --permission; nothing was opened. ${remedy}`
  )
}

/** Opens a journal. Yields the milliseconds that the caller must wait before the next step. */
function* open(given: string, options: JournalOptions, createFirst?: CreateFile): Generator<number, Locked, undefined> {
  checkKeys(options, ['durable', 'image', 'limits', 'waitMs'], 'openJournal')
  const { durable = 'batch', image = true, limits, waitMs = waitMsDefault } = options
  if (typeof given !== 'string' || given === '') {
    throw new GossipError('ERR_OPTION', `a journal needs the path of a folder, not ${shown(given)}.`)
  }
  if (durable !== 'batch' && durable !== 'sync') {
    throw new GossipError('ERR_OPTION', `durable must be 'batch' or 'sync', not ${shown(durable)}.`)
  }
  if (typeof image !== 'boolean') throw wrongOption('image', 'true or false', image)
  if (typeof waitMs !== 'number' || !(waitMs >= 0)) throw wrongOption('waitMs', 'a number of 0 or more', waitMs)
  refuseUnderPermission()
  const bounds = withLimits(limits)
  let folder = given
  try {
    const path = withHome(given)
    // The process may change its working directory while the journal is open.
    folder = resolve(path)
    if (hasTilde(path)) {
      const advice = 'A start from another folder does not find it; move it, and give its full path'
      process.emitWarning(`the journal is in ${folder}, not in the home folder. ${advice}`, 'PullGossipWarning')
    }
    makeFolder(folder)
    const lock = yield* FolderLock.take(folder, waitMs)
    try {
      refuseDanglingLink(join(folder, journalName))
      const disk = new Folder(folder, createFirst)
      const images = new ImageKeeper(disk, {
        isOn: image,
        build: sourcesHash(),
        schedule: new PacedSchedule(realTime),
        memory: measureMemory,
        onOff: (reason) =>
          process.emitWarning(`the journal in ${folder} gets no image, so restarts are slow: ${reason}.`, 'PullGossipWarning')
      })
      const parts = { lock, images, syncedLength: new SyncedLength(folder) }
      const journal = new FileJournal(disk, { durable, boot: bootOf(), limits: bounds, after: realTime.after, ...parts })
      lock.onLost = (error) => journal.onFault?.(error)
      journal.onClose = () => {
        // A start that was refused leaves the folder as it is.
        if (journal.source !== null && existsSync(join(folder, journalName))) lock.keepSpace()
        lock.free()
      }
      journal.onCompactionError = ({ message }) => {
        process.emitWarning(`the journal in ${folder} cannot be compacted, and grows: ${message}`, 'PullGossipWarning')
      }
      return { journal, lock, folder }
    } catch (error) {
      lock.free()
      throw error
    }
  } catch (cause) {
    if (isGossipError(cause)) throw cause
    const { message } = cause as Error
    const text = `the journal in ${folder} cannot be opened: ${message}; nothing was changed.${remedyOf(message)}`
    throw new GossipError('ERR_DISK', text, { cause })
  }
}

function refuseDanglingLink(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true || existsSync(path)) return
  const remedy = 'Mount its volume, or delete the link to start empty'
  throw new GossipError('ERR_DISK', `${path} is a symbolic link that leads to no file; nothing was changed. ${remedy}.`)
}
