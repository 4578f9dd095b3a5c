/**
 * Presents the checksums of the kinds that both hosts audit as one hash tree.
 *
 * A cell's *position* is the hash of its name and part. The first two base-64 digits of a position
 * are the *address* of a *bucket*, such as `Qx`. The address `Q` stands for 64 buckets, and `Part`
 * holds the sums at an address.
 *
 * Expiring names are kept separately, grouped by the time interval (*span*) in which they expire.
 * Messages carry shortened checksums, which depend on a number that changes with each audit
 * (`salt`).
 */
import { digitsOf } from '../../base/base64-digits.js'
import { addPart, emptyPart, shortened } from '../log/hash-lanes.js'
import type { Part, Sum } from '../log/hash-lanes.js'
import { sliceSteps } from '../../base/slices.js'
import type { Log } from '../log/log.js'
import type { Name } from '../log/names.js'
import type { CellChecksums } from './cell-checksums.js'

/**
 * The checksum of all names that never expire, or expire at `from` or later. `from` is the start of
 * a span. `bodies` is the checksum of their values; null until all values are counted.
 */
export type RootChecksum = { from: number; text: string; bodies: string | null }

/** The 64 digits. Each is the address of one child of the root. */
export const digits: readonly string[] = /* @__PURE__ */ Array.from({ length: 64 }, (_, i) => digitsOf(i, 1))

/** Sent in place of the checksum of a subtree that changed too recently to be compared. */
export const unquiet = '.....'

/** Names and cells per step of a scan. Each takes half a step of a slice. */
const scanMax = 2 * sliceSteps

export class HashTree {
  constructor(
    readonly checksums: readonly CellChecksums[],
    readonly salt = 0,
    /** Whether the checksums also cover the values of cells. */
    readonly bodies = false,
    /** A subtree is quiet, and can be compared, if its last change was before this timestamp. */
    private readonly quietMark = 0
  ) {}

  get spanMs(): number {
    return (this.checksums[0] as CellChecksums).spanMs
  }

  root(from: number, areBodiesCounted: boolean): RootChecksum {
    const sum = emptyPart()
    for (const one of this.checksums) addPart(sum, one.sumFrom(from / this.spanMs))
    return { from, text: hex(sum.low) + hex(sum.high), bodies: areBodiesCounted ? hex(sum.bodies) : null }
  }

  /** Returns the sum at an address: a whole span, or one or two digits. */
  part(address: string): Part {
    const sum = emptyPart()
    for (const one of this.checksums) for (const part of one.partsAt(address)) if (part !== undefined) addPart(sum, part)
    return this.withValues(sum)
  }

  /** Shortens a checksum to the five digits of a message. */
  short(sum: Sum): string {
    return digitsOf(shortened(sum, this.salt) >>> 2, 5)
  }

  /** The checksum of an empty subtree. */
  get empty(): string {
    return this.short({ low: 0, high: 0 })
  }

  /** Returns the checksum of a subtree, or `unquiet` if the subtree changed recently. */
  quiet(address: string): string {
    const part = this.part(address)
    return part.touched < this.quietMark ? this.short(part) : unquiet
  }

  /** Returns the indexes of all spans from `from` on, in ascending order. */
  spansFrom(from: number): number[] {
    const indexes = new Set(this.checksums.flatMap(({ spans }) => [...spans.keys()]))
    return [...indexes].filter((index) => index >= from).sort((a, b) => a - b)
  }

  /**
   * Calls `visit` for each part of a name in these buckets, and with the part null for each name in
   * these spans. No index leads there, so this reads all names, and yields after each slice of them.
   */
  *scan(log: Log, addresses: ReadonlySet<string>, visit: (name: Name, part: string | null) => void): Generator<void> {
    const hasBuckets = [...addresses].some((address) => !address.endsWith('.'))
    let steps = 0
    for (const name of log.names) {
      steps += 1
      if (steps % scanMax === 0) yield
      const checksums = this.checksums.find((one) => one === log.checksums?.of(name.kind))
      if (checksums === undefined) continue
      const span = checksums.spanOf(name)
      if (addresses.has(`${span}.`)) visit(name, null)
      if (span !== Infinity || !hasBuckets) continue
      const isMeant = (part: string): boolean => addresses.has(bucketOf(checksums.positionOf(name, part)))
      // An expiry of 0 (never) lies at the position of the empty part.
      if (name.expiry?.expire === 0 && isMeant('')) visit(name, '')
      // The cells of a part come together.
      let last: string | null = null
      for (const { part } of log.cellsOf(name)) {
        if (part !== last && isMeant(part)) visit(name, part)
        last = part
        steps += 1
        if (steps % scanMax === 0) yield
      }
    }
  }

  /** Adds the checksum of the values to the high lane, if the audit compares values. */
  private withValues(part: Part): Part {
    if (this.bodies) part.high = (part.high + part.bodies) | 0
    return part
  }
}

/** Returns the address of the bucket that a position lies in. */
export function bucketOf(position: number): string {
  return digitsOf(position >>> 20, 2)
}

/** Formats a 32-bit lane as eight hexadecimal digits. V8 formats small integers many times faster. */
function hex(lane: number): string {
  return (lane >>> 16).toString(16).padStart(4, '0') + (lane & 0xffff).toString(16).padStart(4, '0')
}
