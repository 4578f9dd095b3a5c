/**
 * Keeps a client in step with its server: sends writes, subscriptions and presence, and applies the
 * answers. Follows the life cycle of the page.
 *
 * With `keep`, a write is stored with its number before it is sent. Otherwise the next page would
 * send it as a new write.
 */
import { GossipError } from '../../base/errors.js'
import type { Json } from '../../base/json.js'
import type { Time } from '../../base/time.js'
import { Keep } from './keep.js'
import { ServerLink, type Backoff } from './server-link.js'
import { WriteOutbox, writesOf, type Pending, type Write } from './outbox.js'
import { listsMax, topicsMax, type Answer, type Hello, type Request, type Topic } from '../../protocol/wire/client-messages.js'
import { uniqueName, type ClientSocketClass, type Scope } from './scope.js'
import type { Value, ValueContext } from './values.js'

/** What a replicator reports to its client. */
export interface ReplicatorEvents {
  refused(write: Write, code: string): void
  unsure(writes: Write[]): void
  backoff(backoff: Backoff): void
  error(error: unknown): void
  /** `isCoherent` or the number of pending writes may have changed. */
  review(): void
}

/** `url` and `Socket` are missing while a server renders. `keep` is missing without IndexedDB. */
export type ReplicatorOptions = {
  url: string | undefined
  Socket: ClientSocketClass | undefined
  keep: string | undefined
  scope: Scope
  time: Time
}

const pendingMax = 10_000

/** The pause before writes of earlier visits are sent again. It doubles up to the maximum. */
const retryMsMin = 1_000
const retryMsMax = 30_000

/** A write is unsure if its server cannot be reached this long after the write was sent. */
const unsureMs = 86_400_000

/** As in kinds/hybrid-clock.ts. The client imports nothing of the store. */
const stampsPerMs = 1_024

export class Replicator implements ValueContext {
  version = 0
  /** Whether the server has answered all that the client asked when it connected. */
  isCoherent = false
  readonly outbox = new WriteOutbox()
  readonly link: ServerLink | null
  /** The handles that have subscriptions. */
  readonly watched = new Set<Value<unknown>>()
  /** The value of `here` for each place. */
  readonly places = new Map<string, { who: Json }>()
  /** The handles that the server knows of on this connection, by topic. */
  readonly #asked = new Map<string, Value<unknown>>()
  /** The presence that servers were told of, by name. */
  readonly #announced = new Map<string, { who: Json }>()
  /** The end of the names of presence. It is new for each connection. */
  #suffix = ''
  #keep: Keep | null = null
  /** The closed `keep` of a page that is being left. It stores what the page's listeners write. */
  #leftKeep: Keep | null = null
  /** Whether the outbox has changed since the last save. */
  #isUnsaved = false
  #isSaving = false
  /** The numbers of writes that `keep` has stored. */
  readonly #stored = new WeakSet<object>()
  /** The number of running searches for the writes of closed pages. */
  #adopting = 0
  #state: 'idle' | 'running' | 'hidden' | 'closed' = 'idle'
  #isFlushDue = false
  /** The server's clock minus this one; null before the first hello. */
  #offsetMs: number | null = null
  #lastStamp = 0
  #cancelRetry = (): void => {}
  readonly #pageListeners = Object.entries({
    pagehide: (): void => void this.#pause('hidden'),
    pageshow: () => {
      if (this.#state === 'hidden') this.#run()
    },
    offline: () => {
      if (this.link?.hello) this.link.fail('ERR_RESET', 'was lost, because the browser is offline')
    },
    online: () => this.#hurry(),
    visibilitychange: () => this.#hurry()
  })
  readonly #options: ReplicatorOptions
  readonly #events: ReplicatorEvents

  constructor(options: ReplicatorOptions, events: ReplicatorEvents) {
    this.#options = options
    this.#events = events
    const { url, Socket, scope, time } = options
    this.link = url === undefined || Socket === undefined ? null : new ServerLink({
      url,
      Socket,
      scope,
      time,
      hello: (hello) => this.#onHello(hello),
      answer: (answer) => this.#onAnswer(answer),
      end: (backoff) => this.#onEnd(backoff)
    })
  }

  get pending(): readonly Pending[] {
    return this.outbox.all
  }

  get isClosed(): boolean {
    return this.#state === 'closed'
  }

  /** Whether the server has answered all subscriptions. */
  get isAnswered(): boolean {
    return this.link?.hello != null && [...this.watched].every(({ isCurrent }) => isCurrent)
  }

  /** Whether the first `added` writes are answered. A hidden page has left its writes to `keep`. */
  isSettled(added = Infinity): boolean {
    return !this.outbox.awaits(added) && this.#adopting === 0 && this.#state !== 'hidden'
  }

  /** Starts to dial, unless that has happened. */
  start(): void {
    if (this.#state !== 'idle' || this.link === null) return
    for (const [type, listener] of this.#pageListeners) this.#options.scope.addEventListener?.(type, listener)
    this.#run()
  }

  /** Ends the link for good. Resolves when `keep` has the unanswered writes. */
  async close(): Promise<void> {
    for (const [type, listener] of this.#pageListeners) this.#options.scope.removeEventListener?.(type, listener)
    await this.#pause('closed')
    this.#reportUnsure(this.outbox.remove(() => true))
  }

  watch(value: Value<unknown>, isWatched: boolean): void {
    const { watched } = this
    if (value.topic === null) return
    const isList = ({ topic }: Value<unknown>): boolean => (topic as Topic)[2] > 0
    if (!isWatched) watched.delete(value)
    else if (watched.size < topicsMax && !(isList(value) && [...watched].filter(isList).length >= listsMax)) watched.add(value)
    else throw fullError(`subscribes to at most ${topicsMax} names, of which ${listsMax} may be lists`)
    this.flushSoon()
  }

  write(write: Write, above: number): void {
    if (this.pending.length >= pendingMax) throw fullError(`holds at most ${pendingMax} writes without an answer`)
    this.checkOpen()
    // A list may show the register, too.
    for (const value of this.watched) if (value.covers(write)) above = Math.max(above, value.rows.get(write.name)?.[1] ?? 0)
    this.outbox.add(write, write.kind === 'register' && this.#offsetMs !== null ? this.#nextStamp(above) : 0)
    this.#isUnsaved = true
    this.flushSoon()
    if (this.#leftKeep !== null) void this.#leaveWrites(this.#leftKeep)
    else this.#changed([write])
  }

  call(listener: () => void): void {
    try {
      listener()
    } catch (error) {
      this.#events.error(error)
    }
  }

  checkOpen(): void {
    if (this.isClosed) throw new GossipError('ERR_CLOSED', 'the client is closed; nothing was changed.')
  }

  /** Sends what is new after this turn. */
  flushSoon(): void {
    this.start()
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#options.time.soon(() => {
      this.#isFlushDue = false
      this.#flush()
    })
  }

  #run(): void {
    const { scope, keep } = this.#options
    this.#state = 'running'
    this.#leftKeep = null
    if (keep !== undefined) this.#keep = new Keep(scope, `pull-gossip client ${keep}`)
    this.#adopt()
    this.link?.dial()
  }

  #hurry(): void {
    if (this.#state === 'running') this.link?.hurry()
  }

  /**
   * Ends the link, the timers and the locks. With `keep`, the writes leave this page: while it is
   * in the back/forward cache, another page may send them.
   */
  #pause(state: 'hidden' | 'closed'): Promise<void> | undefined {
    const keep = this.#keep
    if (keep === null) this.#flush()
    this.#state = state
    this.#keep = null
    this.#leftKeep ??= keep
    const left = keep === null ? undefined : this.#leaveWrites(keep)
    this.link?.stop()
    return left
  }

  async #leaveWrites(keep: Keep): Promise<void> {
    this.version += 1
    await keep.close(this.outbox.remove(() => true)).catch((cause: unknown) => this.reportDisk(cause))
  }

  /** Takes over the writes of closed pages. */
  #adopt(): void {
    if (this.#keep === null) return
    this.#adopting += 1
    void this.#keep.adopt((writes) => {
      for (const { sent } of writes) if (sent) this.#stored.add(sent)
      this.outbox.all.unshift(...writes)
      this.#isUnsaved = true
    }).catch((cause: unknown) => this.reportDisk(cause)).then(() => {
      this.#adopting -= 1
      this.#flush()
      this.#changed(null)
    })
  }

  /** Numbers the new writes, stores them, and sends all that the server lacks. */
  #flush(): void {
    const [keep, link, outbox] = [this.#keep, this.link, this.outbox]
    const hello = link?.hello
    if (hello && outbox.assign(hello, this.#serverNow, () => this.#nextStamp(0))) this.#isUnsaved = true
    if (keep !== null && this.#isUnsaved && !this.#isSaving) void this.#save(keep)
    if (!hello || this.#adopting > 0) return
    const writes = outbox.take(({ sent }) => keep === null || this.#stored.has(sent))
    // Writes go before subscriptions, so that no value includes a write that seems unanswered.
    link.send([...writes.map((one) => ({ do: one })), ...this.#topicRequests(), ...this.#presenceRequests()])
    this.#review()
  }

  /**
   * Stores the outbox. If that fails, it deletes the old record, and the client goes on without
   * one. If that fails too, new writes wait until a later attempt succeeds.
   */
  async #save(keep: Keep): Promise<void> {
    const numbered = this.pending.flatMap(({ sent }) => sent ?? [])
    this.#isUnsaved = false
    this.#isSaving = true
    const isSaved = await keep.save(this.pending).then(() => true, (cause: unknown) => {
      this.reportDisk(cause)
      return this.#keep === keep && keep.save([]).then(() => true, () => false)
    })
    this.#isSaving = false
    if (isSaved) {
      for (const sent of numbered) this.#stored.add(sent)
    }
    if (isSaved || this.#keep !== keep) this.#flush()
    else this.#isUnsaved = true
  }

  #topicRequests(): Request[] {
    const [asked, watched] = [this.#asked, this.watched]
    const requests: Request[] = []
    for (const [key, value] of asked) {
      if (watched.has(value)) continue
      asked.delete(key)
      value.isCurrent = false
      requests.push({ drop: value.topic as Topic })
    }
    for (const value of watched) {
      const key = JSON.stringify(value.topic)
      if (!asked.has(key)) requests.push({ want: value.topic as Topic })
      asked.set(key, value)
    }
    return requests
  }

  /** Also removes the names of earlier connections, whose end the server may not have noticed. */
  #presenceRequests(): Request[] {
    const announced = this.#announced
    const current = new Map([...this.places].map(([place, presence]) => [place + this.#suffix, presence]))
    const requests: Request[] = []
    for (const name of announced.keys()) if (!current.has(name) && announced.delete(name)) requests.push({ here: [name] })
    for (const [name, presence] of current) {
      if (announced.get(name) !== presence) requests.push({ here: [name, presence.who] })
      announced.set(name, presence)
    }
    return requests
  }

  #onHello(hello: Hello): void {
    const { scope } = this.#options
    this.#offsetMs = hello.now - scope.Date.now()
    this.#suffix = uniqueName(scope)
    this.outbox.begin()
    this.#retryAfter(retryMsMin, hello)
    this.#flush()
  }

  /** Resends the writes of earlier visits, and looks again for those of closed pages. */
  #retryAfter(ms: number, hello: Hello): void {
    const { server } = hello
    this.#cancelRetry = this.#options.time.after(ms, () => {
      this.#retryAfter(Math.min(2 * ms, retryMsMax), hello)
      // An old write is first retried a few times, because the page may have been offline for a day.
      const unsureBefore = ms < retryMsMax ? 0 : this.#serverNow - unsureMs
      const unsure = this.pending.flatMap(({ sent }) => (
        sent && sent.server !== server && sent.at < unsureBefore ? sent.visit : []
      ))
      this.outbox.retry(hello.visit)
      this.#adopt()
      this.#onAnswer({ did: [...new Set(unsure)].map((visit) => [visit, null]) })
      this.#flush()
    })
  }

  /** Applies values and confirmations together, before any listener runs. */
  #onAnswer({ is = [], did = [], no = [] }: Answer): void {
    const updated = new Set<Value<unknown>>()
    for (const [topic, isWhole, rows] of is) {
      const value = this.#asked.get(JSON.stringify(topic))
      if (value === undefined) continue
      if (isWhole) value.rows.clear()
      value.isCurrent ||= isWhole
      for (const row of rows) {
        // A row without a value removes its name from a list.
        if (row.length > 2 || topic[2] === 0) value.rows.set(row[0], row)
        else value.rows.delete(row[0])
      }
      updated.add(value)
    }
    const outcomes = did.map((one) => [this.outbox.answer(one), one] as const)
    const answered = outcomes.flatMap(([writes]) => writesOf(writes))
    if (outcomes.some(([writes]) => writes.length > 0)) {
      this.#isUnsaved = true
      this.flushSoon()
    }
    this.version += 1
    for (const [writes, [, last, code]] of outcomes) {
      const refused = writes.at(-1)?.write
      if (code !== undefined && refused) this.#events.refused(refused, code)
      if (last === null) this.#reportUnsure(writes)
    }
    for (const [name, code] of no) this.#events.refused({ kind: 'register', name, value: this.#announced.get(name)?.who }, code)
    this.#changed(answered, updated)
  }

  #onEnd(backoff: Backoff | null): void {
    this.#cancelRetry()
    for (const value of this.#asked.values()) value.isCurrent = false
    this.#asked.clear()
    this.isCoherent = false
    this.#review()
    if (backoff !== null) this.#events.backoff(backoff)
  }

  /** Notifies the `updated` handles and those that show one of `writes`; with null, all. */
  #changed(writes: readonly Write[] | null, updated?: ReadonlySet<Value<unknown>>): void {
    this.version += 1
    for (const value of [...this.watched]) {
      if (writes === null || updated?.has(value) === true || writes.some((write) => value.covers(write))) value.notify()
    }
    this.#review()
  }

  #review(): void {
    this.isCoherent ||= this.isAnswered
    this.version += 1
    this.#events.review()
  }

  #reportUnsure(pending: readonly Pending[]): void {
    const writes = writesOf(pending)
    if (writes.length > 0) this.#events.unsure(writes)
  }

  reportDisk(cause: unknown): void {
    this.#events.error(new GossipError('ERR_DISK', 'keep cannot use IndexedDB; closing the page may lose writes.', { cause }))
  }

  get #serverNow(): number {
    return this.#options.scope.Date.now() + (this.#offsetMs ?? 0)
  }

  #nextStamp(above: number): number {
    return (this.#lastStamp = Math.max(Math.floor(this.#serverNow) * stampsPerMs, this.#lastStamp + 1, above + 1))
  }
}

export function fullError(what: string): GossipError {
  return new GossipError('ERR_FULL', `a client ${what}; nothing was changed.`)
}
