/**
 * Chooses the identities in reach when more are within `hops` than the limits allow.
 *
 * The choice goes round-robin through the direct friends, one entry each. A friend's entries are
 * first their own list, and then, again round-robin, the entries of the people on it. So a long list
 * delays only those who are reached through its owner, and what one friend does not use goes to the others.
 *
 * Only the lists of chosen identities are read. A host stores no others reliably, and its devices
 * would otherwise disagree.
 */
import type { Work } from '../../lib/base/slices.js'
import type { Identity } from '../../lib/protocol/signed/identity.js'
import type { FollowLists } from './follow-lists.js'

/** The cost of one move in the tree, in the steps of base/slices.ts. */
const moveSteps = 0.5

/**
 * The people who are reached through `owner` at `hop`. All lists that have the owner at that hop
 * share one branch, so that it does not depend on the speed of any one of them.
 */
class ReachBranch {
  /** The owner's list; null until it is read. */
  list: readonly Identity[] | null = null
  /** The branches of the entries that were taken. Those from `#next` on are still due in this round. */
  #children: ReachBranch[] = []
  #next = 0
  #taken = 0
  #isEnded = false

  constructor(readonly owner: Identity, readonly hop: number) {}

  /** Returns the next entry of the owner's list; undefined after the last. */
  takeEntry(): Identity | undefined {
    const entry = this.list?.[this.#taken]
    this.#taken += 1
    return entry
  }

  add(child: ReachBranch): void {
    this.#children.push(child)
  }

  /** Returns the child that is due; undefined once all have ended. */
  takeChild(): ReachBranch | undefined {
    if (this.#next === this.#children.length) {
      this.#children = this.#children.filter((child) => !child.#isEnded)
      this.#next = 0
    }
    const child = this.#children[this.#next]
    if (child !== undefined) this.#next += 1
    return child
  }

  read(list: readonly Identity[]): void {
    this.list = list
  }

  end(): void {
    this.#isEnded = true
  }
}

/** Returns at most `sizeMax` identities, without the own and the blocked ones. */
export function* chooseFairly(
  lists: FollowLists,
  blocked: ReadonlySet<Identity>,
  hops: number,
  sizeMax: number
): Work<Set<Identity>> {
  const chosen = new Set<Identity>()
  const tree = new ReachTree(lists)
  while (chosen.size < sizeMax) {
    const next = yield* tree.next()
    if (next === null) break
    const { parent, entry } = next
    if (blocked.has(entry)) continue
    chosen.add(entry)
    if (parent.hop + 1 < hops) parent.add(tree.branchOf(entry, parent.hop + 1))
  }
  return chosen
}

class ReachTree {
  readonly #root: ReachBranch
  /** By hop, and then by owner. */
  readonly #branches: Map<Identity, ReachBranch>[] = []
  /** The lowest hop at which each identity's whole list was taken. */
  readonly #listedAt = new Map<Identity, number>()

  constructor(private readonly lists: FollowLists) {
    this.#root = new ReachBranch(lists.own, 0)
  }

  branchOf(owner: Identity, hop: number): ReachBranch {
    const branches = this.#branches[hop] ??= new Map<Identity, ReachBranch>()
    const branch = branches.get(owner) ?? new ReachBranch(owner, hop)
    branches.set(owner, branch)
    return branch
  }

  /** Returns the entry that is due, with the branch whose list has it; null if none is left. */
  *next(): Work<{ parent: ReachBranch; entry: Identity } | null> {
    const path = [this.#root]
    for (let branch = path.at(-1); branch !== undefined; branch = path.at(-1)) {
      yield moveSteps
      if (branch.list === null) branch.read(yield* this.lists.of(branch.owner))
      // A shorter route leads to the same people. This also ends cycles.
      const isDetour = (this.#listedAt.get(branch.owner) ?? Infinity) < branch.hop
      const entry = isDetour ? undefined : branch.takeEntry()
      if (entry !== undefined) return { parent: branch, entry }
      if (!isDetour) this.#listedAt.set(branch.owner, branch.hop)
      const child = isDetour ? undefined : branch.takeChild()
      if (child !== undefined) path.push(child)
      else path.pop()?.end()
    }
    return null
  }
}
