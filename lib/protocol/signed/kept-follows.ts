/**
 * Keeps the follows of recent peers in memory, so that a reconnect needs only their hash.
 *
 * A kept list is used only if its owner names its hash. So no list can be false, and a lost list
 * costs only that the peer sends it again.
 */
import type { Replica } from '../replica/replica.js'
import type { FollowSnapshot } from './follow-snapshot.js'
import type { Follows } from './follows.js'

/** The lists of departed peers take at most so many bytes, which hold 2,200 lists of 500. */
const keptBytesMax = 50_000_000

/** They also take at most this share of `bytesMax`, because a host may have many small rooms. */
const keptShare = 0.1

/** What a list takes beyond its keys, with the longest name of a host. */
const overheadBytes = 1_000

/** A list of up to this many keys is kept, however few authors the store has. */
const keysMax = 10_000

export class KeptFollows {
  /**
   * By host, the list of its latest open session, which goes on changing it. A phone often returns
   * while its old session is still half open.
   */
  private readonly live = new Map<string, Follows<string>>()
  /** By host, in the order in which their sessions ended. */
  private readonly packed = new Map<string, FollowSnapshot>()
  private bytes = 0

  constructor(private readonly replica: Replica) {}

  /** Returns the last known follows of a host; null if they were not kept. */
  of(host: string): FollowSnapshot | null {
    const live = this.live.get(host)
    if (live === undefined) return this.packed.get(host) ?? null
    return this.canKeep(live.exceptions.size) ? live.snapshot : null
  }

  /** Call when a peer's first list is complete. Its session must call `pack` when it ends. */
  keep(host: string, follows: Follows<string>): void {
    this.drop(host)
    this.live.set(host, follows)
  }

  /** Keeps the list of an ended session, unless a later one has replaced it. The oldest lists make space. */
  pack(host: string, follows: Follows<string>): void {
    if (this.live.get(host) !== follows) return
    const list = this.of(host)
    this.live.delete(host)
    const bytesMax = this.bytesMax()
    // Made-up keys could take two bytes for each digit.
    if (list === null || bytesOf(list) > bytesMax || /[^ -~]/.test(list.text)) return
    this.packed.set(host, list)
    this.bytes += bytesOf(list)
    for (const oldest of this.packed.keys()) {
      if (this.bytes <= bytesMax) break
      this.drop(oldest)
    }
  }

  /**
   * A reconnect of a few bytes makes this host unpack a whole list. That must not cost much more
   * than a walk over all authors, which any peer can cause.
   */
  private canKeep(size: number): boolean {
    return size <= Math.max(keysMax, this.replica.log.authorsSize)
  }

  private bytesMax(): number {
    return Math.min(keptBytesMax, keptShare * this.replica.limits.bytesMax)
  }

  private drop(host: string): void {
    const list = this.packed.get(host)
    if (list !== undefined) this.bytes -= bytesOf(list)
    this.packed.delete(host)
  }
}

function bytesOf(list: FollowSnapshot): number {
  return overheadBytes + list.text.length
}
