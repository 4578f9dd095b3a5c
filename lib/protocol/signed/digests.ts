/**
 * Computes and caches the digest of each author, for digest-comparison.ts.
 *
 * A digest is the hash of the hashes of an author's cells, by seq and then by hash. It leaves out
 * events, because hosts drop those at different times.
 */
import type { Slicer, Work } from '../../base/slices.js'
import { eventKind } from '../kinds/event.js'
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import { momentOf } from '../log/expire-time.js'
import type { Cryptography } from './cryptography.js'
import type { Seals } from './seals.js'

/** The cells to read before other work has its turn. */
const portion = 500

export type Digested = {
  /** Null while it is computed: in slices, or by WebCrypto. */
  digest: string | null
  /** The number of its cells. */
  size: number
  /** When the first of the cells expires. */
  expiresAt: number
}

const newDigested = (): Digested => ({ digest: null, size: 0, expiresAt: Infinity })

const outlasts = (expiresAt: number, horizon: number): boolean => expiresAt > horizon || expiresAt === Infinity

export class Digests {
  /** The authors whose cells changed since `takeChanged`. */
  private changed = new Set<Author>()
  private readonly known = new WeakMap<Author, Digested>()
  /** The digests of the cells that expire after a horizon, by that horizon. */
  private readonly lasting = new WeakMap<Author, Map<number, Digested>>()

  constructor(private readonly cryptography: Cryptography, private readonly seals: Seals, private readonly slicer: Slicer) {}

  /** Call after a cell of the author was stored or dropped. `expiresAt` is the expiry of a dropped cell. */
  note(author: Author, expiresAt = Infinity): void {
    this.changed.add(author)
    const lasting = this.lasting.get(author)
    if (lasting === undefined) return
    for (const horizon of lasting.keys()) if (outlasts(expiresAt, horizon)) lasting.delete(horizon)
  }

  forget(author: Author): void {
    this.changed.delete(author)
  }

  /** Returns the authors that changed since the last call, and forgets their digests. */
  takeChanged(): ReadonlySet<Author> {
    const changed = this.changed
    this.changed = new Set()
    for (const author of changed) this.known.delete(author)
    return changed
  }

  /** Returns an author's digest. Call `takeChanged` first. */
  of(author: Author): Readonly<Digested> {
    const known = this.known.get(author)
    if (known !== undefined) return known
    const result = newDigested()
    this.known.set(author, result)
    return this.compute(author, result, -Infinity, () => !this.changed.has(author) && this.known.get(author) === result)
  }

  /** Returns the digest of an author's cells that expire after `horizon`, or never. `clock` is this host's time. */
  lastingOf(author: Author, horizon: number, clock: number): Readonly<Digested> {
    const lasting = this.lasting.get(author) ?? new Map<number, Digested>()
    for (const passed of lasting.keys()) if (passed <= clock) lasting.delete(passed)
    const known = lasting.get(horizon)
    if (known !== undefined) return known
    const result = newDigested()
    this.lasting.set(author, lasting.set(horizon, result))
    return this.compute(author, result, horizon, () => lasting.get(horizon) === result)
  }

  /** Fills in `result`, for as long as it is current. */
  private compute(author: Author, result: Digested, horizon: number, isCurrent: () => boolean): Digested {
    const { cryptography, seals } = this
    const isCovered = (cell: Change): boolean => this.covers(cell) && outlasts(momentOf(cell.expire), horizon)
    const visit = (each: (cells: Change[]) => void, done: () => void): void =>
      void this.slicer.run(this.visit(author, isCurrent, (cells) => each(cells.filter(isCovered)), done))
    const hashSeals = (cells: Change[]): void => {
      for (const cell of cells) {
        if (seals.of(cell).unhashed.length > 0) seals.hash(seals.of(cell))
        result.size += 1
        result.expiresAt = Math.min(result.expiresAt, momentOf(cell.expire))
      }
    }
    const texts: string[] = []
    const hashAll = (): void =>
      cryptography.hash([texts.join('')], ([digest = null]) => {
        result.digest = digest
      })
    visit(hashSeals, () => cryptography.hash([], () => visit((cells) => texts.push(this.textOf(cells)), hashAll)))
    return result
  }

  /** Passes an author's cells to `each`, some at a time, and then calls `done`. Stops if they change. */
  private *visit(author: Author, isCurrent: () => boolean, each: (cells: Change[]) => void, done: () => void): Work {
    for (let after = 0; isCurrent();) {
      const cells: Change[] = []
      // Changes with one seq stay together, because they are sorted by hash.
      const isLast = author.series.after(after, (cell) => {
        if (cells.length >= portion && cell.seq !== after) return false
        after = cell.seq
        return cells.push(cell) > 0
      })
      each(cells)
      if (isLast) done()
      yield cells.length
      if (isLast) return
    }
  }

  private covers({ name }: Change): boolean {
    return name.kind !== eventKind
  }

  private textOf(cells: readonly Change[]): string {
    const hashed = cells.map((cell) => ({ seq: cell.seq, hash: this.seals.hashOf(cell) }))
    return hashed.sort((a, b) => a.seq - b.seq || (a.hash < b.hash ? -1 : 1)).map(({ hash }) => hash).join('')
  }
}
