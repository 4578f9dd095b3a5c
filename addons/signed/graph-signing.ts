/**
 * Makes a signed store follow the identities in reach, and states the rule for dropping the others.
 * stray-signing.ts has the code that a list of follows shares.
 *
 * A *stray* is an identity with stored cells that is not followed. The rule: **a host drops an
 * identity's cells only if its own identity blocks it, or at `prune`**. Until then a stray rests.
 *
 * 1. `dropAll` is the only place that drops an identity. It asks the stored blocks at that moment,
 *    and never a walk, a peer or a clock. So a list that is late, half arrived or wrong costs nothing.
 * 2. The host follows exactly the identities in reach of the last applied walk.
 * 3. To peers, a stray looks dropped: no session fetches, sends or lists its cells. A peer lists only
 *    what this host follows, so a session could not know which of them the peer lacks.
 * 4. When an identity leaves or enters the reach, no later claim covers what a peer has stated of it.
 *    This host may have ignored those changes meanwhile.
 * 5. When a stray returns, each peer sends all that it has of it, as after any follow. This host sends
 *    what the peer is not known to hold. More would count as repeats (protocol/signed/refetch-allowance.ts).
 * 6. A load walks the stored lists before it drops the blocked, and before any session begins.
 * 7. Under a graph, an import takes all but the blocked, because their lists may stand in later lines.
 * 8. A list may be out of date, so whoever is missing from it is a stray too. No start drops a stray.
 * 9. A stray may still delete. A session asks a peer that is a stray for its deletions
 *    (protocol/signed/deletion-sender.ts), and takes those of names in which the stray has cells. That
 *    is the exception to 3. It acknowledges none, so the stray's `settled` takes nothing for stored.
 * 10. A block with `keep` makes a stray that stays shown, cannot delete, and is never pruned.
 *
 * The price is space: strays count toward the store's limits until `prune` (graph-runner.ts warns).
 * To drop what a peer holds would mean believing that peer, which may lie, or have no journal.
 */
import { atOnce, type Work } from '../../lib/base/slices.js'
import type { Kind } from '../../lib/protocol/kinds/kind.js'
import type { Outcome } from '../../lib/protocol/replica/acceptance.js'
import type { Incoming } from '../../lib/protocol/replica/incoming.js'
import type { Replica } from '../../lib/protocol/replica/replica.js'
import { identityIn, type Identity } from '../../lib/protocol/signed/identity.js'
import type { SigningOptions } from '../../lib/protocol/signed/signing.js'
import { FollowLists } from './follow-lists.js'
import { walk, type Bounds, type FollowReach } from './follow-reach.js'
import { StraySigning } from './stray-signing.js'

export class GraphSigning extends StraySigning {
  readonly lists: FollowLists
  /** Called before an import stores a change of a stray. */
  #onStray = (_identity: Identity): void => {}
  #isWalkDue = false
  #loaded: FollowReach | null = null

  constructor(replica: Replica, options: SigningOptions, private readonly bounds: Bounds) {
    super(replica, options)
    this.lists = new FollowLists(replica, options.identity)
  }

  /** Finds the reach by the stored lists. It changes nothing. */
  walk(): Work<FollowReach> {
    return walk(this.lists, { ...this.bounds, followsMax: this.replica.limits.followsMax })
  }

  /** Whether a list has changed since the last applied walk. Peers are then `unclaimed`. */
  override get isWalkDue(): boolean {
    return this.#isWalkDue
  }

  setWalkDue(isDue: boolean): void {
    if (isDue === this.#isWalkDue) return
    this.#isWalkDue = isDue
    for (const session of [...this.replica.sessions]) session.checkSync()
  }

  watchStrays(listener: (identity: Identity) => void): void {
    this.#onStray = listener
  }

  override imports(id: string): boolean {
    return this.wants(id) || !this.lists.isBlocked(identityIn(id))
  }

  override deletionTestOf(identity: Identity, kind: Kind): ReturnType<StraySigning['deletionTestOf']> {
    return this.lists.isKept(identity) ? () => false : super.deletionTestOf(identity, kind)
  }

  override learn(change: Incoming): Outcome {
    const { id } = change.author
    if (change.from === 0 && !this.wants(id) && !this.lists.isKept(identityIn(id))) this.#onStray(identityIn(id))
    return super.learn(change)
  }

  override *loadFollows(): Work {
    this.#loaded = yield* this.walk()
    this.#setFollows(this.#loaded)
  }

  /** Returns the reach at the start. Call it once, after the load. */
  takeLoaded(): FollowReach {
    const reach = this.#loaded ?? atOnce(this.walk())
    this.#loaded = null
    return reach
  }

  /** Follows the identities in reach and no others, and drops the blocked ones. */
  apply(reach: FollowReach): void {
    const changed = this.#setFollows(reach)
    this.options.calls.store(this.replica.writer)
    this.forgetAtSessions(changed)
    for (const identity of changed) this.refollow(identity)
    for (const [identity, distance] of reach.distances) if (distance < 0 && this.hasCells(identity)) this.dropAll(identity)
  }

  protected isBlocked(identity: Identity): boolean {
    return this.lists.isBlocked(identity)
  }

  /** Returns the identities that are now followed, or no longer. */
  #setFollows({ distances }: FollowReach): Identity[] {
    const { follows, calls } = this.options
    // A block from before the graph would drop a friend's data at a later start with 'all'.
    for (const [identity, distance] of calls.all.size === 0 ? [] : distances)
      if (distance === 1 && calls.isBlocked(identity)) calls.noteOption(identity, 'followed')
    const isNear = (identity: Identity): boolean => (distances.get(identity) ?? -1) >= 0
    const changed = [...new Set([...follows.exceptions, ...distances.keys()])].filter((one) => follows.has(one) !== isNear(one))
    for (const identity of changed) follows.set(identity, isNear(identity))
    return changed
  }
}
