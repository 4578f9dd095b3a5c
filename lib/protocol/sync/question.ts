/**
 * Tracks the *question*: a request for the peer's version vector, sent when a caller awaits an
 * acknowledgement. A ping follows the question, and its echo shows that the peer has received both.
 */
export class Question {
  /** `queued`: the frame is built, and may still wait for the journal. */
  #state: 'wanted' | 'queued' | 'sent' = 'sent'
  /** The timestamp of the ping behind the last question; 0 before the first. */
  #pingAt = 0
  /** Likewise for the first question, which follows the catch-up. */
  #firstPingAt = Infinity

  /** Whether a caller waits, and the question is not built yet. */
  get isWanted(): boolean {
    return this.#state === 'wanted'
  }

  want(): void {
    this.#state = 'wanted'
  }

  queue(): void {
    this.#state = 'queued'
  }

  /** Notes that the question has left. A caller that came meanwhile needs another question. */
  send(pingAt: number): void {
    this.#firstPingAt = Math.min(this.#firstPingAt, pingAt)
    if (this.isWanted) return
    this.#state = 'sent'
    this.#pingAt = pingAt
  }

  /** Whether a claim that came after this echo answers the last question that was wanted. */
  isAnsweredBy(echoedTo: number): boolean {
    return this.#state === 'sent' && echoedTo >= this.#pingAt
  }

  isFirstAnsweredBy(echoedTo: number): boolean {
    return echoedTo >= this.#firstPingAt
  }
}
