/**
 * Implements the handles of `client.list` and `client.query`.
 *
 * Both ask the server for one row more than they show. That row tells them whether more follows.
 */
import { countBefore } from '../../../lib/base/binary-search.js'
import { compareIn, cursorOf, type Page, type Position, type Selection } from '../../../lib/base/query.js'
import type { Time } from '../../../lib/base/time.js'
import { listOrder, type Kind, type Row, type Topic } from '../messages.js'
import type { WaitOptions } from './client.js'
import { Value, type Reading, type ValueContext } from './value-handles.js'

/** A client's handle on the last names with a prefix. */
export class List<T, Name extends string = string> extends Value<[name: Name, value: T][]> {
  /** @internal */
  constructor(kind: Kind, prefix: string, private readonly last: number, context: ValueContext) {
    super(prefix, [kind, prefix, last + 1, listOrder], context, [], (rows) => rows.slice(-last).map((row) => [row[0], row[2]]))
  }

  /** Whether earlier names are left out. Throws like `value`. */
  get more(): boolean {
    this.checkReadable()
    return this.hasMoreSoFar
  }

  private get hasMoreSoFar(): boolean {
    void this.valueSoFar
    return this.rows.size > this.last || this.merged.length > this.last
  }

  /** Returns `valueSoFar` as `value`, whether the server keeps it current, and `more`. */
  override read(): Reading<[name: Name, value: T][]> & { more: boolean } {
    return { ...super.read(), more: this.hasMoreSoFar }
  }

  /** @internal */
  protected override get text(): string {
    return `${this.hasMoreSoFar}${super.text}`
  }
}

/** Waits like `client.ready`, until `isDone` returns true. */
type Wait = (options: WaitOptions, isDone: () => boolean) => Promise<void>

/** A client's handle on the page of a query. */
export class LiveQuery<T, Name extends string = string> extends Value<Page<T, Name>> {
  /** The calls of `ready` that are pending. They report a refusal, so the client need not. */
  private waits = 0
  /** Whether `ready` has resolved in this turn. Its page is still current then, although nobody subscribes. */
  private isJustFetched = false

  /** @internal */
  constructor(
    topic: Topic,
    private readonly selection: Selection,
    context: ValueContext,
    private readonly wait: Wait,
    private readonly time: Time
  ) {
    super(topic[1], topic, context, { rows: [], next: null }, () => this.makePage())
  }

  /**
   * Resolves with the page once the server has sent it. It subscribes until then.
   *
   * Rejects like `client.ready`, and with `ERR_FULL` if the server has no space for another query
   * by value.
   */
  async ready(options: WaitOptions = {}): Promise<Page<T, Name>> {
    const stop = this.subscribe(() => {})
    this.waits += 1
    try {
      await this.wait(options, () => this.isCurrent || this.refusal !== null)
      if (this.refusal !== null) throw this.refusal
      this.isJustFetched = true
      this.time.after(0, () => this.isJustFetched = false)
      return this.value
    } finally {
      this.waits -= 1
      stop()
    }
  }

  /** @internal */
  protected override get isReadable(): boolean {
    return this.isJustFetched || super.isReadable
  }

  /** @internal */
  override get isAwaited(): boolean {
    return this.waits > 0
  }

  /** @internal */
  protected override compare(a: Row, b: Row): number {
    return compareIn(this.selection, this.positionOf(a), this.positionOf(b))
  }

  private positionOf(row: Row): Position {
    return { kind: this.selection.kind, name: row[0], value: row[2] } as Position
  }

  /** Makes the page of the server's rows with the unanswered writes. */
  private makePage(): Page {
    const { selection, selection: { limit, after, isByValue }, rows: known, mergedByName } = this
    const isCut = known.size > limit
    // If the server has left out counters, the place of an unanswered count among them is unknown.
    const placed = isByValue && (isCut || after !== null)
      ? [...known.keys()].map((name) => mergedByName.get(name)).filter((row) => row !== undefined).sort((a, b) =>
        this.compare(a, b)
      )
      : this.merged
    const start = after === null ? 0 : countBefore(placed, (row) => compareIn(selection, this.positionOf(row), after) <= 0)
    const rows = placed.slice(start, start + limit).map((row) => this.positionOf(row))
    const last = isCut || placed.length > start + limit ? rows.at(-1) : undefined
    return { rows, next: last === undefined ? null : cursorOf(last, isByValue) }
  }
}
