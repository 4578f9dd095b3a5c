/**
 * Defines the states in which a session holds changes back, or sends them for a full claim.
 *
 * A full claim needs a drained backlog, but a line that is too narrow for the copies never drains. So
 * the peer can stop the copies, by repeating its request to hold back.
 *
 * | state | changes are | the peer waits for a claim |
 * |---|---|---|
 * | `answering` | sent | yes. A session begins in this state |
 * | `deferring` | held back | yes. It gets the claims of rounds meanwhile (partial-claims.ts) |
 * | `holding` | held back | no |
 * | `releasing` | sent | no |
 */
export type HoldState = 'answering' | 'deferring' | 'holding' | 'releasing'

export type HoldEvent =
  /** The peer needs a full claim. */
  | 'claimOwed'
  /** The backlog has released the held-back changes. */
  | 'released'
  /** The peer has asked to hold back, and can wait for its full claim. */
  | 'defer'
  /** Likewise, but the claim is urgent, or the peer would take a partial claim for it. */
  | 'hold'
  /** A full claim was made. */
  | 'claimed'

/** An event that is not listed leaves the state as it is. */
export const transitions: Record<HoldState, Partial<Record<HoldEvent, HoldState>>> = {
  answering: { defer: 'deferring', claimed: 'holding' },
  deferring: { claimOwed: 'answering', released: 'answering', claimed: 'holding' },
  holding: { claimOwed: 'answering', released: 'releasing' },
  releasing: { claimOwed: 'answering', defer: 'holding', hold: 'holding', claimed: 'holding' }
}
