/**
 * Counts what a session has sent and received.
 */
export class Counts {
  changesIn = 0
  changesOut = 0
  framesIn = 0
  framesOut = 0
  /** Received acknowledgements of changes. The peer's first version vector is none. */
  acksIn = 0
  /** Received changes that this host already held. */
  duplicates = 0
  /** Received messages of a type that this session does not support. */
  unknown = 0

  /** Whether a change has arrived, at this end or at the peer. */
  get hasCarried(): boolean {
    return this.changesIn + this.acksIn > 0
  }

  addFrameIn(): void {
    this.framesIn += 1
  }

  addFrameOut(): void {
    this.framesOut += 1
  }

  addChangesIn(count: number): void {
    this.changesIn += count
  }

  addChangesOut(count: number): void {
    this.changesOut += count
  }

  addAckIn(): void {
    this.acksIn += 1
  }

  addDuplicate(): void {
    this.duplicates += 1
  }

  addUnknown(): void {
    this.unknown += 1
  }
}
