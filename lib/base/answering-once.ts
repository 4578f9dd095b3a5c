/**
 * Makes a source that answers a read several times into one that answers each read once.
 *
 * Two kinds of source do that. If a read had to wait, pull-ws answers it again with each message
 * that arrives before the next read, and those messages must be kept. A stage that forgets a
 * `return` repeats each item, and those repetitions must be ignored.
 *
 * Two messages can be equal, so one repetition does not tell the two kinds apart. The first item
 * does: it begins a hello or the header of an export, and the next message never equals it. So does
 * a second answer that pull-ws never gives: to an older or a synchronous read, or without an item.
 */
import { encoder, isBytes } from './json.js'
import type { Source, SourceCallback } from './pull.js'

/** Returns a source that answers each read once. Further messages wait in memory for the next reads. */
export function answeringOnce<T>(read: Source<T>): Source<T> {
  // Two stacks, because `shift` copies a long array.
  const pushed: (T | undefined)[] = []
  let due: (T | undefined)[] = []
  let reads = 0
  /** Whether the source has repeated its first item. */
  let isRepeating = false
  /** Whether the source has given a second answer that pull-ws would not give. */
  let isFaulty = false
  /** The callback of the last read, unless that read was answered synchronously. */
  let receiver: SourceCallback<T> | null = null
  return (abort, cb) => {
    if (abort) return read(abort, cb)
    if (due.length === 0 && pushed.length > 0) due = pushed.splice(0).reverse()
    if (due.length > 0) return cb(null, due.pop())
    reads += 1
    const isFirstRead = reads === 1
    let answers = 0
    let first: T | undefined
    const answer: SourceCallback<T> = (end, item) => {
      answers += 1
      if (answers === 1) {
        first = item
        return cb(end, item)
      }
      if (end) return
      isFaulty ||= answer !== receiver || item === undefined
      if (isFaulty) return
      if (isFirstRead && answers === 2) isRepeating = isEqual(item, first)
      // Two messages are never the same object.
      const isRepeated = (typeof item === 'object' && item === first) || (isRepeating && isEqual(item, first))
      if (!isRepeated) pushed.push(item)
    }
    receiver = null
    read(null, answer)
    if (answers === 0) receiver = answer
  }
}

/** A text equals its bytes, because a stage that converts items may repeat each in its other form. */
function isEqual(...items: [unknown, unknown]): boolean {
  const [a, b] = items.map((item) => (typeof item === 'string' ? encoder.encode(item) : item))
  return a === b || (isBytes(a) && isBytes(b) && a.length === b.length && a.every((byte, i) => byte === b[i]))
}
