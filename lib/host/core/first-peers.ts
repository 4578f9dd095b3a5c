/**
 * Keeps a host that starts empty and expects no host in doubt during its first catch-up.
 *
 * 1. The *first peers* are those that connect before the host has data and has caught up with a peer.
 *    Each is in doubt until its data has arrived. Later peers never are, and neither are visitors.
 *    All peers of a signed store count as visitors, because anyone can make an identity.
 * 2. A first peer that has left after sending a part of its data stays in doubt, until it returns or
 *    another peer has brought data.
 * 3. A peer that the user has not named may be anyone, and never finish. So the first catch-up
 *    ends `timeoutMs` after it began.
 */
import { LazyMap } from '../../base/lazy.js'
import type { Peer } from '../../protocol/sync/peer.js'
import type { Session } from '../../protocol/sync/session.js'
import type { Doubt } from './coherence.js'
import type { Core } from './core.js'

export class FirstPeers {
  readonly #open = new LazyMap<Session, Doubt>()
  #gone: Doubt | null = null
  #hasCaughtUp = false
  #hasSource = false
  #isOver = false
  /** When the first catch-up ends, by the monotonic clock. A timer runs only while a peer is in doubt. */
  #endsAt: number | null = null
  #cancelTimer: (() => void) | null = null

  get size(): number {
    return this.#open.size + Number(this.#gone !== null)
  }

  /** Call if the host has started with its journal's data, or expects a host. A review must follow. */
  end(): void {
    this.#isOver = true
    this.#open.clear()
    this.#gone = null
    this.#stopIfDone()
  }

  doubts(): Doubt[] {
    return [...this.#open.values(), ...this.#gone === null ? [] : [this.#gone]]
  }

  /** Call when a peer has identified itself. A review must follow. */
  connected(session: Session, core: Core): void {
    const { peer, permit, receives, options: { isLocal, isAwaited }, replica } = session
    this.#isOver ||= this.#hasCaughtUp && replica.log.size > 0
    const isVisitor = isAwaited === false || permit?.isServer === false || replica.signing !== null
    if (this.#isOver || peer === null || !receives || isLocal === true || isVisitor) return
    if (peer.greeting.digest === replica.digest) return
    const now = core.time.now()
    this.#endsAt ??= now + core.limits.timeoutMs
    if (now >= this.#endsAt) return this.end()
    this.#cancelTimer ??= this.#startTimer(core, this.#endsAt - now)
    this.#open.set(session, { host: peer.host, why: 'unclaimed', since: core.clock() })
  }

  /** Call when any session has advanced. A review must follow. */
  advanced(session: Session): void {
    if ((this.#isOver && this.size === 0) || session.peer?.claimed !== true || !session.receives) return
    this.#open.delete(session)
    this.#hasCaughtUp = true
    // An empty peer may be as new as this host.
    this.#hasSource ||= session.counts.changesIn > 0
    if (session.counts.changesIn > 0 || session.peer.host === this.#gone?.host) this.#gone = null
    this.#stopIfDone()
  }

  /** Call when a session has ended. A review must follow. */
  ended(session: Session, now: number): void {
    if (this.#open.delete(session) && session.counts.changesIn > 0 && !this.#hasSource)
      this.#gone = { host: (session.peer as Peer).host, why: 'disconnected', since: now }
    this.#stopIfDone()
  }

  /** A review must follow. */
  forget(host: string): void {
    if (this.#gone?.host === host) this.#gone = null
    for (const [session, doubt] of this.#open) if (doubt.host === host) this.#open.delete(session)
    this.#stopIfDone()
  }

  #startTimer(core: Core, ms: number): () => void {
    void core.streams.idle.then(() => this.#cancelTimer?.())
    return core.time.after(ms, () => {
      this.end()
      core.reviewPeers()
    }, true)
  }

  #stopIfDone(): void {
    if (this.size > 0) return
    this.#cancelTimer?.()
    this.#cancelTimer = null
  }
}
