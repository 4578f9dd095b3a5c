/**
 * Keeps a host that has started empty in doubt during its first catch-up, although it expects nobody.
 *
 * 1. The *first peers* are those that connect before the host has data and has caught up with a peer.
 *    Each is in doubt until its data has arrived. Later peers are not, so they cannot affect `coherent`.
 * 2. A first peer that has left after sending a part of its data stays in doubt, until it returns or
 *    another peer has brought data.
 * 3. A visitor may be anyone, and never finish. So its doubt ends when it leaves, or another peer has finished.
 */
import { LazyMap } from '../../base/lazy.js'
import type { Peer } from '../../protocol/sync/peer.js'
import type { Session } from '../../protocol/sync/session.js'
import type { Doubt } from './coherence.js'

export class FirstPeers {
  readonly #open = new LazyMap<Session, Doubt>()
  #gone: Doubt | null = null
  #hasCaughtUp = false
  #hasSource = false
  #isOver = false

  get size(): number {
    return this.#open.size + Number(this.#gone !== null)
  }

  /** Call if the host has started with its journal's data. */
  skip(): void {
    this.#isOver = true
  }

  doubts(): Doubt[] {
    return [...this.#open.values(), ...this.#gone === null ? [] : [this.#gone]]
  }

  /** Call when a peer that is not expected has identified itself. A review must follow. */
  connected(session: Session, now: number): void {
    const { peer, receives, options: { isLocal, isAwaited }, replica } = session
    this.#isOver ||= this.#hasCaughtUp && replica.log.size > 0
    if (this.#isOver || peer === null || !receives || isLocal === true || isAwaited === false) return
    if (peer.greeting.digest !== replica.digest) this.#open.set(session, { host: peer.host, why: 'unclaimed', since: now })
  }

  /** Call when any session has advanced. A review must follow. */
  advanced(session: Session): void {
    if ((this.#isOver && this.size === 0) || session.peer?.claimed !== true || !session.receives) return
    this.#open.delete(session)
    this.#hasCaughtUp = true
    // An empty peer may be as new as this host.
    this.#hasSource ||= session.counts.changesIn > 0
    if (session.counts.changesIn > 0 || session.peer.host === this.#gone?.host) this.#gone = null
    for (const one of this.#open.keys()) if (isVisitor(one)) this.#open.delete(one)
  }

  /** Call when a session has ended. A review must follow. */
  ended(session: Session, now: number): void {
    if (this.#open.delete(session) && session.counts.changesIn > 0 && !this.#hasSource && !isVisitor(session))
      this.#gone = { host: (session.peer as Peer).host, why: 'disconnected', since: now }
  }

  /** Returns whether the host was in doubt. */
  forget(host: string): boolean {
    const { size } = this
    if (this.#gone?.host === host) this.#gone = null
    for (const [session, doubt] of this.#open) if (doubt.host === host) this.#open.delete(session)
    return this.size < size
  }
}

function isVisitor({ permit }: Session): boolean {
  return permit?.isServer === false
}
