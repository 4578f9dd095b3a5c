/**
 * Keeps space on the pub's disk for what matters most, and warns the operator.
 *
 * 1. Photos stop first. They leave a reserve free for the journal.
 * 2. Another program can still fill the disk, and the journal then refuses even deletions. So the
 *    file `spare` holds some space. The journal gets half of it as soon as a write fails.
 * 3. Posts may use that up too. So the other half is only for the operator's commands and for a start.
 */
import { randomBytes } from 'node:crypto'
import { appendFileSync, statfsSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Store } from '../../../index.js'
import { diskSizeOf } from '../../common/disk-size.js'
import { isGossipError } from '../../../lib/base/errors.js'
import { warn } from '../../../lib/base/warn.js'
import { Refusal } from '../shared/refusal.js'

const [reserveBytesMax, spareBytesMax] = [500e6, 2e6]

/** An attempt can meet a write that began before there was room, or a compaction that takes the room for a moment. */
const [attemptsMax, attemptPauseMs] = [10, 500]

/** If a disk tells no size, only a failed write shows that it is full. */
const unknownSize = { freeBytes: Infinity, totalBytes: Infinity }

const reviewMs = 60_000

/** Each warning is repeated after this time, while its cause lasts. */
const warnMs = 3_600_000

const remedy = 'Free some space on that disk, or ask the members to delete photos.'

const megabytes = (bytes: number): string => `${Number((bytes / 1e6).toPrecision(3))} MB`

const isFull = (error: unknown): boolean => ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '')

export const isUnwritable = (error: unknown): boolean => isGossipError(error) && error.code === 'ERR_DISK'

export class DiskSpace {
  readonly #spare: string
  /** The bytes of the photos that are being written. */
  #comingBytes = 0
  #journalError: Error | null = null
  readonly #warnedAt = new Map<string, number>()
  #timer: ReturnType<typeof setInterval> | undefined

  /** Create it before the pub writes anything. */
  constructor(private readonly folder: string) {
    this.#spare = join(folder, 'spare')
    const { freeBytes, spareBytes } = this.#measure()
    if (freeBytes < spareBytes) this.#shrinkSpare(0)
  }

  watch(store: Store): void {
    store.on('writable', () => this.#journalError = null)
    store.on('unwritable', (error) => {
      this.#journalError = error
      this.#warnOfJournal(error)
      this.#shrinkSpare(this.#measure().spareBytes / 2)
    })
  }

  /** Call it once the pub has started. */
  keepSpare(): void {
    this.#review()
    this.#timer = setInterval(() => this.#review(), reviewMs).unref()
  }

  close(): void {
    clearInterval(this.#timer)
  }

  /** Runs the write of a photo. Rejects with a `Refusal` if that would touch the reserve. */
  async forPhoto<Result>(size: number, write: () => Promise<Result>): Promise<Result> {
    const { freeBytes, reserveBytes } = this.#measure()
    if (freeBytes - this.#comingBytes - size < reserveBytes) throw this.#refusePhoto()
    this.#comingBytes += size
    try {
      return await write()
    } catch (error) {
      throw isFull(error) ? this.#refusePhoto() : error
    } finally {
      this.#comingBytes -= size
      this.#warnIfLow()
    }
  }

  /** Runs an operator's write. If the journal refuses it, `makeRoom` is called, and it is repeated with all of the spare space. */
  async forOperator(write: () => Promise<void>, makeRoom: () => Promise<void>): Promise<void> {
    try {
      for (let attempt = 1;; attempt += 1) {
        try {
          if (attempt > 1) await makeRoom()
          return await write()
        } catch (error) {
          if (!isUnwritable(error) || attempt === attemptsMax) throw error
          this.#shrinkSpare(0)
          if (attempt > 1) await sleep(attemptPauseMs)
        }
      }
    } finally {
      this.#review()
    }
  }

  #review(): void {
    const { freeBytes, spareBytes } = this.#measure()
    this.#growSpare(freeBytes >= 2 * spareBytes ? spareBytes : spareBytes / 2)
    if (this.#journalError === null) this.#warnIfLow()
    else this.#warnOfJournal(this.#journalError)
  }

  #measure(): { freeBytes: number; reserveBytes: number; spareBytes: number } {
    const { freeBytes, totalBytes } = diskSizeOf(() => statfsSync(this.folder)) ?? unknownSize
    const reserveBytes = Math.min(reserveBytesMax, totalBytes / 4)
    return { freeBytes, reserveBytes, spareBytes: Math.min(spareBytesMax, reserveBytes / 2) }
  }

  get #heldBytes(): number {
    return statSync(this.#spare, { throwIfNoEntry: false })?.size ?? 0
  }

  #growSpare(bytes: number): void {
    this.#changeSpare(() => {
      const missing = Math.floor(bytes) - this.#heldBytes
      // Zeros would take no space on a file system that compresses.
      if (missing > 0) appendFileSync(this.#spare, randomBytes(missing))
    })
  }

  #shrinkSpare(bytes: number): void {
    this.#changeSpare(() => {
      if (this.#heldBytes > bytes) truncateSync(this.#spare, Math.floor(bytes))
    })
  }

  /** The pub runs without the file too. On a full disk, the file keeps as much as fits. */
  #changeSpare(change: () => void): void {
    try {
      change()
    } catch (error) {
      if (!isFull(error)) this.#warn('spare', `cannot keep spare space for a full disk: ${String(error)}`)
    }
  }

  #refusePhoto(): Refusal {
    const { freeBytes, reserveBytes } = this.#measure()
    const state = `the disk of "${this.folder}" has ${megabytes(freeBytes)} free`
    this.#warn('photos', `refuses photos, because ${state}, and posts need a reserve of ${megabytes(reserveBytes)}. ${remedy}`)
    return new Refusal(507, "The pub's disk is full. Delete some older photos, or tell the operator.", 'pub-full')
  }

  #warnIfLow(): void {
    const { freeBytes, reserveBytes } = this.#measure()
    if (freeBytes >= 2 * reserveBytes) return
    const state = `has ${megabytes(freeBytes)} free on the disk of "${this.folder}"`
    this.#warn('low', `${state}, and takes no photos below ${megabytes(reserveBytes)}. ${remedy}`)
  }

  #warnOfJournal({ message }: Error): void {
    this.#warn('journal', `refuses posts and new members while it cannot write to its disk: ${message}`)
  }

  #warn(kind: string, text: string): void {
    if (Math.abs(Date.now() - (this.#warnedAt.get(kind) ?? -Infinity)) < warnMs) return
    this.#warnedAt.set(kind, Date.now())
    warn(`The club's pub ${text}`)
  }
}
