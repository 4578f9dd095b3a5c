/**
 * Tells the user of writes that end with their host: at `close`, or when the process exits without
 * that call. The event `undelivered` names the peers. Without a listener, a warning names them.
 *
 * A stream may lead to a server or to a visitor, and nothing here guesses which. A write is meant for
 * a peer that is connected, and for one that is not
 *
 * - if the program has named it, by `id`, `host` or `expect`, or dials it through a node,
 * - if the program has called `ready`, or
 * - if a dial has found no server.
 *
 * It is not meant for a peer from which the program keeps it, by `send: false` or `authorize`.
 */
import { warnBeforeExit } from '../../base/before-exit.js'
import { isServerMissing } from '../../base/failure-warnings.js'
import { withoutUserAndQuery } from '../../base/redact-address.js'
import { realTime } from '../../base/time.js'
import { warn } from '../../base/warn.js'
import { isLasting } from '../../protocol/log/transient.js'
import { lastWrites, type Counts } from '../../protocol/sync/holding.js'
import type { Peer } from '../../protocol/sync/peer.js'
import type { Session } from '../../protocol/sync/session.js'
import type { Core } from '../core/core.js'
import { hasWrites, type Loss } from './graceful-close.js'
import { failureText } from './last-failure.js'

const visitorAdvice = ' If that peer was only a visitor, pass `expected: false` to createStream.'

/** Stands for a peer that never said its name, on a stream without an `id`. */
const unnamed = 'the peer'

/** A warning names at most this many peers. */
const namedMax = 5

/** The hosts of this process that have begun to close in the current turn; null if none has. */
let closingNow: Set<string> | null = null

export class LostWrites {
  /** The last peer that the program has named or dialled, but that has closed with `leave`, or has never greeted. */
  #missed: string | null = null
  /** The last other peer that has gone. It counts once `ready` was called. */
  #other: string | null = null
  /** For each peer whose stream did not carry all changes: those that it did carry. */
  #filters: WeakMap<Peer, Counts | null> | null = null
  /** Whether an expected peer was sent all changes. A filtered stream may then be only the second one to that peer. */
  #hasSentAll = false
  #isWatching = false
  #cancelWarning: (() => void) | null = null

  constructor(private readonly core: Core) {}

  /** The peer for which the local writes were meant, although it is not expected; null if there is none. */
  private meantFor(): string | null {
    return this.#missed ?? (this.core.readiness === null ? null : this.#other)
  }

  /** Call when a session's peer has identified itself. */
  connected({ options }: Session): void {
    if (options.expected) this.#missed = this.#other = null
  }

  /** Call when a session has ended, before a `leave` makes its peer unexpected. */
  ended(session: Session, error: Error | null): void {
    const [{ core }, { peer, peerName, options, left, canConfirm }] = [this, session]
    if (!canConfirm) return this.#noteFilter(session)
    const name = peerName ?? unnamed
    this.#hasSentAll ||= peer !== null && core.expects(name)
    if (left && core.expects(name)) this.#missed = name
    if (options.isAwaited !== true) return
    this.watchExit()
    if (core.expects(name)) return
    if (peer === null && (options.expected || isServerMissing(error) || isServerMissing(error?.cause))) this.#missed = name
    else if (!options.expected && (peer === null || !core.isClosed)) this.#other = name
  }

  /** Call when `close` begins. The result takes its outcome, and calls `onTold` once the user can know it. */
  beginClose(absent: ReadonlyMap<string, Peer | null>, onTold: () => void): (missing: string[], loss: Loss | null) => void {
    const { core } = this
    if (closingNow === null) void Promise.resolve().then(() => (closingNow = null))
    // A program that closes both ends in one go expects neither to take more writes.
    const together = (closingNow ??= new Set()).add(core.host)
    return (missing, loss) => {
      const meant = loss === null || missing.length > 0 ? missing : [this.meantFor() ?? []].flat()
      const hosts = meant.filter((host) => this.#isOwed(absent.get(host)))
      core.ackWaiter?.close(hosts.length === 0)
      if (hosts.length === 0 || this.#emit(hosts) || loss === null) return onTold()
      const report = (): void => {
        const others = hosts.filter((one) => !together.has(one))
        if (others[0] === undefined) return onTold()
        const { cause, error } = loss(others[0])
        const advice = 'To keep such writes, use a journal, or close only after a peer has confirmed them in settled(). ' +
          'To handle the loss yourself, listen for the event undelivered.'
        const problem = `"${core.host}" has closed before ${peersText(others)} confirmed its latest writes, so they may be lost.`
        warn(this.#textOf(others, `${problem} ${cause}`, advice, error))
        // Node prints a warning in a later tick, and `process.exit()` often follows `await close()`.
        if (core.time === realTime) realTime.soon(onTold)
        else onTold()
      }
      // The program may still close the other ends in this turn.
      if (closingNow === together) void Promise.resolve().then(report)
      else report()
    }
  }

  /** Call when writes may have come to be meant for a peer that is away. */
  watchExit(): void {
    if (this.core.time !== realTime) return
    if (!this.#isWatching) {
      this.#isWatching = true
      this.core.attach({ change: () => this.#cancelWarning === null && this.#review(), close: () => this.#review() })
    }
    // By then the peer of an ended session is absent, or no longer expected.
    realTime.soon(() => this.#review())
  }

  #noteFilter({ peer, options: { send }, permit, withholds }: Session): void {
    if (peer === null || (send && !withholds)) return
    this.#filters ??= new WeakMap()
    this.#filters.set(peer, send && permit !== null ? permit.canRead.bind(permit) : null)
  }

  /** The changes that a peer was to get: null for none, and undefined for all. */
  #filterOf(peer: Peer | null | undefined): Counts | null | undefined {
    return peer == null || this.#hasSentAll ? undefined : this.#filters?.get(peer)
  }

  /** False if the peer's last stream had a filter, and the peer has the last write that passes it. */
  #isOwed(peer: Peer | null | undefined): boolean {
    const passes = this.#filterOf(peer)
    if (passes == null) return passes === undefined
    const { log, own } = this.core.replica
    const writes = lastWrites(log.livesOf(own.host), (change) => isLasting(change) && passes(change))
    return [...writes].some(([author, seq]) => peer?.covers(author, seq) !== true)
  }

  /** Emits the event, and returns whether it had a listener. */
  #emit(hosts: string[]): boolean {
    const isHeard = this.core.isHeard('undelivered')
    this.core.notify('undelivered', hosts)
    return isHeard
  }

  /** The peers that would lack the writes if the process exited now. It may run at each write, so it calls no filter. */
  #missingAtExit(): string[] {
    const { core, core: { replica, replica: { sessions, sessions: { absent } } } } = this
    // An open stream keeps the process alive.
    if (core.isClosed || sessions.size > 0 || replica.writer?.failure === null) return []
    const away = [...absent.keys()].filter((host) => this.#filterOf(absent.get(host)) === undefined)
    const other = absent.size === 0 ? this.meantFor() : null
    const hosts = other === null ? away : [other]
    return hosts.length === 0 || hasWrites(replica, [sessions.bestGone]) ? [] : hosts
  }

  #review(): void {
    const hosts = this.#missingAtExit()
    this.#cancelWarning?.()
    this.#cancelWarning = hosts.length === 0 ? null : warnBeforeExit(realTime, () => this.#atExit(), this.#exitText(hosts))
  }

  #atExit(): string | null {
    const hosts = this.#missingAtExit()
    // A pending call of `settled` prints its own warning.
    return hosts.length === 0 || this.#emit(hosts) || this.core.ackWaiter?.isWaiting === true ? null : this.#exitText(hosts)
  }

  #exitText(hosts: readonly string[]): string {
    const problem = `the latest writes of "${this.core.host}" may be lost: the connection to ${peersText(hosts)} is down.`
    return this.#textOf(hosts, problem, 'Connect, and await settled() before the process ends.')
  }

  #textOf(hosts: readonly string[], problem: string, advice: string, error?: Error | null): string {
    const failure = failureText(error ?? this.core.lastFailure.watch()())
    return `${problem}${failure} ${advice}${this.#missed === null && hosts[0] === this.#other ? visitorAdvice : ''}`
  }
}

function peersText(hosts: readonly string[]): string {
  const names = hosts.slice(0, namedMax).map((host) => (host === unnamed ? 'its peer' : `peer "${withoutUserAndQuery(host)}"`))
  return [...names, ...hosts.length > namedMax ? [`${hosts.length - namedMax} more`] : []].join(' and ')
}
