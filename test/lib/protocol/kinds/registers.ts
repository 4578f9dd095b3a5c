/**
 * Links stores, and builds and reads the stamps of registers, for tests.
 */
import type { Frame, Json, Source, Store, StreamOptions } from '../../../../index.js'
import type { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

/** A store whose system clock is `aheadMs` ahead of the virtual clock. */
export function skewed(clock: Clock, host: string, aheadMs: number): Store {
  return storeAt(clock, host, { now: () => clock.date() + aheadMs, stamps: 'near' })
}

function throughJson(source: Source<Frame>): Source<unknown> {
  return (abort, cb) => {
    source(abort, (end, frame) => (end ? cb(end) : cb(null, JSON.parse(JSON.stringify(frame)) as unknown)))
  }
}

/** Links two stores that expect each other; returns a function that cuts the link. */
export function wire(a: Store, b: Store, ours: StreamOptions = {}, theirs: StreamOptions = {}): () => void {
  const left = a.createStream({ host: b.host, ...ours })
  const right = b.createStream({ host: a.host, ...theirs })
  left.sink(throughJson(right.source))
  right.sink(throughJson(left.source))
  return () => {
    left.source(true, () => {})
  }
}

/** The held stamps of a register, by host. */
export function stamps(store: Store, name: string): Record<string, number> {
  const cells = store.explain(name).flatMap((explanation) => explanation.cells)
  return Object.fromEntries(
    cells.map(({ author, body }) => [author.slice(0, author.indexOf('~')), (body as number[])[0] as number])
  )
}

/** Arrays and objects nested to the given depth. */
export function nested(depth: number): Json {
  let json: Json = 1
  for (let i = 0; i < depth; i += 1) json = i % 2 === 0 ? [json] : { a: json }
  return json
}
