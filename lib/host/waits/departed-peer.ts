/**
 * Remembers for whom a host's writes are meant after that peer has gone, so that their loss brings
 * a warning: at `close`, or when the process exits without that call.
 *
 * A stream that does not make its peer expected may lead to a server or to a visitor, and a server
 * need not deliver to its visitors. So such a peer counts only if this host is evidently a client:
 * it has had no other such peer, or it has called `ready`.
 */
import { warnBeforeExit } from '../../base/before-exit.js'
import { realTime } from '../../base/time.js'
import { WeakValues } from '../../base/weak-values.js'
import type { Session } from '../../protocol/sync/session.js'
import type { Core } from '../core/core.js'
import { hasFoundNoServer, hasWrites, peerText } from './graceful-close.js'
import { failureText } from './last-failure.js'

/** The hosts of this process for which the user has created streams, by author id. */
const hostsHere = /* @__PURE__ */ new WeakValues<string, DepartedPeer>()

const visitorAdvice = ' If that peer was only a visitor, pass `expected: false` to createStream.'

export class DepartedPeer {
  /** The last peer that has gone without ever being expected. */
  #unexpected: string | null = null
  #isOneOfMany = false
  /** The last expected peer that has closed with `leave`. */
  #left: string | null = null
  /** Whether the last peer runs in this process. No write would outlast the exit then anyway. */
  #isPeerHere = false
  /** This host's key in `hostsHere`. */
  #id = ''
  #isWatching = false
  #cancelWarning: (() => void) | null = null

  constructor(private readonly core: Core) {}

  /** The name of the departed peer for which the local writes were meant; null if there is none. */
  get host(): string | null {
    return this.#left ?? (this.#isOneOfMany && this.core.readiness === null ? null : this.#unexpected)
  }

  /** Call when the user creates a stream. */
  opened(): void {
    this.#id = this.core.replica.own.id
    hostsHere.obtain(this.#id, () => this)
  }

  /** Call when a session's peer has identified itself. */
  connected({ peer, options }: Session): void {
    this.#isPeerHere = peer !== null && hostsHere.get(`${peer.host}~${peer.life}`) !== undefined
    if (options.expected) this.#unexpected = this.#left = null
  }

  /** Call when a session has ended, before a `leave` makes its peer unexpected. */
  ended({ peer, peerName, options, left, canConfirm }: Session): void {
    if (!canConfirm || this.core.isClosed) return
    if (left && this.core.expects(peerName ?? '')) this.#left = peerName
    if (options.isAwaited !== true) return
    if (peerName !== null && (peer === null || !options.expected) && !this.core.expects(peerName)) {
      this.#isOneOfMany ||= this.#unexpected !== null && this.#unexpected !== peerName
      this.#unexpected = peerName
    }
    if (!this.#isPeerHere && this.core.time === realTime) this.#watchExit()
  }

  /** Returns the end of a warning's sentence; null if no write would be lost if the process exited now. */
  lossAtExit(): string | null {
    const { core, core: { replica, replica: { sessions } } } = this
    // An open stream keeps the process alive.
    if (core.isClosed || sessions.size > 0 || replica.writer?.failure === null) return null
    const failure = core.lastFailure.watch()()
    const [host = this.host] = sessions.absent.keys()
    if ((host === null && !hasFoundNoServer(failure)) || hasWrites(replica, [sessions.bestGone])) return null
    return `the latest writes of "${core.host}" may be lost: ${peerText(host)} is not connected, and has not confirmed them.` +
      `${failureText(failure)} Connect again, and await settled() before the process ends.${this.adviceOn(host)}`
  }

  /** Returns a sentence to append to a warning about a peer that may have been a visitor. */
  adviceOn(host: string | null): string {
    return host !== null && host === this.#unexpected ? visitorAdvice : ''
  }

  /** Whether a call of `settled` is pending. That call prints its own warning at the exit. */
  get isLossReported(): boolean {
    return this.core.ackWaiter?.isWaiting === true
  }

  #watchExit(): void {
    if (!this.#isWatching) {
      this.#isWatching = true
      this.core.attach({ change: () => this.#cancelWarning === null && this.#review(), close: () => this.#review() })
    }
    // By then the session's peer is absent, or no longer expected.
    this.core.time.soon(() => this.#review())
  }

  #review(): void {
    const loss = this.lossAtExit()
    this.#cancelWarning?.()
    this.#cancelWarning = loss === null ? null : warnOfLoss(this.#id, loss)
  }
}

/** Keeps only the text, which is shown if the host has been garbage-collected before the exit. */
function warnOfLoss(id: string, loss: string): () => void {
  return warnBeforeExit(realTime, () => {
    const host = hostsHere.get(id)
    if (host === undefined) return loss
    return host.isLossReported ? null : host.lossAtExit()
  })
}
