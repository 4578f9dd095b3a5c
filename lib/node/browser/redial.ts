/**
 * Keeps one link to one address for a `SmallNode`. Dials again, with backoff, whenever the link is
 * lost. A `GossipNode` uses `protocol/dial` instead.
 */
import type { Core } from '../../host/core/core.js'
import { sessionOptions } from '../../host/core/options.js'
import { Backoff } from '../../protocol/dial/backoff.js'
import { GossipError } from '../../base/errors.js'
import type { Session } from '../../protocol/sync/session.js'
import type { Connection } from '../../transport/connection.js'
import { pipeFrames } from '../../protocol/wire/pipe.js'
import { probe } from './probe.js'

/** Dials an address. Rejects if the dial fails, or when `signal` is aborted. */
export type Dial = (uri: string, signal: AbortSignal) => Promise<Connection>

/** Callbacks for the end of a link and for a backoff. They must not throw. */
export type RedialCallbacks = {
  parted(host: string, error: Error | null): void
  wait(wait: { waitMs: number; failures: number; error: Error | null }): void
}

export class Redial {
  /** The host that last answered; until then, the address. */
  whom: string
  /** The session of the link; null while there is none. */
  session: Session | null = null
  #lastError: Error | null = null
  readonly #backoff: Backoff
  /** Cancels the timer for the next dial or the next check of the link. */
  #cancelTimer = (): void => {}
  /** The dial in progress. */
  #attempt: AbortController | null = null
  #isStopped = false

  constructor(
    private readonly core: Core,
    readonly uri: string,
    private readonly dial: Dial,
    private readonly callbacks: RedialCallbacks
  ) {
    this.whom = uri
    this.#backoff = new Backoff(core.limits, Math.random)
  }

  /** Why the last dial or link failed; null while a link is in sync, or if nothing has failed. */
  get failure(): Error | null {
    return this.session?.synced === true ? null : this.#lastError
  }

  /** Dials, unless a dial is in progress. A successful dial replaces a silent link. */
  begin(): void {
    const { core: { time, limits: { dialMs } }, uri } = this
    this.#cancelTimer()
    if (this.#attempt !== null) return
    const attempt = this.#attempt = new AbortController()
    const cancelTimeout = time.after(dialMs, () => {
      attempt.abort(new GossipError('ERR_TIMEOUT', `nobody answered at ${uri} for ${dialMs} ms; it is dialled again.`))
    })
    let connection: Connection | undefined
    this.dial(uri, attempt.signal).finally(() => {
      cancelTimeout()
      this.#attempt = null
    }).then((one) => this.#open(connection = one)).catch((error: unknown) => {
      // Opening the stream can fail, for example at `peersMax`.
      connection?.destroy()
      this.#backOff((attempt.signal.reason ?? error) as Error)
    })
  }

  /** Checks the link and dials now, because the network may be back or the machine has slept. */
  hurry(): void {
    // The first dials may still fail, so restart with short waits.
    this.#backoff.reset()
    this.session?.tick(this.core.time.now())
    if (this.#isLost) this.begin()
    else probe(this.session as Session, this.core.time)
  }

  /** Stops dialling. An open link stays open. */
  stop(): void {
    this.#isStopped = true
    this.#cancelTimer()
    this.#attempt?.abort()
  }

  /** Whether there is no link, or only a silent one. */
  get #isLost(): boolean {
    return this.session?.heartbeat.isLost !== false
  }

  #open(connection: Connection): void {
    const { core, session: before } = this
    if (this.#isStopped) return connection.destroy()
    const { stableMs } = core.limits
    const stableAt = core.time.now() + stableMs
    const { session, stream } = core.open(sessionOptions({ id: this.uri, expected: false }), {
      onEnd: (error) => {
        if (core.time.now() >= stableAt) this.#backoff.reset()
        const isReplaced = this.session !== session
        if (!isReplaced) this.session = null
        if (session.peer !== null) this.callbacks.parted(session.peer.host, error)
        if (!isReplaced && this.#attempt === null) this.#backOff(error)
      }
    })
    this.session = session
    before?.end(null)
    pipeFrames(stream, connection, core.limits)
    this.#checkAfter(core.limits.pingMs)
  }

  #backOff(error: Error | null): void {
    if (this.#isStopped) return
    this.#lastError = error
    const waitMs = this.#backoff.next(1)
    this.#checkAfter(waitMs)
    this.callbacks.wait({ waitMs, failures: this.#backoff.failures, error })
  }

  #checkAfter(ms: number): void {
    this.#cancelTimer()
    this.#cancelTimer = this.core.time.after(ms, () => {
      if (this.#isLost) this.begin()
      else this.#checkAfter(this.core.limits.pingMs)
    })
  }
}
