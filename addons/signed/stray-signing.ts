/**
 * Keeps the data of identities that a signed store does not follow, by the rules in graph-signing.ts.
 */
import type { Kind } from '../../lib/protocol/kinds/kind.js'
import type { RegisterWrite } from '../../lib/protocol/kinds/register.js'
import { clearPart } from '../../lib/protocol/kinds/set.js'
import type { Author } from '../../lib/protocol/log/author.js'
import { unmarked } from '../../lib/protocol/log/marker-names.js'
import type { Name } from '../../lib/protocol/log/names.js'
import type { Outcome } from '../../lib/protocol/replica/acceptance.js'
import type { Incoming } from '../../lib/protocol/replica/incoming.js'
import { dropAndReport } from '../../lib/protocol/signed/cell-expiry.js'
import { isOfDeletion, strayAuthorsMax } from '../../lib/protocol/signed/deletion-sender.js'
import { FollowExchange } from '../../lib/protocol/signed/follow-exchange.js'
import { identityIn, type Identity } from '../../lib/protocol/signed/identity.js'
import { cellsOfLives } from '../../lib/protocol/signed/identity-filter.js'
import { hashesMax } from '../../lib/protocol/signed/seals.js'
import { Signing } from '../../lib/protocol/signed/signing.js'
import type { Session } from '../../lib/protocol/sync/session.js'
import type { Parsed } from '../../lib/protocol/wire/parse.js'

/** Keeps strays, by the rules 1 to 5 and 9. */
export abstract class StraySigning extends Signing {
  /** The identity that `prune` is dropping. */
  #pruned: Identity | null = null

  get isWalkDue(): boolean {
    return false
  }

  protected abstract isBlocked(identity: Identity): boolean

  /**
   * Returns a test of whether a change, which is not decoded yet, may delete cells of an identity. It
   * runs before signatures are verified, so it visits no whole set.
   *
   * The compaction of a set spares only the latest add of each element. So this host loses an element that
   * the stray has added again, until it follows the stray again.
   */
  deletionTestOf(identity: Identity, kind: Kind): (text: string, part: string, body: unknown) => boolean {
    const lives = new Set(this.shares.livesOf(identity).filter(({ series }) => series.size > 0))
    const { names } = this.replica.log
    const hasCell = (name: Name | undefined, part = ''): boolean =>
      name !== undefined && cellsOfLives(lives, name, part).cells.length > 0
    return (text, part, body) => {
      const name = lives.size === 0 ? undefined : names.find(unmarked(kind.kind), text)
      // A register's marker may have come before its clear, and has then dropped the cell.
      const isMarked = kind.kind === 'register' && hasCell(names.find('-register', text))
      const kept = name !== undefined || isMarked ? kind.decode(body, part) : undefined
      if (kept === undefined || !isOfDeletion(kind, kept)) return false
      if (name?.kind !== 'set') return isMarked || hasCell(name)
      return kind.kind !== 'set' || part === clearPart || hasCell(name, part)
    }
  }

  override learn(change: Incoming): Outcome {
    const outcome = super.learn(change)
    if (outcome === 'kept' && change.kind.kind === '-register' && !this.wants(change.author.id)) this.#dropDeleted(change)
    return outcome
  }

  /** A stray that writes a deleted register again replaces its clear. So its marker must drop the deleted value. */
  #dropDeleted({ author, kind, text, body }: Incoming): void {
    const name = this.replica.log.names.find('register', text)
    const { stamp } = kind.decode(body, '') as RegisterWrite
    const cells = name === undefined ? [] : this.names.cellsOf(name, identityIn(author.id))
    dropAndReport(this.replica, cells.filter((cell) => (cell.body as RegisterWrite).stamp <= stamp))
  }

  protected override takes(change: Incoming): boolean {
    const { author, kind, text, part, body } = change
    return super.takes(change) || this.deletionTestOf(identityIn(author.id), kind)(text, part, body)
  }

  hasCells(identity: Identity): boolean {
    return this.shares.livesOf(identity).some(({ series }) => series.size > 0)
  }

  /** Drops an identity that has just been blocked, without waiting for a walk. */
  block(identity: Identity): void {
    if (this.options.follows.set(identity, false)) this.forgetAtSessions([identity])
    this.refollow(identity)
  }

  /** Drops an identity that the caller has found to be a stray. */
  prune(identity: Identity): void {
    this.#pruned = identity
    this.block(identity)
    this.#pruned = null
  }

  protected override dropAll(identity: Identity): void {
    if (this.canDrop(identity)) super.dropAll(identity)
  }

  protected override exchangeOf(session: Session): FollowExchange {
    return new GraphExchange(session, this.options.follows, this.keptFollows)
  }

  private canDrop(identity: Identity): boolean {
    return identity === this.#pruned || this.isBlocked(identity) || !this.hasCells(identity)
  }

  protected forgetAtSessions(changed: readonly Identity[]): void {
    const { sessions, log } = this.replica
    const all = new Set(changed)
    for (const { peer } of all.size === 0 ? [] : sessions) {
      if (peer === null) continue
      peer.refollow((id) => all.has(identityIn(id)) && log.author(id) === undefined)
      for (const author of peer.unclaimed) if (all.has(identityIn(author.id))) peer.closeClaim(author)
    }
  }
}

/** Follows a list, and the calls of `follow`. */
export class ListSigning extends StraySigning {
  strays(): Identity[] {
    return this.shares.identities().filter((identity) => !this.wants(identity) && this.hasCells(identity))
  }

  override refollow(identity: Identity): void {
    this.forgetAtSessions([identity])
    super.refollow(identity)
  }

  protected isBlocked(identity: Identity): boolean {
    return this.options.calls.isBlocked(identity)
  }
}

/** Keeps strays out of a session, apart from their deletions. */
export class GraphExchange extends FollowExchange {
  /** Whether the peer may have become a stray, and was not told. */
  #isStrayDue = true

  override get hasNews(): boolean {
    return super.hasNews || this.#signing.isWalkDue
  }

  get #signing(): StraySigning {
    return this.session.replica.signing as StraySigning
  }

  override next(): ReturnType<FollowExchange['next']> {
    const message = super.next()
    if (message !== null || !this.#isStrayDue || !this.isKnown) return message
    this.#isStrayDue = false
    const { name, receives } = this.session
    const identity = identityIn(name)
    if (!receives || this.ours.has(identity) || this.hides(name) || !this.#signing.hasCells(identity)) return null
    const lives = this.#signing.shares.livesOf(identity).slice(-strayAuthorsMax)
    return { stray: Object.fromEntries(lives.map(({ id, held }) => [id, held.have])) }
  }

  override deletionsIn({ id, kind: kindName, seqs, names, parts, bodies }: Extract<Parsed, { type: 'change' }>): Set<number> {
    const rows = new Set<number>()
    if (id === null || names.length > hashesMax || this.hides(id)) return rows
    const { replica } = this.session
    const [deletes, held] = [this.#signing.deletionTestOf(identityIn(id), replica.kind(kindName)), replica.log.author(id)?.held]
    let seq = 0
    for (const [i, text] of names.entries()) {
      seq += seqs[i] as number
      if (held?.covers(seq) !== true && deletes(text, parts?.[i] ?? '', bodies[i])) rows.add(i)
    }
    return rows
  }

  override has(author: Author): boolean {
    return super.has(author) && this.ours.has(identityIn(author.id))
  }

  override note(identity: Identity): void {
    const { peer, replica: { signing } } = this.session
    const lives = this.isKnown ? signing?.shares.livesOf(identity) ?? [] : []
    for (const author of lives) if (this.has(author)) this.serve(author, peer?.held(author)?.copy())
    super.note(identity)
    if (identity !== identityIn(this.session.name)) return
    this.#isStrayDue = true
    this.session.wake()
  }
}
