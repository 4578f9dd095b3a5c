/**
 * Describes traffic shaping as `tc netem` does: frames are delayed, lost or reordered.
 */
export type Shape = {
  delayMs?: number
  /** The maximum deviation from `delayMs`. */
  jitterMs?: number
  lossPercent?: number
  /** The percentage of frames that skip the delay, and so overtake others. */
  reorderPercent?: number
}

/** Returns the arguments for `tc qdisc … netem`. */
export function netemOf({ delayMs = 0, jitterMs = 0, lossPercent = 0, reorderPercent = 0 }: Shape): string {
  const parts = [
    delayMs > 0 ? `delay ${delayMs}ms ${jitterMs}ms` : '',
    lossPercent > 0 ? `loss ${lossPercent}%` : '',
    reorderPercent > 0 ? `reorder ${reorderPercent}%` : ''
  ]
  return ['netem', ...parts.filter((part) => part !== '')].join(' ')
}
