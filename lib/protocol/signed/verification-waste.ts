/**
 * Bounds the verifications that store nothing, across all sessions of a host.
 *
 * A session's own limit, `changesPerSecondMax`, begins anew at each connect. So the host remembers
 * the waste of each followed identity. Keys cost nothing, so all other peers count as one.
 */
import { BoundedMap } from '../../base/bounded-map.js'
import type { Replica } from '../replica/replica.js'
import type { Identity } from './identity.js'

/**
 * A verification that stores nothing counts as this many changes: of a followed peer, and of another.
 * Changes that do not fit count as those of a followed peer, because honest relays send them.
 */
const followedChanges = 1_000
const strangerChanges = 10_000

/**
 * The host bears this many wrong signatures at once, and forgets as many in a second. An honest
 * relay sends one only if its journal is damaged.
 */
export const wrongSignaturesMax = 100

const identitiesMax = 1_000

/** A leaky bucket: its level at a time. */
type Bucket = { level: number; at: number }

export class VerificationWaste {
  private readonly followed = new BoundedMap<Identity, Bucket>(identitiesMax)
  private readonly strangers: Bucket = { level: 0, at: 0 }
  private readonly wrong: Bucket = { level: 0, at: 0 }

  constructor(private readonly replica: Replica) {}

  /** Adds verifications of a peer, which is null unless followed. `unfit` of them brought changes that did not fit. */
  add(peer: Identity | null, count: number, unfit: number): void {
    const bucket = this.bucketOf(peer)
    if (peer !== null) this.followed.set(peer, bucket)
    this.fillWith(bucket, unfit * followedChanges + (count - unfit) * (peer === null ? strangerChanges : followedChanges))
  }

  /** How long it takes until a peer's recent waste is within the burst. */
  waitMsOf(peer: Identity | null): number {
    const { changesPerSecondMax, changesBurstMax } = this.replica.limits
    return Math.ceil(Math.max(0, this.fillWith(this.bucketOf(peer), 0) - changesBurstMax) * 1_000 / changesPerSecondMax)
  }

  /** Counts a wrong signature. Returns false if the host has seen too many. */
  bearsWrong(): boolean {
    return this.fill(this.wrong, 1, wrongSignaturesMax, wrongSignaturesMax + 1) <= wrongSignaturesMax
  }

  private bucketOf(peer: Identity | null): Bucket {
    return peer === null ? this.strangers : this.followed.get(peer) ?? { level: 0, at: 0 }
  }

  private fillWith(bucket: Bucket, changes: number): number {
    const { changesPerSecondMax, changesBurstMax, pingMs } = this.replica.limits
    // A session waits for `pingMs` at most. A higher level would only outlast the attack.
    return this.fill(bucket, changes, changesPerSecondMax, changesBurstMax + changesPerSecondMax * pingMs / 1_000)
  }

  private fill(bucket: Bucket, amount: number, perSecond: number, max: number): number {
    const now = this.replica.clock()
    const left = Math.max(0, bucket.level - Math.max(0, now - bucket.at) * perSecond / 1_000)
    bucket.at = now
    return bucket.level = Math.min(max, left + amount)
  }
}
