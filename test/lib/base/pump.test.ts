/**
 * Tests what `pump` makes of a source that answers a read more than once.
 */
import test from 'tape'
import type { SourceCallback } from '../../../lib/base/pull.js'
import { pump } from '../../../lib/base/pump.js'

/** Pumps a source that the test answers by hand. The reader pauses after each item, until `readOn`. */
function paused(onRead: (cb: SourceCallback<unknown>) => void = () => {}) {
  const [reads, seen, nexts] = [[] as SourceCallback<unknown>[], [] as unknown[], [] as (() => void)[]]
  const onItem = (item: unknown, next: () => void): void => {
    seen.push(item)
    nexts.push(next)
  }
  pump((_abort, cb) => reads.push(cb) === 1 && onRead(cb), () => false, onItem, (end) => seen.push(end))
  const readOn = (): void => {
    while (nexts.length > 0) nexts.pop()?.()
  }
  return { reads, seen, readOn }
}

test('keeps equal and different messages when a source answers its last read again, as pull-ws does', (t) => {
  const { reads, seen, readOn } = paused()
  for (const text of ['a', 'b', 'b', 'a']) reads[0]?.(null, text)
  reads[0]?.(true)
  readOn()
  for (const text of ['c', 'c']) reads[1]?.(null, text)
  readOn()
  reads[2]?.(true)
  t.deepEqual(seen, ['a', 'b', 'b', 'a', 'c', 'c', true])
  t.end()
})

test('ignores a second answer when it repeats the first, or belongs to an older read', (t) => {
  const { reads, seen, readOn } = paused()
  for (const text of ['a', 'a']) reads[0]?.(null, text)
  readOn()
  reads[1]?.(null, 'b')
  reads[0]?.(null, 'late')
  readOn()
  t.deepEqual(seen, ['a', 'b'])
  t.end()
})

test("keeps an equal text when it is the first that a source adds to a read's answer", (t) => {
  const { reads, seen, readOn } = paused()
  reads[0]?.(null, 'hello')
  readOn()
  for (const text of ['a', 'a']) reads[1]?.(null, text)
  readOn()
  t.deepEqual(seen, ['hello', 'a', 'a'])
  t.end()
})

test('ignores every repetition, of text or of bytes, when a source has repeated its first item', (t) => {
  for (const itemOf of [String, (text: string) => Buffer.from(text)]) {
    const { reads, seen, readOn } = paused()
    for (const text of ['a', 'b', 'b']) {
      const answer = reads.at(-1)
      answer?.(null, itemOf(text))
      answer?.(null, itemOf(text))
      readOn()
    }
    t.deepEqual(seen.map(String), ['a', 'b', 'b'])
  }
  t.end()
})

test('ignores a second answer when it is the same object as the first', (t) => {
  const { reads, seen, readOn } = paused()
  reads[0]?.(null, 'hello')
  readOn()
  const frame = {}
  for (const item of [frame, frame]) reads[1]?.(null, item)
  readOn()
  t.deepEqual(seen, ['hello', frame])
  t.end()
})

test('ignores a second answer when the first was synchronous', (t) => {
  const { reads, seen, readOn } = paused((cb) => ['a', 'b'].forEach((text) => cb(null, text)))
  reads[0]?.(null, 'c')
  readOn()
  t.deepEqual(seen, ['a'])
  t.end()
})

test('ignores every second answer when a source has answered an older read, which pull-ws never does', (t) => {
  const { reads, seen, readOn } = paused()
  reads[0]?.(null, { n: 1 })
  readOn()
  reads[0]?.(null, { n: 1 })
  for (const item of [{ n: 2 }, { n: 2 }]) reads[1]?.(null, item)
  readOn()
  t.deepEqual(seen, [{ n: 1 }, { n: 2 }])
  t.end()
})
