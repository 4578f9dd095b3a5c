/**
 * Times the stays of one place by when their heartbeats arrive, so that the clocks need not agree.
 *
 * 1. No stay counts for longer than `lifeMs` after its last heartbeat has arrived.
 * 2. A stay whose expiry does not fit this host's clock counts for that long too, but only from its
 *    second heartbeat on. A single one may be old, and come from a host that has crashed since.
 * 3. A heartbeat prolongs a stay by no more than it moves the expiry, so a delay prolongs nothing.
 *
 * So if clocks differ by minutes, an entry can take up to a minute to appear, and after a jump of
 * the reader's clock, entries can be missing for up to two minutes.
 *
 * If clocks differ by minutes, a client's `list` may also miss a store, or still show it after a
 * crash.
 */
import { transientSuffix, type ExpiringWrite, type Port } from '../port.js'
import { aheadMsMax, lifeMs } from './names.js'

/** `endsAt` is by this host's clock, and `expireAt` by the writer's. `isSkewed` says that rule 2 applies. */
export type HeardStay = ExpiringWrite & { readonly endsAt: number; readonly isSkewed: boolean }

/** Older heartbeats are ignored, because a relay could replay them. */
const behindMsMax = 26 * 3_600_000

/** The store drops some heartbeats as expired, and no quota counts those. They begin no further stays beyond this number. */
const staysMax = 1_000

export class HeardStays {
  readonly #byName = new Map<string, HeardStay>()
  #prunedAt = -Infinity

  /** `isDated` says whether a name would count by its expiry alone. */
  constructor(private readonly port: Port, private readonly isDated: (name: string) => boolean) {}

  get names(): Iterable<string> {
    return this.#byName.keys()
  }

  /** Undefined if the clock has been set back since the stay's last heartbeat. */
  get(name: string, now: number): HeardStay | undefined {
    const stay = this.#byName.get(name)
    return stay !== undefined && stay.endsAt <= now + lifeMs + 1_000 ? stay : undefined
  }

  take(name: string, write: ExpiringWrite, isStored: boolean): void {
    const now = this.port.clock()
    if (Math.abs(now - this.#prunedAt) > lifeMs / 10) this.#prune(now)
    const [before, leftMs] = [this.get(name, now), write.expireAt - now]
    if (leftMs < -behindMsMax || (before === undefined && !isStored && this.#byName.size >= staysMax)) return
    // A server extends its client's stay under the same stamp.
    if (before !== undefined && (write.stamp - before.stamp || write.expireAt - before.expireAt) <= 0) return
    const movedMs = write.expireAt - (before?.expireAt ?? 0)
    if (before === undefined || before.endsAt <= now) this.#byName.set(name, { ...write, endsAt: now + lifeMs, isSkewed: false })
    else if (movedMs <= 0) this.#byName.set(name, { ...before, ...write })
    else {
      const usualMs = name.endsWith(transientSuffix) ? lifeMs : this.port.limits.timeoutMs
      const isSkewed = leftMs < usualMs / 2 || leftMs > aheadMsMax
      const endsAt = Math.min(now + (isSkewed ? usualMs : lifeMs), before.endsAt + movedMs)
      this.#byName.set(name, { ...write, endsAt, isSkewed })
    }
  }

  #prune(now: number): void {
    this.#prunedAt = now
    for (const name of this.#byName.keys())
      if ((this.get(name, now)?.endsAt ?? 0) <= now && !this.isDated(name)) this.#byName.delete(name)
  }
}
