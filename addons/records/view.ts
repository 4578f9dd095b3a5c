/**
 * Implements the handles that `where` and `row` return.
 */
import { signalIn, untilAbort, type Ending, type Subscribe } from '../../lib/base/abort.js'
import { inspect, Shown } from '../../lib/base/inspectable.js'
import type { Row } from './row-reader.js'
import { LiveRows, type Source } from './rows.js'
import type { FieldKey, RowSelection, Wanted } from './row-selection.js'

/** The fields of a row, in any branch of a union. */
export type FieldOf<One> = One extends unknown ? keyof One & string : never

/** What `where` can find in a field: its value, the elements of an array, or null. */
export type KeyOf<One, Field> = One extends unknown ? Field extends keyof One ? KeyIn<One[Field]> | null : never
  : never

/** The keys that a value of this type has: itself, or the elements of an array. */
export type KeyIn<Value> = (Value extends readonly (infer Element)[] ? Element : Value) & FieldKey

/** A live value: one row, or the count of a view. Pass it to `useValue`, or subscribe to it. */
export class LiveValue<Value> extends Shown {
  /** `useValue` of `pull-gossip/react` renders this on a server. */
  readonly initial: Value | undefined = undefined
  /** Calls `listener` when the value may have changed, like the `subscribe` of a list. */
  readonly subscribe: Subscribe

  /** @internal */
  constructor(
    private readonly rows: LiveRows<unknown>,
    private readonly wanted: Wanted,
    private readonly read: () => Value | undefined
  ) {
    super()
    this.subscribe = rows.subscribe
  }

  /**
   * Undefined for a row that is unknown, deleted or invalid. The read blocks while a long list is indexed; see `ready`.
   * A count with a subscriber does not block, and may be undefined until its listener is called.
   */
  get value(): Value | undefined {
    this.rows.findUnlessWatched()
    return this.read()
  }

  /** Like `value`, but a count never blocks. It may be undefined until its subscribers are called. */
  get valueSoFar(): Value | undefined {
    return this.read()
  }

  /** The value that `JSON.stringify` shows. */
  toJSON(): Value | undefined {
    return this.value
  }

  /** @internal A log of the bare value would hide that this is a handle. */
  override [inspect](): unknown {
    return { value: this.toJSON() }
  }

  /** Resolves with the value once this host's store is scanned. It does not wait for peers. */
  async ready(options: Ending = {}): Promise<Value | undefined> {
    await untilAbort(signalIn(options, 'ready'), () => this.wanted.selection.finder.ready(this.wanted))
    return this.value
  }
}

/** The rows of a list that have one key in one field, in the list's order. Create it with `where`. */
export class View<Fields> extends LiveRows<Fields> {
  /** The number of rows, without reading them. */
  readonly count: LiveValue<number>
  /** @internal The first row. */
  readonly first: LiveValue<Row<Fields>>

  /** @internal */
  constructor(source: Source<Fields>, selection: RowSelection) {
    super(source, selection, null)
    this.count = new LiveValue(this, this.wanted, () => this.readCount())
    this.first = new LiveValue(this, this.wanted, () => this.value[0])
  }

  /** Returns a window on the last `count` rows, the very last first. Only these rows are read. */
  newest(count: number): LiveRows<Fields> {
    return this.windowOf(count)
  }

  private readCount(): number | undefined {
    const { wanted, wanted: { selection } } = this
    selection.finder.catchUp(wanted)
    return selection.finder.hasFound(wanted) ? selection.keys.size : undefined
  }
}
