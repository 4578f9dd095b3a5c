/**
 * Orders the pending calls of `settled`, so that an acknowledgement visits only the calls that it advances.
 *
 * 1. A later call awaits the writes of the earlier calls too. So a host that does not confirm one call
 *    confirms no later one. The few exceptions are before `#orderedFrom`.
 * 2. Beyond that, a call's entry for a host depends only on that host's *standing*, which says whether
 *    calls wait for the host at all. While the standing lasts, a second visit would change nothing.
 * 3. A call that has ended keeps its position until half of the calls have ended.
 */

export interface QueuedCall {
  /** The seq of the last write that the call awaits; 0 if it awaits only writes of earlier lives. */
  readonly lastSeq: number
}

/** How far the calls are up to date about one host. */
type Cursor = {
  /** The host has confirmed all pending calls before this position. */
  confirmedUpto: number
  /** The calls before this position were visited while the host had `standing`. */
  visitedUpto: number
  standing: number
}

export class AckQueue<Call extends QueuedCall> {
  #calls: Call[] = []
  /** From this position on, the calls are in the order of their writes. */
  #orderedFrom = 0
  readonly #cursors = new Map<string, Cursor>()

  constructor(private readonly pending: { readonly size: number; has(call: Call): boolean }) {}

  add(call: Call): void {
    const before = this.#calls.at(-1)?.lastSeq ?? call.lastSeq
    // After a fork, the seqs begin again. And a call without a write in this life may need a session
    // that is in sync, which a later call does not.
    if (call.lastSeq < before || (before === 0 && call.lastSeq > 0)) this.#orderedFrom = this.#calls.length
    this.#calls.push(call)
  }

  /** Call when a call has ended. */
  prune(): void {
    if (this.#calls.length > 2 * this.pending.size) this.reset()
  }

  /** Forgets what the visits have found. Call it when the calls have changed in another way. */
  reset(): void {
    const calls = this.#calls
    this.#calls = []
    this.#orderedFrom = 0
    this.#cursors.clear()
    for (const call of calls) if (this.pending.has(call)) this.add(call)
  }

  /**
   * Passes to `update` each call whose entry for a host may be out of date, and returns those calls,
   * oldest first. `update` returns whether the host has confirmed the call.
   */
  advance(host: string, standing: number, update: (call: Call) => boolean): Call[] {
    const cursor = this.#cursors.get(host) ?? { confirmedUpto: 0, visitedUpto: 0, standing }
    const upToDate = cursor.standing === standing ? cursor.visitedUpto : 0
    const visited: Call[] = []
    for (let at = cursor.confirmedUpto; at < this.#calls.length; at += 1) {
      const call = this.#calls[at] as Call
      const isPending = this.pending.has(call)
      if (isPending) visited.push(call)
      const isDone = !isPending || update(call)
      if (isDone && at === cursor.confirmedUpto) cursor.confirmedUpto += 1
      if (!isDone && at >= this.#orderedFrom) at = Math.max(at, upToDate - 1)
    }
    cursor.visitedUpto = this.#calls.length
    cursor.standing = standing
    this.#cursors.set(host, cursor)
    return visited
  }

  /** Call when a host is gone, so that visitors leave nothing behind. */
  forget(host: string): void {
    this.#cursors.delete(host)
  }
}
