/**
 * Lists a store's names in sorted order, for `store.names()` and `store.entries()`. Events,
 * and names that have expired or are deleted, are left out.
 *
 * `entries` also reads the values. It pauses between batches (`turnOf`), so that a million names do
 * not block the event loop.
 */
import { isListed } from '../../protocol/replica/listing.js'
import type { Time } from '../../base/time.js'
import type { BasicStore } from './basic-store.js'

/** A name with its kind and value. The value is undefined if this host does not know the kind. */
export type Entry = { kind: string; name: string; value: unknown }

/**
 * How many names `entriesOf` scans between two pauses, and how many it yields. It yields fewer,
 * because yielding is slower: about 6 µs a name.
 */
const sliceMax = 1_000
const yieldsMax = 250

type Named = { kind: string; name: string }

/** Lists the unexpired names that start with a prefix. */
export function namesOf(store: BasicStore, prefix: string): Named[] {
  const names: Named[] = []
  for (const name of scan(store, prefix)) if (name !== null) names.push(name)
  return names.sort(compare).filter((name, i) => isOther(name, names[i - 1]))
}

/**
 * Like `namesOf`, with values. Yields all names that exist during the whole iteration, and possibly
 * others. Names are collected and sorted in slices, which are merged while they are read.
 */
export async function* entriesOf(
  store: BasicStore,
  prefix: string,
  valueOf: (name: Named) => unknown
): AsyncGenerator<Entry, void, undefined> {
  const { time } = store.core
  const slices: Named[][] = []
  let slice: Named[] = []
  let count = 0
  for (const name of scan(store, prefix)) {
    if (name !== null) slice.push(name)
    count += 1
    if (count % sliceMax > 0) continue
    slices.push(slice.sort(compare))
    slice = []
    await turnOf(time)
  }
  slices.push(slice.sort(compare))
  let previous: Named | undefined
  for (const name of merged(slices)) {
    if (isOther(name, previous)) yield { ...name, value: valueOf(name) }
    previous = name
    count += 1
    if (count % yieldsMax === 0) await turnOf(time)
  }
}

/**
 * Resolves after other work has had a turn. In a browser, `soon` does not yield to other tasks, but
 * a timer does.
 */
export function turnOf(time: Time): Promise<void> {
  return new Promise((resolve) => 'setImmediate' in globalThis ? time.soon(resolve) : time.after(0, resolve))
}

/**
 * Scans all names. Yields null for each name that does not match, so that the caller can count the
 * work.
 */
function* scan(store: BasicStore, prefix: string): Generator<Named | null, void, undefined> {
  const { replica } = store
  for (const name of replica.log.names) {
    const title = store.titleOf(name.kind, name.text)
    const isWanted = title.startsWith(prefix) && isListed(replica, name)
    // `title` may be a slice of a long string (log/name-texts.ts), so copy it. V8 compares slices
    // slowly, and a slice would keep the long string in memory.
    yield isWanted ? { kind: name.kind, name: title.charAt(0) + title.slice(1) } : null
  }
}

/**
 * Whether a name differs from the previous one. Duplicates occur because a sliding window has one
 * name in the log for each period.
 */
function isOther(name: Named, before: Named | undefined): boolean {
  return before === undefined || compare(before, name) !== 0
}

/** Merges sorted lists. */
function* merged(lists: readonly Named[][]): Generator<Named, void, undefined> {
  if (lists.length < 2) return yield* lists[0] ?? []
  const half = lists.length >> 1
  const [one, other] = [merged(lists.slice(0, half)), merged(lists.slice(half))]
  let next = other.next()
  for (const name of one) {
    for (; next.done !== true && compare(next.value, name) < 0; next = other.next()) yield next.value
    yield name
  }
  for (; next.done !== true; next = other.next()) yield next.value
}

/** Compares by name in UTF-16 code units, and then by kind. */
function compare(a: Named, b: Named): number {
  return order(a.name, b.name) || order(a.kind, b.kind)
}

function order(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
