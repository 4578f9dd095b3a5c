/**
 * Finds the peers through which a closing host's rights reach a host that stays.
 *
 * The host tells its peers that it is closing, and waits for their answers. Rights that a peer gave
 * before it knew arrive before its answer, so this host can still pass them on.
 *
 * The notice also has the host's distance from a host that stays. Rights pass closing hosts only
 * towards a lower distance, and a host waits for the closing peers that are further away.
 */
import type { Session } from '../../../lib/protocol/sync/session.js'
import type { Closing } from '../../../lib/protocol/wire/message.js'

/** A host that stays must be fewer links away. If all hosts close, the search takes so many rounds. */
const hopsMax = 9

export class BudgetHandover {
  #own: Closing = [0, false]
  /** The last notice for each peer. */
  readonly #told = new Map<Session, Closing>()
  /** The peers that have answered a notice. One that was closing by then has said so. */
  readonly #answered = new Set<Session>()

  constructor(private readonly sessions: Iterable<Session>, private readonly kind: string) {}

  /** Updates this host's distance, and tells the peers that need it. */
  review(): void {
    const peers = this.#peers()
    for (const session of peers) if (this.hasAnswered(session)) this.#answered.add(session)
    const own = this.#distance(peers)
    if (own[0] !== this.#own[0] || own[1] !== this.#own[1]) this.#own = own
    for (const session of peers) {
      const told = this.#told.get(session)
      if (told === this.#own || (told !== undefined && session.peerClosing === null)) continue
      this.#told.set(session, this.#own)
      session.sender.announce(this.#own)
    }
  }

  /** Whether no peer can give rights to this host any more. */
  get isDone(): boolean {
    const [hops, isFound] = this.#own
    return (isFound || hops === hopsMax) &&
      this.#peers().every((session) => this.hasAnswered(session) && !this.isNeededBy(session))
  }

  /** Whether a peer has answered that it stays, or is nearer to a host that does. */
  leadsOut(session: Session): boolean {
    if (session.peerClosing === null) return this.#answered.has(session)
    const [[hops, isFound], [own, hasWay]] = [session.peerClosing, this.#own]
    return isFound && hasWay && hops < own && this.hasAnswered(session)
  }

  /** Whether a peer has answered the last notice. */
  private hasAnswered(session: Session): boolean {
    return this.#told.has(session) && session.isAckAnswered
  }

  /** Whether a closing peer's way to a host that stays may lead through this host. */
  private isNeededBy({ peerClosing }: Session): boolean {
    const [own, hasWay] = this.#own
    if (peerClosing === null || !hasWay) return false
    const [hops, isFound] = peerClosing
    return isFound ? hops > own : hops < hopsMax
  }

  #distance(peers: readonly Session[]): Closing {
    let [found, searched] = [Infinity, hopsMax]
    for (const session of peers) {
      const stays = session.peer?.greeting.features.has(this.kind) === true && session.permit?.hasAll !== false
      const [hops, isFound] = this.#answered.has(session) ? session.peerClosing ?? [stays ? 0 : hopsMax, stays] : [-1, false]
      if (isFound) found = Math.min(found, hops + 1)
      else searched = Math.min(searched, hops + 1)
    }
    return found < hopsMax ? [found, true] : [searched, false]
  }

  /**
   * The responsive peers that may give rights to this host. A peer gives only after this host's
   * first claim. A peer that audits (the feature `h`) lists the kinds that it knows.
   */
  #peers(): Session[] {
    return [...this.sessions].filter(({ peer, receives, heartbeat, sender }) => {
      const features = peer?.greeting.features
      const lacksKind = features?.has('h') === true && !features.has(this.kind)
      return receives && sender.ackSender.hasClaimed && !heartbeat.silent && !lacksKind
    })
  }
}
