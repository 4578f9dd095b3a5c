/**
 * Sums the hashes of the cells of some kinds. The sums are equal at hosts with equal content, and
 * otherwise show where the hosts differ.
 *
 * A cell's hash covers its author, its seq and its *position* (a hash of its name and part). The
 * first 12 bits of the position, two base-64 digits, select a *bucket*. The cells of an expiring
 * name go to a *span* instead: the time interval that contains the expiry. So a comparison can
 * leave out the names that expire soon.
 *
 * Each checksum is a sum of hashes in two 32-bit integers (*lanes*). The order does not matter, and
 * a hash can be subtracted again (incremental hashing by addition; Bellare, Micciancio, 1997). This
 * detects accidental differences. It is not a signature: an attacker who may write many cells can
 * make two sums equal.
 *
 * The hashes of the cells' values are summed later, in a third lane (`bodies`). That lane alone
 * differs if an author used one seq for two values, or if memory is corrupt.
 */
import type { Change } from '../log/change.js'
import { numberIn } from '../../base/base64-digits.js'
import { momentOf } from '../log/expire-time.js'
import type { Expire } from '../log/expire-time.js'
import { addPart, emptyPart, hashFrom, highOf, lanesOf, lowOf, scrambled, seedOf } from '../log/hash-lanes.js'
import type { Part } from '../log/hash-lanes.js'
import type { Name } from '../log/names.js'
import type { Expiry } from '../log/name-expiry.js'

/** Replaces the author's hash when the expiry of a name is hashed. */
const expiryLanes = { low: 0x656e6473, high: 0x74696d65 }

/** To move a name to another span takes as long as counting this many cells. */
const moveCells = 3

/** The contribution of a cell or an expiry to the checksums, and its position. */
type Counted = Part & { position: number }

/**
 * The sum over the cells and the expiry of one name. It lets the name move to another span in one
 * step.
 */
type ExpiringSum = Counted & {
  /** The expiry that the sum includes. */
  expire: Expire
  /** Whether it includes the hash of that expiry (`isExpiryCompared`). */
  hasEnd: boolean
  /** The start of the use whose cells it includes (`Expiry.lastStart`). */
  start: number
  /** The value of `pass` when `bodies` was computed. */
  pass: number
}

/** Whether hosts compare the expiry of a name. A counter's quotes may all be of earlier uses, which some hosts have dropped. */
export function isExpiryCompared({ kind, expiry }: Name): boolean {
  return !expiry?.lastStart || !kind.startsWith('-counter')
}

export class CellChecksums {
  /** Sums over names that never expire, by the first and then the second digit of the position. */
  readonly buckets: Part[][] = []
  /** Sums over expiring names, by the index of the span in which they expire. */
  readonly spans = new Map<number, Part>()
  /** The sum of all buckets and spans. */
  private readonly all = emptyPart()
  /** No span has a lower index. */
  private lowest = Infinity
  /**
   * Expiries that changed since they were counted. A host without peers never counts, so `empty`
   * must remove the entries of names without cells. A Set would take long to grow to a million.
   */
  private readonly moved: Expiry[] = []
  /** The current mark: a coarse timestamp that each sum gets when it changes (`touched`). */
  private latest = 0
  /** How often `recount` has restarted the summing of values. */
  private pass = 0
  /**
   * Cache for the position of the last name, because cells of one name usually follow each other.
   */
  private lastId = 0
  private lastPosition = 0

  constructor(
    readonly spanMs: number,
    /** Returns a hash of a cell's value. */
    private readonly hashValue: (change: Change) => number,
    /** Whether a cell does not count if the last use of its name has that start. */
    private readonly isLeftOut: (change: Change, start: number) => boolean
  ) {}

  /**
   * Sets the mark for all subtrees that change from now on. Removes spans that have been empty
   * since before the `oldest` mark.
   */
  mark(latest: number, oldest = latest): void {
    this.latest = latest
    for (const [index, { cells, touched }] of this.spans) if (cells === 0 && touched < oldest) this.spans.delete(index)
  }

  /**
   * Returns the position of a part's cells. Other parts have the same position only by hash
   * collision.
   */
  positionOf(name: Name, part: string): number {
    if (name.id !== this.lastId) {
      this.lastId = name.id
      this.lastPosition = hashFrom(seedOf(name.kind), name.text)
    }
    return part === '' ? this.lastPosition : hashFrom(this.lastPosition, part)
  }

  /** Adds a cell to the checksums, without its value. */
  put(change: Change): void {
    this.count(change.name, this.cell(change, false), 1)
  }

  /** Subtracts a counted cell, and also its value if `hasValue` is true. */
  subtract(change: Change, hasValue: boolean): void {
    this.count(change.name, this.cell(change, hasValue), -1)
  }

  /** Adds the value of a cell that `put` has added. The subtree does not count as changed. */
  embody(change: Change): void {
    const { position, bodies } = this.cell(change, true)
    this.count(change.name, { position, low: 0, high: 0, bodies, cells: 0, touched: 0 }, 1)
  }

  /** Removes all values from the checksums, so that they can be counted again. */
  recount(): void {
    this.pass += 1
    this.all.bodies = 0
    for (const part of [...this.buckets.flat(), ...this.spans.values()]) part.bodies = 0
  }

  /** Called when the last cell of a name was removed. */
  empty({ expiry }: Name): void {
    if (expiry === null) return
    this.unlist(expiry)
    this.countExpiry(expiry, -1)
    expiry.counted = null
  }

  /** Records a changed expiry, which `settle` counts later. Names without cells are ignored. */
  extend(expiry: Expiry): void {
    if (expiry.movedIndex < 0 && !expiry.name.isEmpty) expiry.movedIndex = this.moved.push(expiry) - 1
  }

  /** Removes an expiry from `moved`. The last one takes its place. */
  private unlist(expiry: Expiry): void {
    if (expiry.movedIndex < 0) return
    const last = this.moved.pop() as Expiry
    if (last !== expiry) this.moved[last.movedIndex = expiry.movedIndex] = last
    expiry.movedIndex = -1
  }

  /**
   * Moves names whose expiry changed to their new spans, for about the work of `max` cells. Returns
   * the unused rest of `max`.
   *
   * The checksums contain cells up to the log position `countedTo`, and values up to `valuesTo`.
   * Only those are moved.
   */
  settle(countedTo: number, valuesTo: number, max: number): number {
    let left = max
    for (let expiry = this.moved.at(-1); expiry !== undefined; expiry = this.moved.at(-1)) {
      this.unlist(expiry)
      left -= moveCells + this.moveStart(expiry, countedTo, valuesTo) + this.move(expiry, countedTo, valuesTo)
      if (left <= 0) break
    }
    return left
  }

  /** Returns the sum over all names that never expire, or expire in span `index` or later. */
  sumFrom(index: number): Part {
    const sum = { ...this.all }
    const { spans } = this
    if (index - this.lowest > spans.size) {
      for (const [i, span] of spans) if (i < index) addPart(sum, span, -1)
      return sum
    }
    while (this.lowest < index && !spans.has(this.lowest)) this.lowest += 1
    for (let i = this.lowest; i < index; i += 1) {
      const span = spans.get(i)
      if (span !== undefined) addPart(sum, span, -1)
    }
    return sum
  }

  /** Returns the sums at an address: of one span, or of the buckets under one or two digits. */
  partsAt(address: string): readonly (Part | undefined)[] {
    if (address.includes('.')) return [this.spans.get(parseInt(address, 10))]
    const buckets = this.buckets[numberIn(address, 0, 1)] ?? []
    return address.length === 1 ? buckets : [buckets[numberIn(address, 1, 1)]]
  }

  /** Returns a cell's contribution to the checksums, with or without its value. */
  cell(change: Change, hasValue: boolean): Counted {
    const { name, part, author, seq } = change
    const position = this.positionOf(name, part)
    const start = (name.expiry?.counted as ExpiringSum | null | undefined)?.start ?? 0
    if (this.isLeftOut(change, start)) return { position, low: 0, high: 0, bodies: 0, cells: 0, touched: 0 }
    const lanes = author.lanes ??= lanesOf(author.id)
    const low = lowOf(position, lanes, seq)
    const high = highOf(position, lanes, seq)
    return {
      position,
      low,
      high,
      bodies: hasValue ? scrambled(low ^ this.hashValue(change)) : 0,
      cells: 1,
      touched: this.latest
    }
  }

  /** Returns the contribution of a name's expiry to the checksums. */
  end(name: Name, expire: number): Counted {
    const position = this.positionOf(name, '')
    const low = lowOf(position, expiryLanes, expire)
    const high = highOf(position, expiryLanes, expire)
    return { position, low, high, bodies: 0, cells: 0, touched: this.latest }
  }

  /** Returns the index of the span that counts a name; `Infinity` if the name does not expire. */
  spanOf({ expiry }: Name): number {
    return expiry === null ? Infinity : this.indexOf(this.partOf(expiry).expire)
  }

  private indexOf(expire: Expire): number {
    return Math.floor(momentOf(expire) / this.spanMs)
  }

  private partOf(expiry: Expiry): ExpiringSum {
    // Object.assign is used because V8 takes microseconds to spread an object and add fields.
    const part = (expiry.counted ??= Object.assign(emptyPart(), {
      position: 0,
      expire: null,
      hasEnd: false,
      start: 0,
      pass: 0
    })) as ExpiringSum
    // Discard a sum of values from an earlier pass.
    if (part.pass !== this.pass) part.bodies = 0
    part.pass = this.pass
    return part
  }

  /** Adds a contribution to the name's span or bucket, or subtracts it if `sign` is -1. */
  private count(name: Name, counted: Counted, sign: 1 | -1): void {
    addPart(this.all, counted, sign)
    const index = this.spanOf(name)
    if (index === Infinity) addPart(this.bucketAt(counted.position), counted, sign)
    else this.countInSpan(name, index, counted, sign)
  }

  private bucketAt(position: number): Part {
    return (this.buckets[position >>> 26] ??= [])[(position >>> 20) & 63] ??= emptyPart()
  }

  private countInSpan(name: Name, index: number, counted: Part, sign: 1 | -1): void {
    addPart(this.partOf(name.expiry as Expiry), counted, sign)
    let span = this.spans.get(index)
    if (span === undefined) this.spans.set(index, span = emptyPart())
    this.lowest = Math.min(this.lowest, index)
    addPart(span, counted, sign)
  }

  /** Adds or subtracts the name's expiry, as it was last counted. */
  private countExpiry(expiry: Expiry, sign: 1 | -1): void {
    const part = this.partOf(expiry)
    if (sign === 1) part.hasEnd = isExpiryCompared(expiry.name)
    if (part.expire !== null && part.hasEnd) this.count(expiry.name, this.end(expiry.name, part.expire), sign)
  }

  /** Counts the cells of a name's present last use, in place of those of the earlier one. Returns the number of visited cells. */
  private moveStart(expiry: Expiry, countedTo: number, valuesTo: number): number {
    const { name, lastStart } = expiry
    const part = this.partOf(expiry)
    if (part.start === lastStart) return 0
    const cells = name.someCells(
      Infinity,
      (cell) => cell.arrival <= countedTo && this.isLeftOut(cell, part.start) !== this.isLeftOut(cell, lastStart)
    )
    for (const cell of cells) this.subtract(cell, cell.arrival <= valuesTo)
    part.start = lastStart
    for (const cell of cells) this.count(name, this.cell(cell, cell.arrival <= valuesTo), 1)
    return name.size
  }

  /**
   * Moves a name to the span of its current expiry. Between buckets and a span, the name moves cell
   * by cell. Returns the number of those cells.
   */
  private move(expiry: Expiry, countedTo: number, valuesTo: number): number {
    const { name, expire } = expiry
    const from = this.spanOf(name)
    const to = this.indexOf(expire)
    const part = this.partOf(expiry)
    this.countExpiry(expiry, -1)
    const cells = from !== to && Math.max(from, to) === Infinity ? name.cells() : []
    const sum = emptyPart()
    if (from !== to && Math.max(from, to) < Infinity) addPart(sum, part)
    sum.touched = this.latest
    for (const change of cells) {
      if (change.arrival > countedTo) continue
      const one = this.cell(change, change.arrival <= valuesTo)
      addPart(this.bucketAt(one.position), one, to === Infinity ? 1 : -1)
      addPart(sum, one)
    }
    if (from !== to && from < Infinity) this.countInSpan(name, from, sum, -1)
    if (from !== to && to < Infinity) this.countInSpan(name, to, sum, 1)
    part.expire = expire
    this.countExpiry(expiry, 1)
    return cells.length
  }
}
