/**
 * Repairs a difference that anchors have shown, in one session. It sends changes and asks for them,
 * whatever the version vectors say. It takes the place of the session's audit.
 */
import type { Author } from '../../../lib/protocol/log/author.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { SeqSet } from '../../../lib/protocol/log/seq-set.js'
import { endsAt } from '../../../lib/protocol/replica/lifetime.js'
import { isHiddenKind } from '../../../lib/protocol/replica/name-visibility.js'
import { noAudit, type SessionAudit } from '../../../lib/protocol/sync/extensions.js'
import { gaugeFeature } from '../../../lib/protocol/sync/vectors/gauge.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import type { Ask } from '../../../lib/protocol/wire/message.js'
import type { PubGauge } from '../pub-gauge.js'
import type { SupersededBoxes } from '../superseded-boxes.js'
import type { Difference } from './comparison.js'
import type { Address, PartialValues } from './partial-values.js'

/** The authors, or the names, in one request. */
const portionMax = 256

/** The most cells in an exchange of the names that expire, apart from the partial values. */
const expiringCellsMax = 256

/**
 * All changes, those of all expiring names, those of the expiring names that this session has brought, or
 * only those of the `PartialValues`. Each scope includes the partial values that the peer can send.
 */
export type Scope = 'all' | 'expiring' | 'arrived' | 'partial'

export class RepairExchange {
  /** The end of the log when the session began. */
  readonly #beganAt: number
  #differs = false
  /** Whether the session is in sync, and its first comparison has not ended. */
  #isComparing = false
  /** The residues of the last look for which all changes have been exchanged. */
  #tried = new Set<number>()
  #hasTriedExpiring = false
  /** The scope of the exchange that `finish` has still to end. */
  #scope: Scope | null = null
  /** What is still to be requested. */
  #authors: Author[] = []
  #names: Address[] = []
  /** The partial values that are whole at the end of the exchange. */
  #awaited: Address[] = []

  /** `onGreet` is called before the peer's first change, and `onSync` when the session is in sync. */
  constructor(
    private readonly session: Session,
    private readonly partial: PartialValues,
    private readonly gauge: PubGauge,
    superseded: SupersededBoxes,
    onGreet: () => void,
    onSync: () => void
  ) {
    this.#beganAt = session.replica.log.end
    const audit: SessionAudit = {
      ...noAudit,
      features: [gaugeFeature],
      findsHoles: true,
      greet: onGreet,
      begin: () => {
        this.#isComparing = true
        onSync()
      },
      next: () => this.#nextRequest() ?? superseded.next(),
      last: () => (session.sender.isServed ? superseded.next() : null)
    }
    session.auditBy(Object.defineProperties(audit, {
      doubt: { get: () => (this.#differs ? 'differs' : this.#mayBringMore ? 'unclaimed' : null) },
      nextAt: { get: () => (this.#hasRequests || superseded.isDue ? -Infinity : Infinity) }
    }))
  }

  /**
   * Takes the present differences. Each new one causes an exchange. So does a partial repair: the
   * changes of a name are dropped as expired if they arrive before the change that extends it.
   */
  take(differences: readonly Difference[]): void {
    const differed = this.#differs
    this.#differs = differences.length > 0
    if (!this.#differs) this.#hasTriedExpiring = false
    else if (!this.isUnderWay && differences.some(({ residue }) => !this.#tried.has(residue))) this.#repair(differences)
    if (differed || this.#differs) this.session.checkSync()
  }

  /** Call when the comparison that `onSync` has started is over. */
  noteCompared(): void {
    this.#isComparing = false
    if (this.session.state === 'open') this.session.checkSync()
  }

  /** Call when anchors have matched, so that the same difference would be a new one. */
  forget(): void {
    this.#tried.clear()
  }

  /** Whether changes are still to be sent or received. Vectors do not show that. */
  get isUnderWay(): boolean {
    return this.#scope !== null
  }

  /**
   * Returns false, and does nothing, if the scope's names are none or too many. A session that
   * cannot send asks only for partial values.
   */
  begin(scope: Scope): boolean {
    const { session, session: { replica } } = this
    if (!session.sends && scope !== 'partial') return false
    const [names, partial] = [this.namesIn(scope), this.#partialNames()]
    if (scope === 'expiring' && names.length === 0) return false
    if (scope === 'all') this.#authors = [...replica.log.everyAuthor()]
    else this.#names = [...new Map([...names, ...partial].map((address) => [address.join(' '), address])).values()]
    if (!this.#hasRequests) return false
    this.#scope = scope
    this.#awaited = partial
    session.repeats.allowResend()
    session.wake()
    return true
  }

  /** Call after each vector of the peer. Returns the scope of the exchange that it has ended; else null. */
  finish(): Scope | null {
    const { isAckAnswered, receives, sender: { ackSender }, replica: { log } } = this.session
    const scope = this.#scope
    if (scope === null || this.#hasRequests || (receives && !isAckAnswered)) return null
    this.#scope = null
    this.partial.noteWhole(this.#awaited.splice(0))
    // A pub that lacked a change has forgotten all claims about its author.
    for (const author of log.everyAuthor()) if (author.series.size > 0) ackSender.restate(author)
    this.session.checkSync()
    return scope
  }

  /** The old cells of a name may still come, although no anchor differs. So `ready` must wait. */
  get #mayBringMore(): boolean {
    return this.session.receives && (this.#isComparing || this.isUnderWay)
  }

  get #hasRequests(): boolean {
    return this.#authors.length + this.#names.length > 0
  }

  /** A member that was away mostly lacks old cells of a name that was extended, and needs no others. */
  #repair(differences: readonly Difference[]): void {
    const isSmall = !this.#hasTriedExpiring && differences.every(({ isInExpiring }) => isInExpiring) && this.begin('expiring')
    this.#hasTriedExpiring = true
    if (!isSmall) {
      this.#tried = new Set(differences.map(({ residue }) => residue))
      this.begin('all')
    }
    this.session.replica.listener.differ(this.session, 1)
  }

  /** A request names only what the peer could get by asking for all changes. */
  private namesIn(scope: Scope): Address[] {
    const { withholds, replica: { log } } = this.session
    if (scope === 'arrived') return this.#expiringIfFew(this.#arrivedNames())
    return scope === 'expiring' && !withholds ? this.#expiringIfFew(log.names) : []
  }

  #partialNames(): Address[] {
    const { withholds, receives, number, peer, replica: { log } } = this.session
    if (!receives || peer === null) return []
    const isFromPeer = (address: Address): boolean =>
      log.names.find(...address)?.cells().some(({ from }) => from === number) === true
    // Only a pub tells its time.
    return this.partial.addressesFor(peer.host, this.gauge.now !== null).filter((address) => !withholds || isFromPeer(address))
  }

  #expiringIfFew(names: Iterable<Name>): Address[] {
    const addresses: Address[] = []
    let left = expiringCellsMax
    for (const name of names) {
      if (endsAt(name) === Infinity || name.isEmpty || isHiddenKind(name.kind)) continue
      left -= name.someCells(left + 1).length
      if (left < 0) return []
      addresses.push([name.kind, name.text])
    }
    return addresses
  }

  /** A host that began with nothing has dropped nothing. */
  #arrivedNames(): Set<Name> {
    const { session, session: { replica: { log, sessions } } } = this
    const names = new Set<Name>()
    if (this.#beganAt === 0) return names
    log.arrivals.after(this.#beganAt, ({ name, from }) => {
      if (endsAt(name) < Infinity && sessions.of(from) === session) names.add(name)
      return true
    })
    return names
  }

  /** The requests go first, so that both directions work at the same time. */
  #nextRequest(): Ask | null {
    if (!this.#hasRequests) return null
    const { receives, sends, sender, replica: { log, limits } } = this.session
    const entries = this.#authors.splice(0, portionMax).map((author) => ({ author, have: 0, ranges: [] }))
    const names = this.#names.splice(0, Math.min(portionMax, limits.asksMax))
    for (const { author } of entries) sender.backlog.ask(author, new SeqSet())
    for (const name of sends ? names.flatMap((one) => log.names.find(...one) ?? []) : []) sender.backlog.resendName(name)
    sender.ackSender.oweClaim()
    sender.requestAck()
    if (!receives) return { w: {} }
    return { ...sender.ackSender.askAbove(entries), ...names.length > 0 && { n: names } }
  }
}
