/**
 * Sorts the rows of the app's lists for an image, so that the next start need not scan and sort them.
 */
import { portionSteps, type Work } from '../../../lib/base/slices.js'
import { countBefore } from '../../../lib/base/binary-search.js'
import { registers, type RegisterWrite } from '../../../lib/protocol/kinds/register.js'
import { noRow, type Change } from '../../../lib/protocol/log/change.js'
import { momentOf } from '../../../lib/protocol/log/expire-time.js'
import type { Sorter } from '../../../lib/protocol/persistence/sorted-keys-interface.js'
import type { NameEncoder } from './encode-names.js'
import type { Emit, KeyChunk } from './pieces.js'

/** The scan of a prefix that the app has asked for. */
export type Scope = { readonly prefix: string; readonly sorter: Sorter }

/** A chunk is split when it has more keys. The lists of records have chunks of the same size. */
const chunkKeysMax = 512

/** The costs in the steps of base/slices.ts. */
const [scanSteps, sortSteps, emitSteps] = [1 / 32, 8, 1]

/** What the encoder knows of the cell, or of the name, in a row of the image. */
export type Contents = { cellAt(row: number): Change; hasExpiry(row: number): boolean }

/** Emits the pieces of a scope. */
export function* encodeKeys(names: NameEncoder, contents: Contents, { prefix, sorter }: Scope, emit: Emit): Work {
  const lists = new Map<string, KeyChunk[]>()
  const unsorted: number[] = []
  let steps = 0
  for (let row = 0; row < names.size; row += 1) {
    if (steps >= portionSteps) {
      yield steps
      steps = 0
    }
    steps += scanSteps
    if (!names.startsWith(row, prefix, sorter.naming.offset) || names.kindOf(row) !== registers.kind) continue
    const [name, cells] = [names.textOf(row), names.cellsOf(row)]
    const isSole = cells.length === 1 && names.twinOf(row) === noRow && !contents.hasExpiry(row)
    const cell = isSole ? contents.cellAt(cells[0] as number) : null
    const isLasting = cell !== null && momentOf(cell.expire) === Infinity
    const key = sorter.bareKeyOf({ name, sole: isLasting ? cell.body as RegisterWrite : null })
    if (typeof key === 'string' && isLasting) addKey(lists, sorter.prefixOf(name), key, cells[0] as number)
    else if (key !== undefined) unsorted.push(row)
    steps += sortSteps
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
