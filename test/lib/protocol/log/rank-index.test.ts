/**
 * Compares `RankIndex`, by arrival and by seq, with a simple model: a sorted array of the live
 * changes.
 */
import * as fc from 'fast-check'
import test from 'tape'
import type { Author } from '../../../../lib/protocol/log/author.js'
import type { Cell } from '../../../../lib/protocol/log/cells.js'
import { noRow, type Change } from '../../../../lib/protocol/log/change.js'
import { Log } from '../../../../lib/protocol/log/log.js'
import { RankIndex } from '../../../../lib/protocol/log/rank-index.js'
import { holds } from '../../../support/property.js'
import { slow } from '../../../support/slow.js'

/** The same value as in lib/protocol/log/rank-index.ts. */
const blockMax = 512

const log = new Log([0, 0])
const { cells } = log.names
const name = log.names.add('counter', 'n')
const author = log.meet('α~1') as Author

type Rank = (change: Change) => number

const byArrival: Rank = ({ arrival }) => arrival
const bySeq: Rank = ({ seq }) => seq

type Block = { length: number; rankAt(i: number): number }

/**
 * An index and its model. `rank` is the number to sort by; the other numbers are misleading on
 * purpose.
 */
class Pair {
  readonly live: Cell[] = []

  readonly order: RankIndex<Change>

  constructor(readonly rank: Rank) {
    this.order = new RankIndex(cells, rank === byArrival ? null : author, () => {})
  }

  add(rank: number): void {
    const change = cells.add(author, name, '', noRow)
    this.write(change, rank)
    this.order.add(change.row, rank)
    this.insert(change)
  }

  /** Overwrites a change in its cell, or adds a change if the existing one has a higher rank. */
  supersede(at: number, rank: number): void {
    const change = this.live[at % this.live.length]
    if (change === undefined || this.rank(change) > rank) return this.add(rank)
    this.write(change, rank)
    this.order.move(change.row, rank)
    this.live.splice(at % this.live.length, 1)
    this.insert(change)
  }

  private write(change: Cell, rank: number): void {
    const arrives = this.rank === byArrival
    change.write(arrives ? 7 : rank, null, 0, arrives ? rank : 7, 0)
  }

  private insert(change: Cell): void {
    const rank = this.rank(change)
    this.live.splice(this.live.findLastIndex((other) => this.rank(other) <= rank) + 1, 0, change)
  }

  drop(at: number): void {
    const [change] = this.live.splice(at % this.live.length, 1)
    if (change === undefined) return
    change.drop()
    this.order.drop()
  }

  /** The changes that `after` visits from `rank` on, stopping before item number `stop`. */
  after(rank: number, stop = Infinity): { told: Change[]; ended: boolean } {
    const told: Change[] = []
    const ended = this.order.after(rank, (change) => {
      if (told.length === stop) return false
      told.push(change)
      return true
    })
    return { told, ended }
  }

  get blocks(): Block[] {
    return (this.order as unknown as { blocks: Block[] }).blocks
  }

  /** Counts both live and stale entries. */
  get held(): number {
    return this.blocks.reduce((sum, block) => sum + block.length, 0)
  }

  /** Whether the index and the model agree, when read from `rank`. */
  agrees(rank: number, stop: number): boolean {
    const above = this.live.filter((change) => this.rank(change) > rank)
    const { told, ended } = this.after(rank, stop)
    return this.order.size === this.live.length && this.order.last()?.row === this.live.at(-1)?.row &&
      equal(this.after(-1).told, this.live) &&
      equal(told, above.slice(0, stop)) && ended === (above.length <= stop) && this.isTidy()
  }

  /**
   * Whether all blocks are sorted, non-empty and within the limit. Stale entries may exceed live
   * ones by one block at most.
   */
  private isTidy(): boolean {
    let last = -Infinity
    for (const block of this.blocks) {
      if (block.length === 0 || block.length > blockMax) return false
      for (let i = 0; i < block.length; i += 1) {
        const rank = block.rankAt(i)
        if (rank <= last) return false
        last = rank
      }
    }
    return this.held <= 2 * this.live.length + blockMax
  }
}

function equal(a: readonly Change[], b: readonly Change[]): boolean {
  return a.length === b.length && a.every((change, i) => change.row === b[i]?.row)
}

type Step = { add: number } | { drop: number } | { over: number; rank: number }

/** Distinct ranks, mostly ascending. */
function stepsOf(length: number): fc.Arbitrary<Step[]> {
  const numbers = fc.tuple(fc.nat(1_000_000), fc.nat(9), fc.nat(9))
  return fc.array(numbers, { maxLength: length, size: 'max' }).map((list) => {
    const used = new Set<number>()
    return list.map(([number, drops, late], i) => {
      if (drops < 4) return { drop: number }
      let rank = 1_000 * (i + 1) - (late < 2 ? number % (1_000 * (i + 1)) : 0)
      while (used.has(rank)) rank += 1
      used.add(rank)
      return drops > 6 ? { over: number, rank } : { add: rank }
    })
  })
}

const orders: [string, Rank][] = [['arrivals', byArrival], ['a series', bySeq]]

test('lists changes in order after random inserts and drops', async (t) => {
  for (const [what, by] of orders) {
    await holds(
      t,
      `${what} agree with a sorted array at every step`,
      fc.property(
        stepsOf(120),
        fc.nat(130_000),
        fc.nat(20),
        (steps, rank, stop) => {
          const pair = new Pair(by)
          return steps.every((step) => {
            if ('add' in step) pair.add(step.add)
            else if ('over' in step) pair.supersede(step.over, step.rank)
            else if (pair.live.length > 0) pair.drop(step.drop)
            return pair.agrees(rank, stop)
          })
        }
      ),
      100
    )
  }
})

test('lists changes in order when they fill many blocks', slow, (t) => {
  for (const [what, by] of orders) {
    const pair = new Pair(by)
    let state = 11
    const chance = (below: number): number => {
      state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fffffff
      return (state >> 8) % below
    }
    const ranks = Array.from({ length: 9_000 }, (_, i) => i * 3 + 1)
    for (let i = ranks.length - 1; i > 0; i -= 1) {
      const j = Math.max(0, i - chance(chance(10) === 0 ? 3_000 : 2))
      const swap = ranks[i] as number
      ranks[i] = ranks[j] as number
      ranks[j] = swap
    }
    let failed = 0
    let blocks = 0
    ranks.forEach((rank, i) => {
      if (chance(3) === 0) pair.supersede(chance(100_000), rank)
      else pair.add(rank)
      if (chance(3) === 0) pair.drop(chance(100_000))
      blocks = Math.max(blocks, pair.blocks.length)
      if (i % 97 === 0 && !pair.agrees(chance(27_000), chance(2_000))) failed += 1
    })
    t.equal(failed, 0, what)
    t.ok(blocks > 8, `there were ${blocks} blocks`)
    while (pair.live.length > 0) {
      pair.drop(chance(100_000))
      if (pair.live.length % 101 === 0 && !pair.agrees(chance(27_000), 50)) failed += 1
    }
    t.equal(failed, 0, `${what}, while all of it dies`)
    t.ok(pair.held <= blockMax, 'and then at most a block of dead is left')
  }
  t.end()
})

test('keeps no stale entry when one change stays and all others are overwritten repeatedly', slow, (t) => {
  for (const [what, by] of orders) {
    const pair = new Pair(by)
    const others = 2 * blockMax
    for (let rank = 1; rank <= others + 1; rank += 1) pair.add(rank)
    // Overwrites the second-oldest change, because the oldest one must stay.
    for (let rank = others + 2; rank <= 20 * others; rank += 1) pair.supersede(1, rank)
    t.ok(pair.agrees(0, 5), `${what}: ${pair.held} entries for ${pair.live.length} changes`)
  }
  t.end()
})

test('splits a full block when an entry is inserted in its middle', (t) => {
  const pair = new Pair(bySeq)
  for (let i = 1; i <= blockMax; i += 1) pair.add(2 * i)
  t.equal(pair.blocks.length, 1, 'at blockMax it is one')
  pair.add(101)
  t.deepEqual(pair.blocks.map((block) => block.length), [256, 257], 'with one more it is two')
  t.ok(pair.agrees(99, 5))
  pair.add(1)
  t.ok(pair.agrees(0, 5), 'and one below all goes in front')
  t.end()
})

test('fills each block completely when changes are appended', (t) => {
  const pair = new Pair(byArrival)
  for (let i = 1; i <= 2 * blockMax + 1; i += 1) pair.add(i)
  t.deepEqual(pair.blocks.map((block) => block.length), [512, 512, 1])
  t.end()
})

test('cleans once stale entries exceed eight plus a quarter of the live ones', (t) => {
  const pair = new Pair(byArrival)
  const count = 4 * blockMax
  for (let i = 1; i <= count; i += 1) pair.add(i)
  const atBound = 416
  t.equal(atBound, 8 + (count - atBound) / 4)
  for (let i = 0; i < atBound; i += 1) pair.drop(0)
  t.equal(pair.held, count, 'at the bound nothing is')
  pair.drop(0)
  t.equal(pair.held, count - atBound - 1, 'one above, only the living are left')
  t.ok(pair.agrees(0, 10))
  t.end()
})

test('uses bounded space when one cell is overwritten without end', (t) => {
  const pair = new Pair(byArrival)
  let most = 0
  for (let i = 1; i <= 20_000; i += 1) {
    pair.add(i)
    if (i > 1) pair.drop(0)
    most = Math.max(most, pair.held)
  }
  t.ok(most <= blockMax + 3, `at most ${most} of 20,000 changes were kept`)
  t.equal(pair.order.size, 1)
  t.equal(pair.order.last()?.arrival, 20_000)
  t.end()
})

test('reuses the entry of a cell that is overwritten repeatedly, whatever other cells exist', (t) => {
  for (const [what, by] of orders) {
    const pair = new Pair(by)
    for (let i = 1; i <= 100; i += 1) pair.add(i)
    for (let i = 101; i <= 1_000; i += 1) pair.supersede(99, i)
    t.deepEqual([pair.held, pair.order.size, pair.agrees(0, 100), pair.agrees(99, 1)], [100, 100, true, true], what)
  }
  t.end()
})

test('has no last change, and reaches its end immediately, when it is empty', (t) => {
  for (const [what, by] of orders) {
    const pair = new Pair(by)
    t.ok(pair.agrees(0, 0), `${what}, new`)
    pair.add(5)
    pair.drop(0)
    t.ok(pair.agrees(0, 0), `${what}, with only a dead change`)
    t.equal(pair.order.last(), undefined)
    pair.add(3)
    t.ok(pair.agrees(2, 1), `${what}, with one that came in below a dead one`)
  }
  t.end()
})

test('does not count an item as visited when the iteration stops before it', (t) => {
  const pair = new Pair(byArrival)
  for (const rank of [1, 2, 3, 4]) pair.add(rank)
  t.deepEqual(pair.after(1, 2).told.map((change) => change.arrival), [2, 3])
  t.equal(pair.after(1, 2).ended, false)
  t.equal(pair.after(1, 3).ended, true)
  t.equal(pair.after(4, 0).ended, true)
  t.end()
})
