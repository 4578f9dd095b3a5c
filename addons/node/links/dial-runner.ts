/**
 * Performs the dials of a node. An address may resolve to several IP addresses.
 * The dial tries them in a race, and uses the first connection that opens.
 */
import { isError } from '../../../lib/base/errors.js'
import type { Time } from '../../../lib/base/time.js'
import type { DialInput } from '../../dial/actions.js'
import type { DialAttempt } from '../../dial/target.js'
import { unreached, type Connection } from '../../../lib/transport/connection.js'
import type { Links } from './links.js'
import { hangUp, peekHello } from './peek-hello.js'
import type { Transports } from './transports.js'

export class DialRunner {
  readonly #running = new Map<DialAttempt, AbortController>()

  constructor(
    private readonly transports: Transports,
    private readonly links: Links,
    private readonly time: Time
  ) {}

  /** Starts a dial, and reports its outcome to `links`. */
  start(attempt: DialAttempt): void {
    const controller = new AbortController()
    this.#running.set(attempt, controller)
    const report = (outcome: DialInput<Connection>): void => {
      this.#running.delete(attempt)
      this.links.handle(outcome)
    }
    this.#dial(attempt, controller.signal).then(
      (outcome) => this.#dropIfKnown(outcome, controller.signal, report),
      (error: unknown) => {
        report({ type: 'dialFailed', attempt, error: isError(error) ? error : unreached(error) })
      }
    )
  }

  abort(attempt: DialAttempt): void {
    this.#running.get(attempt)?.abort()
  }

  /** Reports an outcome. A search for more hosts has failed if it is refused, or finds a known host. */
  #dropIfKnown(outcome: DialInput<Connection>, signal: AbortSignal, report: (outcome: DialInput<Connection>) => void): void {
    if (outcome.type !== 'dialled' || signal.aborted) return report(outcome)
    const { time, links: { dial } } = this
    const known = dial.hostsToSkip(outcome.attempt, outcome.resolved)
    if (known.length === 0) return report(outcome)
    // Some proxies pass nothing on until the client has spoken, so the wait ends before the dial does.
    peekHello(outcome.connection, { time, waitMs: dial.limits.dialMs / 2, signal }, (host, connection) => {
      const mayBeNew = host === undefined || (host !== null && !known.includes(host))
      if (mayBeNew) return report({ ...outcome, connection })
      hangUp(connection)
      report({ type: 'dialFailed', attempt: outcome.attempt, error: null })
    })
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
