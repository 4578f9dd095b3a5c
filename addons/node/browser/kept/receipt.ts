/**
 * Keeps how far a peer has confirmed this device's writes, so that `saved` survives a reload.
 *
 * The receipt is one entry of the journal: `[[author, seq]…]`. It may lag or be lost, as in a
 * rewrite. It is never ahead.
 */
import { isCount } from '../../../../lib/base/limits.js'
import { parseJson } from '../../../../lib/base/parse-json.js'
import type { Author } from '../../../../lib/protocol/log/author.js'
import type { Writes } from '../../../../lib/protocol/sync/holding.js'
import type { Journal } from '../../../../lib/protocol/persistence/journal.js'

export const receiptKey = 'k'

type Pair = [author: string, seq: number]

export class Receipt {
  #seqs = new Map<string, number>()
  /** The entry as it was last read or written; null after a failed write. */
  #stored: string | null = '[]'

  constructor(private readonly journal: Journal) {}

  /** A damaged entry confirms nothing. */
  load(text: string | null): void {
    this.#stored = text
    try {
      this.#seqs = new Map((parseJson(text ?? '') as Pair[]).filter(([, seq]) => isCount(seq)))
    } catch {
      this.#seqs = new Map()
    }
  }

  covers(writes: Writes): boolean {
    return [...writes].every(([{ id }, seq]) => seq <= (this.#seqs.get(id) ?? 0))
  }

  /** The confirmed writes of these authors. */
  writesOf(authors: readonly Author[]): Writes {
    return new Map(authors.map((author) => [author, this.#seqs.get(author.id) ?? 0]))
  }

  /** Replaces the confirmed writes. */
  keep(writes: Writes): void {
    const pairs = [...writes].map(([{ id }, seq]): Pair => [id, seq])
    const text = JSON.stringify(pairs)
    if (text === this.#stored) return
    this.#seqs = new Map(pairs)
    this.#stored = text
    // The store's own writes report a failing disk.
    this.journal.write([[receiptKey, text]], (error) => {
      if (error !== null) this.#stored = null
    })
  }
}
