/**
 * Reserves a folder for one process, with a lock file that names its owner. The owner renews the
 * file every few seconds.
 *
 * Node has no lock that the system frees when a process ends. A process id means nothing in another
 * container or on another machine. So:
 *
 * - If this process can look up the owner, the lock is valid while the owner runs (lock-owner.ts).
 * - Otherwise the lock is valid while it is renewed. After `staleMs` without renewal, another
 *   process may take it over. The file system's clock measures the age.
 * - The owner reads the lock before it acknowledges a write. So an owner that was suspended too
 *   long finds the lock lost, and acknowledges nothing more. The new owner writes to a new file
 *   (file.ts), which the former owner cannot reach.
 *
 * On Windows, a process can take over the lock from a suspended owner, but cannot write until that
 * owner ends.
 */
import {
  closeSync,
  fstatSync,
  linkSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync
} from 'node:fs'
import { devNull } from 'node:os'
import { join } from 'node:path'
import { GossipError } from '../../../lib/base/errors.js'
import { hotReloadAdvice } from '../serial-queue.js'
import { realTime } from '../../../lib/base/time.js'
import { adopt } from './permissions.js'
import { isBusy, retryBusySync } from './busy-retry.js'
import { isAlive, isRenewed, nameOwner, ownerOf } from './lock-owner.js'

/** These two are not options: all processes that share a folder must agree on them. */
const renewMs = 3_000
const staleMs = 12_000

/** The interval at which a waiting process polls the lock. */
const pollMs = 250

const triesMax = 8

export class FolderLock {
  /** Called once, when the lock is lost. */
  onLost: ((error: GossipError) => void) | null = null
  /** Why the lock was lost; null while this process has it. */
  lost: GossipError | null = null
  private cancelRenewal: (() => void) | null = null
  private isFreed = false
  private isSpaceKept = false
  private renewedAt = realTime.now()
  /** A reserved file descriptor, or null. It is freed to open the lock if none is left. */
  private spare = spareDescriptor()

  private constructor(
    private readonly folder: string,
    private readonly text: string,
    /** Whether a former owner may still run, and write to the file that it has open. */
    readonly seized: boolean
  ) {
    this.renewLater()
  }

  /**
   * Takes the lock of a folder. Yields the milliseconds that the caller must wait before the next
   * step.
   *
   * Waits up to `waitMs` for another running process to free the lock. Waits up to `staleMs` more
   * to learn whether an owner in another container or on another machine is dead.
   *
   * @throws GossipError `ERR_LOCKED` if a running process keeps the lock. System errors pass
   * through.
   */
  static *take(folder: string, waitMs: number): Generator<number, FolderLock, undefined> {
    const [path, text] = [join(folder, 'lock'), nameOwner()]
    let [seized, waitedMs] = [false, 0]
    const pause = (): number => {
      waitedMs += pollMs
      return pollMs
    }
    for (let tries = 0; tries < triesMax;) {
      let found: Found | null
      try {
        found = create(path, text)
      } catch (error) {
        // On Windows, a removed lock keeps its name until its last reader has closed it.
        tries += 1
        if (!isBusy(error) || tries === triesMax) throw error
        yield pause()
        continue
      }
      if (found === null) return new FolderLock(folder, text, seized)
      const alive = isAlive(found.text)
      if (alive ?? (yield* waitForRenewal(path, found, pause))) {
        const owner = ownerOf(found.text)
        // A second open in one process is a mistake of the caller, not a roll-out.
        if (waitedMs >= waitMs || owner === String(process.pid)) throw lockedBy(folder, owner, waitedMs)
        if (alive === true) yield pause()
        continue
      }
      tries += 1
      seized ||= alive === null || !isRenewed(found.text)
      removeStale(path, found.text)
    }
    throw lockedBy(folder, 'another')
  }

  /**
   * Resolves if this process still has the lock.
   *
   * @throws GossipError `ERR_LOCKED` if the lock is lost, and at every later call.
   */
  async check(): Promise<void> {
    if (this.lost !== null) throw this.lost
    for (let tries = 0; tries < triesMax && !this.isFreed; tries += 1) {
      // Synchronous, because each write waits for this: the thread pool takes ten times as long.
      const found = this.withDescriptor(() => read(this.path))
      if (found === this.text) return
      if (found !== null) throw this.lose(`process ${ownerOf(found)} has taken it over`)
      // Another process may have renamed the lock for a moment (`removeStale`).
      await new Promise<void>((resolve) => realTime.after(pollMs / triesMax, resolve))
    }
    if (!this.isFreed) throw this.lose('its file "lock" is gone', new Error(`ENOENT: ${this.path}`))
  }

  /** Renews the lock synchronously if the renewal is due. */
  renewDue(): void {
    if (realTime.now() - this.renewedAt < renewMs / 2) return
    this.renewedAt = realTime.now()
    try {
      this.withDescriptor(() => {
        // If another lock replaces this one now, the write goes to the old file.
        const file = openSync(this.path, 'r+')
        try {
          // Deno ignores the position when it writes a string.
          const bytes = Buffer.from(this.text)
          if (bytes.equals(readFileSync(file))) writeSync(file, bytes, 0, bytes.length, 0)
        } finally {
          closeSync(file)
        }
      })
    } catch {
      // The journal's own writes report a failing disk. The next renewal tries again.
    }
  }

  /** Makes `free` keep the lock's disk space as `lock.reserve`, for a start on a full disk. */
  keepSpace(): void {
    this.isSpaceKept = true
  }

  free(): void {
    this.isFreed = true
    this.cancelRenewal?.()
    if (this.spare !== null) closeSync(this.spare)
    this.spare = null
    try {
      if (read(this.path) !== this.text) return
      if (!this.isSpaceKept || !reserve(this.path)) remove(this.path)
    } catch {
      // The folder may be read-only by now. No data is lost, and the lock is taken over when this
      // process has ended.
    }
  }

  /**
   * Runs a function that opens and closes the lock, even if connections use all file descriptors.
   * Otherwise a busy host could not write.
   */
  private withDescriptor<T>(run: () => T): T {
    if (!this.isFreed) this.spare ??= spareDescriptor()
    try {
      return run()
    } catch (error) {
      if (this.spare === null || (error as NodeJS.ErrnoException).code !== 'EMFILE') throw error
      closeSync(this.spare)
      try {
        return run()
      } finally {
        this.spare = spareDescriptor()
      }
    }
  }

  private get path(): string {
    return join(this.folder, 'lock')
  }

  /** @param cause given if the lock or its folder was moved or removed, not taken over */
  private lose(why: string, cause?: Error): GossipError {
    this.cancelRenewal?.()
    const message = `this process lost the journal in ${this.folder}: ${why}; nothing more is written to it. Restart this host.`
    this.lost ??= new GossipError('ERR_LOCKED', message, cause && { cause })
    this.onLost?.(this.lost)
    this.onLost = null
    return this.lost
  }

  private renewLater(): void {
    this.cancelRenewal = realTime.after(renewMs, () => {
      // `onLost` has already reported a lost lock.
      this.check().catch(() => {}).finally(() => {
        if (this.isFreed || this.lost !== null) return
        this.renewDue()
        this.renewLater()
      })
    }, true)
  }
}

function spareDescriptor(): number | null {
  try {
    return openSync(devNull, 'r')
  } catch {
    return null
  }
}

export function lockedBy(folder: string, holder: number | string, waitedMs = 0): GossipError {
  const waited = waitedMs > 0 ? ` This process waited ${waitedMs / 1_000} s for it: stop the other process first.` : ''
  const [where, hint] = String(holder) === String(process.pid)
    ? [
      'this process',
      `${hotReloadAdvice} If creating a store failed, pass the same journal to the next store, or close the journal first.`
    ]
    : [`process ${holder}`, `One process at a time may use it.${waited}`]
  return new GossipError('ERR_LOCKED', `the journal in ${folder} is open in ${where}; it was left as it is. ${hint}`)
}

/** Returns the id of the running process that has a folder open, or null. Changes nothing. */
export function holderOf(folder: string): number | null {
  const path = join(folder, 'lock')
  const holder = read(path)
  if (holder === null) return null
  const alive = isAlive(holder) ?? Math.abs(Date.now() - (writtenAt(path) ?? 0)) < staleMs
  return alive ? parseInt(holder) : null
}

/** Returns the text of a lock, or null if the file does not exist. */
function read(path: string): string | null {
  try {
    return retryBusySync(() => readFileSync(path, 'utf8'))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

/** An existing lock: its text, its modification time, and its age. */
type Found = { text: string; writtenAt: number | null; ageMs: number }

/**
 * Returns a file's modification time by the file system's clock; null if the file does not exist.
 *
 * It opens the file, because network file systems otherwise answer from their cache.
 */
function writtenAt(path: string): number | null {
  try {
    const file = retryBusySync(() => openSync(path, 'r'))
    try {
      return fstatSync(file).mtimeMs
    } finally {
      closeSync(file)
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

/** Creates the lock atomically with its text, and returns null. If a lock exists, returns that. */
function create(path: string, text: string): Found | null {
  const own = `${path}.${text.split(' ')[2]}`
  try {
    let full = fill(own, text)
    if (full !== null && fillReserve(path, own, text)) full = null
    if (full === null && place(own, path, text)) return null
    const there = writtenAt(path)
    // On a full disk, removing a stale lock makes space for the new one.
    if (full !== null && there === null) throw full
    return { text: read(path) ?? '', writtenAt: there, ageMs: there === null ? 0 : (writtenAt(own) ?? there) - there }
  } finally {
    remove(own)
  }
}

/** Writes a file. Returns the error if the disk is full, and throws other errors. */
function fill(path: string, text: string): Error | null {
  try {
    const file = openSync(path, 'w')
    try {
      // If a command under sudo is killed, the service must still be able to read its lock.
      adopt(file, path)
      writeFileSync(file, text)
    } finally {
      closeSync(file)
    }
    return null
  } catch (error) {
    if (['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '')) return error as Error
    throw error
  }
}

/** Frees a lock, but keeps its disk space. Returns false if the lock is still there. */
function reserve(path: string): boolean {
  try {
    renameSync(path, `${path}.reserve`)
    return true
  } catch {
    return false
  }
}

/** Writes the file `own` into the space of an earlier lock. Returns whether that worked. */
function fillReserve(path: string, own: string, text: string): boolean {
  try {
    renameSync(`${path}.reserve`, own)
    writeFileSync(own, text, { flag: 'r+' })
    truncateSync(own, Buffer.byteLength(text))
    return true
  } catch {
    // A copy-on-write file system overwrites nothing, but has space once the file is emptied.
    return fill(own, text) === null
  }
}

function remove(path: string): void {
  retryBusySync(() => rmSync(path, { force: true }))
}

/** Links the file `own` as the lock. Returns false if a lock exists. */
function place(own: string, path: string, text: string): boolean {
  try {
    linkSync(own, path)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
  }
  // Without hard links, the lock is empty for a moment.
  try {
    writeFileSync(path, text, { flag: 'wx' })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}

/** Waits until a lock is renewed (true), or is removed or stale (false). */
function* waitForRenewal(path: string, found: Found, pause: () => number): Generator<number, boolean, undefined> {
  const { writtenAt: before, ageMs } = found
  // The waited time counts too, because a clock that was set back makes the lock look younger.
  for (let waitedMs = 0; Math.max(ageMs, 0) + waitedMs < staleMs; waitedMs += pollMs) {
    yield pause()
    const now = writtenAt(path)
    if (now !== before) return now !== null
  }
  return false
}

/** Removes a stale lock, unless another lock has replaced it. */
function removeStale(path: string, holder: string): void {
  const aside = `${path}.old.${Math.random().toString(36).slice(2)}`
  try {
    retryBusySync(() => renameSync(path, aside))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
    throw error
  }
  try {
    const found = read(aside)
    if (found !== null && found !== holder) place(aside, path, found)
  } finally {
    remove(aside)
  }
}
