/**
 * Chooses the changes of a full pass (backlog.ts), and remembers which of them were sent.
 *
 * After the pass, the session claims the changes that had arrived at its start. So the peer must get
 * each of those, or a *newer* change that stands for it: one that has arrived since.
 *
 * 1. The pass visits each row that existed at its start, and sends the row's current change. For each
 *    newer change among those, it also visits one added row. Other added rows are left to the cursor,
 *    or constant inserts would keep the pass from ending. `sent` makes an exception for unknown kinds.
 * 2. A newer change can supersede a cell that the pass has not reached, from a row that the pass will
 *    not visit. That row is then *owed*, and is sent before the claim.
 * 3. A newer removal is sent only with the newer cells of its value. Otherwise the peer could see a
 *    lock as free that has only changed hands.
 * 4. Rule 2 only moves a debt from one row to another. Rule 3 adds debts, so it is given up if removals
 *    are written faster than they are sent.
 * 5. If rule 2 would owe too many rows, the pass claims nothing. The next pass then sends them.
 */
import { countBefore } from '../../../base/binary-search.js'
import { LazyMap, LazySet } from '../../../base/lazy.js'
import { clearPart } from '../../kinds/set-body.js'
import type { Author } from '../../log/author.js'
import type { Change } from '../../log/change.js'
import { isMarkerKind } from '../../log/marker-names.js'
import type { Name } from '../../log/names.js'
import type { Replica } from '../../replica/replica.js'
import { RowSet } from './row-set.js'

/** Each release restarts a pass. After this many starts it holds nothing back, so that it can end. */
export const startsMax = 3

/** A pass owes at most this many rows, which bounds its memory. Half are reserved for rule 2. */
export const owedMax = 1 << 16

/** Rule 3 ends when the owed rows were sent twice on average, plus this many further sends. */
const repeatsSpare = 16

/** The pass has visited the rows from `row` on when the log ended at `end`. */
type Visit = { row: number; end: number }

export class FullPass {
  /** Whether the peer has all that the claim covers, once `next` has returned undefined. */
  canClaim = true
  /** The cells in this row and in later ones were added since the pass started. */
  private readonly addedFrom = this.replica.log.names.cells.end
  /** The pass visits the rows before this one. */
  rows = this.addedFrom
  /** The row that is visited next. */
  private row = 0
  private readonly cells: Iterator<Change> = this.replica.log.cells()
  /** At most one for each frame, so a slow peer costs no memory for each cell. */
  private readonly visits: Visit[] = []
  /** The authors whose changes this pass has held back. `hasServed` cannot vouch for those. */
  private readonly heldBack = new LazySet<Author>()
  /** A thousand slow peers may each be owed the rows of one large deletion. */
  private readonly owed = new RowSet()
  /** Goes through `owed`, including the rows that are added later. */
  private payments: Iterator<number> | null = null
  /** For each row that was owed, the arrival of the change that was sent. */
  private readonly paid = new LazyMap<number, number>()
  private paymentCount = 0
  /** The ids of the sets that were cleared. Only a set's first clear makes its elements owed. */
  private readonly cleared = new LazySet<number>()
  /** The values that `oweValue` has searched while the log ended at `end`. */
  private searched: { end: number; values: Set<string> } | null = null

  /**
   * @param from the log position up to which everything was sent before the pass
   * @param end the log position up to which the pass claims
   */
  constructor(private readonly replica: Replica, public from: number, readonly end: number, public starts: number) {}

  /** Whether the change from `next` must not be held back: it is owed, or the pass has restarted too often. */
  get mustSend(): boolean {
    return this.starts >= startsMax || this.row === Infinity
  }

  /** Returns the next change that the peer needs for the claim; null for a skipped row, and undefined at the end. */
  next(): Change | null | undefined {
    const { log } = this.replica
    const next = this.row < this.rows ? this.cells.next() : null
    if (next === null || next.done === true || next.value.row >= this.rows) return this.pay()
    if (this.visits.at(-1)?.end !== log.end) this.visits.push({ row: this.row, end: log.end })
    this.row = next.value.row + 1
    return next.value.arrival > this.from ? next.value : null
  }

  /** Call if the change from `next` is held back. */
  holdBack({ author }: Change): void {
    this.heldBack.add(author)
  }

  /** Call if the change from `next` is sent. */
  sent(change: Change): void {
    if (change.arrival <= this.end || this.isChasing) return
    const { name, author, part } = change
    if (this.row <= this.addedFrom) {
      const { end } = this.replica.log.names.cells
      // A pub cannot see which name a group's marker belongs to. So it sends all that was added before.
      this.rows = this.replica.knowsKind(name.kind) ? Math.min(this.rows + 1, end) : end
    }
    if (this.isRemoval(change)) this.oweValue(change)
    // A counter would show its deleted counts without the markers that quote them.
    else if (name.markers !== undefined) this.oweAll(name.markers.cells(author.id + part), owedMax / 2)
  }

  /** Whether the pass has sent a change, or has found that the peer does not need it. */
  hasServed(change: Change): boolean {
    const { row, arrival, author } = change
    if (this.paid.get(row) === arrival) return true
    if (row >= Math.min(this.row, this.rows) || arrival <= this.from || this.heldBack.has(author)) return false
    const visit = this.visits[countBefore(this.visits, (one) => one.row <= row) - 1]
    return visit !== undefined && arrival <= visit.end
  }

  /** Call when a stored change has superseded others. */
  superseded(change: Change, dropped: readonly Change[]): void {
    const isUnsent = ({ row, arrival }: Change): boolean =>
      this.owed.has(row) || (row >= this.row && row < this.rows && arrival > this.from)
    if (!this.canClaim || !dropped.some(isUnsent)) return
    for (const { row } of dropped) this.owed.delete(row)
    // If `change` is superseded itself, or has only let another cell act, any cell of its value may be the successor.
    const isIndirect = dropped.some(({ row, name }) => row === change.row || name.kind !== change.name.kind)
    const successors = isIndirect ? this.cellsOfValue(change, false) : [change]
    if (!this.oweAll(successors, owedMax)) this.canClaim = false
  }

  /** Whether removals are written faster than they are sent. They would then owe each other permanently. */
  private get isChasing(): boolean {
    return this.paymentCount > 2 * this.paid.size + repeatsSpare
  }

  /** Whether a change may remove a value. Any change of an unknown kind may. */
  private isRemoval({ name, part, body }: Change): boolean {
    const kind = this.replica.kind(name.kind)
    if (!this.replica.knowsKind(name.kind) || isMarkerKind(name.kind) || kind.removes?.(body) === true) return true
    // The clear of an expiring value. A counter reduces too, but its cells do not depend on each other.
    return kind.superseded !== undefined && kind.reduces?.(name, { part, body, before: undefined }) === true
  }

  /**
   * Lists the cells that decide a value together with a change: those of its name, and the markers. Each
   * element of a set is a value of its own. `isWide` lists all elements.
   */
  private cellsOfValue({ name, part }: Change, isWide: boolean): Change[] {
    return [name, name.twin].flatMap((one): Change[] => {
      if (one === undefined) return []
      return this.hasElements(one) && !isWide ? [...one.cells(part), ...one.cells(clearPart)] : one.cells()
    })
  }

  private hasElements({ kind }: Name): boolean {
    return kind === 'set' || !this.replica.knowsKind(kind)
  }

  /** Searches a value once while the log stays the same, because each of 1,000 authors may have a removal in it. */
  private oweValue(removal: Change): void {
    const { name } = removal
    const place = name.placeOf(removal.part)
    const { end } = this.replica.log
    const key = `${name.id} ${this.hasElements(name) ? place : ''}`
    if (this.searched?.end !== end || this.searched.values.size === owedMax) this.searched = { end, values: new Set() }
    if (this.searched.values.has(key)) return
    this.searched.values.add(key)
    const cells = this.cellsOfValue(removal, place === clearPart && !this.cleared.has(name.id))
    if (place === clearPart && cells.some((cell) => name.placeOf(cell.part) !== clearPart)) this.cleared.add(name.id)
    this.oweAll(cells, owedMax / 2)
  }

  /** Owes the newer ones of some cells, unless they were sent, or are still to be visited. Returns false if `max` rows are too few. */
  private oweAll(cells: readonly Change[], max: number): boolean {
    for (const cell of cells) {
      const isAhead = cell.row >= this.row && cell.row < this.rows
      if (cell.arrival <= this.end || isAhead || this.hasServed(cell)) continue
      if (this.owed.size + this.paid.size >= max) return false
      this.owed.add(cell.row)
    }
    return true
  }

  /** Like `next`, after the last row. */
  private pay(): Change | null | undefined {
    this.row = Infinity
    if (this.owed.size === 0 || !this.canClaim) return undefined
    this.payments ??= this.owed.drain()
    const row = this.payments.next().value as number
    const change = this.replica.log.names.cells.heldAt(row)
    if (change === undefined || this.hasServed(change)) return null
    this.paid.set(row, change.arrival)
    this.paymentCount += 1
    return change
  }
}
