/**
 * Implements the handles of a client. A handle shows the server's last value, with the client's
 * unanswered writes on top.
 */
import { subscribeUntil, type Cleanups, type Ending, type Subscribe } from '../../../lib/base/abort.js'
import { countBefore } from '../../../lib/base/binary-search.js'
import { misuse, shownWrong, wrongOption, type GossipError } from '../../../lib/base/errors.js'
import { flawIn, frozen, isObject, textOf, type Json } from '../../../lib/base/json.js'
import { Shown } from '../../../lib/base/inspectable.js'
import { runUnnested } from '../../../lib/base/non-reentrant.js'
import { checkKeys } from '../../../lib/base/check-keys.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { byText } from '../../../lib/base/query.js'
import { primitiveOf, readingOf } from '../../../lib/base/reading.js'
import { checkName } from './argument-checks.js'
import type { PendingWriteIndex, Write } from './pending-writes.js'
import { ShownSet } from './shown-set.js'
import { elementBytesMax, type Expiry, type Row, type Topic } from '../messages.js'

/** The result of a read. */
export type Reading<T> = {
  /** Whether the server keeps this value current: it is subscribed and answered, and the server has its peers' data. */
  coherent: boolean
  value: T
}

/** The options of a write. */
export type WriteOptions = {
  /**
   * Extends the name's expiry to this time of the server (see `client.now`), in milliseconds since
   * 1970, or to `'never'`. Needs the right `expire`. By default, a write keeps the expiry.
   */
  expire?: Expiry | undefined
}

/** What a handle needs of its client. */
export interface ValueContext {
  /** Rises whenever a value may have changed. */
  readonly version: number
  /** The writes that have come, gone or changed with the last rise of `version`. */
  readonly lastWrites: readonly Write[]
  readonly pending: PendingWriteIndex
  /** Whether the server has said that it may lack data. */
  readonly isPartial: boolean
  /** Whether the client's `ready` has resolved, so that the program relies on what it reads. */
  readonly isReliedOn: boolean
  readonly isClosed: boolean
  readonly cleanups: Cleanups
  /** Called before the first subscription of a handle, and after its last. */
  watch(value: Value<unknown>, isWatched: boolean): void
  /** `above` is the stamp that a register write must exceed. */
  write(write: Write, above: number): void
  call(listener: () => void): void
}

/** The most that a client sends as one value. The server applies its own, usually lower, limits. */
const valueBytesMax = 1 << 18
export const depthMax = 64

/** A value that can be read and subscribed to. `useValue` of `pull-gossip/react` takes it. */
export class Value<T> extends Shown {
  /** @internal Whether the server has answered the subscription on the current connection. */
  isCurrent = false
  /** @internal Why the server does not serve the subscription on the current connection. */
  refusal: GossipError | null = null
  /** Whether the server has answered the latest subscription, on any connection. */
  private isAnswered = false
  /** The server's last rows, by name. */
  protected readonly rows = new Map<string, Row>()
  /** The last stamps of registers with unanswered writes. An older write stays hidden when its row leaves a list. */
  private readonly stamps = new Map<string, number>()
  /** The server's rows with the unanswered writes applied, sorted by `compare`. */
  protected merged: Row[] = []
  /** @internal The same rows, by name. */
  protected readonly mergedByName = new Map<string, Row>()
  /** The names whose rows are outdated in `merged`; null if all may be. */
  private outdated: Set<string> | null = null
  private readonly listeners = new Set<() => void>()
  private cached: { version: number; text: string | undefined; value: T } | undefined
  /** The JSON of the value for which the listeners were last called. */
  private toldText: string | undefined

  /** @internal `topic` is null for the client's status, which `compute` then provides. */
  constructor(
    /** The name, or the prefix of a list. */
    readonly name: string,
    /** @internal */
    readonly topic: Topic | null,
    /** @internal */
    protected readonly context: ValueContext,
    /** The value before any answer or write. A server renders it, and the page hydrates with it. */
    readonly initial: T,
    private readonly compute: (rows: Row[]) => unknown
  ) {
    super()
    frozen(initial)
  }

  /**
   * The current value. It is the same frozen object until it changes. Subscribe first, because the server
   * sends only subscribed values. To wait for the server's answer, await the client's `ready` after that.
   *
   * @throws GossipError `ERR_OPTION` without a subscription. Once you have awaited the client's `ready`,
   * it also throws until the server has answered the subscription.
   */
  get value(): T {
    this.checkReadable()
    return this.valueSoFar
  }

  /** @internal Whether `value` may be read. Until the client's first `ready`, a subscription is enough, even without an answer. */
  protected get isReadable(): boolean {
    const { topic, refusal, context: { isClosed, isReliedOn } } = this
    const isSubscribed = this.listeners.size > 0
    if (topic === null) return true
    return this.isAnswered ? isSubscribed || isClosed : isSubscribed && !isReliedOn && refusal === null
  }

  /** @internal */
  protected checkReadable(): void {
    if (this.isReadable) return
    throw this.refusal ?? misuse(
      `the server has not sent "${this.name}": call its subscribe, then await the client's ready(), and then read it. ` +
        'A view that is drawn again by its listener can read valueSoFar instead'
    )
  }

  /** Like `value`, but it never throws. Until the server has answered, it is `initial` with the unanswered writes. */
  get valueSoFar(): T {
    const { cached, topic, outdated, context: { version, lastWrites } } = this
    if (cached?.version === version && topic !== null) return cached.value
    if (cached?.version !== version - 1 || outdated === null) this.mergeAll()
    else {
      for (const write of lastWrites) if (this.covers(write)) outdated.add(write.name)
      cached.version = version
      if (outdated.size === 0) return cached.value
      for (const name of outdated) this.mergeOne(name)
      outdated.clear()
    }
    const fresh = this.compute(this.merged) as T
    const text = JSON.stringify(fresh) as string | undefined
    this.cached = { version, text, value: cached && cached.text === text ? cached.value : frozen(fresh) }
    return this.cached.value
  }

  /** Returns `valueSoFar` as `value`, and whether the server keeps it current. */
  read(): Reading<T> {
    return readingOf(this.isCurrent && !this.context.isPartial, this.valueSoFar)
  }

  /** @internal */
  [Symbol.toPrimitive](hint: string): unknown {
    return hint === 'string' && !this.isReadable ? JSON.stringify(this) : primitiveOf(this, hint)
  }

  /** The value that `JSON.stringify` shows: the name and the result of `read`. */
  toJSON(): Reading<T> & { name: string } {
    return { name: this.name, ...this.read() }
  }

  /**
   * Calls `listener` after each change of `value`, and at once after the client's own writes.
   * Returns a function that ends the subscription, as an abort of `signal` does. Works without `this`.
   *
   * @throws GossipError `ERR_FULL` beyond 2,000 subscribed names, 100 lists and queries, or 8 queries
   * by value; `ERR_OPTION`.
   */
  readonly subscribe: Subscribe = (listener: () => void, options?: Ending) =>
    subscribeUntil(this.context.cleanups, listener, options, (run) => this.listen(run))

  private listen(listener: () => void): () => void {
    const { listeners, context } = this
    // The wrapper lets one function be subscribed twice.
    const own = (): void => listener()
    if (listeners.size === 0) {
      context.watch(this, true)
      this.isAnswered = this.isCurrent
      this.toldText = this.text
    }
    listeners.add(own)
    return () => {
      if (listeners.delete(own) && listeners.size === 0) context.watch(this, false)
    }
  }

  /** @internal */
  get isList(): boolean {
    return (this.topic?.[2] ?? 0) > 0
  }

  /** @internal */
  setCurrent(isCurrent: boolean, refusal: GossipError | null = null): void {
    this.isCurrent = isCurrent
    this.isAnswered ||= isCurrent
    this.refusal = refusal
  }

  /** @internal Whether a pending call reports a refusal to the user. */
  get isAwaited(): boolean {
    return false
  }

  /** @internal Takes rows of the server. With `isWhole`, they replace all earlier ones. */
  receive(rows: readonly Row[], isWhole: boolean): void {
    if (isWhole) this.rows.clear()
    if (isWhole) this.setCurrent(true)
    if (isWhole) this.outdated = null
    const { stamps, context: { pending } } = this
    for (const name of stamps.keys()) if (!pending.hasWritesTo(name)) stamps.delete(name)
    for (const row of rows) {
      this.outdated?.add(row[0])
      if (this.isList && row[1] > 0 && pending.hasWritesTo(row[0])) stamps.set(row[0], row[1])
      // A row without a value removes its name from a list.
      if (row.length > 2 || !this.isList) this.rows.set(row[0], row)
      else this.rows.delete(row[0])
    }
  }

  /** @internal Returns the server's row of a name. */
  rowOf(name: string): Row | undefined {
    const stamp = this.stamps.get(name)
    return this.rows.get(name) ?? (stamp === undefined ? undefined : [name, stamp])
  }

  /** @internal Returns the stamp of the server's row of a name, or 0. */
  stampOf(name: string): number {
    return this.rowOf(name)?.[1] ?? 0
  }

  /** @internal Whether a write changes this value. */
  covers({ kind, name }: Write): boolean {
    const { topic } = this
    return topic?.[0] === kind && (this.isList ? name.startsWith(topic[1]) : name === topic[1])
  }

  /** @internal Calls the listeners if the value has changed. */
  notify(): void {
    if (this.listeners.size > 0)
      runUnnested(this, () => this.callListeners(), (error) =>
        this.context.call(() => {
          throw error
        }))
  }

  private callListeners(): void {
    const { listeners } = this
    if (this.text === this.toldText) return
    this.toldText = this.text
    for (const listener of [...listeners]) if (listeners.has(listener)) this.context.call(listener)
  }

  /** @internal Differs whenever the listeners should be called. */
  protected get text(): string | undefined {
    void this.valueSoFar
    return this.cached?.text
  }

  /** @internal The order of `merged`. Only rows of the same name are equal. */
  protected compare(a: Row, b: Row): number {
    return byText(a[0], b[0])
  }

  private mergeAll(): void {
    if (this.topic === null) return
    const [[kind, prefix], { rows, context: { pending } }] = [this.topic, this]
    const written = this.isList ? [...pending.names(kind)].filter((name) => name.startsWith(prefix)) : [prefix]
    this.mergedByName.clear()
    this.merged = [...new Set([...rows.keys(), ...written])].map((name) => this.merge(name)).filter(hasValue)
      .sort((a, b) => this.compare(a, b))
    this.outdated = new Set()
  }

  /** Updates one row, so that a long list is not sorted for each write and each answer. */
  private mergeOne(name: string): void {
    const { merged, mergedByName } = this
    const placeOf = (row: Row): number => countBefore(merged, (other) => this.compare(other, row) < 0)
    const [old, row] = [mergedByName.get(name), this.merge(name)]
    if (old !== undefined) merged.splice(placeOf(old), 1)
    if (hasValue(row)) merged.splice(placeOf(row), 0, row)
  }

  /** Applies the unanswered writes to a name's row, and notes the result in `mergedByName`. */
  private merge(name: string): Row | undefined {
    const row = this.context.pending.apply((this.topic as Topic)[0], name, this.rowOf(name))
    if (hasValue(row)) this.mergedByName.set(name, row)
    else this.mergedByName.delete(name)
    return row
  }
}

function hasValue(row: Row | undefined): row is Row {
  return row?.[2] !== undefined
}

/** A client's handle on a counter of safe integers. */
export class Counter extends Value<number> {
  /**
   * Adds `n` (default 1), which may be negative. The value shows it at once. If the server refuses
   * it, the client takes it back and emits `refused`.
   *
   * @throws GossipError `ERR_OPTION` if `n` is not a safe integer; `ERR_FULL`, `ERR_CLOSED`.
   */
  increment(n?: number, options?: WriteOptions): Reading<number> {
    return this.add(arguments.length === 0 ? 1 : n, 1, options)
  }

  /** Subtracts `n` (default 1). Throws like `increment`. */
  decrement(n?: number, options?: WriteOptions): Reading<number> {
    return this.add(arguments.length === 0 ? 1 : n, -1, options)
  }

  private add(n: number | undefined, sign: number, options: WriteOptions | undefined): Reading<number> {
    if (n === undefined || !Number.isSafeInteger(n))
      throw misuse(`counter "${this.name}" cannot count ${shownWrong(n)}: use a safe integer`)
    const expiry = expiryIn(options)
    if (n !== 0 || expiry) this.context.write({ kind: 'counter', name: this.name, amount: sign * n, ...expiry }, 0)
    return this.read()
  }
}

/** A client's handle on a register: one JSON value, where the last write wins. */
export class Register<T = Json> extends Value<T | undefined> {
  /**
   * Writes a JSON value. The value shows it at once. If the server refuses it, the client takes it
   * back and emits `refused`.
   *
   * @throws GossipError `ERR_OPTION` if the value is not JSON; `ERR_FULL`, `ERR_CLOSED`.
   */
  write(value: T, options?: WriteOptions): Reading<T | undefined> {
    return this.put(copyOf(value), options)
  }

  /** Makes the value `undefined`, so that lists no longer have this entry. Throws like `write`. */
  clear(): Reading<T | undefined> {
    return this.put(undefined)
  }

  private put(value: Json | undefined, options?: WriteOptions): Reading<T | undefined> {
    this.context.write({ kind: 'register', name: this.name, value, ...expiryIn(options) }, this.stampOf(this.name))
    return this.read()
  }
}

/** A client's handle on a set of strings. Its writes need the right `sets`. */
export class Elements extends Value<string[]> {
  private readonly elements = new ShownSet(this.initial)

  /** @internal */
  override get valueSoFar(): string[] {
    return Object.freeze(this.shown.toArray()) as string[]
  }

  /** The number of elements in `value`. Throws like `value`. */
  get size(): number {
    this.checkReadable()
    return this.shown.size
  }

  /** Whether `value` has an element. Throws like `value`. */
  has(element: string): boolean {
    this.checkReadable()
    return this.shown.has(element)
  }

  /**
   * Adds an element. The value shows it at once. If the server refuses it, the client takes it back
   * and emits `refused`.
   *
   * @throws GossipError `ERR_OPTION` if `element` is not a string; `ERR_FULL`, `ERR_CLOSED`.
   */
  add(element: string, options?: WriteOptions): void {
    this.put('add', element, options)
  }

  /** Removes an element, as far as the server has it when the write arrives. Throws like `add`. */
  delete(element: string, options?: WriteOptions): void {
    this.put('remove', element, options)
  }

  /** @internal */
  override receive(rows: readonly Row[], isWhole: boolean): void {
    super.receive([], isWhole)
    this.elements.receive(rows, isWhole)
  }

  /** @internal */
  protected override get text(): string {
    return String(this.shown.version)
  }

  private get shown(): ShownSet {
    this.elements.update(this.context.pending.inOrder('set', this.name))
    return this.elements
  }

  private put(action: 'add' | 'remove', element: string, options: WriteOptions | undefined): void {
    checkName('an element', element, 0, elementBytesMax)
    this.context.write({ kind: 'set', name: this.name, action, element, ...expiryIn(options) }, 0)
  }
}

/**
 * Checks the options of a write, and returns its expiry, if it has one. Anything but an object is
 * ignored, such as the index that `forEach` passes.
 */
function expiryIn(options: WriteOptions | undefined): { expire: Expiry } | undefined {
  if (!isObject(options)) return undefined
  checkKeys(options, ['expire'], 'a write')
  const { expire } = options
  if (expire === undefined) return undefined
  if (expire === 'never' || (typeof expire === 'number' && expire >= 1 && expire < 2 ** 53)) return { expire }
  throw wrongOption('expire', 'milliseconds since 1970, or "never"', expire)
}

/** Returns a copy of a JSON value. Throws `ERR_OPTION` for any other value. */
export function copyOf(value: unknown): Json {
  const text = textOf(value, valueBytesMax, depthMax)
  if (text !== undefined) return parseJson(text) as Json
  throw misuse(
    `a client writes only JSON, and ${flawIn(value, 'the value', valueBytesMax, depthMax, 'a server usually takes 16 kB')}`
  )
}
