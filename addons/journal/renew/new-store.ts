/**
 * Builds the renewed store in memory, from the names of the merged one.
 *
 * The new journal's host writes the values, and continues as that author. Further authors of that
 * host, which never write again, take what one author cannot hold: a sum that is too large for a
 * cell, and all that exceeds half of `authorBytesMax`.
 */
import { budget } from '../../kinds/budget/budget.js'
import type { Kind } from '../../../lib/protocol/kinds/kind.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import type { Log } from '../../../lib/protocol/log/log.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { isMarkerKind, unmarked } from '../../../lib/protocol/log/marker-names.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { Progress } from './options.js'
import { newAdd, RenewedValues } from './renewed-values.js'

type Cell = Pick<Change, 'author' | 'seq' | 'part' | 'expire' | 'body'>

export class NewStore {
  /** The cells that were copied with their authors, because their kind is unknown. */
  copied = 0
  readonly #values: RenewedValues
  /** The new authors, and the index of the first one that has space. */
  readonly #authors: Author[]
  #current = 0

  constructor(readonly replica: Replica) {
    this.#values = new RenewedValues(replica.clock())
    this.#authors = [replica.own]
  }

  /** Takes over all names. Budgets come first, because they must fit into the first author's share. */
  fill({ names }: Log, progress: Progress): void {
    for (const isBudget of [true, false]) {
      for (const name of names) {
        if ((name.kind === budget.kind) !== isBudget) continue
        this.#take(name)
        progress.add(name.size)
      }
    }
  }

  /**
   * Takes over a name of the merged store, unless it is deleted. An expired name stays until its
   * grace has ended, as it would have without the renewal.
   */
  #take(name: Name): void {
    const { replica } = this
    const kind = replica.kind(name.kind)
    if (!replica.knowsKind(unmarked(name.kind))) return this.#copy(kind, name)
    if (name.isEmpty || isMarkerKind(name.kind) || (name.markers !== undefined && kind.isHidden?.(name) === true)) return
    const parts = this.#values.of(kind, name)
    if (parts === null) return this.#copy(kind, name)
    const expire = name.expiry?.expire ?? null
    for (const [part, bodies] of parts) {
      // Only the author that continues can spend a budget.
      const first = name.kind === budget.kind ? 0 : this.#firstWithSpace()
      for (const [i, body] of bodies.entries()) {
        const author = this.#authorAt(first + i)
        const seq = author.held.have + 1
        this.#put(kind, name.text, { author, seq, part, expire, body: body === newAdd ? seq : body }, expire)
      }
    }
  }

  #copy(kind: Kind, name: Name): void {
    for (const { author: { id }, seq, part, expire, body } of name.cells()) {
      const author = this.replica.log.meet(id) as Author
      this.#put(kind, name.text, { author, seq, part, expire, body }, name.expiry?.expire ?? null)
      this.copied += 1
    }
  }

  /** `known` is the expiry of the name. */
  #put(kind: Kind, text: string, { author, seq, part, expire, body }: Cell, known: Expire): void {
    const { replica } = this
    if (author === replica.own && seq === 1) replica.timelines?.beginStart()
    const name = replica.nameFor(kind, text, replica.log.names.find(kind.kind, text))
    const change = replica.put(kind, author, seq, name, part, expire, body, 0, undefined)
    // The lower seqs of a copied author are gone for good, so no peer must wait for them.
    author.held.raise(seq)
    replica.moved(author)
    replica.lifetimes.extend(name, known, change, true)
  }

  #firstWithSpace(): number {
    while (this.#authorAt(this.#current).bytes > this.replica.limits.authorBytesMax / 2) this.#current += 1
    return this.#current
  }

  #authorAt(index: number): Author {
    const { log, own, nextLife } = this.replica
    return this.#authors[index] ??= log.meet(`${own.host}~${nextLife()}`) as Author
  }
}
