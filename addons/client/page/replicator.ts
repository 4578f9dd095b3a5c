/**
 * Keeps a client in step with its server: decides when writes, subscriptions and presence are sent,
 * and applies the answers.
 */
import { Cleanups } from '../../../lib/base/abort.js'
import { GossipError, misuse } from '../../../lib/base/errors.js'
import type { Json } from '../../../lib/base/json.js'
import type { Time } from '../../../lib/base/time.js'
import type { Answer, Hello, Request } from '../messages.js'
import type { Connect } from './address.js'
import { fullError } from './argument-checks.js'
import { watchIncrements } from './arrived-increments.js'
import { OutboxStorage } from './outbox-storage.js'
import { followLifeCycle } from './life-cycle.js'
import { WriteOutbox } from './outbox.js'
import { writesOf, type Pending, type PendingWriteIndex, type Write } from './pending-writes.js'
import { PresenceAnnouncements } from './presence-announcements.js'
import { uniqueName, type Scope, type SocketSource } from './globals.js'
import { isRemoval } from './removal-gate.js'
import { withReplaced } from './replaced-writes.js'
import { ServerClock } from './server-clock.js'
import { ServerLink, type Backoff } from './server-link.js'
import { Subscriptions } from './subscriptions.js'
import type { Value, ValueContext } from './value-handles.js'

/** What a replicator reports to its client. */
export interface ReplicatorEvents {
  refused(write: Write, code: string): void
  unsure(writes: Write[]): void
  /** For a minute, writes have waited for the server that first got them, although another one answers. */
  stall(): void
  backoff(address: string, backoff: Backoff): void
  error(error: unknown): void
  /** The option `keep` cannot save. The client works on without it. */
  unsaved(error: GossipError): void
  /** Runs a user's listener, and reports what it throws. */
  call(listener: () => void): void
  /** A write was added. */
  write(): void
  /** `isCoherent`, `isAnswered`, `isSettled` or the number of pending writes may have changed. */
  review(): void
}

/** `connect` and `Socket` are missing while a server renders. */
export type ReplicatorOptions = {
  connect: Connect | undefined
  Socket: SocketSource | undefined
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

export class Replicator implements ValueContext {
  version = 0
  lastWrites: readonly Write[] = []
  /** Whether the server has answered all that the client asked when it connected, and is not `isPartial`. */
  isCoherent = false
  isPartial = false
  isReliedOn = false
  readonly clock: ServerClock
  readonly outbox: WriteOutbox
  readonly link: ServerLink | null
  readonly #subscriptions = new Subscriptions((error) => this.#time.soon(() => this.#events.error(error)))
  readonly #announcements = new PresenceAnnouncements()
  readonly #outboxStorage: OutboxStorage | null
  /** Whether `keep` is set where nothing can be kept. Such a client cannot write to a server. */
  readonly #lacksStorage: boolean
  readonly cleanups = new Cleanups()
  /** The end of the names of presence on this connection. */
  #suffix = ''
  /** See life-cycle.ts for `leaving` and `suspended`. */
  #state: 'idle' | 'running' | 'leaving' | 'suspended' | 'closed' = 'idle'
  #isFlushDue = false
  #cancelRetry = (): void => {}
  #stopFollowing = (): void => {}
  readonly #scope: Scope
  readonly #time: Time
  readonly #events: ReplicatorEvents

  constructor({ connect, Socket, keep, scope, time }: ReplicatorOptions, events: ReplicatorEvents) {
    this.#scope = scope
    this.#time = time
    this.#events = events
    this.clock = new ServerClock(scope)
    this.outbox = new WriteOutbox(this.clock)
    this.#lacksStorage = keep !== undefined && !canKeep(scope)
    this.#outboxStorage = keep === undefined || this.#lacksStorage ? null : new OutboxStorage(scope, time, keep, this.outbox, {
      change: () => {
        this.#bump()
        this.#askForAdditions()
        this.#flush()
        this.#subscriptions.notify(() => true)
        this.#review()
      },
      saved: () => this.#flush(),
      error: (error) => events.unsaved(error)
    })
    this.link = connect === undefined || Socket === undefined ? null : new ServerLink(connect, {
      Socket,
      scope,
      time,
      hello: (hello, dialMs) => this.#onHello(hello, dialMs),
      answer: (answer) => this.#onAnswer(answer),
      bye: (visit, last) => this.outbox.takeBack(visit, last),
      end: () => this.#onEnd(),
      backoff: (address, backoff) => events.backoff(address, backoff)
    })
  }

  get pending(): PendingWriteIndex {
    return this.outbox.index
  }

  /** The number of this page's unanswered writes that other pages took over while it was suspended. */
  get lent(): number {
    return this.isClosed ? 0 : this.#outboxStorage?.lent.size ?? 0
  }

  /** The writes that `close` would report as unsure. */
  get unanswered(): Write[] {
    return writesOf(this.outbox.kept.flatMap(withReplaced))
  }

  get isClosed(): boolean {
    return this.#state === 'closed'
  }

  /** Whether the server has answered all subscriptions. */
  get isAnswered(): boolean {
    return this.link?.hello != null && this.#subscriptions.isAnswered
  }

  /** Notes that the client's `ready` has resolved. */
  noteReady(): void {
    this.isReliedOn = true
  }

  /** Whether the first `added` writes are answered. A suspended page has left its writes to `keep`. */
  isSettled(added = Infinity): boolean {
    return !this.outbox.awaits(added) && this.lent === 0 && !this.#outboxStorage?.isAdopting && this.#state !== 'suspended'
  }

  /** Starts to dial, unless that has happened. */
  start(): void {
    const { link } = this
    if (this.#state !== 'idle' || link === null) return
    this.#stopFollowing = followLifeCycle(this.#scope, this.#outboxStorage !== null, {
      collect: () => {
        if (this.#isActive) this.#state = 'leaving'
        this.#isFlushDue = true
      },
      leave: () => {
        if (this.#isActive) this.#state = 'leaving'
        this.#flush()
      },
      suspend: () => void this.#stop('suspended'),
      resume: () => this.#run(),
      offline: () => link.goOffline()
    })
    this.#run()
  }

  /** Replaces the connection. A suspended page dials when it is back. */
  reconnect(): void {
    // A page that is being left gets no new connection for the writes that it has collected.
    if (this.#state === 'leaving') this.#flush()
    this.outbox.expectLogin()
    if (this.#isActive) this.link?.restart()
    else this.start()
  }

  /** Ends the link for good. Resolves when `keep` has the unanswered writes. */
  async close(): Promise<void> {
    this.#stopFollowing()
    this.cleanups.close()
    await this.#stop('closed')
    const rest = this.outbox.clear()
    this.#bump()
    this.#reportUnsure(rest)
  }

  watch(value: Value<unknown>, isWatched: boolean): void {
    if (value.topic === null) return
    this.#subscriptions.watch(value, isWatched)
    this.#flushSoon()
  }

  write(write: Write, above: number): void {
    if (this.pending.size >= pendingMax)
      throw fullError(
        `can have ${pendingMax} writes at most that the server has not answered: await settled() before writing more`
      )
    this.checkOpen()
    // While a server renders, a client with a path has no link, and the browser repeats its writes.
    if (this.#lacksStorage && this.link !== null)
      throw misuse('keep needs IndexedDB, which Node and React Native lack: leave the option out there')
    const stamp = write.kind === 'register' ? Math.max(above, this.#subscriptions.stampOf(write)) : 0
    this.outbox.add(write, stamp, this.#outboxStorage?.lent.lenderOf(write))
    this.#showChanges()
    this.link?.noteUse()
    this.#flushSoon()
    if (this.#state === 'suspended' && this.#outboxStorage !== null) return void this.#stop('suspended')
    // A list that sees every write need not be sorted again.
    this.#subscriptions.notify((value) => value.isList || value.covers(write))
    this.#events.write()
  }

  /** See `PresenceAnnouncements.set`. */
  here(prefix: string, who: Json): () => void {
    this.checkOpen()
    const remove = this.#announcements.set(prefix, who)
    this.#flushSoon()
    return () => {
      remove()
      this.#flushSoon()
    }
  }

  call(listener: () => void): void {
    this.#events.call(listener)
  }

  checkOpen(): void {
    if (this.isClosed) throw new GossipError('ERR_CLOSED', 'the client is closed; nothing was changed.')
  }

  get #isActive(): boolean {
    return this.#state === 'running' || this.#state === 'leaving'
  }

  #run(): void {
    if (!this.#isActive) this.#outboxStorage?.open()
    this.#state = 'running'
    this.link?.restart()
  }

  /**
   * Ends the link, the timers and the locks. With `keep`, the writes leave this page: while it is
   * in the back/forward cache, another page may send them.
   */
  #stop(state: 'suspended' | 'closed'): Promise<unknown> | undefined {
    const keep = this.#state === 'idle' ? null : this.#outboxStorage
    if (this.#isActive) this.#send(true)
    this.#state = state
    const left = keep?.leave(state === 'suspended')
    this.#bump()
    this.link?.stop()
    return left
  }

  /** Flushes after this turn. A page that is being left has no next turn, only microtasks. */
  #flushSoon(): void {
    this.start()
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    if (this.#state === 'leaving') queueMicrotask(() => this.#flush())
    else this.#time.soon(() => this.#flush())
  }

  /** Sends and stores what is new. */
  #flush(): void {
    this.#isFlushDue = false
    if (!this.#isActive) return
    const isLast = this.#state === 'leaving'
    this.#send(isLast)
    if (this.#isActive) void this.#outboxStorage?.save(isLast, !this.link?.hello)
    if (this.link?.hello) this.#review()
  }

  /** Sends all that the server lacks, and reports the writes of other users instead. `isLast`: nothing can wait. */
  #send(isLast: boolean): void {
    const [keep, { link, outbox }] = [this.#outboxStorage, this]
    const hello = link?.hello
    if (!hello) return
    const { version } = outbox
    const foreign = outbox.takeForeign(keep !== null)
    const hasChanged = outbox.version !== version
    // The writes of closed pages are older, and the first values should include them.
    if (!keep?.isAdopting || isLast) link.send(this.#takeRequests(hello, isLast))
    if (hasChanged) this.#reportForeign(foreign)
  }

  /** Numbers the new writes, and returns the requests that are due. */
  #takeRequests(hello: Hello, isLast: boolean): Request[] {
    const [keep, { outbox }] = [this.#outboxStorage, this]
    // Without `keep`, no later page could send a removal.
    const holdsRemovals = (keep !== null || !isLast) && outbox.removalGate.questions(hello).length > 0
    if (isLast) outbox.recheck()
    outbox.assign(hello, (one) => (holdsRemovals && isRemoval(one.write)) || this.#waitsForTab(one))
    const writes = outbox.take((one) => keep?.mustWait(one) === true, isLast).map((one) => ({ do: one }))
    // When the user leaves the page, the browser may send only one more message. So the writes go first then.
    const [early, late] = this.#subscriptions.takeRequests(() => writes.length > 0 && !isLast ? writesOf(outbox.sent) : [])
    const questions = early.length > 0 ? outbox.questions(hello).map((one) => ({ do: one })) : []
    // The server may answer between any two requests. The questions go first, so that no value includes a write
    // that seems unanswered. The writes follow their subscriptions, so that none is confirmed without its value.
    const time = outbox.needsTime ? [{ time: this.#scope.Date.now() }] : []
    return [...questions, ...early, ...writes, ...late, ...time, ...this.#announcements.takeRequests(this.#suffix)]
  }

  #onHello(hello: Hello, dialMs: number): void {
    this.isPartial = hello.partial === true
    this.clock.set(hello.now, dialMs)
    this.#suffix = uniqueName(this.#scope)
    this.outbox.begin(hello)
    this.#outboxStorage?.saveUser(hello.user ?? '')
    this.#bump()
    this.#retryAfter(retryMsMin, hello)
    this.#flush()
  }

  /** Repeats the writes of earlier visits and the questions of removals, and looks again for the writes of closed pages. */
  #retryAfter(ms: number, hello: Hello): void {
    this.#askForAdditions()
    this.#cancelRetry = this.#time.after(ms, () => {
      this.#retryAfter(Math.min(2 * ms, retryMsMax), hello)
      // An old write is first retried a few times, because the page may have been offline for a day.
      const overdue = ms < retryMsMax ? [] : this.outbox.overdue(hello, this.clock.now - unsureMs)
      const waiting = ms < retryMsMax ? [] : this.outbox.overdue(hello, this.clock.now - retryMsMax)
      if (waiting.length > overdue.length) this.#events.stall()
      // A server that has not caught up for a minute gets the removals anyway. They may have no effect there.
      this.#reportUnsure(this.outbox.waitForServer(hello, ms))
      this.outbox.retry(hello.visit)
      void this.#outboxStorage?.adopt().then(() => this.#releaseLent(ms, hello))
      this.#onAnswer({ did: overdue.map((visit) => [visit, null]) })
      this.#flush()
    })
  }

  #askForAdditions(): void {
    const questions = this.link?.hello ? this.outbox.removalGate.questions(this.link.hello) : []
    if (questions.length > 0) this.link?.send(questions)
  }

  /** Sends the writes that have waited for another tab for a minute. They may overtake the earlier writes there. */
  #releaseLent(ms: number, hello: Hello): void {
    const held = this.outbox.unsent.filter((one) => this.#waitsForTab(one))
    if (held.length === 0 || this.link?.hello !== hello) return
    this.#reportUnsure(this.outbox.waitForTab(held, ms))
    this.#flush()
  }

  #waitsForTab(one: Pending): boolean {
    return this.#outboxStorage?.lent.holds(one) === true
  }

  /** Applies values and confirmations together, before any listener runs. */
  #onAnswer(answer: Answer): void {
    const { is = [], did = [], no = [], cannot = [], time, has, partial } = answer
    if (partial === false) this.isPartial = false
    if (time) this.#onTime(...time)
    const noticeIncrements = watchIncrements(this.outbox, this.#subscriptions, this.link?.hello?.server)
    const updated = this.#subscriptions.receive(is)
    this.#subscriptions.refuse(cannot)
    const outcomes = did.map((one) => [this.outbox.answer(one), one] as const)
    const answered = outcomes.flatMap(([writes]) => writesOf(writes))
    this.outbox.raise(answer)
    noticeIncrements()
    const changed = [...answered, ...writesOf(did.flatMap((one) => this.outbox.endDoubts(one)))]
    this.outbox.removalGate.receive(answer, answered)
    this.#outboxStorage?.confirm(answer, outcomes.flatMap(([writes]) => writes))
    if (has || outcomes.some(([writes]) => writes.length > 0)) this.#flushSoon()
    this.#bump()
    for (const [writes, [, last, code]] of outcomes) {
      const one = writes.at(-1)
      if (last === null) this.#reportUnsure(writes)
      // A closed page's record may end before the write that was refused.
      else if (code !== undefined && one?.sent?.number === last) this.#reportRefusal(one, code)
    }
    for (const [name, code] of no) this.#events.refused({ kind: 'register', name, value: this.#announcements.whoOf(name) }, code)
    this.#subscriptions.notify((value) => value.isList || updated.has(value) || changed.some((write) => value.covers(write)))
    this.#review()
  }

  #onTime(askedAt: number, now: number): void {
    this.clock.correct(askedAt, now)
    if (!this.outbox.needsTime) return
    this.outbox.stampOld()
    this.#flushSoon()
  }

  #onEnd(): void {
    if (!this.link?.isActive) this.outbox.cancelLogin()
    // `keep` must store what a bye has taken back.
    if (this.#isActive) this.#flushSoon()
    this.#cancelRetry()
    this.#subscriptions.reset()
    this.isCoherent = false
    this.#review()
  }

  /** Makes handles compute their values again, and the outbox check its held writes. */
  #bump(): void {
    this.#showChanges()
    this.outbox.recheck()
  }

  #showChanges(): void {
    this.version += 1
    this.lastWrites = this.pending.takeChanged()
  }

  #review(): void {
    this.isCoherent ||= this.isAnswered && !this.isPartial
    this.#events.review()
  }

  /** Reports the writes of other users. They may still count if they were sent, or if `keep` holds them. */
  #reportForeign(foreign: readonly Pending[]): void {
    const mayCount = ({ sent, isAside }: Pending): boolean => sent !== undefined || isAside === true
    this.#bump()
    for (const one of foreign.filter((one) => !mayCount(one)).flatMap(withReplaced)) this.#reportRefusal(one, 'ERR_RIGHT')
    this.#reportUnsure(foreign.filter(mayCount))
    this.#subscriptions.notify(() => true)
  }

  /** A server may refuse a repeat although, or even because, the first attempt has counted. */
  #reportRefusal({ write, isRepeat }: Pending, code: string): void {
    if (write === null) return
    if (isRepeat && code !== 'ERR_EXPIRED') this.#events.unsure([write])
    else this.#events.refused(write, code)
  }

  #reportUnsure(pending: readonly Pending[]): void {
    const writes = writesOf(pending.flatMap(withReplaced))
    if (writes.length > 0) this.#events.unsure(writes)
  }
}

/**
 * Whether to try `keep`. A page reports a failure. Elsewhere, as while a server renders, the option
 * needs an IndexedDB. Reading that global throws where storage is forbidden.
 */
function canKeep(scope: Scope): boolean {
  return scope.location !== undefined || 'indexedDB' in scope
}
