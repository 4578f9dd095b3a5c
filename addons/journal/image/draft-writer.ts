/**
 * Writes one image in the background, from the state copy that was taken for it.
 */
import { isError, reportable } from '../../../lib/base/errors.js'
import { sliceSteps } from '../../../lib/base/slices.js'
import { unforeseenKey } from '../../../lib/host/core/random-ids.js'
import type { Disk } from '../file/disk.js'
import type { ImageDraft } from '../file/image-keeper-interface.js'
import type { Position } from '../file/read-records.js'
import type { Kinds } from './bodies.js'
import { ImageEncoder } from './encode.js'
import { imageName, ImageWriter, newKey, partName, type Tie } from './image-file.js'
import type { Emit, Piece } from './pieces.js'
import type { StateCopy } from './state-copy.js'

export type DraftOptions = {
  kinds: Kinds
  fingerprint: Pick<Tie, 'build' | 'options'>
  copyState(): StateCopy
  /** Called at each pause. A reason ends the work. */
  whyShort(): string | null
  /** Gets the tie of an image that is in place, or the reason why none was written. */
  onEnd(outcome: Tie | Error): void
}

/** The unfinished drafts of all journals. They share one listener for `exit`. */
const unfinished = /* @__PURE__ */ new Map<DraftWriter, Disk>()

/** An orderly exit must not look like a crash. A process that runs out of memory calls no listener. */
function removeUnfinished(): void {
  for (const disk of unfinished.values()) removeQuietly(disk, partName)
}

function watchExit(draft: DraftWriter, disk: Disk): void {
  if (unfinished.size === 0) process.on('exit', removeUnfinished)
  unfinished.set(draft, disk)
}

function unwatchExit(draft: DraftWriter): void {
  unfinished.delete(draft)
  if (unfinished.size === 0) process.off('exit', removeUnfinished)
}

export class DraftWriter implements ImageDraft {
  readonly key = newKey()
  /** Why the draft was given up; null until then. */
  #whyGivenUp: string | null = null
  /** Null until `write` is called. It never rejects. */
  writing: Promise<void> | null = null
  readonly #file: ImageWriter
  readonly #copy: StateCopy

  /**
   * Call `write` or `drop` afterwards. The file comes before the state copy, so that it shows a
   * crash in either (crash-loop-guard.ts).
   */
  constructor(private readonly disk: Disk, private readonly options: DraftOptions) {
    this.#file = new ImageWriter(disk, this.key)
    try {
      this.#copy = options.copyState()
    } catch (error) {
      this.drop()
      throw error
    }
    watchExit(this, disk)
  }

  get isCurrent(): boolean {
    return this.#whyGivenUp === null
  }

  write(position: Position, crc: number): void {
    const tie = { ...this.options.fingerprint, position, crc }
    this.writing = this.#writeFile(tie).then(() => this.#end(tie), (error: unknown) => {
      removeQuietly(this.disk, partName)
      this.#end(isError(error) ? error : new Error(String(reportable(error))))
    })
  }

  /** Removes the file of a draft that is never written. */
  drop(): void {
    unwatchExit(this)
    try {
      this.#file.close()
    } catch {
      // The file is empty, so nothing is lost.
    }
    removeQuietly(this.disk, partName)
  }

  /** Ends the work at its next pause. */
  giveUp(reason: string): void {
    this.#whyGivenUp = reason
  }

  #end(outcome: Tie | Error): void {
    unwatchExit(this)
    this.options.onEnd(outcome)
  }

  async #writeFile(tie: Tie): Promise<void> {
    const file = this.#file
    try {
      await file.begin(tie)
      await this.#writePieces(file)
      await file.add(null)
    } finally {
      file.close()
    }
    this.#checkCurrent()
    this.disk.rename(partName, imageName)
  }

  /** Each slice of the work is written before the next begins. Other tasks run meanwhile. */
  async #writePieces(file: ImageWriter): Promise<void> {
    const pieces: Piece[] = []
    const runs: Buffer[] = []
    const emit: Emit = (piece) => void (Buffer.isBuffer(piece) ? runs.push(piece) : pieces.push(piece))
    const flush = async (): Promise<void> => {
      for (const run of runs.splice(0)) await file.addRun(run)
      await file.add(pieces.splice(0))
      this.#checkCurrent()
    }
    let steps = 0
    for (const cost of new ImageEncoder(this.options.kinds, this.#copy, unforeseenKey(), emit).run()) {
      steps += cost
      if (steps < sliceSteps) continue
      steps = 0
      await flush()
      this.#checkMemory()
    }
    await flush()
  }

  /** The app may need more meanwhile, and the state copy keeps each value that is overwritten. */
  #checkMemory(): void {
    const reason = this.options.whyShort()
    if (reason !== null) throw new Error(reason)
  }

  #checkCurrent(): void {
    if (this.#whyGivenUp !== null) throw new Error(this.#whyGivenUp)
  }
}

/** A file that cannot be removed does no harm: it is checked before each use, and its key goes with the next compaction. */
export function removeQuietly(disk: Disk, name: string): void {
  try {
    disk.remove(name)
  } catch {
    // The next image tries again.
  }
}
