/**
 * Repeats the exchange about an author whose changes a peer has left unacknowledged without a reason.
 *
 * A vector entry is sent only when it changes. After a false claim, a host forgets an author's
 * entries: its own, and those of its peers (false-claim-repair.ts). An acknowledgement that was still due
 * would then never come. So this host does for that author what a new session would do: it sends
 * what is unacknowledged, claims again, and asks for the peer's entry.
 *
 * It acts only on the answer to an ack request with a ping, because no acknowledgement is in transit then.
 * It confirms nothing itself: only the peer's vector does.
 */
import type { Author } from '../../log/author.js'
import type { Peer } from '../peer.js'
import type { Session } from '../session.js'

/** How often one state of an author is exchanged again. More would count as abuse (sync/repeat-limit.ts). */
const triesMax = 2

export class AckRetry {
  /** The authors whose `movedAt` is at most this value were checked. */
  private checkedMoves = 0
  /** The authors that were exchanged again at the last answer, with their tries; null if none. */
  private tries: Map<Author, number> | null = null
  /** The timestamp of this host's last ping, and `log.moves`, when `look` last looked. */
  private lookedAt = 0
  private lookedMoves = 0

  constructor(private readonly session: Session) {}

  /** Call at each ping. Sends an ack request if an acknowledgement is overdue, although no caller waits. */
  look(peer: Peer): void {
    const { session, session: { heartbeat, sender, replica: { log, limits } } } = this
    if (heartbeat.echoedTo < this.lookedAt + limits.pingMs) return
    // A peer that sends no changes answers no ack request, but has sent its vector by now.
    if (!session.receives) this.answered(peer, this.lookedAt)
    // `lag` visits only the authors that have changed, and `unacknowledged` may visit all.
    const isOverdue = sender.isServed && !this.isHindered && peer.lag > 0 &&
      this.unacknowledged(peer, this.lookedMoves).some((author) => !sender.backlog.heldBack.has(author))
    this.lookedAt = heartbeat.sentAt
    this.lookedMoves = log.moves
    if (isOverdue && !sender.ackSender.ackRequest.isOpen) sender.requestAck()
  }

  /** Call when the peer has acknowledged all that it got before the ping `echoedTo`. */
  answered(peer: Peer, echoedTo: number): void {
    const { ackRequest } = this.session.sender.ackSender
    const moves = ackRequest.takeAnswer(echoedTo)
    if (moves !== null && !this.isHindered) this.retry(peer, moves)
    // While confirmed writes overlap, every claim crosses a request. One ping at a time is enough.
    if (!ackRequest.isOpen) this.checkPlainAnswer(peer)
  }

  /** Exchanges again the authors that last changed by `moves`, unless they are acknowledged. */
  private retry(peer: Peer, moves: number): void {
    const { refusals, sender } = this.session
    const before = this.tries
    const again = [...before ?? []].flatMap(([author, tries]) => (tries < triesMax && peer.lagOf(author) > 0 ? [author] : []))
    const authors = [...this.unacknowledged(peer, moves), ...again]
    this.checkedMoves = moves
    this.tries = null
    if (authors.length === 0) return
    this.tries = new Map(authors.map((author) => [author, (before?.get(author) ?? 0) + 1]))
    refusals.askFor(authors.map(({ id }) => id))
    for (const author of this.tries.keys()) this.sendAgain(author, peer)
    sender.requestAck()
  }

  /** The peer's claim may have crossed a plain request. So if something is missing, this asks again with a ping. */
  private checkPlainAnswer(peer: Peer): void {
    const { sender } = this.session
    const moves = sender.ackSender.ackRequest.takePlainAnswer()
    if (moves === null || peer.lag === 0 || this.isHindered || this.isMeshBusy(moves)) return
    if (this.unacknowledged(peer, moves).length > 0) sender.requestAck()
    else this.checkedMoves = moves
  }

  /** In a busy mesh, a request with a ping would release changes at both ends. `look` is early enough there. */
  private isMeshBusy(moves: number): boolean {
    const { sender, replica: { log, sessions } } = this.session
    return !sender.backlog.heldBack.isEmpty || (sessions.routes.has(this.session) && log.moves > moves)
  }

  /** The claim must follow the changes, because the peer may really have lost them. */
  private sendAgain(author: Author, peer: Peer): void {
    const { backlog, ackSender } = this.session.sender
    const held = peer.held(author)
    // This host has forgotten the peer's entry. The request brings it back.
    if (held === undefined) return
    backlog.ask(author, held.copy())
    ackSender.restate(author)
  }

  /** Whether there is a known reason for missing acknowledgements. */
  get isHindered(): boolean {
    const { obstacles, refusedByPeer } = this.session
    return obstacles.current !== null || refusedByPeer.size > 0
  }

  /** Lists the unchecked authors that last changed by `moves`, and are not fully acknowledged. */
  private unacknowledged(peer: Peer, moves: number): Author[] {
    const { signed, replica: { log, own } } = this.session
    const authors: Author[] = []
    for (const author of log.movedSince(this.checkedMoves)) {
      // A signed store is not told when its peer refuses the changes of a third identity.
      if (author.movedAt > moves || (signed !== null && author.host !== own.host)) continue
      if (peer.lagOf(author) > 0) authors.push(author)
    }
    return authors
  }
}
