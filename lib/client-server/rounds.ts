/**
 * Sends messages to clients in rounds, and rests between rounds.
 *
 * A round builds the messages of all clients from one state of the store, and sends them when the
 * journal has that state. So a value and the confirmation of its writes arrive together, and a
 * crash takes neither back.
 */
import type { Core } from '../core/core.js'
import { alarmOf, spanMsMin, type Alarm } from '../stream/time.js'
import type { Guest } from './guest.js'
import type { KindView } from './kind-view.js'

/** The rest after a round, as a multiple of its duration. Rounds take at most 1/7 of the time. */
const restFactor = 6

export class Rounds {
  readonly #due = new Set<Guest>()
  /** The guests whose connections have not taken their whole message. */
  readonly #slow = new Set<Guest>()
  readonly #alarm: Alarm
  /** Why the next round is needed: a client awaits an answer, or only values have changed. */
  #need: 'answer' | 'change' | null = null
  #isRunning = false
  #isSoon = false
  #isClosed = false
  #endedAt = -Infinity
  #restMs = 0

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
    this.request(isAwaited)
  }

  remove(guest: Guest): void {
    this.#due.delete(guest)
    this.#slow.delete(guest)
    guest.isInRound = false
  }

  /** Schedules a round. Unless a client awaits it, the rest before it is at least `haveMs`. */
  request(isAwaited: boolean): void {
    if (this.#need === 'answer' || (this.#need !== null && !isAwaited)) return
    this.#need = isAwaited ? 'answer' : 'change'
    this.#arm()
  }

  /** Runs a last round, and then calls `done`. */
  close(done: () => void): void {
    this.#isClosed = true
    this.#alarm(Infinity)
    // A round may be waiting for the journal.
    this.afterJournal(() => this.#round(done))
  }

  private afterJournal(run: (error: Error | null) => void): void {
    const { writer } = this.core.gossip
    if (writer === null) run(null)
    else writer.flush(run)
  }

  #arm(): void {
    const { time, limits } = this.core
    if (this.#isRunning || this.#isSoon || this.#isClosed || this.#need === null) return
    const at = this.#endedAt + Math.max(this.#restMs, this.#need === 'change' ? limits.haveMs : 0)
    if (at - time.now() >= spanMsMin) return this.#alarm(at)
    this.#isSoon = true
    time.soon(() => {
      this.#isSoon = false
      this.#run()
    })
  }

  #run(): void {
    if (this.#isRunning || this.#isClosed || this.#need === null) return
    this.#alarm(Infinity)
    this.#isRunning = true
    this.#round(() => {
      this.#isRunning = false
      this.#arm()
    })
  }

  #round(done: () => void): void {
    const { time, limits } = this.core
    const startedAt = time.now()
    const messages = this.#build()
    const buildMs = time.now() - startedAt
    this.afterJournal((error) => {
      const sentAt = time.now()
      const guests = this.#send(messages, error)
      this.#endedAt = time.now()
      // The maximum matters if the process was suspended in the middle of the round.
      this.#restMs = Math.min(limits.pingMs, restFactor * (buildMs + this.#endedAt - sentAt))
      for (const guest of guests) guest.socket.resume()
      done()
    })
  }

  #build(): Map<Guest, string[]> {
    const messages = new Map<Guest, string[]>()
    for (const view of this.views.values()) view.beginRound()
    const guests = [...this.#due]
    this.#due.clear()
    this.#need = null
    for (const guest of guests) {
      guest.isInRound = guest.socket.isReady
      guest.isSkipped = !guest.isInRound
      if (guest.isInRound) messages.set(guest, guest.build())
    }
    for (const view of this.views.values()) view.endRound()
    return messages
  }

  /** Returns the guests that were served. */
  #send(messages: ReadonlyMap<Guest, string[]>, error: Error | null): Guest[] {
    const guests = [...messages.keys()].filter(({ isInRound }) => isInRound)
    for (const guest of guests) {
      guest.isInRound = false
      if (error !== null) this.drop(guest, 'disk')
      else guest.send(messages.get(guest) as string[])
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
