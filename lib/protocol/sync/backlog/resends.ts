/**
 * Lists the cells and names that a session sends again, regardless of the peer's version vector.
 */
import { LazyMap, LazySet } from '../../../base/lazy.js'
import { boxKind } from '../../kinds/json-body.js'
import type { Author } from '../../log/author.js'
import type { Change } from '../../log/change.js'
import { momentOf } from '../../log/expire-time.js'
import type { Log } from '../../log/log.js'
import { isDeletable, markerKindOf } from '../../log/marker-names.js'
import type { Name } from '../../log/names.js'
import type { Session } from '../session.js'
import { isPeersOwn } from './newest-first.js'

/**
 * A cell to resend, or a whole name if `author` is null. `until` is the log's end at that time.
 * `isDropped` marks a name of `addDropped`, and `isRevival` a cell of `addRevival`.
 */
type Resend = { name: Name; author: Author | null; part: string; until: number; isDropped?: true; isRevival?: true }

/** A value with more cells may not get through a line that breaks every few kilobytes. */
const smallCellsMax = 32

export class Resends {
  /** Cells by row, and whole names by negative id. */
  private readonly waiting = new LazyMap<number, Resend>()
  /** Further names to resend, which a scan must find; null if there are none. */
  private scan: { isMeant: (name: Name) => boolean; until: number } | null = null
  /** The resend that is in progress; null if there is none. */
  private current: Generator<Change | null, void, undefined> | null = null
  /** The ids of the names that `addIfDropped` has looked at. */
  private readonly checked = new LazySet<number>()

  constructor(private readonly session: Session, private readonly log: Log) {}

  get isEmpty(): boolean {
    return this.waiting.size === 0 && (this.scan ?? this.current) === null
  }

  has({ row, name }: Change): boolean {
    return this.waiting.has(row) || this.waiting.has(-name.id)
  }

  addCell({ name, author, part, row }: Change): void {
    this.waiting.set(row, { name, author, part, until: this.log.end })
  }

  /** Adds a cell that only has to tell its value's expiry. */
  addRevival({ name, author, part, row }: Change): void {
    if (!this.waiting.has(row)) this.waiting.set(row, { name, author, part, until: this.log.end, isRevival: true })
  }

  addName(name: Name): void {
    this.waiting.set(-name.id, { name, author: null, part: '', until: this.log.end })
  }

  /**
   * During a catch-up, adds a name and its markers if the peer may have dropped them: it was sent some of
   * their cells, but none that has not expired. Its vector goes on covering such cells.
   *
   * These resends hold up all other changes, and start again after each break. So a large value that is
   * not over at the peer goes to `later`, which follows the catch-up.
   */
  addIfDropped(name: Name, later: Resends): void {
    const { number, peer, synced, replica: { clock, lifetimes, limits } } = this.session
    if (synced) return this.checked.clear()
    const { twin } = name
    if ((twin === undefined && name.size === 1) || this.checked.has(name.id)) return
    const names = twin === undefined ? [name] : [name, twin]
    const value = names.find(({ kind }) => isDeletable(kind))
    for (const { id } of names) this.checked.add(id)
    if (value === undefined) return
    const has = (one: Name, test: (cell: Change) => boolean): boolean => one.someCells(1, test).length > 0
    // What the peer has just sent may belong to a value that it has started from empty.
    const isHeld = (cell: Change): boolean => cell.from !== number && this.isCovered(cell)
    const soon = clock() + limits.skewMsMax
    const isLive = ({ expire }: Change): boolean => expire !== null && momentOf(expire) > soon
    // A live cell proves nothing about old cells that have come back since.
    const isKept = (cell: Change): boolean =>
      isLive(cell) && cell.arrival > (value.expiry?.notes.oldCellArrival ?? 0) && isHeld(cell)
    if (has(value, (cell) => isKept(cell) && cell.author.host !== peer?.host)) return
    // A peer that has missed an extension may have written its own cells after it had dropped the others.
    // A large value is worth a guess: if one of them arrived before that extension, it had missed none.
    const isLarge = value.size > smallCellsMax
    const keptFrom = value.someCells(Infinity, isKept).reduce((first, { arrival }) => Math.min(first, arrival), Infinity)
    const isMissed = (cell: Change): boolean =>
      cell.expire !== null && !this.isCovered(cell) && (!isLarge || cell.arrival < keptFrom)
    if (keptFrom < Infinity && !has(value, isMissed)) return
    if (!names.some((one) => has(one, (cell) => !isLive(cell) && isHeld(cell)))) return
    const isNotOver = (cell: Change): boolean => cell.expire !== null && lifetimes.overAt(value.kind, cell.expire) > soon
    if (isLarge && has(value, (cell) => isNotOver(cell) && isHeld(cell) && !isKept(cell)))
      names.forEach((one) => later.addName(one))
    else this.addDropped(value, later)
  }

  /** Adds a value that the peer may have dropped, with its markers, in an order that survives a cut (`coveredFirst`). */
  addDropped(value: Name, later: Resends): void {
    // A group's member would take the old cells for over, unless a new one came first. A pub's boxes go to members.
    if (!this.session.replica.nameRules.believesKnown || value.kind === boxKind) {
      for (const one of [value.markers, value]) if (one !== undefined) later.addName(one)
    } else this.waiting.set(-value.id, { name: value, author: null, part: '', until: this.log.end, isDropped: true })
  }

  /** Whether the peer's version vector covers a change. */
  isCovered({ author, seq }: Change): boolean {
    return this.session.peer?.covers(author, seq) === true
  }

  search(isMeant: (name: Name) => boolean): void {
    this.scan = { isMeant, until: this.log.end }
  }

  /** Returns the next cell's current change; null for a skipped cell or name, and undefined at the end. */
  next(): Change | null | undefined {
    while (!this.isEmpty) {
      this.current ??= this.takeAll()
      const next = this.current.next()
      if (next.done !== true) return next.value
      this.current = null
    }
    return undefined
  }

  private *takeAll(): Generator<Change | null, void, undefined> {
    for (const [key, resend] of this.waiting) {
      this.waiting.delete(key)
      if (resend.isDropped) yield* this.coveredFirst(resend)
      else yield* resend.isRevival ? this.revival(resend) : this.cellsOf(resend)
    }
    const search = this.scan
    if (search === null) return
    this.scan = null
    for (const name of this.log.names) {
      if (search.isMeant(name)) yield* this.cellsOf({ name, author: null, part: '', until: search.until })
      else yield null
    }
  }

  /**
   * Yields a name's markers, so that no deleted count shows, and then its cells, first those that the peer's
   * vector covers or that are over. The session may end at any frame, and the next one takes a live cell at the peer as proof
   * that the peer has the older ones.
   * The peer's own changes keep their place in the catch-up, if it lacks them.
   */
  private *coveredFirst(resend: Resend): Generator<Change | null, void, undefined> {
    // A vector ends at an author's last live change, so it may cover such a cell in the next session.
    const isPast = ({ name, expire }: Change): boolean => this.session.replica.lifetimes.isPast(name.kind, undefined, expire)
    for (const kind of [markerKindOf(resend.name.kind), resend.name.kind]) {
      yield* this.cellsWhere(resend, kind, (cell) => this.isCovered(cell) || (isPast(cell) && this.isLacking(cell)))
      yield* this.cellsWhere(resend, kind, (cell) => this.isLacking(cell) && !isPast(cell))
    }
  }

  /** Yields a revived cell behind its value's new markers. It is needless once the change that set the expiry is here. */
  private *revival(resend: Resend): Generator<Change | null, void, undefined> {
    const { kind, text } = resend.name
    if (this.log.names.find(kind, text)?.expiry?.lastSetBy != null) return yield null
    yield* this.cellsWhere(resend, markerKindOf(kind), (cell) => this.isLacking(cell))
    yield* this.cellsOf(resend)
  }

  private isLacking(cell: Change): boolean {
    return !this.isCovered(cell) && !isPeersOwn(cell.author, this.session.peer)
  }

  /** Yields the cells that pass a test, of the name with that kind and the text of `resend`. */
  private *cellsWhere(resend: Resend, kind: string, test: (cell: Change) => boolean): Generator<Change | null, void, undefined> {
    const name = this.log.names.find(kind, resend.name.text)
    if (name === undefined) return
    for (const cell of this.cellsOf({ ...resend, name, author: null })) yield cell !== null && test(cell) ? cell : null
  }

  private *cellsOf({ name, author, part, until }: Resend): Generator<Change | null, void, undefined> {
    const cells = author === null ? this.log.cellsOf(name) : [this.log.names.find(name.kind, name.text)?.find(author, part)]
    for (const change of cells) {
      yield change !== undefined && (change.arrival <= until || change.from !== this.session.number) ? change : null
    }
  }
}
