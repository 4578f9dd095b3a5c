/**
 * Implements the public API of a client: its options, handles, events and waits.
 */
import { asyncDispose } from '../../../lib/base/dispose.js'
import { checkWait, onAbort, type ReadyOptions } from '../../../lib/base/abort.js'
import { failAtExit, failProcess } from '../../../lib/base/before-exit.js'
import { Emitter, type Events } from '../../../lib/base/emitter.js'
import { EventNameCheck } from '../../../lib/base/event-name-check.js'
import { GossipError, isGossipError, misuse, shown, wrongOption } from '../../../lib/base/errors.js'
import { quietDialsMax, warnOfDial } from '../../../lib/base/failure-warnings.js'
import { isObject, type Json } from '../../../lib/base/json.js'
import { checkKeys } from '../../../lib/base/check-keys.js'
import { withoutUndefined } from '../../common/plain-data.js'
import { selectionOf, type Query, type QueryByName } from '../../../lib/base/query.js'
import type {
  IfTyped,
  IfUntyped,
  NameIn,
  NameUnder,
  RegisterName,
  RegisterValue,
  Schema,
  ValueUnder
} from '../../../lib/base/schema.js'
import { realTime, type Time } from '../../../lib/base/time.js'
import { durationAdvice } from '../../../lib/base/typos.js'
import { warnOfCallback, warnOnce } from '../../../lib/base/warn.js'
import type { Backoff, ServerLink } from './server-link.js'
import type { Write } from './pending-writes.js'
import { isPath, urlOf, type Connect } from './address.js'
import { checkName } from './argument-checks.js'
import { cursorBytesMax, lastMax, topicBytesMax, type Kind, type Row, type Topic } from '../messages.js'
import { List, LiveQuery } from './list-handles.js'
import { Replicator } from './replicator.js'
import type { ClientSocketClass, Scope, SocketSource } from './globals.js'
import { copyOf, Counter, depthMax, Elements, Register, Value } from './value-handles.js'

/** The options of `createClient`. */
export type ClientOptions = {
  /**
   * The server's address: `wss://example.org/gossip`, or in a page a path like `/gossip`, which is
   * the default. Outside of a page, a client with a path dials nothing.
   *
   * A function is called before each dial, and may be async. Use it for a token that expires.
   */
  connect?: Connect | undefined
  /**
   * Stores unanswered writes in IndexedDB under this name, so that a later page sends them, but only
   * as the same user. Needs HTTPS or `localhost`. In Node and React Native, a client that dials
   * then throws `ERR_OPTION` at each write. Default: writes are in memory only.
   */
  keep?: string | undefined
  /** The WebSocket class. Default: that of the package `ws` in Node, and the global one elsewhere. */
  WebSocket?: ClientSocketClass | undefined
}

/** The options of `list`. */
export type ListOptions = {
  /** The kind of the names. Default `'register'`. */
  kind?: 'register' | 'counter' | undefined
  /** How many names the list shows, from the end of the sorted names: 1 to 1,000. Default 1,000. */
  last?: number | undefined
}

/** The options of `ready` and `settled`. */
export type WaitOptions = ReadyOptions

/** The value of `client.status`. */
export type Status = {
  /** Whether the client hears its server. */
  coherent: boolean
  /** The number of writes that no server has answered yet. */
  pending: number
}

/** The events of a client. In every listener, `this` is the client. */
export type ClientEvents = Events & {
  /** A listener threw, `keep` cannot use IndexedDB (`ERR_DISK`), or the server refuses a query. */
  error: [error: unknown]
  /** The client is connected, and the server has sent the subscribed values. */
  coherent: []
  /** The connection is lost. Values stay readable, and writes wait. */
  incoherent: []
  /** The server has refused a write or a presence. `code` is an error code, such as `ERR_RIGHT`. */
  refused: [write: Write, code: string]
  /**
   * These writes may or may not count, and are not sent again. Their server has lost its memory, or
   * was unreachable for a day, or another server has refused their repeat, or the client was closed
   * without `keep`, or their user is no longer logged in. In that last case, `keep` does send them when
   * their user is back. A removal that has waited a minute for its server to catch up is sent too.
   */
  unsure: [writes: Write[]]
  /**
   * A dial failed, or the connection was lost. `error` says why. The next dial is in `waitMs`.
   * `address` lacks its query, which may hold a token.
   */
  backoff: [address: string, wait: Backoff]
}

const admitAdvice = 'Its admit must return the same name for a user at each connection, and not a token.'

/** A server chooses its codes, so the refusals with one remedy count as one cause. */
function remedyOf(code: string): string {
  if (code === 'ERR_RIGHT')
    return `The server's option authorize must allow it. Its rights sets, delete and expire are off by default. ${admitAdvice}`
  return "Write less, or raise the server's limits."
}

const journalAdvice = 'Let the server keep its host name and its journal when it restarts.'

const stallText =
  `some writes, and settled(), wait for the server that first got them. They become unsure after a day. ${journalAdvice}`

const forgottenText =
  `some writes may be lost, because the server has lost track of them, or their user is no longer logged in. ${journalAdvice} ${admitAdvice}`

const unconfirmedText = 'the client has closed before the server confirmed its latest writes, so they may be lost. ' +
  'Await settled() before close(), or listen to the event unsure. In a page with IndexedDB, the option keep saves them.'

const cutOffText = 'the process is exiting before the server has confirmed the latest writes of a client, so they may be lost. ' +
  'Await close() before you call process.exit(), or listen to the event unsure.'

const clientEvents = /* @__PURE__ */ new EventNameCheck<ClientEvents, { closing: unknown; time: Time }>(
  'a client',
  {
    coherent: 'news',
    incoherent: 'news',
    refused: (client, { name }, code) => {
      // A short-lived write may expire on its way, which is no failure at a store either.
      if (code === 'ERR_EXPIRED') return
      const remedy = remedyOf(code)
      warnOnce(
        client,
        remedy,
        `a write to ${shown(name)} was refused with ${shown(code)}, and undone. ${remedy}`,
        'listen to the event refused'
      )
    },
    unsure: (client) => {
      const text = client.closing === undefined ? forgottenText : unconfirmedText
      // A client in virtual time has no process.
      if (client.closing !== undefined && client.time === realTime) failProcess({ message: text })
      else warnOnce(client, text, text, 'listen to the event unsure')
    },
    backoff: (host, _, { error, failures }) => {
      // A function in `connect` may need the network, and a server may begin a new life.
      const mayPass = isGossipError(error) && (error.code === 'ERR_OPTION' || error.cause === 'life')
      if (mayPass && failures < quietDialsMax) return
      warnOfDial(error, failures, { host, subject: 'no connection', hint: 'listen to the event backoff' })
    },
    error: 'ownRule'
  },
  'To follow a value, use subscribe() of its handle.'
)

type HandleClass = new(
  name: string,
  topic: Topic,
  context: Replicator,
  initial: never,
  compute: (rows: Row[]) => unknown
) => Value<unknown>

/** How long `close` waits for answers. */
const closeMs = 1_000

/** The characters that `here` may append to a prefix. */
const suffixBytes = 32

/** A client of a server. Create it with `createClient`. */
export class Client<S extends Schema = Schema> extends Emitter<ClientEvents> {
  /** @internal */
  protected override readonly eventNames = clientEvents
  /** The connection's state and the number of unanswered writes, for "offline" and "saving…". */
  readonly status: Value<Status>
  private readonly replicator: Replicator
  /** The handles by topic. Only subscriptions and users keep a handle alive. */
  private readonly handles = new Map<string, WeakRef<Value<unknown>>>()
  /** React Native has no `FinalizationRegistry`. The keys of collected handles then stay. */
  private readonly collected = typeof FinalizationRegistry !== 'function' ? null : new FinalizationRegistry<string>((key) => {
    if (this.handles.get(key)?.deref() === undefined) this.handles.delete(key)
  })
  /** The checks of the pending calls of `ready` and `settled`. */
  private readonly waits = new Set<() => void>()
  /** @internal */
  readonly time: Time
  /** @internal */
  closing: Promise<void> | undefined
  private cancelExitCheck: (() => void) | undefined

  /** @internal */
  constructor(options: ClientOptions, scope: Scope, time: Time, usual: SocketSource | undefined = scope.WebSocket) {
    super()
    this.time = time
    checkKeys(options, ['connect', 'keep', 'WebSocket'], 'createClient')
    const { connect = '/gossip', keep, WebSocket: Socket } = options
    if (keep !== undefined) checkName('keep', keep)
    if (Socket !== undefined && typeof Socket !== 'function') throw wrongOption('WebSocket', 'a class', Socket)
    const canDial = scope.location !== undefined || !isPath(connect)
    if (canDial && typeof connect !== 'function') urlOf(connect, scope)
    const replicator = this.replicator = new Replicator(
      { connect: canDial ? connect : undefined, Socket: Socket ?? usual, keep, scope, time },
      {
        refused: (write, code) => this.reportRefusal(write, code),
        unsure: (writes) => this.emit('unsure', writes),
        stall: () => warnOnce(this, 'stall', stallText),
        backoff: (address, backoff) => this.emit('backoff', address, backoff),
        error: (error) => this.reportError(error),
        unsaved: (error) => {
          if (!this.emitError(error)) warnOnce(this, error.message, error.message, 'listen to the event error')
        },
        call: (listener) => this.call(listener),
        write: () => {
          this.cancelExitCheck ??= failAtExit(time, () => this.lossAtExit())
          this.status.notify()
        },
        review: () => this.review()
      }
    )
    this.status = new Value('status', null, replicator, { coherent: false, pending: 0 }, () => ({
      coherent: this.coherent,
      pending: replicator.pending.size + replicator.lent
    }))
    // Outside of a page, the first write, subscription or wait dials. Server rendering only reads.
    if (scope.location !== undefined) replicator.start()
  }

  /** Whether the client is connected, and the server has sent the subscribed values. False while the server may lack data. */
  get coherent(): boolean {
    return this.replicator.isCoherent
  }

  /** The value that `JSON.stringify` and `console.log` show. */
  override toJSON(): Status {
    return this.status.value
  }

  /**
   * Returns the handle on a counter. Each call with one name returns the same handle.
   *
   * @throws GossipError `ERR_OPTION` unless `name` is a string of 1–256 bytes.
   */
  counter(name: NameIn<S, 'counter'>): Counter {
    return this.handle(Counter, 'counter', name, 0) as Counter
  }

  /** Returns the handle on a register. `T` is not checked at run time. Throws like `counter`. */
  register<Name extends RegisterName<S>>(name: Name): Register<RegisterValue<S, Name>>
  register<T = Json>(name: IfUntyped<S, string>): Register<T>
  register(name: string): Value<unknown> {
    return this.handle(Register, 'register', name, undefined)
  }

  /** Returns the handle on a set of strings. Throws like `counter`. */
  set(name: NameIn<S, 'set'>): Elements {
    return this.handle(Elements, 'set', name, []) as Elements
  }

  /** Returns a budget, to read only. `available` is the server's share. Throws like `counter`. */
  budget(name: string): Value<{ available: number; left: number }> {
    return this.handle(Value, 'budget', name, { available: 0, left: 0 }) as Value<{ available: number; left: number }>
  }

  /**
   * Returns the registers or counters whose names begin with `prefix`, as pairs of name and value,
   * sorted by name. `more` says whether earlier names are left out. To add an entry, write its register; to remove it, clear the register.
   *
   * @throws GossipError `ERR_OPTION`
   */
  list(prefix: string, options: ListOptions & { kind: 'counter' }): List<number, NameIn<S, 'counter'>>
  list<Prefix extends IfTyped<S, string>>(
    prefix: Prefix,
    options?: ListOptions & { kind?: 'register' | undefined }
  ): List<ValueUnder<S, Prefix>, NameUnder<S, Prefix>>
  list<T = Json>(prefix: string, options?: ListOptions): List<T>
  list(prefix: string, options: ListOptions = {}): Value<unknown> {
    checkKeys(options, ['kind', 'last'], 'list')
    const { kind = 'register', last = lastMax } = options
    if (kind !== 'register' && kind !== 'counter') throw wrongOption('kind', '"register" or "counter"', kind)
    if (!Number.isInteger(last) || last < 1 || last > lastMax) throw wrongOption('last', `an integer from 1 to ${lastMax}`, last)
    checkName('a prefix', prefix, 0)
    return this.shared([kind, prefix, last], () => new List(kind, prefix, last, this.replicator))
  }

  /**
   * Returns the handle on a page of counters or registers, sorted by name or value. It has only
   * names that this client may read. Each call with an equal query returns the same handle.
   *
   * @throws GossipError `ERR_OPTION` if the query or its cursor is not valid.
   */
  query(query: Query & { kind: 'counter' }): LiveQuery<number, NameIn<S, 'counter'>>
  query<Prefix extends IfTyped<S, string> = IfTyped<S, string>>(
    query: QueryByName & { kind: 'register'; prefix?: Prefix | undefined } & IfTyped<S, unknown>
  ): LiveQuery<ValueUnder<S, Prefix>, NameUnder<S, Prefix>>
  query<T = Json>(query: QueryByName & { kind: 'register' }): LiveQuery<T>
  query(query: Query): Value<unknown> {
    const selection = selectionOf(query)
    const { kind, prefix, limit, descending } = selection
    const { order = 'name', after = null } = query
    if (kind !== 'register' && kind !== 'counter') throw wrongOption('kind', '"register" or "counter"', query.kind)
    checkName('a prefix', prefix, 0)
    checkName('a cursor', after ?? '', 0, cursorBytesMax)
    const topic: Topic = [kind, prefix, limit + 1, { order, descending, after }]
    return this.shared(
      topic,
      () => new LiveQuery(topic, selection, this.replicator, (...args) => this.wait('ready', ...args), this.time)
    )
  }

  /**
   * Deletes a counter, register or set. Handles and lists show that at once. Needs the right `delete`;
   * if the server refuses, the client takes the deletion back and emits `refused`.
   *
   * A counter or set loses what the server has when the deletion arrives. A register keeps a later write.
   *
   * @throws GossipError `ERR_OPTION`, `ERR_FULL`, `ERR_CLOSED`.
   */
  delete(what: { kind: 'counter' | 'register' | 'set'; name: string }): void {
    if (!isObject(what)) throw wrongOption('the argument of delete', 'an object like { kind, name }', what)
    const { kind, name } = what
    if (!['counter', 'register', 'set'].includes(kind)) throw wrongOption('kind', '"counter", "register" or "set"', kind)
    const above = (this as Client)[kind](name).stampOf(name)
    const deletion = { name, action: 'delete' } as const
    this.replicator.write(kind === 'counter' ? { kind, amount: 0, ...deletion } : { kind, value: undefined, ...deletion }, above)
  }

  /**
   * Returns the server's time in milliseconds since 1970, for `expire`. Before the first connection it
   * is the page's own, which may be wrong.
   */
  now(): number {
    return this.replicator.clock.now
  }

  /**
   * Shows `who` in `list(place)` while this client is connected. The server writes a register whose
   * name is the place plus a random suffix, so end the place with a slash. A second call for one
   * place replaces `who`. Fields that are undefined are left out. Returns a function that leaves.
   *
   * @throws GossipError `ERR_OPTION`, `ERR_FULL` beyond 100 places, `ERR_CLOSED`.
   */
  here(place: string, who: Json): () => void {
    checkName('a place', place, 1, topicBytesMax - suffixBytes)
    return this.replicator.here(place, copyOf(withoutUndefined(who, depthMax)))
  }

  /**
   * Ends the connection, and dials now: for example with a new token, or when an app is active again.
   * `connect` replaces the option of that name. Handles and unanswered writes stay.
   *
   * @throws GossipError `ERR_OPTION` if the address is invalid, or the client cannot dial; `ERR_CLOSED`.
   */
  reconnect(connect?: Connect): void {
    this.replicator.checkOpen()
    const link = this.checkLink()
    if (connect !== undefined) link.redirect(connect)
    this.replicator.reconnect()
  }

  /**
   * Resolves once the client is connected, and the server has sent all subscribed values. From then on, a
   * handle's `value` is one that the server has sent, or throws.
   *
   * Rejects with `ERR_TIMEOUT`, `ERR_CLOSED` or the reason of `signal`, and with `ERR_OPTION` if the client cannot dial.
   */
  async ready(options: WaitOptions = {}): Promise<void> {
    await this.wait('ready', options, () => this.replicator.isAnswered)
    this.replicator.noteReady()
  }

  /**
   * Resolves once every write so far is confirmed, refused or unsure. A server with a journal
   * confirms a write when the journal has it. Rejects like `ready`; the writes are not undone.
   */
  settled(options: WaitOptions = {}): Promise<void> {
    const { added } = this.replicator.outbox
    return this.wait('settled', options, () => this.replicator.isSettled(added))
  }

  /**
   * Waits up to a second for the answers to writes, and ends the connection. With `keep`, the next
   * client sends the rest. Otherwise the rest is emitted as `unsure`, and without a listener a Node
   * process exits with 1. Values stay readable.
   */
  close(): Promise<void> {
    warnOfCallback('close', arguments)
    const { replicator } = this
    const isDone = (): boolean => replicator.isSettled() || replicator.link?.isActive !== true
    const end = async (): Promise<void> => {
      await replicator.close()
      this.cancelExitCheck?.()
      this.review()
    }
    return (this.closing ??= isDone() ? end() : this.wait('closed', { timeoutMs: closeMs }, isDone).then(end, end))
  }

  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Returns the handle on a name. `empty` is its value without a row. */
  private handle(Class: HandleClass, kind: Kind, name: string, empty: Json | undefined): Value<unknown> {
    checkName('a name', name)
    const topic: Topic = [kind, name, 0]
    return this.shared(topic, () => new Class(name, topic, this.replicator, empty as never, ([row]) => (row ? row[2] : empty)))
  }

  /** Returns the handle of a topic, and calls `create` if there is none. */
  private shared(topic: Topic, create: () => Value<unknown>): Value<unknown> {
    const key = JSON.stringify(topic)
    const known = this.handles.get(key)?.deref()
    if (known !== undefined) return known
    const made = create()
    this.handles.set(key, new WeakRef(made))
    this.collected?.register(made, key)
    return made
  }

  private async wait(what: string, options: WaitOptions, isDone: () => boolean): Promise<void> {
    const { replicator, waits } = this
    checkWait(options, what)
    const { timeoutMs, signal } = options
    this.checkLink().noteUse()
    replicator.start()
    let check = (): void => {}
    let [cancel, cancelAbort] = [check, check]
    await new Promise<void>((resolve, reject) => {
      const fail = (code: 'ERR_CLOSED' | 'ERR_TIMEOUT', why: string): void => {
        reject(
          new GossipError(
            code,
            `the client was not ${what} ${why}; its writes were not undone. Its event "backoff" reports problems of the connection.`
          )
        )
      }
      check = () => {
        if (replicator.isClosed) fail('ERR_CLOSED', 'before it was closed')
        else if (isDone()) resolve()
      }
      if (timeoutMs !== undefined) cancel = this.time.after(timeoutMs, () => fail('ERR_TIMEOUT', `within ${timeoutMs} ms`))
      cancelAbort = onAbort(signal, () => reject(signal?.reason))
      waits.add(check)
      check()
    }).finally(() => {
      waits.delete(check)
      cancel()
      cancelAbort()
    })
  }

  /** While a server renders, a client has no link, and the browser repeats its writes. */
  private lossAtExit(): Pick<Error, 'message'> | null {
    const { replicator } = this
    const writes = replicator.link === null ? [] : replicator.unanswered
    if (writes.length === 0) return null
    if (!this.hasListeners('unsure')) return { message: cutOffText }
    this.emit('unsure', writes)
    return null
  }

  /** Returns the link. Throws if the client cannot dial. */
  private checkLink(): ServerLink {
    const { link } = this.replicator
    if (link !== null) return link
    throw misuse('outside of a page, a client needs connect: "wss://…", and the option WebSocket if the runtime has none')
  }

  /** Emits `refused`. Its code alone would not tell the user that `expire` was mistaken for a duration. */
  private reportRefusal(write: Write, code: string): void {
    const advice = code === 'ERR_EXPIRED' ? durationAdvice(write.expire) : null
    if (advice !== null)
      warnOnce(this, 'duration', `a write to "${write.name}" was refused, because its expiry is in the past. ${advice}.`)
    this.emit('refused', write, code)
  }

  private review(): void {
    const { status, coherent } = this
    const hasTurned = status.isCurrent !== coherent
    status.setCurrent(coherent)
    status.notify()
    if (hasTurned) this.emit(coherent ? 'coherent' : 'incoherent')
    for (const check of this.waits) check()
  }
}
