/**
 * Counts the values that were deleted, cleared or dropped, which a journal may still hold.
 */

export class ErasureCounts {
  count = 0
  /** `count` after the last value that has not merely expired. */
  lastDeletion = 0

  note(isExpired = false): void {
    this.count += 1
    if (!isExpired) this.lastDeletion = this.count
  }
}
