/**
 * Finds the rows among a host's registers, and keeps their lists current. All lists share its one
 * scan and its one listener, so opening another list costs nothing.
 *
 * 1. The core reports a name in the middle of a write. The index only notes the name then.
 * 2. `refresh` takes the noted names before each read. It writes nothing, and calls no user's code.
 * 3. `publish` sweeps and calls listeners: after a handle's write, or else after the turn.
 */
import { atOnce, forEachInSteps, sliceSteps, type Work } from '../base/slices.js'
import { inSlices } from '../base/turns.js'
import type { Core } from '../host/core/core.js'
import { registerNames } from '../host/core/inspect-registers.js'
import { isSigned } from '../host/core/inspect.js'
import { watchNames } from '../host/core/watch-names.js'
import type { BasicStore } from '../host/store/basic-store.js'
import { StampClock } from '../protocol/kinds/hybrid-clock.js'
import { blockRows } from '../protocol/log/rows.js'
import { ownerOf } from '../protocol/signed/identity.js'
import { idDigits, parseName } from './format.js'
import { List } from './list.js'
import { StoredRow, type SortKeys } from './stored-row.js'

/** The cost of one register, in the steps of base/slices.ts. */
const nameSteps = 5

/** The cost of finding one batch of registers among names of all kinds. */
const batchSteps = blockRows / 4

/** The scan begins with an extra slice, so that most apps never see it. */
const headStartSteps = sliceSteps

export class RowIndex {
  /** Dates new rows. */
  readonly stamps: StampClock
  readonly scanned: Promise<void>
  isScanned = false
  /** The rows by name, in many Maps. One Map of 300,000 rows blocks for 60 ms when it grows. */
  readonly #shards = new Map<string, Map<string, StoredRow>>()
  readonly #lists = new Map<string, List>()
  readonly #noted = new Set<string>()
  readonly #unpublished = new Set<List>()
  readonly #scan: Work
  #isPublishDue = false

  constructor(private readonly core: Core) {
    this.stamps = new StampClock(core.limits)
    watchNames(core, (kind, name) => {
      if (kind !== 'register' || parseName(name) === null) return
      this.#noted.add(name)
      this.#publishSoon()
    })
    this.#scan = this.#scanNames()
    for (let steps = 0; steps < headStartSteps && !this.isScanned;) steps += this.#scan.next().value ?? 0
    this.scanned = inSlices(core.time, this.#scan)
  }

  /** Returns a list, which stays current at least until the store closes. */
  open(store: BasicStore, prefix: string): List {
    const list = this.#listOf(prefix)
    list.sweeper.use(store)
    this.#unpublished.add(list)
    this.#publishSoon()
    return list
  }

  /** The row with that register, as of the last refresh. */
  rowNamed(name: string): StoredRow | undefined {
    return this.#shards.get(shardOf(name))?.get(name)
  }

  /** Brings all lists up to date. If the scan is still running, this completes it without a pause. */
  refresh(): void {
    if (!this.isScanned) atOnce(this.#scan)
    this.#takeNoted()
  }

  publish(): void {
    this.#takeNoted()
    if (!this.isScanned) return
    for (const list of [...this.#unpublished]) {
      // A listener's own write may have published the list.
      if (!this.#unpublished.has(list)) continue
      this.#unpublished.delete(list)
      list.sweeper.sweep()
      if (list.isTimeline) list.reviewTimes()
      if (list.isUnused) this.#lists.delete(list.prefix)
      list.callListeners()
    }
  }

  #publishSoon(): void {
    if (this.#isPublishDue) return
    this.#isPublishDue = true
    this.core.time.soon(() => {
      this.#isPublishDue = false
      this.publish()
    })
  }

  *#scanNames(): Work {
    for (const names of registerNames(this.core)) {
      yield* forEachInSteps(names, nameSteps, (name) => this.#take(name))
      yield batchSteps
    }
    this.isScanned = true
    this.#publishSoon()
  }

  #takeNoted(): void {
    for (const name of this.#noted) {
      this.#noted.delete(name)
      this.#take(name)
    }
  }

  #take(name: string): void {
    const parsed = parseName(name)
    if (parsed === null) return
    const author = isSigned(this.core) ? ownerOf(name) : null
    // Any identity can write a name that has no owner.
    if (author === null && isSigned(this.core)) return
    const row = this.rowNamed(parsed.row) ?? new StoredRow(this.core, parsed.row, author)
    const old = { key: row.key, timelineKey: row.timelineKey }
    row.review(parsed.field)
    this.#keepOrForget(row)
    const prefix = row.name.slice(0, -idDigits)
    this.#enter(prefix, row, old)
    if (author === null) return
    const timeline = prefix.slice(author.length + 1)
    // A name such as EVE/ANN/post/ID must not enter Ann's own list.
    if (ownerOf(timeline) === null) this.#enter(timeline, row, old)
  }

  #keepOrForget(row: StoredRow): void {
    const shard = shardOf(row.name)
    const rows = this.#shards.get(shard) ?? new Map<string, StoredRow>()
    if (row.isEmpty) rows.delete(row.name)
    else rows.set(row.name, row)
    this.#shards.set(shard, rows)
  }

  #enter(prefix: string, row: StoredRow, old: SortKeys): void {
    const list = this.#listOf(prefix)
    list.take(row, old)
    this.#unpublished.add(list)
  }

  #listOf(prefix: string): List {
    const list = this.#lists.get(prefix) ?? new List(this.core, prefix, isSigned(this.core) && ownerOf(prefix) === null)
    this.#lists.set(prefix, list)
    return list
  }
}

/** A row's name ends with random digits. */
function shardOf(name: string): string {
  return name.slice(-2)
}
