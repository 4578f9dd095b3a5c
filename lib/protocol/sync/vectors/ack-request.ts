/**
 * Tracks the *ack request*, which asks for the peer's version vector when a caller awaits an
 * acknowledgement. A ping follows the request, and its echo shows that the peer has received both.
 *
 * A ping costs two more frames and a checksum, so a caller that needs only the acknowledgement sends
 * a *plain* request, without one. Nothing then shows which of the peer's vectors is the answer.
 *
 * A peer that may not read everything gets no claims, so its vector keeps the gaps of overwritten
 * changes. Only the answer to a request with a ping shows that it has all that it was sent.
 */
export class AckRequest {
  /** `queued`: the frame is built, and may still wait for the journal. */
  private state: 'wanted' | 'queued' | 'sent' = 'sent'
  /** The timestamp of the ping behind the last request; 0 before the first. */
  private pingAt = 0
  /** Likewise for the first request, which follows the catch-up. */
  private firstPingAt = Infinity
  /** What this host had claimed when the last request was built. */
  private queuedMoves = 0
  /** The oldest request whose answer was not taken yet; null if there is none. */
  private open: { pingAt: number; moves: number } | null = null
  /** `log.moves` when the last request was built, and when the last answered one was. */
  private askedMoves = -1
  private answeredMoves = -1
  /** The oldest and the latest request that await their answers. */
  private unanswered: readonly { pingAt: number; moves: number }[] = []
  private isPlainWanted = false
  /** `log.moves` at the oldest plain request since the peer's last claim; null if there is none. */
  private plainMoves: number | null = null

  /** @param claimedMoves returns `log.moves` at this host's last claim */
  constructor(private readonly claimedMoves: () => number) {}

  /** Whether a request with a ping is still to be sent, or to be answered. */
  get isOpen(): boolean {
    return this.state !== 'sent' || this.open !== null
  }

  /** Whether a caller waits, and the request is not built yet. */
  get isWanted(): boolean {
    return this.needsPing || this.isPlainWanted
  }

  /** Whether such a caller needs more than a plain request. */
  get needsPing(): boolean {
    return this.state === 'wanted'
  }

  want(): void {
    this.state = 'wanted'
  }

  wantPlain(): void {
    this.isPlainWanted = true
  }

  queuePlain(moves: number): void {
    this.isPlainWanted = false
    this.plainMoves ??= moves
  }

  /** Call at each claim of the peer. Returns the `moves` of the plain request that it probably answers. */
  takePlainAnswer(): number | null {
    const moves = this.plainMoves
    this.plainMoves = null
    return moves
  }

  queue(moves: number): void {
    this.askedMoves = moves
    this.isPlainWanted = false
    this.state = 'queued'
    this.queuedMoves = this.claimedMoves()
  }

  /** Notes that the request has left. A caller that came meanwhile needs another request. */
  send(pingAt: number): void {
    this.firstPingAt = Math.min(this.firstPingAt, pingAt)
    this.open ??= { pingAt, moves: this.queuedMoves }
    this.unanswered = [...this.unanswered.slice(0, 1), { pingAt, moves: this.askedMoves }]
    if (this.needsPing) return
    this.state = 'sent'
    this.pingAt = pingAt
  }

  /** Whether a claim that came after this echo answers the last request that was wanted. */
  isAnsweredBy(echoedTo: number): boolean {
    return this.state === 'sent' && echoedTo >= this.pingAt
  }

  /** If this echo answers a request, returns `log.moves` at the claim before it, but only once. */
  takeAnswer(echoedTo: number): number | null {
    const open = this.open
    this.answeredMoves = this.deliveredMoves(echoedTo)
    this.unanswered = this.unanswered.filter(({ pingAt }) => pingAt > echoedTo)
    if (open === null || echoedTo < open.pingAt) return null
    this.open = null
    return open.moves
  }

  /** Whether a request follows, or will follow, all changes up to this `log.moves`. */
  follows(moves: number): boolean {
    return this.needsPing || this.askedMoves >= moves
  }

  /** Returns the `log.moves` up to which the peer has received all that it may read, by this echo. */
  deliveredMoves(echoedTo: number): number {
    return this.unanswered.findLast(({ pingAt }) => pingAt <= echoedTo)?.moves ?? this.answeredMoves
  }

  /** Call when the peer has new rights, and so may be owed older changes. */
  forgetDeliveries(): void {
    this.askedMoves = this.answeredMoves = -1
    this.unanswered = []
  }

  /** Lets the next request count as the first. */
  forgetFirst(): void {
    this.firstPingAt = Infinity
  }

  isFirstAnsweredBy(echoedTo: number): boolean {
    return echoedTo >= this.firstPingAt
  }
}
