/**
 * Implements `ready` of stores, floods and cores: waits until this host has caught up with its peers.
 *
 * A wait ends when all of this holds:
 *
 * 1. No expected host is in doubt (`Core.isInSync`). That is what a node's `ready` waits for.
 * 2. Each stream that the user had created before the call has been in sync. Until its hello, such a
 *    stream has no host that could be expected.
 * 3. At least one peer has been in sync, because the user's stream may not exist yet, or any more.
 */
import { GossipError, shown } from '../../base/errors.js'
import { explained } from '../../base/failure-warnings.js'
import type { Session } from '../../protocol/sync/session.js'
import { doubtOf } from './coherence.js'
import type { Core } from './core.js'
import { PeerWaits } from './peer-waits.js'
import { absenceOf, lagOf, silenceOf, textOf, type Holdup } from './why-waiting.js'

/** The options of `ready`. */
export type ReadyOptions = {
  /** Milliseconds until the call rejects with `ERR_TIMEOUT`. Default: no timeout. */
  timeoutMs?: number | undefined
}

export class Readiness {
  readonly #waits: PeerWaits
  /** Why a session has ended. It is entered a turn late, so that another stream can take its place. */
  readonly #ends = new WeakMap<Session, Error>()
  /** The error of the last session that failed during a wait. */
  #lastFailure: Error | undefined

  constructor(private readonly core: Core) {
    // A script that has no stream left would otherwise exit without a word.
    this.#waits = new PeerWaits(core.time, `ready() of ${shown(core.host)}`, false)
  }

  /** `checkOpen` throws once the caller's store is closed. */
  async wait(timeoutMs: number | undefined, checkOpen: () => void): Promise<void> {
    const { core } = this
    const streams = new AwaitedStreams(core, this.#ends)
    const why = (): string =>
      textOf([...streams.holdups(), ...doubtsOf(core)]) || 'No peer is connected. Create a stream, and pipe it, before you wait.'
    const onTimeout = (): never => {
      const cause = this.#lastFailure
      const failure = cause === undefined ? '' : ` A stream has failed with ${cause.message}`
      throw new GossipError('ERR_TIMEOUT', `${shown(core.host)} was not ready within ${timeoutMs} ms. ${why()}${failure}`, {
        cause
      })
    }
    if (this.#waits.waiters.size === 0) this.#lastFailure = undefined
    await this.#waits.until(() => {
      checkOpen()
      return streams.review() && core.isInSync
    }, { timeoutMs, onTimeout, whyStuck: () => (isCatchingUp(core) ? null : why()) })
  }

  /** Checks the waits again, after a session or the expected hosts have changed. */
  review(): void {
    this.#waits.waiters.review()
  }

  rejectAll(error: Error): void {
    this.#waits.waiters.rejectAll(error)
  }

  /** Notes that a session has ended. `error` is null if it was closed, or its connection just ended. */
  ended(session: Session, error: Error | null): void {
    if (this.#waits.waiters.size === 0) return
    this.#lastFailure = error ?? this.#lastFailure
    this.core.time.soon(() => {
      const problem = `The connection ended before ${shown(this.core.host)} had caught up. Connect again with a new stream. ` +
        'If this repeats, see the log of the other end, which may be closed or have too many peers.'
      this.#ends.set(session, error === null ? new GossipError('ERR_RESET', problem) : explained(error))
      this.review()
    })
  }
}

/** Tracks the conditions 2 and 3 of one wait. */
class AwaitedStreams {
  /** The sessions that have not been in sync since the call. */
  readonly #left: Set<Session>
  readonly #atCall: ReadonlySet<Session>
  #hasMetPeer = false

  constructor(private readonly core: Core, private readonly ends: WeakMap<Session, Error>) {
    this.#atCall = new Set([...core.replica.sessions].filter(({ options }) => options.isAwaited === true))
    this.#left = new Set(this.#atCall)
  }

  /**
   * Returns whether both conditions hold.
   *
   * @throws the error of a stream that has ended too early.
   */
  review(): boolean {
    const hosts = hostsInSync(this.core)
    this.#hasMetPeer ||= hosts.size > 0
    for (const session of this.#left) {
      const error = this.ends.get(session)
      if (session.peer !== null && hosts.has(session.peer.host)) this.#left.delete(session)
      else if (error !== undefined) this.#replace(session, error)
    }
    return this.#hasMetPeer && this.#left.size === 0
  }

  holdups(): Holdup[] {
    const isShown = (session: Session): boolean => (this.#hasMetPeer ? this.#left.has(session) : session.options.isLocal !== true)
    return [...this.core.replica.sessions].filter(isShown).map(lagOf)
  }

  /** Leaves an ended stream to the expected hosts, which are awaited across reconnects, or to a new stream. */
  #replace(ended: Session, error: Error): void {
    const { coherence, replica: { sessions } } = this.core
    const host = ended.peer?.host ?? ended.options.host
    this.#left.delete(ended)
    if (coherence.named.size > 0 || (host !== null && coherence.expected.has(host))) return
    const next = [...sessions].find((one) =>
      one.options.isAwaited === true && !one.synced && !this.#atCall.has(one) && !this.#left.has(one)
    )
    if (next === undefined) throw error
    this.#left.add(next)
  }
}

/** Explains why `Core.isInSync` is false. */
export function doubtsOf(core: Core): Holdup[] {
  const sessions = new Map([...core.replica.sessions].map((session) => [session.peer?.host, session]))
  const holdups = core.doubts().flatMap(({ host, why }) => {
    const session = sessions.get(host)
    if (why === 'missing' || why === 'unlisted') return []
    if (why === 'silent') return silenceOf(host)
    return session === undefined ? absenceOf(host, core.coherence, core.replica.sessions) : lagOf(session)
  })
  return holdups.length > 0 || core.isInSync ? holdups : [{ problem: "A peer's member list has not arrived." }]
}

/** The clock is read, because after a pause of this process no session has noticed a silence yet. */
function hostsInSync({ replica: { sessions }, time }: Core): Set<string> {
  const now = time.now()
  const inSync = [...sessions].filter((one) =>
    one.options.isLocal !== true && doubtOf(one) === null && now < one.heartbeat.silentAt
  )
  return new Set(inSync.map(({ name }) => name))
}

/** Whether a session is under way, which has timeouts of its own, and no expected host is missing. */
function isCatchingUp(core: Core): boolean {
  const isBusy = [...core.replica.sessions].some((one) => doubtOf(one) === 'unclaimed' && !one.isJournaledOnly)
  return isBusy && core.doubts().every(({ why }) => why !== 'disconnected')
}
