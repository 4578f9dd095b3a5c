/**
 * Sends messages to clients in rounds, and rests between rounds.
 *
 * A round builds the messages of its clients from one state of the store, and sends them when the
 * journal has that state. So a value and the confirmation of its writes arrive together, and a
 * crash takes neither back.
 *
 * A round blocks the process, so its work is limited. A *pass* serves all clients that have news, by
 * *full* rounds in consecutive turns, and the server rests only after the pass. Between and after
 * those rounds, smaller ones serve the clients that await an answer. They have their own rest.
 */
import type { Core } from '../../host/core/core.js'
import { alarmOf, spanMsMin, type Alarm } from '../../base/time.js'
import type { Guest } from './guest.js'

/** Values that clients watch. They tell their subscriptions of changes at the start of a round. */
export interface RoundView {
  beginRound(): void
  endRound(): void
}

/** The share of the time for the rounds that only answer. */
const answersPercentMax = 12.5

/**
 * The steps after which a round takes no more clients. A step looks at one name. Sending a message
 * costs about as much as `messageSteps`, so a round serves up to 1,000 clients.
 */
const stepsMax = 100_000
const messageSteps = 100

export class Rounds {
  /** The guests that have news, and those of them that await an answer. */
  readonly #due = new Set<Guest>()
  readonly #awaited = new Set<Guest>()
  /** The guests whose connections have not taken their whole message. */
  readonly #slow = new Set<Guest>()
  readonly #alarm: Alarm
  /** Whether the views have changes that their subscribers do not know of yet. */
  #hasChanges = false
  #isRunning = false
  #isSoon = false
  #isClosed = false
  /** The guests that the current pass has yet to serve, and the time of its rounds so far. */
  #passLeft = 0
  #passMs = 0
  #wasFull = false
  /** When the rests end. */
  #fullAt = -Infinity
  #answersAt = -Infinity

  /** `drop` ends the connection of a guest, with that reason. */
  constructor(
    private readonly core: Core,
    private readonly views: readonly RoundView[],
    private readonly drop: (guest: Guest, reason: string) => void
  ) {
    this.#alarm = alarmOf(core.time, () => this.#run(), true)
  }

  /** Includes a guest in the next round. */
  add(guest: Guest, isAwaited: boolean): void {
    this.#due.add(guest)
    if (isAwaited) this.#awaited.add(guest)
    this.#arm()
  }

  remove(guest: Guest): void {
    this.#due.delete(guest)
    this.#awaited.delete(guest)
    this.#slow.delete(guest)
  }

  /** Schedules a full round, because a view has changes. */
  request(): void {
    if (this.#hasChanges) return
    this.#hasChanges = true
    this.#arm()
  }

  /** Runs a last round, and then calls `done`. */
  close(done: () => void): void {
    this.#isClosed = true
    this.#alarm(Infinity)
    // A round may be waiting for the journal.
    this.afterJournal(() => this.#round(true, done))
  }

  private afterJournal(run: (error: Error | null) => void): void {
    const { writer } = this.core.replica
    if (writer === null) run(null)
    else writer.flush(run)
  }

  /** When the next round is due. */
  get #nextAt(): number {
    const fullAt = this.#hasChanges || this.#due.size > 0 ? this.#fullAt : Infinity
    return Math.min(fullAt, this.#awaited.size > 0 ? this.#answersAt : Infinity)
  }

  #arm(): void {
    const { time } = this.core
    if (this.#isRunning || this.#isSoon || this.#isClosed) return
    // A timer gives other work a turn within a pass, also in virtual time.
    if (this.#passLeft > 0 || this.#nextAt - time.now() >= spanMsMin) return this.#alarm(this.#nextAt)
    this.#isSoon = true
    time.soon(() => {
      this.#isSoon = false
      this.#run()
    })
  }

  #run(): void {
    const dueAt = this.core.time.now() + spanMsMin
    if (this.#isRunning || this.#isClosed || this.#nextAt > dueAt) return this.#arm()
    this.#alarm(Infinity)
    this.#isRunning = true
    // Within a pass, the two sorts take turns, so that neither can hold up the other.
    const isAnswersTurn = this.#passLeft > 0 && this.#wasFull && this.#awaited.size > 0 && this.#answersAt <= dueAt
    this.#wasFull = this.#fullAt <= dueAt && !isAnswersTurn
    this.#round(this.#wasFull, () => {
      this.#isRunning = false
      this.#arm()
    })
  }

  #round(isFull: boolean, done: () => void): void {
    const { time } = this.core
    const startedAt = time.now()
    for (const view of this.views) view.beginRound()
    this.#hasChanges = false
    const isForAll = isFull && this.#due.size > this.#awaited.size
    if (isFull && this.#passLeft <= 0) this.#passLeft = this.#due.size
    const messages = this.#build([...isFull ? this.#due : this.#awaited], this.#isClosed ? Infinity : stepsMax)
    for (const view of this.views) view.endRound()
    const buildMs = time.now() - startedAt
    this.afterJournal((error) => {
      const sentAt = time.now()
      const guests = this.#send(messages, error)
      const workMs = buildMs + time.now() - sentAt
      if (isFull) this.#advancePass(messages.size, workMs)
      if (!isForAll) this.#answersAt = time.now() + this.#restMs(workMs, answersPercentMax)
      for (const guest of guests) guest.socket.resume()
      done()
    })
  }

  /** Counts a full round, and begins the rest if the pass is complete. */
  #advancePass(served: number, workMs: number): void {
    const { time, limits: { haveMs, clientPercentMax } } = this.core
    this.#passMs += workMs
    this.#passLeft = Math.min(this.#passLeft - served, this.#due.size)
    if (this.#passLeft > 0) return
    this.#fullAt = time.now() + Math.max(haveMs, this.#restMs(this.#passMs, clientPercentMax))
    this.#passMs = 0
  }

  /** Returns the rest after which some work has taken only `percent` of the time. */
  #restMs(workMs: number, percent: number): number {
    // The maximum matters if the process was suspended in the middle of a round.
    return Math.min(this.core.limits.pingMs, Math.max(0, workMs * (100 / percent - 1)))
  }

  #build(guests: readonly Guest[], stepsLeft: number): Map<Guest, string[]> {
    const messages = new Map<Guest, string[]>()
    for (const guest of guests) {
      if (stepsLeft <= 0) break
      this.#due.delete(guest)
      this.#awaited.delete(guest)
      const pieces = guest.beginRound()
      if (pieces === null) continue
      messages.set(guest, pieces)
      stepsLeft -= messageSteps + guest.steps
    }
    return messages
  }

  /** Returns the guests that were served. */
  #send(messages: ReadonlyMap<Guest, string[]>, error: Error | null): Guest[] {
    const guests = [...messages.keys()].filter(({ isInRound }) => isInRound)
    for (const guest of guests) {
      if (error !== null) this.drop(guest, 'disk')
      else guest.endRound(messages.get(guest) as string[])
      if (guest.socket.unsentLength > 0) this.#slow.add(guest)
    }
    this.#dropSlowest()
    return guests
  }

  /** Ends the connections with the most unsent text, until the rest fits in `clientBytesMax`. */
  #dropSlowest(): void {
    let bytes = 0
    for (const guest of this.#slow) {
      bytes += bytesOf(guest)
      if (bytesOf(guest) === 0) this.#slow.delete(guest)
    }
    if (bytes <= this.core.limits.clientBytesMax) return
    for (const guest of [...this.#slow].sort((a, b) => bytesOf(b) - bytesOf(a))) {
      if (bytes <= this.core.limits.clientBytesMax) return
      bytes -= bytesOf(guest)
      this.drop(guest, 'size')
    }
  }
}

/** A character takes up to two bytes of memory. */
function bytesOf({ socket }: Guest): number {
  return 2 * socket.unsentLength
}
