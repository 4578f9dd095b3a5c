/**
 * Withdraws the requests of a host that closes. If the host will not continue as the same author,
 * this also transfers all its rights to a peer. It passes on rights that arrive meanwhile
 * (budget-handover.ts).
 */
import { givenTo, EscrowCell, type BudgetKind, type Share } from './budget-kind.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import { BudgetHandover } from './budget-handover.js'
import type { BudgetWriter } from './budget-writer.js'

/**
 * A closing host keeps rights for its next start, rather than give them to a peer that has returned
 * or passed on rights this often. Such a peer is probably closing too, but its version does not say
 * so. It may also be a peer that stays, and has answered requests that were withdrawn meanwhile.
 */
const returnsMax = 3

export class BudgetClosing {
  readonly handover: BudgetHandover
  /** Whether this host cannot use its rights again: they go to a peer. */
  readonly #isLeaving: boolean
  /** The rights that this host keeps for its next start, by name id. */
  private readonly kept = new Map<number, number>()
  /** The budgets whose rights have no receiver yet. */
  private readonly unplaced = new Set<Name>()
  /**
   * How often each peer has returned or passed on rights since this host closed. The key is the
   * peer's author id and the budget's name.
   */
  private readonly returns = new Map<string, number>()

  constructor(
    private readonly replica: Replica,
    private readonly kind: BudgetKind,
    private readonly writer: BudgetWriter,
    leave: boolean
  ) {
    this.handover = new BudgetHandover(replica.sessions, kind.kind)
    this.#isLeaving = replica.writer === null || leave
  }

  /** Withdraws from all budgets. */
  begin(): void {
    const { log, own } = this.replica
    const names = [...log.names].filter(({ kind }) => kind === this.kind.kind)
    if (!this.#isLeaving) { for (const name of names) this.kept.set(name.id, this.kind.rights(name, own.id)) }
    this.withdraw(names)
  }

  /** Call for each change of a budget. */
  change(change: Change): void {
    if (!this.isHandover(change)) return
    const key = `${change.author.id} ${change.name.text}`
    this.returns.set(key, (this.returns.get(key) ?? 0) + 1)
  }

  /** Withdraws again from the budgets that have changed, and from those without a receiver. */
  review(texts: readonly string[]): void {
    this.withdraw([...this.unplaced, ...texts.flatMap((text) => this.replica.log.names.find(this.kind.kind, text) ?? [])])
  }

  /**
   * Whether a change is a transfer that no request explains, which suggests that its author is
   * closing. Such a transfer goes to this closed host, or to another host without a request.
   */
  private isHandover({ name, part }: Change): boolean {
    if (!part.startsWith(givenTo(''))) return false
    if (part === givenTo(this.replica.own.id)) return true
    return !name.cells('').some(({ author, body }) => part === givenTo(author.id) && (body as EscrowCell).needed > 0)
  }

  /**
   * Withdraws the requests of this closed host. If it cannot use its rights again, they go to a
   * peer.
   */
  private withdraw(names: readonly Name[]): void {
    const { replica } = this
    const receivers = [...replica.sessions].filter((session) => this.mayReceive(session))
    this.unplaced.clear()
    for (const name of names) {
      if (name.isEmpty || replica.lifetimes.phase(name) !== 'live') continue
      const escrow = name.find(replica.own, '')?.body as EscrowCell | undefined
      if (escrow !== undefined && escrow.needed > 0) this.writer.put(name, '', new EscrowCell(escrow.granted, escrow.spent, 0))
      const shares = this.kind.shares(name)
      const rights = (shares.get(replica.own.id)?.rights ?? 0) - Math.max(0, this.kept.get(name.id) ?? 0)
      if (rights <= 0) continue
      const receiver = this.receiverOf(name, shares, receivers)
      if (receiver === null) this.unplaced.add(name)
      if (receiver === null || !this.writer.hand(name, receiver, rights)) continue
      // The close waits for acknowledgements, which peers delay unless they are asked.
      for (const { sender } of replica.sessions) sender.requestAck()
    }
  }

  /**
   * Whether a peer may get rights of this closed host.
   *
   * A leaving host does not wait for the peer's answer, because a page that closes has no time. If
   * the peer is closing too, it passes the rights on.
   */
  private mayReceive(session: Session): boolean {
    return (this.#isLeaving && session.peerClosing === null) || this.handover.leadsOut(session)
  }

  /**
   * Chooses the peer that gets this closing host's rights; null if no peer qualifies.
   *
   * It prefers the richest peer, and avoids peers that seem to be closing too. Such a peer has
   * said so, has returned rights, or has none left.
   */
  private receiverOf({ kind, text }: Name, shares: ReadonlyMap<string, Share>, sessions: readonly Session[]): string | null {
    const { own } = this.replica
    // A leaving host cannot keep rights, so any peer is better than none.
    let [receiver, most]: [string | null, number] = [null, this.#isLeaving ? -Infinity : -returnsMax]
    for (const { peer, synced, permit, peerClosing } of sessions) {
      // A peer without write or relay permission could neither spend these rights nor pass them on.
      const isAllowed = permit === null || (permit.canWrite(own, kind, text) && permit.allows('write', kind, text))
      if (peer === null || !synced || !isAllowed) continue
      const id = `${peer.host}~${peer.life}`
      const returns = peerClosing === null ? this.returns.get(`${id} ${text}`) ?? 0 : returnsMax - 1
      const rank = -returns || (shares.get(id)?.rights ?? 1)
      // The peer must know budgets. Its hello lists kinds only if it audits, so having a share
      // counts as proof too.
      if (rank > most && (shares.has(id) || peer.greeting.features.has(kind))) [receiver, most] = [id, rank]
    }
    return receiver
  }
}
