/**
 * Implements the handle of a distinct count, which estimates how many different strings all hosts
 * have added.
 */
import { shown } from '../../../lib/base/errors.js'
import { DistinctKind, estimateOf, markOf, type Mark } from './distinct-kind.js'
import type { StoreKind } from '../../../lib/host/store/added-kinds.js'
import { Handle } from '../../../lib/host/store/handles/handle.js'
import type { WriteOptions } from '../../../lib/host/store/handles/handle.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'

/**
 * A handle on one distinct count. Creating it writes nothing.
 *
 * The strings are not stored. The estimate takes about 4 kB for any count, and has a standard error
 * of 1.6 %.
 */
export class Distinct extends Handle<DistinctKind, number> {
  get initial(): number {
    return 0
  }

  /** The estimated number of different strings, as known to this host. */
  get value(): number {
    const name = this.found()
    return name === undefined ? 0 : Math.round(estimateOf(this.kind.merged(name)))
  }

  /**
   * Counts a string, unless any host has counted it before. Only strings that change the estimate
   * cause a write, and so does a later `expire`, of which no listener hears.
   *
   * @throws GossipError `ERR_OPTION` if `text` is not a string; `ERR_FULL`, `ERR_EXPIRED`,
   * `ERR_CLOSED`.
   */
  add(text: string, options?: WriteOptions): void {
    if (typeof text !== 'string') throw this.misuse(`counts strings, not ${shown(text)}`)
    this.addAll([text], options)
  }

  /** @internal Counts all strings in one write, or none. */
  addAll(texts: readonly string[], options?: WriteOptions): void {
    const [until, marks, name] = [this.beginWrite(options), texts.map(markOf), this.found()]
    if (marks.some((mark) => this.kind.lacks(name, mark))) this.putMarks(marks, until)
    else this.extendTo(until)
  }

  private putMarks(marks: readonly Mark[], until: Expire): void {
    this.put('', this.kind.with(this.knownForWrite(), marks), until)
  }
}

/** Distinct counts, for `createStore({ kinds: [distinct] })` and `store.use(distinct, name)`. */
export const distinct: StoreKind<Distinct> = {
  kind: 'distinct',
  create: () => new DistinctKind(),
  open: (store, kind) => ({ handle: (name, options) => new Distinct(name, kind as DistinctKind, store, options) })
}
