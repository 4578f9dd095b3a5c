/**
 * Writes one image in the background, from the still that was taken for it.
 */
import { sliceSteps } from '../../base/slices.js'
import { unforeseenKey } from '../../host/core/random-ids.js'
import type { Disk } from '../file/disk.js'
import type { ImageDraft } from '../file/images.js'
import type { Position } from '../file/reading.js'
import type { Kinds } from './bodies.js'
import { Encoder } from './encode.js'
import { imageName, ImageWriter, newKey, partName, type Tie } from './image-file.js'
import type { Emit, Piece } from './pieces.js'
import type { Still } from './still.js'

/** Gets the tie of an image that is in place, or the reason why none was written. */
type OnEnd = (outcome: Tie | Error) => void

export class Draft implements ImageDraft {
  readonly key = newKey()
  /** Why the draft was given up; null until then. */
  #whyGivenUp: string | null = null
  /** Null until `write` is called. It never rejects. */
  writing: Promise<void> | null = null

  constructor(
    private readonly disk: Disk,
    private readonly kinds: Kinds,
    private readonly still: Still,
    private readonly fingerprint: Pick<Tie, 'build' | 'options'>,
    private readonly onEnd: OnEnd
  ) {}

  get isCurrent(): boolean {
    return this.#whyGivenUp === null
  }

  write(position: Position, crc: number): void {
    const tie = { ...this.fingerprint, position, crc }
    this.writing = this.#writeFile(tie).then(() => this.onEnd(tie), (error: unknown) => {
      removeQuietly(this.disk, partName)
      this.onEnd(error instanceof Error ? error : new Error(String(error)))
    })
  }

  /** Ends the work at its next pause. */
  giveUp(reason: string): void {
    this.#whyGivenUp = reason
  }

  async #writeFile(tie: Tie): Promise<void> {
    const file = new ImageWriter(this.disk, this.key)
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
    for (const cost of new Encoder(this.kinds, this.still, unforeseenKey(), emit).run()) {
      steps += cost
      if (steps < sliceSteps) continue
      steps = 0
      await flush()
    }
    await flush()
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
