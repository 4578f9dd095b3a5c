/**
 * Finds the rows of one naming among a host's registers, and keeps their sort keys current.
 *
 * 1. The core reports a name in the middle of a write. The index only notes the name then.
 * 2. `takeNoted` runs before each read. It writes nothing, and calls no user's code.
 * 3. A *scope* is a prefix that was scanned, with all lists under it. Other names are ignored.
 * 4. An unedited row is only its bare key here, and a list that is not in use is only its keys.
 * 5. A key that a scan has added remembers the cell with its row's whole text. `take` forgets the cell at
 *    each change. A cell counts only if it is older than this index; other rows are read by their names.
 */
import { MultiMap } from '../../lib/base/multi-map.js'
import { forEachInSteps, type Work } from '../../lib/base/slices.js'
import { WeakValues } from './weak-values.js'
import { SortKeyBuckets } from './sort-key-buckets.js'
import { idDigits, parentsOf, parseName } from './format.js'
import { SlicedJob } from './sliced-job.js'
import { List } from './list.js'
import type { RowNaming } from './row-naming.js'
import { copyOf, scanSteps, type Identity, type Port, type ScannedRegister, type Sorter } from './port.js'
import type { ListenerScheduler } from './listener-scheduler.js'
import { ShardedMap } from './sharded-map.js'
import { positionIn, StoredRow } from './stored-row.js'
import { RowSweeper } from './row-sweeper.js'

/** The cost of an unedited row, and of any other register, in the steps of base/slices.ts. */
const bareSteps = 5
const nameSteps = 6

/** Each scope costs a pass over all names. So the next scope after these covers everything. */
const scopesMax = 32

/** A list with so many rows stays without a handle, because its views are costly to build again. */
const keptRowsMin = 100

export type Scope = { readonly prefix: string; readonly scan: SlicedJob }

export class RowIndex implements Sorter {
  /** The sort keys of the present rows, by prefix. Only this class changes them. */
  readonly keys = new SortKeyBuckets<string>((prefix, hasRows) => {
    for (const digits of parentsOf(prefix)) this.#nested[hasRows ? 'add' : 'delete'](digits, prefix)
  })
  /** By the digits of a row's ID, the prefixes of the lists under it. Rows of several lists may share their digits. */
  readonly #nested = new MultiMap<string>()
  readonly sweeper: RowSweeper
  /** The JSON in a remembered cell; undefined if the cell does not count, or may have expired. */
  readonly textIn: (cell: number) => string | undefined
  readonly #special = new ShardedMap<string, StoredRow>()
  readonly #lists = new WeakValues<string, List>()
  readonly #kept = new Set<List>()
  readonly #scopes: Scope[] = []
  readonly #noted = new Set<string>()
  /** The prefix of the last row. Neighbours mostly share it, and a Map finds the same string faster. */
  #lastPrefix = ''

  constructor(readonly port: Port, readonly naming: RowNaming, readonly scheduler: ListenerScheduler) {
    this.sweeper = new RowSweeper(port)
    this.textIn = port.cellReader()
    scheduler.addIndex(this)
    port.watchRegisters((name) => this.note(name))
    port.hidden.watch((authors) => {
      for (const { prefix, scan } of this.#scopes) scan.add(this.#review(prefix, authors))
    })
  }

  hasList(prefix: string): boolean {
    return this.#lists.get(prefix) !== undefined
  }

  /** Returns the list of a prefix: the same object as long as it is in use. */
  listOf(prefix: string): List {
    return this.#lists.obtain(prefix, () => new List(this, prefix, this.#scopeOf(prefix)))
  }

  /** Keeps a long list in memory, and lets a short one go with its last handle. */
  keepIfLong(list: List): void {
    if (list.keys.size >= keptRowsMin) this.#kept.add(list)
    else this.#kept.delete(list)
  }

  /** Returns the object of a row. That of an unedited row is new, and counts as present. */
  rowNamed(name: string): StoredRow {
    return this.#special.get(name) ?? new StoredRow(this.port, this.naming, name, this.naming.bareKeyOf(name))
  }

  /** The prefixes of the lists with rows under a row, at any depth. */
  nestedIn(prefix: string, id: string): string[] {
    return [...this.#nested.of(id.slice(0, idDigits))].filter((nested) => nested.startsWith(`${prefix}${id}/`))
  }

  takeNoted(): void {
    this.port.checkExpiry()
    for (const name of this.#noted) {
      this.#noted.delete(name)
      this.take(name)
    }
  }

  /** Brings the row of a register up to date, and tells its list. */
  take(name: string): void {
    const parsed = parseName(name)
    if (parsed === null || !this.naming.accepts(name)) return
    const prefix = this.prefixOf(parsed.row)
    const list = this.#lists.get(prefix)
    const row = list?.heldRow(parsed.row) ?? this.rowNamed(parsed.row)
    const oldKey = row.key
    row.review(parsed.field)
    if (row.isSpecial) this.#special.set(row.name, row)
    else this.#special.delete(row.name)
    const hasLeft = oldKey !== undefined && oldKey !== row.key && this.keys.delete(prefix, oldKey)
    if (row.key !== undefined) this.keys.add(prefix, row.key)
    this.sweeper.take(prefix, row, parsed.field)
    if (list !== undefined) list.take(row, hasLeft ? oldKey : undefined)
    else if (this.sweeper.wants(prefix)) this.scheduler.addDue(this.listOf(prefix))
  }

  /** Takes a register before the next read. It is safe in the middle of a write. */
  note(name: string): void {
    const isInScope = this.#scopes.some(({ prefix }) => name.startsWith(prefix, this.naming.offset))
    if (!isInScope || parseName(name) === null) return
    this.#noted.add(name)
    this.scheduler.publishSoon()
  }

  #scopeOf(listPrefix: string): Scope {
    const known = this.#scopes.find(({ prefix }) => listPrefix.startsWith(prefix))
    if (known !== undefined) return known
    const scan = new SlicedJob(this.port.time, () => {
      for (const list of this.#lists.values()) if (list.scope === scope) list.endScan()
    })
    const scope = { prefix: this.#scopes.length < scopesMax ? listPrefix : '', scan }
    this.#scopes.push(scope)
    scan.add(this.#scan(scope.prefix))
    return scope
  }

  *#scan(prefix: string): Work {
    for (const batch of this.port.scan(prefix, this.naming.offset, this)) {
      let steps = scanSteps
      const others: string[] = []
      // The values of a batch are current only until the next pause.
      for (const register of batch) {
        if (this.#takeBare(register)) steps += bareSteps
        else others.push(copyOf(register.name))
      }
      yield steps
      if (others.length > 0) yield* forEachInSteps(others, nameSteps, (name) => this.take(name))
    }
  }

  /** Takes a register without making an object, if it needs none. Returns whether that was so. */
  #takeBare(register: ScannedRegister): boolean {
    const { name } = register
    const key = this.bareKeyOf(register)
    if (key === undefined) return true
    if (key === null || this.#special.get(name) !== undefined) return false
    const author = this.naming.authorOf(name)
    if (author === null || !this.port.hidden.has(author)) this.keys.add(this.prefixOf(name), key, register.cell)
    return true
  }

  bareKeyOf({ name, sole }: ScannedRegister): string | null | undefined {
    const { naming } = this
    const parsed = parseName(name)
    if (parsed === null || !naming.accepts(name)) return undefined
    if (parsed.field !== null || sole?.text == null) return null
    const key = naming.keyOf(name, { position: positionIn(sole.text), stamp: sole.stamp })
    return key.length > naming.bareChars ? null : key
  }

  /** Takes the rows of some authors again. */
  *#review(prefix: string, authors: ReadonlySet<Identity | null>): Work {
    for (const batch of this.port.scan(prefix, this.naming.offset)) {
      const theirs = batch.filter(({ name }) => authors.has(this.naming.authorOf(name)))
      yield scanSteps + (batch.length >> 1)
      yield* forEachInSteps(theirs, nameSteps, ({ name }) => this.take(copyOf(name)))
    }
  }

  prefixOf(rowName: string): string {
    const prefix = rowName.slice(this.naming.offset, -idDigits)
    if (prefix !== this.#lastPrefix) this.#lastPrefix = copyOf(prefix)
    return this.#lastPrefix
  }
}
