/**
 * Encodes the bodies of an image's cells, and decodes each when it is first read.
 *
 * A body is stored in one of three ways:
 *
 * - A counter that is a number stays in the block's column.
 * - Any other body of a common kind is *frozen*: it stays UTF-8 in a *run*, together with the bodies
 *   of its neighbours. A start makes no object or string for it.
 * - The body of any other kind is decoded at the start, because the app's options may now refuse it.
 */
import { countBefore } from '../../../lib/base/binary-search.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { splitBody } from '../../../lib/protocol/kinds/json-body.js'
import type { Kind } from '../../../lib/protocol/kinds/kind.js'
import { registers, RegisterWrite } from '../../../lib/protocol/kinds/register.js'
import type { CellBlock, FrozenBodies } from '../../../lib/protocol/log/cells.js'
import { offsetOf } from '../../../lib/protocol/log/row-allocator.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { CellsPiece, Emit, RunPiece } from './pieces.js'
import { release } from './releasable-buffers.js'

export type Kinds = Pick<Replica, 'kind'>

/** The kinds that most cells have. No option of an app changes how they decode, apart from `limits`. */
export const commonKinds: readonly string[] = ['counter', 'register', 'set']

/** A run ends after so many characters, so that decoding the rest of one is a short pause. */
const runCharsMax = 1 << 18

/** A run is freed once this share of its bytes was read. Until then, those bytes are in memory twice. */
const readShareMax = 1 / 8

/** In `RunPiece.stamps`, a body that is no register's value has this minus its index in `commonKinds`. */
const firstKindMark = -1

/** Collects the bodies of one block after the other. */
export class BodyEncoder {
  /** The highest stamp among the registers. */
  stampMax = 0
  #column: CellsPiece['bodies'] = []
  #others: CellsPiece['others'] = []
  /** The run that is being filled. */
  #texts: string[] = []
  #stamps: number[] = []
  #chars = 0
  /** The row of the next body. */
  #row = 0

  constructor(private readonly emit: Emit) {}

  /** Adds the body of the next row. Returns the number of characters that it takes. */
  add(kind: Kind, part: string, body: unknown): number {
    const kindIndex = commonKinds.indexOf(kind.kind)
    const isNumber = typeof body === 'number' && kind.kind === 'counter'
    const written = body instanceof RegisterWrite && kind.kind === registers.kind ? body : null
    const text = isNumber ? '' : written?.text ?? kind.encodeText?.(body) ?? JSON.stringify(kind.encode(body, part))
    if (kindIndex < 0) this.#others.push([this.#column.length, kind.kind, text])
    this.#column.push(isNumber ? body : undefined)
    this.stampMax = Math.max(this.stampMax, written?.stamp ?? 0)
    this.#addToRun(kindIndex < 0 ? '' : text, written?.text == null ? firstKindMark - kindIndex : written.stamp)
    return text.length
  }

  /** Ends a block, and returns the bodies that are in no run. */
  endBlock(): Pick<CellsPiece, 'bodies' | 'others'> {
    const block = { bodies: this.#column, others: this.#others }
    this.#endRun()
    this.#column = []
    this.#others = []
    return block
  }

  #addToRun(text: string, stamp: number): void {
    this.#texts.push(text)
    this.#stamps.push(stamp)
    this.#chars += text.length
    this.#row += 1
    if (this.#chars >= runCharsMax) this.#endRun()
  }

  #endRun(): void {
    const texts = this.#texts
    if (this.#chars > 0) {
      const starts = new Uint32Array(texts.length + 1)
      texts.forEach((text, i) => (starts[i + 1] = (starts[i] as number) + Buffer.byteLength(text)))
      this.emit({ type: 'run', row: this.#row - texts.length, stamps: Float64Array.from(this.#stamps), starts })
      this.emit(Buffer.from(texts.join('')))
    }
    this.#texts = []
    this.#stamps = []
    this.#chars = 0
  }
}

/**
 * Decodes the bodies of a block that are not of a common kind, and puts them into its column.
 *
 * @throws Error if a kind refuses a body, as the option `numbers` may after the app has changed.
 */
export function decodeOthers(kinds: Kinds, { bodies, others, parts }: CellsPiece): void {
  for (const [i, kind, text] of others) bodies[i] = decode(kinds.kind(kind), parts?.[i] ?? '', text)
}

function decode(kind: Kind, part: string, text: string): unknown {
  const body = kind.decodeText === undefined ? kind.decode(parseJson(text), part) : kind.decodeText(text, part, splitBody)
  if (body === undefined) throw new Error(`it holds a ${kind.kind} that this store does not allow`)
  return body
}

/** The frozen bodies of some neighbouring cells. It never changes. */
class FrozenRun {
  /** The indexes of its cells in their block, without `to`. */
  readonly from: number
  readonly to: number

  constructor(private readonly kinds: Kinds, private readonly piece: RunPiece, readonly bytes: Buffer) {
    this.from = offsetOf(piece.row)
    this.to = this.from + piece.stamps.length
  }

  bytesAt(i: number): number {
    return this.#startOf(i + 1) - this.#startOf(i)
  }

  /** Decodes a body, which shares no memory with the run. */
  bodyAt(i: number, { parts }: CellBlock): unknown {
    const stamp = this.piece.stamps[i - this.from] as number
    const text = this.textAt(i)
    if (stamp > firstKindMark) return new RegisterWrite(stamp, text)
    return decode(this.kinds.kind(commonKinds[firstKindMark - stamp] as string), parts?.[i] ?? '', text)
  }

  textAt(i: number): string {
    return this.bytes.toString('utf8', this.#startOf(i), this.#startOf(i + 1))
  }

  /** The indexes of the bodies that contain some bytes. A match that only begins in a body counts too. */
  search(needle: Buffer): number[] {
    const { bytes, piece: { starts } } = this
    const found: number[] = []
    for (let at = bytes.indexOf(needle); at >= 0 && at < bytes.length;) {
      const next = countBefore(starts, (start) => start <= at)
      found.push(this.from + next - 1)
      at = bytes.indexOf(needle, starts[next])
    }
    return found
  }

  #startOf(i: number): number {
    return this.piece.starts[i - this.from] as number
  }
}

/**
 * Decodes the frozen bodies of one block when they are read.
 *
 * The log also reads each body that it overwrites or drops. Once a share of a run's bytes was read, the
 * rest is decoded too, and the run is freed. So few values are held twice, or after they are gone.
 */
export class FrozenBlock implements FrozenBodies {
  /** The bytes that were read of each run. */
  readonly #runs = new Map<FrozenRun, number>()
  /** The latest copy of the block, from which an image may still be written. */
  #copy: WeakRef<CellBlock> | null = null

  constructor(private readonly kinds: Kinds, private readonly block: CellBlock) {}

  addRun(piece: RunPiece, bytes: Buffer): void {
    this.#runs.set(new FrozenRun(this.kinds, piece, bytes), 0)
  }

  thaw(i: number): unknown {
    const { block, block: { bodies } } = this
    const run = runAt(this.#runs.keys(), i)
    // The row is new.
    if (run === undefined) return undefined
    const readBytes = (this.#runs.get(run) as number) + run.bytesAt(i)
    bodies[i] = run.bodyAt(i, block)
    this.#runs.set(run, readBytes)
    if (readBytes >= readShareMax * run.bytes.length) this.#free(run)
    return bodies[i]
  }

  textAt(i: number): string | undefined {
    return runAt(this.#runs.keys(), i)?.textAt(i)
  }

  search(text: string): number[] {
    const needle = Buffer.from(text)
    return [...this.#runs.keys()].flatMap((run) => run.search(needle))
  }

  /** Lets a copy of the block read the bodies that are frozen now. That changes nothing here, and outdates an earlier copy. */
  shareWith(copy: CellBlock): FrozenBodies {
    this.#copy = new WeakRef(copy)
    return { thaw: (i) => runAt(this.#runs.keys(), i)?.bodyAt(i, copy) }
  }

  #free(run: FrozenRun): void {
    const { block } = this
    const copy = this.#copy?.deref() ?? block
    for (let i = run.from; i < run.to; i += 1) {
      // A body that is frozen here is frozen in the copy too.
      if (copy.bodies[i] === undefined) copy.bodies[i] = run.bodyAt(i, copy)
      if (block.bodies[i] === undefined) block.bodies[i] = copy.bodies[i]
    }
    this.#runs.delete(run)
    release(run.bytes)
  }
}

function runAt(runs: Iterable<FrozenRun>, i: number): FrozenRun | undefined {
  for (const run of runs) if (run.from <= i && i < run.to) return run
  return undefined
}
