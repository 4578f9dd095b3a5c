/**
 * Keeps one link to one address, for a `RedialledLink` or for rooms. Dials again, with backoff,
 * whenever the link is lost. A `GossipNode` uses `addons/dial` instead.
 */
import { DialPause } from '../../dial/dial-pause.js'
import { withoutUserAndQuery } from '../../../lib/base/redact-address.js'
import { reportable, type GossipError, type SessionError } from '../../../lib/base/errors.js'
import { stalledSync, unansweredDial, ungreetedDial } from '../../../lib/base/connection-failures.js'
import type { Limits } from '../../../lib/base/limits.js'
import { afterPatience } from '../../../lib/base/patience.js'
import type { Duplex } from '../../../lib/base/pull.js'
import type { Time } from '../../../lib/base/time.js'
import { warn } from '../../../lib/base/warn.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { pipeFrames, type FrameStream } from '../../common/pipe.js'

/** A sync is stalled after this many links in a row have ended without progress. */
const fruitlessMax = 2

/** Dials an address. Rejects if the dial fails, or when `signal` is aborted. */
export type Dial = (uri: string, signal: AbortSignal) => Promise<Connection>

/** What runs over one connection. */
export type DialledLink = {
  readonly stream: Duplex<unknown, unknown>
  /** Whether the peer is silent, so that a new link may be better. */
  isLost(): boolean
  /** Whether the link has got in sync, or has carried a change; null before the peer has greeted. */
  hasAdvanced(): boolean | null
  /** When the peer's hello came, if that said `few`. */
  fewAt(): number | null
  /** Checks the timeouts now. Then tests a link that is not lost, and ends it if it is dead. */
  probe(): void
  /** Ends the link without an error. */
  end(): void
}

/** What a `Redial` needs of its owner. */
export type RedialOwner<Link> = {
  readonly time: Time
  readonly limits: Limits
  /** For the jitter of the backoff. Default: `Math.random`. */
  readonly random?: (() => number) | undefined
  readonly dial: Dial
  /** Joins a link and its connection. Default: `pipeFrames`. */
  readonly pipe?: (stream: FrameStream, connection: Connection, limits: Limits) => void
  /** Creates the link for a new connection. If it throws, the dial counts as failed. */
  open(onEnd: (error: SessionError | null) => void): Link
  /** Called before each backoff. It must not throw. */
  wait(wait: { waitMs: number; failures: number; error: Error | null }): void
}

/**
 * The rules that its methods keep together:
 *
 * 1. At most one dial is under way, and one timer runs: for the next dial, or to check the link.
 * 2. A silent link stays until a new connection has opened, because the old one may still recover.
 * 3. The backoff is reset by `hurry`, and by a link that has lasted for `stableMs`.
 * 4. After `stop` no link opens. After `finish`, only that of one last dial does.
 */
export class Redial<Link extends DialledLink> {
  /** Null while there is no link. */
  link: Link | null = null
  /** Why the last dial or link failed; null if it ended without an error. */
  lastError: Error | null = null
  /** Whether a dial has failed, or a link has ended, with or without an error. */
  hasFailed = false
  readonly #backoff: DialPause
  /** Cancels the timer for the next dial or the next check of the link. */
  #cancelTimer = (): void => {}
  /** The dial in progress. */
  #attempt: AbortController | null = null
  /** Resolves when the latest dial has opened its link, or has failed. */
  #dialled = Promise.resolve()
  #isStopped = false
  /** Whether a last dial may still open its link. */
  #isFinishing = false
  /** How many links in a row have ended without progress. */
  #fruitless = 0
  #hasWarned = false

  constructor(readonly uri: string, private readonly owner: RedialOwner<Link>) {
    this.#backoff = new DialPause(owner.time, owner.limits, owner.random ?? Math.random)
  }

  /** Why the sync does not advance, although the peer can be reached; null unless it is stalled. */
  get stall(): GossipError | null {
    return this.#fruitless < fruitlessMax || this.link?.hasAdvanced() === true
      ? null
      : stalledSync({ peer: withoutUserAndQuery(this.uri) })
  }

  get isDialling(): boolean {
    return this.#attempt !== null
  }

  /** Dials, unless a dial is in progress. A successful dial replaces a silent link. */
  begin(): void {
    const { owner: { time, dial, limits: { dialMs } }, uri } = this
    this.#cancelTimer()
    if (this.#attempt !== null) return
    const attempt = this.#attempt = new AbortController()
    const cancelTimeout = afterPatience(time, dialMs, () => {
      attempt.abort(unansweredDial({ address: withoutUserAndQuery(uri), ms: dialMs }))
    })
    let connection: Connection | undefined
    this.#dialled = dial(uri, attempt.signal).finally(() => {
      cancelTimeout()
      this.#attempt = null
    }).then((one) => this.#open(connection = one)).catch((error: unknown) => {
      // Opening the stream can fail, for example at `peersMax`.
      connection?.destroy()
      this.#backOff(reportable(attempt.signal.reason ?? error))
    })
  }

  /** Checks the link and dials now, because the network may be back or the machine has slept. */
  hurry(): void {
    // The first dials may still fail, so restart with short waits.
    this.#backoff.reset()
    this.link?.probe()
    if (this.#isLost) this.begin()
  }

  /** Call at each write or wait of the user. It may bring the next dial forward. */
  noteUse(): void {
    const ms = this.#backoff.noteUse()
    if (ms !== null && this.#attempt === null) this.#checkAfter(ms)
  }

  /** Stops dialling after one more dial, which may be in progress already. Resolves when that has ended. */
  finish(): Promise<void> {
    this.#isStopped = this.#isFinishing = true
    this.begin()
    return this.#dialled
  }

  /** Stops dialling. An open link stays open. */
  stop(): void {
    this.#isStopped = true
    this.#isFinishing = false
    this.#cancelTimer()
    this.#attempt?.abort()
  }

  /** Whether there is no link, or only a silent one. */
  get #isLost(): boolean {
    return this.link?.isLost() !== false
  }

  #open(connection: Connection): void {
    const { owner, owner: { time, limits, pipe = pipeFrames }, link: before } = this
    if (this.#isStopped && !this.#isFinishing) return connection.destroy()
    const openedAt = time.now()
    const link: Link = this.link = owner.open((error) => {
      const lastedMs = time.now() - openedAt
      // A user's `dial` may return a socket that is still connecting, and that never connects.
      const isUnanswered = link.hasAdvanced() === null && error?.code === 'ERR_TIMEOUT'
      if (lastedMs >= limits.stableMs && !isUnanswered) this.#backoff.reset()
      if (link.hasAdvanced() !== null) this.#backoff.noteLink(link.fewAt())
      // A peer that could not read our hello says nothing about the line.
      if (error?.cause !== 'hello') this.#countProgress(link, lastedMs)
      if (this.link !== link) return
      this.link = null
      if (this.#attempt === null) this.#backOff(link.hasAdvanced() === null && !this.#isStopped ? ungreetedDial(error) : error)
    })
    before?.end()
    this.#checkAfter(limits.pingMs)
    pipe(link.stream, connection, limits)
  }

  /** Counts a link that has ended. A short one says nothing about the line, because the peer may have refused it. */
  #countProgress(link: Link, lastedMs: number): void {
    const hasAdvanced = link.hasAdvanced()
    if (hasAdvanced === true) this.#fruitless = 0
    else if (hasAdvanced === false && lastedMs >= this.owner.limits.pingMs) this.#fruitless += 1
    const { stall } = this
    if (stall === null || this.#hasWarned || this.#isStopped) return
    this.#hasWarned = true
    warn(stall.message)
  }

  #backOff(error: Error | null): void {
    this.lastError = error
    if (this.#isStopped) return
    this.hasFailed = true
    const waitMs = this.#backoff.next(error)
    this.#checkAfter(waitMs)
    this.owner.wait({ waitMs, failures: this.#backoff.failures, error })
  }

  #checkAfter(ms: number): void {
    this.#cancelTimer()
    if (this.#isStopped) return
    this.#cancelTimer = this.owner.time.after(ms, () => {
      if (this.#isLost) this.begin()
      else this.#checkAfter(this.owner.limits.pingMs)
    })
  }
}
