/**
 * Walks the lists of a follow graph (follow-lists.ts), and finds the identities in reach.
 *
 * The result depends only on the lists of those identities, so all devices of a person agree. If
 * more are within `hops` than the limits allow, fair-reach-choice.ts chooses among them.
 */
import type { Work } from '../../lib/base/slices.js'
import type { Identity } from '../../lib/protocol/signed/identity.js'
import { chooseFairly } from './fair-reach-choice.js'
import type { Edit, FollowLists } from './follow-lists.js'

/** The hops to each identity in reach: 0 for the own one, and -1 for those that it blocks. */
export type Distances = ReadonlyMap<Identity, number>

export type Bounds = { readonly hops: number; readonly reachMax: number }

/** A limit has left identities out. `leftOut` counts them by the owner of each list that has some. */
export type Cut = { readonly limit: 'reachMax' | 'followsMax'; readonly leftOut: ReadonlyMap<Identity, number> }

/** What a search has found. `routes` counts, for each identity, the lists of the hop before that have it. */
type Found = { distances: Map<Identity, number>; routes: Map<Identity, number>; leftOut: Map<Identity, number> }

/** The cost of visiting an element, in the steps of base/slices.ts. */
const visitSteps = 0.2

/** The result of a walk. */
export class FollowReach {
  readonly distances: Distances
  readonly #routes: Map<Identity, number>

  constructor({ distances, routes }: Found, private readonly hops: number, readonly cut: Cut | null) {
    this.distances = distances
    this.#routes = routes
  }

  /** Whether a change of an identity's list may change this reach. */
  dependsOn(owner: Identity): boolean {
    const distance = this.distances.get(owner) ?? -1
    return distance >= 0 && distance < this.hops
  }

  /**
   * Applies one follow or unfollow without walking the graph again, and returns true. Returns false
   * if the graph must be walked again: either the edit may change a distance, or a limit has
   * truncated this reach, so that each entry's position in its list decides who is left out.
   */
  absorb({ owner, friend, isAdded }: Edit): boolean {
    if (!this.dependsOn(owner)) return true
    const hop = (this.distances.get(owner) as number) + 1
    const distance = this.distances.get(friend) ?? Infinity
    if (this.cut !== null || distance > hop) return false
    if (distance < hop) return true
    const routes = (this.#routes.get(friend) as number) + (isAdded ? 1 : -1)
    this.#routes.set(friend, routes)
    return routes > 0
  }
}

export function* walk(lists: FollowLists, { hops, reachMax, followsMax }: Bounds & { followsMax: number }): Work<FollowReach> {
  // Once the own list is read, `FollowLists` reports each change of the own blocks.
  const friends = yield* lists.of(lists.own)
  const blocked = lists.blocked()
  const limit = friends.length + reachMax < followsMax ? 'reachMax' : 'followsMax'
  const sizeMax = Math.min(friends.length + reachMax, followsMax - 1)
  const all = yield* search(lists, blocked, hops, sizeMax, null)
  if (all !== null) return new FollowReach(all, hops, null)
  const chosen = yield* chooseFairly(lists, new Set(blocked), hops, sizeMax)
  const found = (yield* search(lists, blocked, hops, sizeMax, chosen)) as Found
  // A list may have become shorter during a pause of this walk.
  return new FollowReach(found, hops, found.leftOut.size === 0 ? null : { limit, leftOut: found.leftOut })
}

/**
 * Searches hop by hop, among the `chosen` identities if there are any. Returns null if it finds
 * more than `sizeMax`. The lists of a hop are read round-robin, which gives `distances` its order.
 */
function* search(
  lists: FollowLists,
  blocked: readonly Identity[],
  hops: number,
  sizeMax: number,
  chosen: ReadonlySet<Identity> | null
): Work<Found | null> {
  const distances = new Map(blocked.map((identity) => [identity, -1])).set(lists.own, 0)
  const [routes, leftOut] = [new Map<Identity, number>(), new Map<Identity, number>()]
  let owners = [lists.own]
  for (let hop = 1; hop <= hops && owners.length > 0; hop++) {
    let unread: { owner: Identity; list: readonly Identity[] }[] = []
    for (const owner of owners) unread.push({ owner, list: yield* lists.of(owner) })
    owners = []
    for (let index = 0; unread.length > 0; index++) {
      unread = unread.filter(({ list }) => index < list.length)
      for (const { owner, list } of unread) {
        const identity = list[index] as Identity
        const distance = distances.get(identity)
        if (distance === hop) increase(routes, identity)
        if (distance !== undefined) continue
        if (chosen?.has(identity) === false) {
          increase(leftOut, owner)
          continue
        }
        if (routes.size === sizeMax) return null
        distances.set(identity, hop)
        routes.set(identity, 1)
        owners.push(identity)
      }
      yield visitSteps * (1 + unread.length)
    }
  }
  return { distances, routes, leftOut }
}

function increase(counts: Map<Identity, number>, identity: Identity): void {
  counts.set(identity, (counts.get(identity) ?? 0) + 1)
}
