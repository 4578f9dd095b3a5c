/**
 * Implements the read-only handle on the rows of a list or a view, or on a window of the newest.
 */
import { signalIn, subscribeUntil, untilAbort, type Ending, type Subscribe } from '../../lib/base/abort.js'
import { BoundedMap } from '../../lib/base/bounded-map.js'
import { inspect, Shown } from '../../lib/base/inspectable.js'
import { isCount } from '../../lib/base/limits.js'
import { check } from '../../lib/base/option-rules.js'
import { ArrayDraft, noRows } from './array-draft.js'
import { keepWith } from './handle-cache.js'
import type { List } from './list.js'
import type { BasicStore, Port } from './port.js'
import { RowFeed, type ChangedRow } from './row-feed.js'
import type { Row, RowReader } from './row-reader.js'
import type { RowSelection, Wanted } from './row-selection.js'

/** @internal What a list's handle shares with its views and windows. */
export type Source<Fields> = { store: BasicStore; list: List; reader: RowReader<Fields> }

/** A window that grows leaves smaller ones behind, so only the latest are cached. */
const windowsMax = 16

/** The hosts at which a `ready` has resolved. Their apps rely on the window of any list to have its rows. */
const readyHosts = /* @__PURE__ */ new WeakSet<Port>()

/** A live array of rows. Pass it to `useValue`, or subscribe to it. */
export class LiveRows<Fields> extends Shown {
  /** No rows. `useValue` of `pull-gossip/react` renders this on a server. */
  readonly initial: readonly Row<Fields>[] = noRows
  /** @internal */
  readonly isExact = true
  /** @internal */
  protected readonly source: Source<Fields>
  /** @internal */
  protected readonly wanted: Wanted
  private readonly draft: ArrayDraft<Row<Fields>>
  private readonly subscribers = new Set<unknown>()
  private windows: BoundedMap<number, LiveRows<Fields>> | null = null

  /** @internal `size` is that of a window; null for all rows. */
  constructor(source: Source<Fields>, selection: RowSelection, size: number | null) {
    super()
    this.source = source
    this.wanted = { selection, size }
    this.draft = new ArrayDraft(selection, size, (key) => source.reader.read(source.list.rowAt(key)))
  }

  /**
   * The rows, as the same frozen array until they change. The read blocks while a long list is scanned or
   * indexed; see `ready`. A window with a subscriber does not block, and may lack rows until its listener is called.
   */
  get value(): readonly Row<Fields>[] {
    this.findUnlessWatched()
    return this.valueSoFar
  }

  /** @internal Finds the rows without a pause, unless a subscriber will hear of them. */
  findUnlessWatched(): void {
    const { source: { list }, wanted, wanted: { selection } } = this
    const isReliedOn = selection === list.whole ? readyHosts.has(list.port) : selection.finder.isReliedOn
    if (this.subscribers.size === 0 || isReliedOn === true) selection.finder.complete(wanted)
  }

  /** Like `value`, but a window never blocks, even before you subscribe. It may lack rows until its subscribers are called. */
  get valueSoFar(): readonly Row<Fields>[] {
    const { draft, wanted, wanted: { size, selection: { finder } } } = this
    const { shown } = draft
    if (size === null) finder.complete(wanted)
    if (size === null || finder.catchUp(wanted)) draft.update()
    if (draft.shown !== shown && draft.shown.length > 0) keepWith(draft.shown, this)
    return draft.shown
  }

  /** The value that `JSON.stringify` shows: the rows. */
  toJSON(): readonly Row<Fields>[] {
    return this.value
  }

  /** @internal A log of the bare value would hide that this is a handle. */
  override [inspect](): unknown {
    return { value: this.toJSON() }
  }

  /**
   * Resolves with the rows once they are found in this host's store. It does not wait for peers.
   *
   * From then on, the window of every list at this host has its rows when you read its `value`. The windows
   * and counts of views need the `ready` of one view of their field.
   */
  async ready(options: Ending = {}): Promise<readonly Row<Fields>[]> {
    await untilAbort(signalIn(options, 'ready'), () => this.wanted.selection.finder.ready(this.wanted))
    readyHosts.add(this.source.list.port)
    return this.value
  }

  /**
   * Calls `listener` when the rows may have changed: during a local write, and after a turn with changes
   * from peers. If a listener writes, listeners are called again after it has returned.
   *
   * Returns a function that ends the subscription; so do `signal` and closing the store. Works without `this`.
   *
   * @throws GossipError `ERR_OPTION` if `listener` is not a function.
   */
  readonly subscribe: Subscribe = (listener: () => void, options?: Ending) =>
    subscribeUntil(this.source.store.valueListeners.cleanups, listener, options, (run) => this.listen(run))

  /**
   * Returns an async iterator that gives the present rows, in the order of `value`, and then each row that
   * comes, changes or goes. A slow loop skips to a row's newest version. A row that only moves is not given.
   * It ends when `signal` is aborted, or after the last changes when the store closes.
   *
   * `ready()` and `settled()` do not wait for your loop.
   */
  changes(options: Ending = {}): AsyncGenerator<ChangedRow<Fields>, void, undefined> {
    return this.source.store.valueListeners.iterate(new RowFeed(this, this.source, this.wanted), options)
  }

  /** @internal Implements `newest`. */
  protected windowOf(count: number): LiveRows<Fields> {
    check('the count of newest', ['a whole number', isCount], count)
    this.windows ??= new BoundedMap(windowsMax)
    const rows = this.windows.get(count) ?? new LiveRows(this.source, this.wanted.selection, count)
    this.windows.set(count, rows)
    return rows
  }

  private listen(listener: () => void): () => void {
    const { store, list } = this.source
    const run = (): void => store.call(listener)
    const { selection } = this.wanted
    const hasRows = (): boolean => list.isComplete && selection.finder.hasFound(this.wanted)
    const stop = selection.listen(() => list.scheduler.runListener(run), hasRows)
    this.subscribers.add(run)
    return store.valueListeners.untilClose(() => {
      this.subscribers.delete(run)
      stop()
    })
  }
}
