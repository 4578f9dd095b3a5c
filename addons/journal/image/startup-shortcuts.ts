/**
 * Spares a host that has started from an image the passes over all its names.
 *
 * Both shortcuts rest on one fact: a cell of the image in row `n` has the arrival `n + 1`, and every
 * later change has a higher arrival than all of them. So it is cheap to tell what has changed.
 */
import type { Author } from '../../../lib/protocol/log/author.js'
import type { CellBlock } from '../../../lib/protocol/log/cells.js'
import { noRow } from '../../../lib/protocol/log/change.js'
import type { Log } from '../../../lib/protocol/log/log.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { blockBits, blockRows, offsetOf } from '../../../lib/protocol/log/row-allocator.js'
import type { Sorter } from '../../../lib/protocol/persistence/sorted-keys-interface.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { identityIn } from '../../../lib/protocol/signed/identity.js'
import type { KeyChunk, KeysPiece, ScopePiece } from './pieces.js'

/** The keys of the lists under one prefix, and the rows of the names that have no such key. */
type SortedScope = ScopePiece & { lists: Map<string, KeyChunk[]> }

/** To find more changes than these would block for too long. A plain scan can pause. */
const changesMax = 100_000

/** So many changed names are quickly listed, even if the store has no others. */
const fewNamesMax = 1_000

export class StartupShortcuts {
  #scopes: SortedScope[] = []
  /** The rows of the names that have lost a cell in the journal's tail. */
  readonly #shrunk = new Set<number>()
  /** The number of the image's cells, and the log's latest arrival at that time. */
  readonly #cellCount: number
  readonly #end: number

  /** Call it when the log holds exactly the image's cells. */
  constructor(private readonly replica: Replica) {
    this.#cellCount = replica.log.size
    this.#end = replica.log.end
  }

  /** The keys follow their scope. */
  addSorted(piece: ScopePiece | KeysPiece): void {
    if (piece.type === 'scope') return void this.#scopes.push({ ...piece, lists: new Map() })
    const { lists } = this.#scopes.at(-1) as SortedScope
    const chunks = lists.get(piece.list)
    if (chunks === undefined) lists.set(piece.list, [piece])
    else chunks.push(piece)
  }

  noteRemoval({ row }: Name): void {
    this.#shrunk.add(row)
  }

  /** The names that may be empty, or have superseded cells. Undefined if that may be any name. */
  doubtfulNames(): Name[] | undefined {
    const { log } = this.replica
    // To list a name costs far more than to visit it in a pass over all names.
    const namesMax = Math.max(fewNamesMax, log.size / 16)
    const changed = this.#changedNames(namesMax)
    return changed.size > namesMax ? undefined : heldNames(log, new Set([...this.#shrunk, ...changed]))
  }

  /**
   * Gives a sorter the image's keys of the rows under a prefix. Returns the names that it must still scan,
   * in batches; the scan corrects the keys of rows that have changed. Returns undefined if the image has no keys.
   */
  scan(prefix: string, sorter: Sorter): Iterable<Name[]> | undefined {
    const { offset } = sorter.naming
    const scope = this.#scopes.find((one) => one.offset === offset && one.prefix === prefix)
    // A sorter that has scanned some of a scope's lists can no longer take their keys.
    const overlaps = (other: string): boolean => other.startsWith(prefix) || prefix.startsWith(other)
    this.#scopes = this.#scopes.filter((one) => one.offset !== offset || !overlaps(one.prefix))
    const { log } = this.replica
    if (scope === undefined || log.end - this.#end > changesMax) return undefined
    const isIntact = this.#intactTest(sorter)
    const unsorted = new Set([...scope.unsorted, ...this.#changedNames()])
    const leaveOut = (row: number): void => void unsorted.add(nameRowOf(log, row))
    for (const [list, all] of scope.lists) {
      const chunks = isIntact === null ? all : all.flatMap((chunk) => keysThatPass(chunk, isIntact, leaveOut))
      cutOutdated(chunks, sorter, leaveOut)
      if (chunks.length > 0) sorter.keys.load(list, chunks.map(({ keys }) => keys), chunks.map(({ rows }) => rows))
    }
    return batchesOf(log, [...unsorted], prefix, offset)
  }

  /** The rows of the names with a change that has arrived after the image, and of their twins. Stops above `max` rows. */
  #changedNames(max = Infinity): Set<number> {
    const { log, log: { names } } = this.replica
    const rows = new Set<number>()
    log.arrivals.after(this.#cellCount, ({ row }) => {
      const nameRow = nameRowOf(log, row)
      const twinRow = names.blocks[nameRow >> blockBits]?.twins?.[offsetOf(nameRow)] ?? noRow
      rows.add(nameRow)
      if (twinRow !== noRow) rows.add(twinRow)
      return rows.size <= max
    })
    return rows
  }

  /** Returns a test of whether the image's cell in a row is still held, shown and lasting. Null if all are. */
  #intactTest({ port }: Sorter): ((row: number) => boolean) | null {
    const { log, log: { names, names: { cells } }, lifetimes, signing } = this.replica
    const isHidden = ({ id }: Author): boolean => port.hidden.has(identityIn(id))
    const hidden = new Set(signing === null ? [] : [...log.everyAuthor()].filter(isHidden))
    if (hidden.size + log.drops + lifetimes.size === 0) return null
    return (row) => {
      if (cells.rankIn(row, null) !== row + 1) return false
      const nameRow = nameRowOf(log, row)
      const hasExpiry = names.blocks[nameRow >> blockBits]?.expiries?.[offsetOf(nameRow)] != null
      return !hasExpiry && (hidden.size === 0 || !hidden.has(cells.at(row).author))
    }
  }
}

function nameRowOf({ names: { cells } }: Log, row: number): number {
  return (cells.blocks[row >> blockBits] as CellBlock).names[offsetOf(row)] as number
}

/** The names in some rows, in the order of the table. A row may have been freed. */
function heldNames({ names }: Log, rows: Iterable<number>): Name[] {
  const used = Int32Array.from(rows).sort().filter((row) => offsetOf(row) < (names.blocks[row >> blockBits]?.used ?? 0))
  return Array.from(used, (row) => names.at(row)).filter(({ isHeld }) => isHeld)
}

/** Like `scanNames`, for the names in some rows. */
function* batchesOf(log: Log, rows: readonly number[], prefix: string, offset: number): Generator<Name[], void, undefined> {
  for (let from = 0; from < rows.length; from += blockRows)
    yield heldNames(log, rows.slice(from, from + blockRows)).filter(({ text }) => text.startsWith(prefix, offset))
}

/** Returns the chunk without the keys that fail a test, or nothing if all do. */
function keysThatPass(chunk: KeyChunk, passes: (row: number) => boolean, leaveOut: (row: number) => void): KeyChunk[] {
  if (chunk.rows.every(passes)) return [chunk]
  const kept: KeyChunk = { keys: [], rows: [] }
  chunk.rows.forEach((row, i) => {
    if (!passes(row)) return leaveOut(row)
    kept.keys.push(chunk.keys[i] as string)
    kept.rows.push(row)
  })
  return kept.keys.length === 0 ? [] : [kept]
}

/** Removes the last keys of a list, if the clock was set back so far that their rows are now in the future. */
function cutOutdated(chunks: KeyChunk[], { naming }: Sorter, leaveOut: (row: number) => void): void {
  for (let last = chunks.at(-1); last !== undefined && naming.isOutdated(last.keys.at(-1) as string); last = chunks.at(-1)) {
    last.keys.pop()
    leaveOut(last.rows.pop() as number)
    if (last.keys.length === 0) chunks.pop()
  }
}
