/**
 * Holds a client's writes until a server has answered them, and decides what is sent.
 *
 * A write gets its visit and its number when it is first sent, and keeps both. Only the server of
 * that visit can tell whether it has the write. If that server cannot be asked, register writes move
 * to the current visit, because their stamp makes a repeat harmless. So do the writes that a closing
 * server says it has not taken.
 *
 * A server keeps the order of writes only within a visit. Where the order matters, a write waits for
 * the answers to the writes of earlier visits to its name.
 *
 * A write belongs to a user, and leaves the outbox when another user logs in. If `keep` can hold it,
 * it also leaves for a guest, whom the server may refuse what it would allow the user.
 *
 * The user may change at `reconnect`. The writes after that call belong to the user whom its dial finds.
 * If it finds none, they belong to the previous user, but only if that is also the next one.
 */
import { windowMax, type Answer, type Did, type Do, type Expiry, type Hello, type WireWrite } from '../messages.js'
import { byAge, isIncrement, PendingWriteIndex, type Pending, type Write } from './pending-writes.js'
import { isRemoval, RemovalGate } from './removal-gate.js'
import { canReplace, remembered, withReplaced } from './replaced-writes.js'
import type { ServerClock } from './server-clock.js'
import { isOver, WaitTimer } from './wait-timer.js'

type Sent = Pending & Required<Pick<Pending, 'sent'>>

type Visit = {
  /** The unanswered writes, by rising number. There is at least one. */
  writes: Sent[]
  /** The last number that was sent on the current connection. */
  sentTo: number
  /**
   * How many writes may be under way. The server ignores the writes after a refused one. So this
   * falls to 1 at a refusal, and grows with each confirmed write.
   */
  window: number
}

/** The characters of JSON at which a `do` is full. */
const batchLength = 16_000

/** How many writes may wait for their users. Some users never return. */
const asideMax = 10_000

export class WriteOutbox {
  readonly index = new PendingWriteIndex()
  readonly removalGate = new RemovalGate()
  /** The number of calls of `add`. */
  added = 0
  /** Rises with each change that `keep` must store. */
  version = 0
  /** Tells `keep` of each write that is new, has changed, or is gone. */
  onChange: ((one: Pending, isKept: boolean) => void) | null = null
  /** Whether writes wait for the server's time. */
  needsTime = false
  /** The user of the last connection, with `keep` also of an earlier page; undefined for a guest. */
  #user: string | undefined
  /** The `login` of new writes. */
  #login: number | undefined
  /** Whether the page's first dial, or that of the last `reconnect`, is under way. */
  #isLoggingIn = true
  #hasConnected = false
  /** Whether a hello or an adoption may have brought together writes of different users. */
  #mayHaveForeign = false
  /** The writes that wait for their user to log in again. No value includes them. */
  #aside: Pending[] = []
  /** All other writes, each with the value of `added` when it was made; 0 for those of closed pages. */
  readonly #all = new Map<Pending, number>()
  /** No write has a lower order. Thus thousands of `settled` calls share one search. */
  #lowestOrder = 0
  /** The writes without a number, the oldest first. */
  #unsent = new Set<Pending>()
  readonly #visits = new Map<string, Visit>()
  /** The last number that was given out in the current visit. */
  #count = 0
  /**
   * The keys of the sent writes that no value included when `clear` removed them. If they return
   * before the page asks for new values, they are still not doubtful.
   */
  readonly #cleared = new Set<string>()
  /** What the last `assign` has held back, and the writes that were added since. See `recheck`. */
  #assigned: { earlier: EarlierWrites; added: Pending[] } | null = null
  readonly #tabTimer = new WaitTimer()

  constructor(private readonly clock: ServerClock) {}

  get all(): Pending[] {
    return [...this.#all.keys()]
  }

  get unsent(): Pending[] {
    return [...this.#unsent]
  }

  /** The writes that have a number. */
  get sent(): Pending[] {
    return [...this.#visits.values()].flatMap(({ writes }) => writes)
  }

  /** The writes that `keep` must store. */
  get kept(): Pending[] {
    return [...this.#aside, ...this.#all.keys()]
  }

  get hasKept(): boolean {
    return this.#aside.length + this.#all.size > 0
  }

  /** Sets fields of a write. An assignment would not do, because `keep` must learn of the change. */
  change(one: Pending, fields: Partial<Pending>): void {
    this.#note(Object.assign(one, fields), true)
  }

  /**
   * Adds a write. A register write gets a stamp above `above`. It replaces the last unsent writes to
   * the same register, back to one that it cannot replace, and inherits their order.
   */
  add(write: Write, above: number, lender: string | undefined): void {
    let order = this.added += 1
    const origin = { madeAt: this.clock.madeAt(), user: this.#user, login: this.#login, lender }
    if (write.kind !== 'register') return this.#insert({ write, stamp: 0, ...origin }, order)
    const replaced: Pending[] = []
    let isKept = false
    for (const one of this.index.writesTo(write.name).sort(byAge).reverse()) {
      const { replaced: earlier = [], ...alone } = one
      above = Math.max(above, one.stamp)
      isKept ||= one.sent !== undefined || one.user !== origin.user || one.login !== origin.login ||
        !canReplace(write, one.write as Write)
      if (isKept) continue
      order = Math.min(order, this.#delete(one))
      replaced.unshift(...earlier, alone)
    }
    this.#insert({ write, stamp: this.clock.stamp(write.name, above), ...origin, replaced: remembered(replaced) }, order)
  }

  /** Adds the writes of a closed page, or this page's own that `keep` gives back. */
  adopt(writes: readonly Pending[]): void {
    this.version += 1
    this.#lowestOrder = 0
    this.#mayHaveForeign = true
    this.recheck()
    // Until it is inserted, a write counts as gone, because this page may have it already.
    for (const one of writes) this.#note(one, one.isAside === true)
    this.#aside = [...this.#aside, ...writes.filter(({ isAside }) => isAside)]
    for (const one of this.#aside.splice(0, this.#aside.length - asideMax)) this.#note(one, false)
    for (const one of writes.filter(({ isAside }) => !isAside)) {
      const { sent } = one
      if (sent && this.#visits.get(sent.visit)?.writes.some((other) => other.sent.number === sent.number)) continue
      this.#insert(one, 0, sent && !this.#cleared.has(keyOf(sent)))
      if (sent) this.#enlist(one as Sent).sort((a, b) => a.sent.number - b.sent.number)
    }
    this.#sortUnsent()
    this.stampOld()
  }

  /** Whether one of the first `added` writes awaits its answer. */
  awaits(added: number): boolean {
    if (added < this.#lowestOrder) return false
    let lowest = this.added + 1
    for (const [{ write }, order] of this.#all) {
      if (write && order <= added) return true
      if (write) lowest = Math.min(lowest, order)
    }
    this.#lowestOrder = lowest
    return false
  }

  /** Starts the visit of a new connection. Set the clock first. */
  begin(hello: Hello): void {
    const user = this.#user = hello.user || undefined
    if (this.#isLoggingIn && this.#login !== undefined) this.#give(user, (one) => one.login === this.#login)
    this.#hasConnected = true
    this.#login = undefined
    this.#isLoggingIn = false
    this.#count = 0
    this.#mayHaveForeign = true
    this.retry('')
    this.stampOld()
  }

  /** Makes `take` return the writes of earlier visits again. */
  retry(current: string): void {
    for (const [name, visit] of this.#visits) if (name !== current) visit.sentTo = 0
  }

  /** Returns the writes that only another server can answer. */
  sentElsewhere(server: string | undefined): Pending[] {
    return [...this.#visits.values()].flatMap(({ writes }) => writes[0]?.sent.server === server ? [] : writes)
  }

  /** Returns the visit of each write that was sent before `at`, and that this server cannot answer. */
  overdue(hello: Hello, at: number): string[] {
    return this.all.flatMap(({ sent }) => (sent && sent.at < at && sent.server !== hello.server ? sent.visit : []))
  }

  /** Notes that `reconnect` dials. A guest's writes go to the next user in any case. */
  expectLogin(): void {
    this.#isLoggingIn = true
    if (this.#user !== undefined) this.#login = this.clock.madeAt()
  }

  /**
   * Takes the user who was last connected in this browser. A page's start then counts as a `reconnect`,
   * because somebody else may have logged in since. Call it before `adopt`.
   */
  recall(user: string): void {
    if (this.#hasConnected || this.#user !== undefined) return
    this.#user = user
    this.#login = this.clock.madeAt()
    for (const one of this.#all.keys()) if (one.user === undefined) this.change(one, { user, login: this.#login })
  }

  /** Notes that a dial has ended. A later one may find a user who has logged in since. */
  cancelLogin(): void {
    this.#isLoggingIn = false
  }

  /**
   * Gives the writes without a user to the connected one, and brings back those that have waited for
   * that user. Removes the writes of other users, and returns them. With `canKeep`, they are set aside,
   * except for those that either of two users may have made.
   */
  takeForeign(canKeep: boolean): Pending[] {
    const user = this.#user
    if (!this.#mayHaveForeign || (!canKeep && user === undefined)) return []
    const isDisputed = (one: Pending): boolean => user !== undefined && one.login !== undefined && !one.sent
    const own = this.#aside.filter((one) => one.user === user || isDisputed(one))
    this.#aside = this.#aside.filter((one) => one.user !== user && !isDisputed(one))
    for (const one of own) this.#note(one, false)
    if (own.length > 0) this.adopt(own.map(({ isAside: _, ...one }) => one))
    // A server takes no write after a gap, so a visit stays whole.
    for (const [name, { writes }] of this.#visits) {
      const owner = writes.find((one) => (one.user ?? user) !== user)?.user
      if (owner === undefined) continue
      for (const one of writes) one.user ??= owner
      this.#visits.delete(name)
    }
    this.#give(user, (one) => one.user === undefined || (one.login !== undefined && one.user === user))
    const foreign = this.all.filter((one) => one.user !== user || (one.sent && !this.#visits.has(one.sent.visit)))
    for (const one of foreign) this.#delete(one)
    const removed = foreign.map((one): Pending => (canKeep && !isDisputed(one) ? { ...one, isAside: true } : one))
    if (canKeep && foreign.length > 0) this.adopt(removed.filter(({ isAside }) => isAside))
    this.#mayHaveForeign = false
    return removed
  }

  /** Gives unsent writes their numbers in the current visit, except those that `isHeld`. */
  assign(hello: Hello, isHeld: (one: Pending) => boolean): void {
    const { visit, server } = hello
    const { earlier = this.#reviewEarlierVisits(hello), added = this.#unsent } = this.#assigned ?? {}
    this.recheck()
    for (const one of added) {
      if ((this.#visits.get(visit)?.writes.length ?? 0) >= windowMax) return
      if (earlier.mustPrecede(one.write) || isHeld(one) || lacksStamp(one)) {
        earlier.add(one.write)
        continue
      }
      this.#unsent.delete(one)
      this.change(one, { sent: { visit, server, number: this.#count += 1, at: this.clock.now, canResend: true } })
      this.#enlist(one as Sent)
    }
    this.#assigned = { earlier, added: [] }
  }

  /**
   * Makes the next `assign` look at all unsent writes, and not only at the new ones. Call it after
   * anything that may free a held write.
   */
  recheck(): void {
    this.#assigned = null
  }

  /** Counts `ms` more for the removals that wait for this server. Returns them all if it gives up on an addition. */
  waitForServer(hello: Hello, ms: number): Pending[] {
    const removals = this.unsent.filter(({ write }) => isRemoval(write))
    if (removals.length === 0) this.removalGate.endWaits()
    if (removals.length === 0 || this.removalGate.questions(hello).length === 0) return []
    this.version += 1
    return this.removalGate.wait(hello, ms) ? removals : []
  }

  /** Counts `ms` more for these writes, which wait for another tab. Returns those that have waited too long. */
  waitForTab(held: readonly Pending[], ms: number): Pending[] {
    this.#tabTimer.advance(held, ms)
    this.recheck()
    for (const one of held) this.#note(one, true)
    return held.filter(isOver)
  }

  /** Returns a message without writes for each earlier visit to this server. The answer says which writes it has made. */
  questions(hello: Hello): Do[] {
    return [...this.#visits.values()].map(({ writes }) => (writes[0] as Sent).sent)
      .filter(({ visit, server }) => server === hello.server && visit !== hello.visit)
      .map(({ visit, server, number }) => [visit, server, number - 1, number, []])
  }

  /**
   * Returns the messages for the numbered writes that were not sent on this connection. A visit stops
   * at a write that `mustWait`. With `isLast`, no later call may come, so no window holds.
   */
  take(mustWait: (one: Pending) => boolean, isLast: boolean): Do[] {
    this.#cleared.clear()
    const messages: Do[] = []
    for (const [name, visit] of this.#visits) {
      const known = (visit.writes[0] as Sent).sent.number - 1
      let length = batchLength
      for (const one of visit.writes.slice(0, isLast ? Infinity : visit.window)) {
        const { server, number } = one.sent
        if (number <= visit.sentTo) continue
        if (mustWait(one)) {
          // The server may have the writes behind a placeholder. It must say so before its values show them.
          if (one.write === null && visit.sentTo === 0) messages.push([name, server, known, known + 1, []])
          break
        }
        if (length >= batchLength || number > visit.sentTo + 1) {
          length = 0
          messages.push([name, server, known, number, []])
        }
        visit.sentTo = number
        const write = wireOf(one)
        length += JSON.stringify(write).length
        messages.at(-1)?.[4].push(write)
      }
    }
    return messages
  }

  /** Removes the writes that an answer covers, and returns them in order. */
  answer([name, last, code]: Did): Pending[] {
    const visit = this.#visits.get(name)
    if (visit !== undefined && last === null) this.#moveRegisters(visit.writes)
    const answered = visit?.writes.filter(({ sent }) => sent.number <= (last ?? Infinity)) ?? []
    if (visit === undefined || answered.length === 0) return []
    for (const one of visit.writes.splice(0, answered.length)) {
      const order = this.#delete(one)
      // A write that has expired would have taken the earlier ones with it.
      if (code !== undefined && code !== 'ERR_EXPIRED' && one.sent.number === last) this.#fallBack(one, order)
    }
    if (visit.writes.length === 0) this.#visits.delete(name)
    visit.window = code === undefined ? visit.window + answered.length : 1
    if (code !== undefined) visit.sentTo = 0
    return answered
  }

  /**
   * Notes that the server's values lack the writes of a visit that its answer did not cover.
   * Returns those that were doubtful. Call it after `answer`.
   */
  endDoubts([name]: Did): Pending[] {
    const doubtful = this.#visits.get(name)?.writes.filter((one) => this.index.isDoubtful(one)) ?? []
    for (const one of doubtful) this.index.setDoubtful(one, false)
    return doubtful
  }

  /**
   * Makes the writes of a visit after number `last` unsent again. They leave no placeholders, which
   * would use up numbers that a record of `keep` may still hold.
   */
  takeBack(name: string, last: number): void {
    const writes = this.#visits.get(name)?.writes ?? []
    for (const one of writes.splice(writes.filter(({ sent }) => sent.number <= last).length)) {
      const { sent: _, ...unsent } = one
      this.#insert(unsent, this.#delete(one))
    }
    if (writes.length === 0) this.#visits.delete(name)
    this.#sortUnsent()
  }

  /**
   * Stamps the register writes that were made before their page had heard a server. If one of them is
   * lent, they wait until the clock is checked, because a late hello would date it too early.
   */
  stampOld(): void {
    const outer = this.unsent.filter((one) => withReplaced(one).some(lacksStamp))
    const old = outer.flatMap(withReplaced).filter(lacksStamp).sort(byAge)
    this.needsTime = !this.clock.isChecked && old.some(({ lender }) => lender !== undefined)
    if (this.needsTime) return
    let above = 0
    for (const one of old) above = one.stamp = this.clock.stamp((one.write as Write).name, above, one)
    for (const one of outer) this.#note(one, true)
  }

  /** Puts the unanswered and later writes to a register above the stamp that the server has given to an answered one. */
  raise({ raised = [] }: Answer): void {
    for (const [name, given] of raised) {
      let stamp = given
      for (const one of this.index.writesTo(name).sort(byAge)) this.change(one, { stamp: stamp = Math.max(one.stamp, stamp + 1) })
      this.clock.stamp(name, stamp)
    }
  }

  /** Removes all writes, and returns them. */
  clear(): Pending[] {
    const { all, kept } = this
    this.#aside = []
    for (const one of all) {
      if (one.sent && !this.index.isDoubtful(one)) this.#cleared.add(keyOf(one.sent))
      this.#delete(one)
    }
    this.#visits.clear()
    return kept
  }

  #insert(one: Pending, order: number, isDoubtful = false): void {
    this.#all.set(one, order)
    if (!one.sent) this.#unsent.add(one)
    if (!one.sent) this.#assigned?.added.push(one)
    this.index.add(one, isDoubtful)
    this.removalGate.share(one)
    this.#note(one, true)
  }

  /** Returns the order of the write. The caller removes it from its visit. */
  #delete(one: Pending): number {
    const order = this.#all.get(one) as number
    this.#all.delete(one)
    this.#unsent.delete(one)
    this.index.delete(one)
    this.recheck()
    this.#note(one, false)
    return order
  }

  #note(one: Pending, isKept: boolean): void {
    this.version += 1
    this.index.noteChange(one)
    this.onChange?.(one, isKept)
  }

  /** Moves the register writes that cannot be repeated in their earlier visit, and returns what stays in those visits. */
  #reviewEarlierVisits({ visit, server }: Hello): EarlierWrites {
    const earlier = new EarlierWrites()
    for (const [name, { writes }] of this.#visits) {
      if (name === visit) continue
      const { sent } = writes[0] as Sent
      if (sent.server !== server || !sent.canResend) this.#moveRegisters(writes)
      if (writes.every(({ write }) => write === null)) this.answer([name, null])
      for (const { write } of writes) earlier.add(write)
    }
    return earlier
  }

  /** Returns to the writes that a refused one has replaced. If the register has a later write, that replaces them. */
  #fallBack(refused: Pending, order: number): void {
    const { write, user, login, replaced = [] } = refused
    const previous = replaced.at(-1)
    if (write === null || previous === undefined) return
    const [later] = this.index.writesTo(write.name).filter((one) => byAge(one, refused) > 0).sort(byAge)
    if (later === undefined) this.#insert({ ...previous, user, login, replaced: replaced.slice(0, -1) }, order)
    else {
      this.change(later, { replaced: remembered([...replaced, ...later.replaced ?? []]) })
      this.#all.set(later, Math.min(order, this.#all.get(later) as number))
    }
    this.#sortUnsent()
  }

  #give(user: string | undefined, matches: (one: Pending) => boolean): void {
    for (const one of this.all.filter(matches)) this.change(one, { user, login: undefined })
  }

  #sortUnsent(): void {
    this.#unsent = new Set([...this.#unsent].sort(byAge))
  }

  /** Appends a write to its visit, and returns the writes of that visit. */
  #enlist(one: Sent): Sent[] {
    const visit = this.#visits.get(one.sent.visit) ?? { writes: [], sentTo: 0, window: Infinity }
    this.#visits.set(one.sent.visit, visit)
    visit.writes.push(one)
    return visit.writes
  }

  /** Makes the register writes of an earlier visit unsent again. A placeholder keeps each number. */
  #moveRegisters(writes: Sent[]): void {
    const { size } = this.#unsent
    for (const [i, one] of writes.entries()) {
      const { sent, ...unsent } = one
      if (one.write?.kind !== 'register') continue
      this.#insert({ ...unsent, isRepeat: true }, this.#delete(one))
      this.#insert(writes[i] = { write: null, stamp: 0, sent }, 0)
    }
    if (this.#unsent.size > size) this.#sortUnsent()
  }
}

/** The names of writes that the current visit does not have, and whether their order matters. */
class EarlierWrites {
  readonly #isOrdered = new Map<string, boolean>()

  add(write: Write | null): void {
    if (write === null) return
    const key = write.kind + write.name
    this.#isOrdered.set(key, this.#isOrdered.get(key) === true || !isIncrement(write))
  }

  /** Whether a write must wait for one of these. Only increments may overtake each other. */
  mustPrecede(write: Write | null): boolean {
    const isOrdered = write === null ? undefined : this.#isOrdered.get(write.kind + write.name)
    return isOrdered !== undefined && (isOrdered || !isIncrement(write))
  }
}

function lacksStamp({ write, stamp }: Pending): boolean {
  return write?.kind === 'register' && stamp === 0
}

function keyOf({ visit, number }: Sent['sent']): string {
  return `${visit} ${number}`
}

function wireOf({ write, stamp }: Pending): WireWrite {
  if (write === null) return 0
  const { kind, name } = write
  const expire: [] | [Expiry] = write.expire === undefined ? [] : [write.expire]
  if (write.action === 'delete') return ['delete', name, stamp, kind]
  if (kind === 'counter') return [kind, name, write.amount, ...expire]
  if (kind === 'set') return [kind, name, write.element as string, write.action === 'add', ...expire]
  return write.value === undefined ? [kind, name, stamp] : [kind, name, stamp, write.value, ...expire]
}
