/**
 * Computes and caches the digest of each author, for the check (check.ts).
 *
 * A digest is the hash of the hashes of an author's cells, by seq and then by hash. It leaves out
 * events, because hosts drop those at different times.
 */
import { eventKind } from '../kinds/event.js'
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import type { Cryptography } from './cryptography.js'
import type { Seal, Seals } from './seals.js'

export class Digests {
  /** The authors whose cells changed since `takeChanged`. */
  #changed = new Set<Author>()
  /** A digest is null while WebCrypto computes it. */
  readonly #known = new WeakMap<Author, { digest: string | null }>()

  constructor(private readonly cryptography: Cryptography, private readonly seals: Seals) {}

  /** Call after a cell of the author was stored or dropped. */
  note(author: Author): void {
    this.#changed.add(author)
  }

  forget(author: Author): void {
    this.#changed.delete(author)
  }

  /** Returns the authors that changed since the last call, and forgets their digests. */
  takeChanged(): ReadonlySet<Author> {
    const changed = this.#changed
    this.#changed = new Set()
    for (const author of changed) this.#known.delete(author)
    return changed
  }

  /** Returns an author's digest; null if it is not ready. Call `takeChanged` first. */
  of(author: Author): string | null {
    return (this.#known.get(author) ?? this.#compute(author)).digest
  }

  #compute(author: Author): { digest: string | null } {
    const { cryptography, seals } = this
    const result: { digest: string | null } = { digest: null }
    this.#known.set(author, result)
    const unhashed = new Set<Seal>()
    for (const cell of this.cellsOf(author)) if (seals.of(cell).unhashed.length > 0) unhashed.add(seals.of(cell))
    for (const seal of unhashed) seals.hash(seal)
    cryptography.hash([], () => {
      if (this.#changed.has(author) || this.#known.get(author) !== result) return
      cryptography.hash([this.textOf(author)], ([digest = null]) => {
        result.digest = digest
      })
    })
    return result
  }

  private textOf(author: Author): string {
    const cells = this.cellsOf(author).map((cell) => ({ seq: cell.seq, hash: this.seals.hashOf(cell) }))
    return cells.sort((a, b) => a.seq - b.seq || (a.hash < b.hash ? -1 : 1)).map(({ hash }) => hash).join('')
  }

  private cellsOf(author: Author): Change[] {
    const cells: Change[] = []
    author.series.after(0, (cell) => cell.name.kind === eventKind || cells.push(cell) > 0)
    return cells
  }
}
