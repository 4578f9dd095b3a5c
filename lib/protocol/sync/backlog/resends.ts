/**
 * Lists the cells and names that a session sends again, regardless of the peer's version vector.
 */
import { LazyMap, LazySet } from '../../../base/lazy.js'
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
 * `isDropped` marks a name that `addIfDropped` has added.
 */
type Resend = { name: Name; author: Author | null; part: string; until: number; isDropped?: true }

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

  addName(name: Name): void {
    this.waiting.set(-name.id, { name, author: null, part: '', until: this.log.end })
  }

  /**
   * During a catch-up, adds a name and its markers if the peer may have dropped them: it was sent some of
   * their cells, but none that has not expired. Its vector goes on covering such cells.
   */
  addIfDropped(name: Name): void {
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
    const isKept = (cell: Change): boolean => isLive(cell) && cell.arrival > (value.expiry?.oldCellArrival ?? 0) && isHeld(cell)
    if (has(value, (cell) => isKept(cell) && cell.author.host !== peer?.host)) return
    // A peer that has missed an extension may have written its own cells after it had dropped the others.
    if (has(value, isKept) && !has(value, (cell) => cell.expire !== null && !this.isCovered(cell))) return
    if (!names.some((one) => has(one, (cell) => !isLive(cell) && isHeld(cell)))) return
    // A peer of 0.18.0 tells no time, and does not forward a revival by a duplicate. But it drops nothing before it is over.
    const isNotOver = (cell: Change): boolean => cell.expire !== null && lifetimes.overAt(value.kind, cell.expire) > soon
    const setter = peer?.clock === null ? value.expiry?.lastSetBy : null
    if (setter != null && has(value, (cell) => isNotOver(cell) && isHeld(cell))) this.addCell(setter)
    this.waiting.set(-value.id, { name: value, author: null, part: '', until: this.log.end, isDropped: true })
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
      yield* resend.isDropped ? this.coveredFirst(resend) : this.cellsOf(resend)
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
   * Yields a name's markers and cells, first those that the peer's vector covers. The session may end at any
   * frame, and the next one takes a live cell at the peer as proof that the peer has the older ones.
   * The peer's own changes keep their place in the catch-up, if it lacks them.
   */
  private *coveredFirst(resend: Resend): Generator<Change | null, void, undefined> {
    const { kind, text } = resend.name
    const isLacking = (cell: Change): boolean => !this.isCovered(cell) && !isPeersOwn(cell.author, this.session.peer)
    for (const isDue of [(cell: Change) => this.isCovered(cell), isLacking]) {
      for (const one of [markerKindOf(kind), kind]) {
        const name = this.log.names.find(one, text)
        if (name === undefined) continue
        for (const cell of this.cellsOf({ ...resend, name })) yield cell !== null && isDue(cell) ? cell : null
      }
    }
  }

  private *cellsOf({ name, author, part, until }: Resend): Generator<Change | null, void, undefined> {
    const cells = author === null ? this.log.cellsOf(name) : [this.log.names.find(name.kind, name.text)?.find(author, part)]
    for (const change of cells) {
      yield change !== undefined && (change.arrival <= until || change.from !== this.session.number) ? change : null
    }
  }
}
