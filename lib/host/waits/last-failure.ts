/**
 * Remembers why a host's last connection failed, for the messages of `ready` and `settled`.
 */
import { explained } from '../../base/failure-warnings.js'
import type { Session } from '../../protocol/sync/session.js'
import type { Sessions } from '../../protocol/sync/sessions.js'

export class LastFailure {
  #error: Error | undefined
  /** The failed stream's `id`, and the number of the newest session at that time. */
  #id: string | null = null
  #newest = 0
  /** Whether a later stream has taken the place of the failed one. */
  #isOver = false

  constructor(private readonly sessions: Sessions) {}

  /** Call when a dial has failed, or a stream with this `id`. */
  note(error: Error, id: string | null = null): void {
    this.#error = error
    this.#id = id
    this.#newest = this.sessions.newest
    this.#isOver = false
  }

  /** Call when a session's peer has identified itself. */
  connected({ number, options: { id } }: Session): void {
    this.#isOver ||= number > this.#newest && (id === null || this.#id === null || id === this.#id)
  }

  /** Call when a wait begins. The result returns the failure that may explain this wait. */
  watch(): () => Error | undefined {
    const atCall = this.#error
    return () => (this.#isOver && this.#error === atCall ? undefined : this.#error)
  }
}

/** Returns a sentence about a failure, to append to a message. */
export function failureText(error: Error | undefined): string {
  return error === undefined ? '' : ` The last connection failed with ${explained(error).message}`
}
