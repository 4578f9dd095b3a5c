/**
 * Issues timestamps from a hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014).
 *
 * A stamp is close to the wall-clock time, and later than every stamp that this host has seen. So a
 * write that follows a read gets the later stamp, even if the hosts' clocks differ.
 *
 * A stamp is one safe integer: milliseconds since 1970 times 1,024, plus a counter. The counter may
 * overflow into the next millisecond. Stamps fit until the year 2248.
 */
export type Stamp = number

export const stampsPerMs = 1_024

/** The greatest stamp that is accepted. */
export const stampMax: Stamp = Number.MAX_SAFE_INTEGER

export class StampClock {
  private last: Stamp = 0

  constructor(private readonly limits: { readonly skewMsMax: number }) {}

  /** A new stamp, later than `above` and than all stamps that were issued or witnessed. */
  issue(now: number, above: Stamp): Stamp {
    // If the clock was set back by more than `skewMsMax`, the last stamp is forgotten. Otherwise
    // peers would refuse all new stamps.
    if (this.aheadMs(this.last, now) > 0) this.last = 0
    this.last = Math.max(Math.floor(now) * stampsPerMs, this.last + 1, above + 1)
    return this.last
  }

  /** Records an accepted stamp, so that later stamps are greater. */
  witness(stamp: Stamp): void {
    if (stamp > this.last) this.last = stamp
  }

  /** By how many milliseconds a stamp exceeds `now + skewMsMax`; 0 if it does not. */
  aheadMs(stamp: Stamp, now: number): number {
    return Math.max(0, Math.ceil(stamp / stampsPerMs - Math.floor(now) - this.limits.skewMsMax))
  }
}
