/**
 * Arranges the entries of a journal in *packs*: records that hold many entries. A record costs a
 * browser more than all other work on a change.
 *
 * A write takes apart the packs that hold its keys, and the one pack that is not full. It packs what
 * remains of them together with its own entries. So no replaced value stays in the database, no pack
 * thins out, and keys that change often gather in the last pack.
 */
import type { Entry } from '../../../lib/protocol/persistence/journal.js'

/** Keys and values in turn. */
export type Pack = readonly string[]

/** New contents of packs by their numbers. Null removes a pack. */
export type PackChanges = Map<number, Pack | null>

/** A pack of so many characters is full. Chromium moves records above 64 kB into files of their own. */
const packChars = 16_000

export class EntryPacks {
  readonly #packs = new Map<number, Pack>()
  /** The number of each key's pack. */
  readonly #numbers = new Map<string, number>()
  readonly #unfilled = new Set<number>()
  #nextNumber = 0

  entries(): Entry[] {
    const entries: Entry[] = []
    for (const pack of this.#packs.values()) forEachEntry(pack, (key, value) => entries.push([key, value]))
    return entries
  }

  /** Returns the changes that store `entries`. Pass them to `apply` once they are written. */
  plan(entries: Iterable<Entry>): PackChanges {
    const news = new Map(entries)
    const changes: PackChanges = new Map()
    for (const key of news.keys()) {
      const number = this.#numbers.get(key)
      if (number !== undefined) changes.set(number, null)
    }
    for (const number of this.#unfilled) changes.set(number, null)
    const freed = [...changes.keys()]
    const kept: Entry[] = []
    for (const number of freed) {
      forEachEntry(this.#packs.get(number), (key, value) => {
        if (!news.has(key)) kept.push([key, value])
      })
    }
    packsOf([...kept, ...news]).forEach((pack, i) => changes.set(freed[i] ?? this.#nextNumber + i - freed.length, pack))
    return changes
  }

  apply(changes: PackChanges): void {
    for (const number of changes.keys()) {
      forEachEntry(this.#packs.get(number), (key) => this.#numbers.delete(key))
      this.#packs.delete(number)
      this.#unfilled.delete(number)
    }
    for (const [number, pack] of changes) {
      if (pack === null) continue
      forEachEntry(pack, (key) => this.#numbers.set(key, number))
      this.#packs.set(number, pack)
      if (pack.reduce((chars, text) => chars + text.length, 0) < packChars) this.#unfilled.add(number)
      this.#nextNumber = Math.max(this.#nextNumber, number + 1)
    }
  }
}

function forEachEntry(pack: Pack | undefined, each: (key: string, value: string) => unknown): void {
  if (pack !== undefined) { for (let i = 0; i < pack.length; i += 2) each(pack[i] as string, pack[i + 1] as string) }
}

/** Only the last pack may not be full. */
function packsOf(entries: readonly Entry[]): Pack[] {
  const packs: string[][] = []
  let chars = packChars
  for (const [key, value] of entries) {
    if (value === null) continue
    if (chars >= packChars) {
      packs.push([])
      chars = 0
    }
    packs.at(-1)?.push(key, value)
    chars += key.length + value.length
  }
  return packs
}
