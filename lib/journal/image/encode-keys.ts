/**
 * Sorts the rows of the app's lists for an image, so that the next start need not scan and sort them.
 */
import { portionSteps, type Work } from '../../base/slices.js'
import { countBefore } from '../../base/binary-search.js'
import { registers, type Written } from '../../protocol/kinds/register.js'
import { scanNames, scanSteps } from '../../protocol/log/name-scan.js'
import type { Name, Names } from '../../protocol/log/names.js'
import { momentOf } from '../../protocol/log/expire-time.js'
import type { Sorter } from '../../protocol/persistence/sorter.js'
import type { Emit, KeyChunk } from './pieces.js'

/** The scan of a prefix that the app has asked for. */
export type Scope = { readonly prefix: string; readonly sorter: Sorter }

/** A chunk is split when it has more keys. The lists of records have chunks of the same size. */
const chunkKeysMax = 512

/** The costs in the steps of base/slices.ts. */
const [sortSteps, emitSteps] = [8, 1]

/** What the encoder knows beyond the new table, which has no bodies or expiries. */
export type Contents = { bodyAt(row: number): unknown; hasExpiry(name: Name): boolean }

/** Emits the pieces of a scope. `table` has the names and cells of the image. */
export function* encodeKeys(table: Names, contents: Contents, { prefix, sorter }: Scope, emit: Emit): Work {
  const lists = new Map<string, KeyChunk[]>()
  const unsorted: number[] = []
  for (const batch of scanNames(table, prefix, sorter.naming.offset)) {
    let steps = scanSteps
    for (const name of batch) {
      if (name.kind !== registers.kind) continue
      const cell = name.twin === undefined && !contents.hasExpiry(name) ? name.sole : null
      const isLasting = cell !== null && momentOf(cell.expire) === Infinity
      const key = sorter.bareKeyOf({ name: name.text, sole: isLasting ? contents.bodyAt(cell.row) as Written : null })
      if (typeof key === 'string' && isLasting) addKey(lists, sorter.prefixOf(name.text), key, cell.row)
      else if (key !== undefined) unsorted.push(name.row)
      steps += sortSteps
      if (steps < portionSteps) continue
      yield steps
      steps = 0
    }
    yield steps
  }
  emit({ type: 'scope', prefix, offset: sorter.naming.offset, unsorted: Int32Array.from(unsorted) })
  for (const [list, chunks] of lists) {
    for (const { keys, rows } of chunks) {
      emit({ type: 'keys', list, keys, rows })
      yield emitSteps * (keys.length + 1)
    }
  }
}

function addKey(lists: Map<string, KeyChunk[]>, list: string, key: string, row: number): void {
  const chunks = lists.get(list)
  if (chunks === undefined) return void lists.set(list, [{ keys: [key], rows: [row] }])
  const chunkIndex = Math.max(0, countBefore(chunks, ({ keys }) => (keys[0] as string) <= key) - 1)
  const { keys, rows } = chunks[chunkIndex] as KeyChunk
  const at = countBefore(keys, (other) => other < key)
  keys.splice(at, 0, key)
  rows.splice(at, 0, row)
  if (keys.length <= chunkKeysMax) return
  chunks.splice(chunkIndex + 1, 0, { keys: keys.splice(chunkKeysMax / 2), rows: rows.splice(chunkKeysMax / 2) })
}
