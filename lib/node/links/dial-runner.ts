/**
 * Performs the dials of a node. An address may resolve to several IP addresses.
 * The dial tries them in a race, and uses the first connection that opens.
 */
import type { DialInput } from '../../protocol/dial/actions.js'
import type { DialAttempt } from '../../protocol/dial/target.js'
import { unreached, type Connection } from '../../transport/connection.js'
import type { Links } from './links.js'
import type { Transports } from './transports.js'

export class DialRunner {
  readonly #running = new Map<DialAttempt, AbortController>()

  constructor(
    private readonly transports: Transports,
    private readonly links: Links
  ) {}

  /** Starts a dial, and reports its outcome to `links`. */
  start(attempt: DialAttempt): void {
    const controller = new AbortController()
    this.#running.set(attempt, controller)
    const report = (outcome: DialInput<Connection>): void => {
      this.#running.delete(attempt)
      this.links.handle(outcome)
    }
    this.#dial(attempt, controller.signal).then(report, (error: unknown) => {
      report({ type: 'dialFailed', attempt, error: error instanceof Error ? error : unreached(error) })
    })
  }

  abort(attempt: DialAttempt): void {
    this.#running.get(attempt)?.abort()
  }

  async #dial(attempt: DialAttempt, signal: AbortSignal): Promise<DialInput<Connection>> {
    const found = await this.transports.dial(
      attempt.uri,
      signal,
      (resolvedUris) => this.links.dial.resolvedToTry(attempt, resolvedUris)
    )
    return found === null ? { type: 'dialSkipped', attempt } : { type: 'dialled', attempt, ...found }
  }
}
