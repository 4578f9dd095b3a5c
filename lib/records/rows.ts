/**
 * Implements the read-only handle on a list, or on a window of its newest rows.
 */
import { Shown } from '../base/inspectable.js'
import { call, check } from '../base/option-rules.js'
import type { BasicStore } from '../host/store/basic-store.js'
import type { List } from './list.js'
import type { RowIndex } from './row-index.js'
import type { Row, RowReader } from './row-reader.js'

/** @internal What a list's handle shares with its windows. */
export type Source<Fields> = { store: BasicStore; index: RowIndex; list: List; reader: RowReader<Fields> }

/** A live array of rows. Pass it to `useValue`, or subscribe to it. */
export class LiveRows<Fields> extends Shown {
  /** No rows. `useValue` of `pull-gossip/react` renders this on a server. */
  readonly initial: readonly Row<Fields>[] = Object.freeze([])
  private rows = this.initial
  /** The version of the list from which `rows` was made. */
  private version = -1
  /** @internal */
  protected readonly source: Source<Fields>
  /** The size of a window; null for the whole list. */
  private readonly count: number | null

  /** @internal */
  constructor(source: Source<Fields>, count: number | null) {
    super()
    this.source = source
    this.count = count
  }

  /**
   * The rows, as the same frozen array until they change. A window is empty while a large store is
   * scanned; see `ready`.
   */
  get value(): readonly Row<Fields>[] {
    if (this.count === null || this.source.index.isScanned) this.refresh()
    return this.rows
  }

  /** The value that `JSON.stringify` shows: the rows. */
  toJSON(): readonly Row<Fields>[] {
    return this.value
  }

  /** Resolves with the rows once this host's store is scanned. It does not wait for peers. */
  async ready(): Promise<readonly Row<Fields>[]> {
    await this.source.index.scanned
    return this.value
  }

  /**
   * Calls `listener` when the rows may have changed: during a local write, and after a turn with changes
   * from peers. Returns a function that ends the subscription; closing the store ends it too. Works
   * without `this`.
   *
   * @throws GossipError `ERR_OPTION` if `listener` is not a function.
   */
  readonly subscribe = (listener: () => void): () => void => {
    check('a listener', call, listener)
    const { store, index, list } = this.source
    let toldVersion = index.isScanned ? list.version : -1
    const stop = list.listen(() => {
      if (toldVersion === list.version) return
      toldVersion = list.version
      store.call(listener)
    })
    return store.valueListeners.untilClose(stop)
  }

  private refresh(): void {
    const { index, list, reader } = this.source
    index.refresh()
    if (this.version === list.version) return
    const rows: Row<Fields>[] = []
    for (const item of list.order.fromLast()) {
      if (rows.length === this.count) break
      const row = reader.read(item.row)
      if (row !== undefined) rows.push(row)
    }
    if (this.count === null) rows.reverse()
    const isSame = rows.length === this.rows.length && rows.every((row, i) => row === this.rows[i])
    if (!isSame) this.rows = Object.freeze(rows)
    this.version = list.version
  }
}
