/**
 * Sends messages to clients in rounds, and rests between rounds.
 *
 * A round builds the messages of its clients from one state of the store, and sends them when the
 * journal has that state. So a value and the confirmation of its writes arrive together, and a
 * crash takes neither back.
 *
 * A *full* round serves the clients that have news. While the server rests after it, smaller rounds
 * serve only the clients that await an answer. Each sort has its own rest.
 *
 * A round blocks the process, so its work is limited. The clients that it leaves out come first in
 * the next one.
 */
import type { Core } from '../../host/core/core.js'
import { alarmOf, spanMsMin, type Alarm } from '../../base/time.js'
import type { Guest } from './guest.js'
import type { KindView } from './kind-view.js'

/** The rest after a round, in units of its duration. Each sort takes at most 1/8 of the time. */
const restFactor = 7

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
  /** When the rests end. */
  #fullAt = -Infinity
  #answersAt = -Infinity

  /** `drop` ends the connection of a guest, with that reason. */
  constructor(
    private readonly core: Core,
    private readonly views: ReadonlyMap<string, KindView>,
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
    if (this.#nextAt - time.now() >= spanMsMin) return this.#alarm(this.#nextAt)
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
    this.#round(this.#fullAt <= dueAt, () => {
      this.#isRunning = false
      this.#arm()
    })
  }

  #round(isFull: boolean, done: () => void): void {
    const { time, limits: { haveMs, pingMs } } = this.core
    const startedAt = time.now()
    for (const view of this.views.values()) view.beginRound()
    this.#hasChanges = false
    const isForAll = isFull && this.#due.size > this.#awaited.size
    const messages = this.#build([...isFull ? this.#due : this.#awaited], this.#isClosed ? Infinity : stepsMax)
    for (const view of this.views.values()) view.endRound()
    const buildMs = time.now() - startedAt
    this.afterJournal((error) => {
      const sentAt = time.now()
      const guests = this.#send(messages, error)
      const now = time.now()
      // The maximum matters if the process was suspended in the middle of the round.
      const restMs = Math.min(pingMs, restFactor * (buildMs + now - sentAt))
      if (isFull) this.#fullAt = now + Math.max(haveMs, restMs)
      if (!isForAll) this.#answersAt = now + restMs
      for (const guest of guests) guest.socket.resume()
      done()
    })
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
