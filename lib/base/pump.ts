/**
 * Reads a pull-stream source to its end, one item at a time.
 *
 * A synchronous source is read in a loop, so the stack does not grow. If the source answers a read
 * twice, the second answer is ignored.
 */
import type { Abort, Source } from './pull.js'

/** The end of a source: `true`, or an error. */
export type End = Exclude<Abort, null | false>

/**
 * Calls `onItem` for each item and `onEnd` at the end. `onItem` calls `next` to get the next item.
 * Once `isOver` returns true, nothing more is read or delivered.
 */
export function pump(
  read: Source<unknown>,
  isOver: () => boolean,
  onItem: (item: unknown, next: () => void) => void,
  onEnd: (end: End) => void
): void {
  let isLooping = false
  let isRequested = true
  const next = (): void => {
    isRequested = true
    if (isLooping) return
    isLooping = true
    while (isRequested && !isOver()) {
      isRequested = false
      let isAnswered = false
      read(null, (end, item) => {
        if (isAnswered || isOver()) return
        isAnswered = true
        if (end) onEnd(end)
        else onItem(item, next)
      })
    }
    isLooping = false
  }
  next()
}
