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
import type { Core } from '../../../lib/host/core/core.js'
import { alarmOf, spanMsMin, type Alarm } from '../../../lib/base/time.js'
import type { ClientSession } from './client-session.js'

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

export class SendRounds {
  /** The clients that have news, and those of them that await an answer. */
  readonly #due = new Set<ClientSession>()
  readonly #awaited = new Set<ClientSession>()
  /** The clients whose connections have not taken their whole message. */
  readonly #slow = new Set<ClientSession>()
  readonly #alarm: Alarm
  /** Whether the views have changes that their subscribers do not know of yet. */
  #hasChanges = false
  #isRunning = false
  #isSoon = false
  #isClosed = false
  /** The clients that the current pass has yet to serve, and the time of its rounds so far. */
  #passLeft = 0
  #passMs = 0
  #wasFull = false
  /** When the rests end. */
  #fullAt = -Infinity
  #answersAt = -Infinity

  /** `drop` ends the connection of a client, with that reason. `abandon` ends it after a fault of this host. */
  constructor(
    private readonly core: Core,
    private readonly views: readonly RoundView[],
    private readonly drop: (client: ClientSession, reason: string) => void,
    private readonly abandon: (client: ClientSession, cause: unknown) => void
  ) {
    this.#alarm = alarmOf(core.time, () => this.#run(), true)
  }

  /** Includes a client in the next round. */
  add(client: ClientSession, isAwaited: boolean): void {
    this.#due.add(client)
    if (isAwaited) this.#awaited.add(client)
    this.#arm()
  }

  remove(client: ClientSession): void {
    this.#due.delete(client)
    this.#awaited.delete(client)
    this.#slow.delete(client)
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
      const clients = this.#send(messages, error)
      const workMs = buildMs + time.now() - sentAt
      if (isFull) this.#advancePass(messages.size, workMs)
      if (!isForAll) this.#answersAt = time.now() + this.#restMs(workMs, answersPercentMax)
      for (const client of clients) client.socket.resume()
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

  #build(clients: readonly ClientSession[], stepsLeft: number): Map<ClientSession, string[]> {
    const messages = new Map<ClientSession, string[]>()
    for (const client of clients) {
      if (stepsLeft <= 0) break
      this.#due.delete(client)
      this.#awaited.delete(client)
      const pieces = this.#piecesFor(client)
      if (pieces === null) continue
      messages.set(client, pieces)
      stepsLeft -= messageSteps + client.steps
    }
    return messages
  }

  #piecesFor(client: ClientSession): string[] | null {
    try {
      return client.beginRound()
    } catch (error) {
      // A client that leaves clears its presence, and the store must not change within a round.
      this.core.time.soon(() => this.abandon(client, error))
      return null
    }
  }

  /** Returns the clients that were served. */
  #send(messages: ReadonlyMap<ClientSession, string[]>, error: Error | null): ClientSession[] {
    const clients = [...messages.keys()].filter(({ isInRound }) => isInRound)
    for (const client of clients) {
      if (error !== null) this.drop(client, 'disk')
      else client.endRound(messages.get(client) as string[])
      if (client.socket.unsentLength > 0) this.#slow.add(client)
    }
    this.#dropSlowest()
    return clients
  }

  /** Ends the connections with the most unsent text, until the rest fits in `clientBytesMax`. */
  #dropSlowest(): void {
    let bytes = 0
    for (const client of this.#slow) {
      bytes += bytesOf(client)
      if (bytesOf(client) === 0) this.#slow.delete(client)
    }
    if (bytes <= this.core.limits.clientBytesMax) return
    for (const client of [...this.#slow].sort((a, b) => bytesOf(b) - bytesOf(a))) {
      if (bytes <= this.core.limits.clientBytesMax) return
      bytes -= bytesOf(client)
      this.drop(client, 'size')
    }
  }
}

/** A character takes up to two bytes of memory. */
function bytesOf({ socket }: ClientSession): number {
  return 2 * socket.unsentLength
}
