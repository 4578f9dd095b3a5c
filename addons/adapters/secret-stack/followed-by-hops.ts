/**
 * Turns distances in the follow graph into the follows of a signed store.
 */
import { GossipError, isGossipError } from '../../../lib/base/errors.js'
import { isIdentity, type Identity } from '../../../lib/protocol/signed/identity.js'
import type { Signed } from '../../signed/signed.js'
import { block } from './follow-graph.js'
import type { Hops } from './peer-types.js'

export class FollowedByHops {
  /** The identities that the graph makes this peer follow, without its own. */
  list = new Set<Identity>()
  /** Null until the store is open. */
  #me: Signed | null = null

  constructor(
    private readonly own: Identity,
    private readonly hops: number,
    private readonly followsMax: number,
    private readonly warn: (error: GossipError) => void
  ) {}

  /** Applies readings to `me` from now on. It was created with the list `first`. */
  attach(me: Signed, first: ReadonlySet<Identity>): void {
    this.#me = me
    this.#apply(me, first)
  }

  /** Takes a reading of the graph. Only a complete one unfollows identities. */
  take(distances: Hops, isComplete: boolean): void {
    const before = this.list
    const near = this.#nearest(distances)
    this.list = new Set((isComplete ? near : [...new Set([...before, ...near])]).slice(0, this.followsMax - 1))
    const me = this.#me
    if (me === null) return
    this.#apply(me, before)
    // The application may have followed a blocked identity by itself.
    for (const id in isComplete ? distances : {})
      if (distances[id] === block && isIdentity(id) && id !== this.own) me.setOption(id, 'blocked')
  }

  /** The identities within `hops`. If they are too many, the nearest come first, and then those in the list. */
  #nearest(distances: Hops): Identity[] {
    const { own, hops, followsMax, list } = this
    const near: Identity[] = []
    for (const id in distances) {
      const distance = distances[id] ?? block
      if (distance >= 0 && distance <= hops && id !== own && isIdentity(id)) near.push(id)
    }
    if (near.length < followsMax) return near
    const problem = `${near.length + 1} identities are within ${hops} hops, over followsMax ${followsMax}`
    this.warn(new GossipError('ERR_FULL', `${problem}; the nearest are followed. Lower hops, or raise that limit at every peer.`))
    return near.sort((a, b) => (distances[a] ?? 0) - (distances[b] ?? 0) || Number(list.has(b)) - Number(list.has(a)))
  }

  #apply(me: Signed, before: ReadonlySet<Identity>): void {
    for (const id of before) if (!this.list.has(id)) me.setOption(id, 'missing')
    let isFull = false
    for (const id of this.list) {
      if (before.has(id)) continue
      isFull ||= !this.#follow(me, id)
      if (isFull) this.list.delete(id)
    }
  }

  /** Returns false if the application's own follows have left no space. */
  #follow(me: Signed, identity: Identity): boolean {
    try {
      me.setOption(identity, 'followed')
      return true
    } catch (error) {
      if (!isGossipError(error)) throw error
      this.warn(error)
      return false
    }
  }
}
