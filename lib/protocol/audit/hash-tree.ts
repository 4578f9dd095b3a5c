/**
 * Presents the checksums of the kinds that both hosts audit as one hash tree.
 *
 * A cell's *position* is 30 bits of the hash of its name and part, written as five base-64 digits.
 * An *address* is a prefix of a position, and identifies a subtree (`Part` holds its sums). For
 * example, the position `Qx3aB` is under the addresses `Q`, `Qx`, `Qx3` and `Qx3a`.
 *
 * Expiring names are kept separately, grouped by the time interval (*span*) in which they expire.
 * Messages carry shortened checksums, which depend on a number that changes with each audit
 * (`salt`).
 *
 * The checksums of spans and of one- and two-digit addresses are precomputed. Deeper subtrees need
 * a scan of all names. So hosts that agree need no index from positions to names.
 */
import { depthOf, digitsOf, numberIn } from '../../base/base64-digits.js'
import { addPart, emptyPart, hashFrom, seedOf, shortened } from '../log/hash-lanes.js'
import type { Part, Sum } from '../log/hash-lanes.js'
import type { Log } from '../log/log.js'
import type { Name } from '../log/names.js'
import { isExpiryCompared, type CellChecksums } from './cell-checksums.js'

/**
 * The checksum of all names that never expire, or expire at `from` or later. `from` is the start of
 * a span. `bodies` is the checksum of their values; null until all values are counted.
 */
export type RootChecksum = { from: number; text: string; bodies: string | null }

/** The 64 digits. Each is the address of one child of the root. */
export const digits: readonly string[] = /* @__PURE__ */ Array.from({ length: 64 }, (_, i) => digitsOf(i, 1))

/** Sent in place of the checksum of a subtree that changed too recently to be compared. */
export const unquiet = '.....'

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

  /** Returns the precomputed sum at an address: a whole span, or one or two digits. */
  part(address: string): Part {
    const sum = emptyPart()
    for (const one of this.checksums) for (const part of one.partsAt(address)) if (part !== undefined) addPart(sum, part)
    return this.withValues(sum)
  }

  /**
   * Shortens a checksum for a message: five digits for a subtree, three for a position in a list.
   */
  short(sum: Sum, count = 5): string {
    return digitsOf(shortened(sum, this.salt) >>> (32 - 6 * count), count)
  }

  /** The checksum of an empty subtree. */
  get empty(): string {
    return this.short({ low: 0, high: 0 })
  }

  /**
   * Returns the checksum of a precomputed subtree, or `unquiet` if the subtree changed recently.
   */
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
   * Scans all names for cells at these addresses, and yields after about every `stepMax` cells.
   * Returns the subtrees by address, with their checksums and at most `positionsMax` positions in
   * total.
   */
  *scan(
    log: Log,
    addresses: ReadonlySet<string>,
    positionsMax: number,
    stepMax: number
  ): Generator<void, ReadonlyMap<string, Subtree>, undefined> {
    const space = { positions: positionsMax }
    const subtrees = new Map([...addresses].map((address) => [address, new Subtree(address, space)]))
    // For expiring names, an address is a span index, a dot, and a prefix of a position.
    const spans = new Set([...addresses].map((address) => address.slice(0, address.indexOf('.') + 1)))
    const depths = new Set([...addresses].map(depthOf))
    let left = stepMax
    for (const name of log.names) {
      const checksums = this.checksums.find((one) => one === log.checksums?.of(name.kind))
      const index = checksums?.spanOf(name) ?? Infinity
      const span = index === Infinity ? '' : `${index}.`
      left -= 1
      if (checksums !== undefined && spans.has(span) && !name.isEmpty) {
        const add = (part: string, sumOf: () => Part): void => {
          // All cells of an expiring name share one position.
          const item = { name, part: span === '' ? part : null }
          const position = positionDigits(checksums.positionOf(name, item.part ?? ''))
          for (const depth of depths)
            subtrees.get(span + position.slice(0, depth))?.add(position, this.withValues(sumOf()), item)
        }
        const expire = name.expiry?.expire ?? null
        if (expire !== null && isExpiryCompared(name)) add('', () => checksums.end(name, expire))
        const isLarge = name.size > stepMax / 8
        for (const change of isLarge ? log.cellsOf(name) : name.cells()) {
          add(change.part, () => checksums.cell(change, this.bodies))
          left -= 1
          if (left > 0 || !isLarge) continue
          yield
          left = stepMax
        }
      }
      if (left > 0) continue
      yield
      left = stepMax
    }
    return subtrees
  }

  /** Adds the checksum of the values to the high lane, if the audit compares values. */
  private withValues(part: Part): Part {
    if (this.bodies) part.high = (part.high + part.bodies) | 0
    return part
  }
}

/** One part of a name; the whole name if `part` is null. */
export type Item = { readonly name: Name; readonly part: string | null }

/** The checksum of one position, and the items at that position (usually one). */
export type Position = Sum & { readonly items: Item[] }

/** The result of a scan for one address. */
export class Subtree {
  /** The positions, by their five digits; null if there are too many. */
  positions: Map<string, Position> | null = new Map()
  /**
   * The checksums of the 64 children, then of their 64 children each. A checksum is two numbers.
   */
  private readonly sums = new Int32Array(2 * 64 * 65)

  /** @param space how many more positions the whole scan may collect */
  constructor(readonly address: string, private readonly space: { positions: number }) {}

  /** Returns the checksum at this address extended by one or two digits. */
  sumOf(more: string): Sum {
    const at = 2 * (numberIn(more, 0, more.length) + (more.length > 1 ? 64 : 0))
    return { low: this.sums[at] as number, high: this.sums[at + 1] as number }
  }

  /** Returns the child with this digit. */
  within(digit: string): Pick<Subtree, 'address' | 'positions' | 'sumOf'> {
    const { address, positions } = this
    const inside = positions === null
      ? null
      : new Map([...positions].filter(([position]) => position[depthOf(address)] === digit))
    return { address: address + digit, positions: inside, sumOf: (next) => this.sumOf(digit + next) }
  }

  /** Adds a cell or an expiry at a position in this subtree. */
  add(position: string, { low, high }: Sum, item: Item): void {
    const both = numberIn(position.padEnd(6, 'A'), depthOf(this.address), 2)
    for (const at of [2 * (both >>> 6), 2 * (64 + both)]) {
      this.sums[at] = (this.sums[at] as number) + low
      this.sums[at + 1] = (this.sums[at + 1] as number) + high
    }
    const { positions, space } = this
    const known = positions?.get(position)
    if (known !== undefined) {
      known.low = (known.low + low) | 0
      known.high = (known.high + high) | 0
      if (!known.items.some(({ name, part }) => name.id === item.name.id && part === item.part)) known.items.push(item)
    } else if (positions !== null && space.positions > 0) {
      space.positions -= 1
      positions.set(position, { low, high, items: [item] })
    } else {
      space.positions += positions?.size ?? 0
      this.positions = null
    }
  }
}

/** Formats a position: the first 30 bits of a hash, as five digits. */
function positionDigits(hash: number): string {
  return digitsOf(hash >>> 2, 5)
}

/**
 * Returns both possible positions of a cell. In an expiring name the position depends on the name
 * alone, otherwise also on the part.
 */
export function positionsOf(kind: string, text: string, part: string): string[] {
  const hash = hashFrom(seedOf(kind), text)
  return [hash, hashFrom(hash, part)].map(positionDigits)
}

/** Formats a 32-bit lane as eight hexadecimal digits. V8 formats small integers many times faster. */
function hex(lane: number): string {
  return (lane >>> 16).toString(16).padStart(4, '0') + (lane & 0xffff).toString(16).padStart(4, '0')
}
