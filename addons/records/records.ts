/**
 * Implements the handle that `records` returns: it checks each call, and writes the registers of format.ts.
 */
import { GossipError, misuse, shown } from '../../lib/base/errors.js'
import { isObject, type Json } from '../../lib/base/json.js'
import { isCount } from '../../lib/base/limits.js'
import { check, checkOptions, flag, text, type Rule } from '../../lib/base/option-rules.js'
import { withoutUndefined } from '../common/plain-data.js'
import { extendRow } from './edit-expiry.js'
import { editsOf, type Plan } from './update-planner.js'
import { fieldName, keyedId, movedField, placedField, randomId, stampOf } from './format.js'
import { deleteName, stampsPerMs, writeRegisters, type StampClock, type Until } from './port.js'
import { endKey, FractionalPositions } from './fractional-positions.js'
import { computedValues, copiedStamp, needsRewrite, type Values } from './replaced-text.js'
import type { InvalidRow, Row } from './row-reader.js'
import { LiveRows, type Source } from './rows.js'
import { checkFields, isPlainObject, storableRow, type StandardSchema } from './schema.js'
import type { StoredRow } from './stored-row.js'
import { ViewCache } from './view-cache.js'
import type { FieldOf, KeyOf, LiveValue, View } from './view.js'
import { longFieldProblem, type WriteWarnings } from './write-warnings.js'

/** A place in a list. */
export type Place = {
  /** The ID of the row that follows. Without it, or if that row is gone, the place is the end. */
  before?: string | null | undefined
}

/** The options of `insert`. */
export type InsertOptions = Place & {
  /** For default rows and imports: all inserts with the same `key` and `time` make one row, at any host. */
  key?: string | undefined
  /** With `key`: the row sorts as if it was inserted then, in milliseconds since 1970. Default: 0. */
  time?: number | undefined
  /** When the row expires with its edits. Default: by the store's `expireDefault`. */
  expire?: Until | undefined
}

/** The options of `update`. */
export type UpdateOptions = {
  /** Removes the keys and elements that the schema hides inside the given fields. Default: false, which keeps them. */
  replace?: boolean | undefined
}

/** The fields of `update`. Each may have its type in a row, or a type that the schema accepts for it. */
export type RowChanges<Fields, Input = Fields> =
  | Partial<Fields>
  | { [Field in keyof Fields]?: Fields[Field] | Input[Field & keyof Input] }

const fieldsRule: Rule = ['a plain object', isPlainObject]
const beforeRule: Rule = ["a row's id, or null", (value) => value === null || typeof value === 'string']
const expiryRule: Rule = ["milliseconds since 1970, or 'never'", (value) => value === 'never' || Number.isFinite(value)]
const timeRule: Rule = ['whole milliseconds since 1970', (value) => isCount(value) && isCount(value * stampsPerMs)]

/**
 * A live list of rows. Create it with `records`.
 *
 * A write that throws has changed nothing. Its code is `ERR_OPTION` for an invalid argument or row,
 * `ERR_RIGHT` for a field of another identity's row that you may not edit, or that of a register's `write`.
 */
export class Records<Fields, Input = Fields> extends LiveRows<Fields> {
  private readonly positions = new FractionalPositions()
  private readonly views: ViewCache<Fields>

  /** @internal `stamps` dates new rows. */
  constructor(
    source: Source<Fields>,
    private readonly schema: StandardSchema | undefined,
    private readonly stamps: StampClock,
    private readonly warnings: WriteWarnings
  ) {
    super(source, source.list.whole, null)
    this.views = new ViewCache(source)
  }

  /** Returns a window on the last `count` rows, the very last first. Only these rows are read. */
  newest(count: number): LiveRows<Fields> {
    return this.windowOf(count)
  }

  /**
   * Returns the live view of the rows whose field equals `key`, or is an array with it. Null also finds a
   * missing field and an empty array. The same arguments give the same handle, so a render may call it.
   * Opening a view blocks if the same list has a view on that field with another schema.
   *
   * @throws GossipError `ERR_OPTION` unless `key` is a string, a number, a boolean or null.
   */
  where<Field extends FieldOf<Row<Fields>>>(field: Field, key: KeyOf<Row<Fields>, Field>): View<Fields> {
    return this.views.open(field, key)
  }

  /** Returns the live handle of one row, whose value is that of `get`. The same ID gives the same handle. */
  row(id: string): LiveValue<Row<Fields>> {
    check("a row's id", text, id)
    return this.views.open('id', id).first
  }

  /** Returns a row; undefined if it is unknown, deleted or invalid. */
  get(id: string): Row<Fields> | undefined {
    const stored = this.find(id)
    return stored && this.source.reader.read(stored)
  }

  /** Lists the rows that are left out because the schema rejects them. `update` and `delete` take their IDs. */
  invalid(): InvalidRow[] {
    const { list, reader } = this.source
    list.complete()
    return [...list.keys.fromLast()].flatMap((key) => reader.readInvalid(list.rowAt(key)) ?? []).reverse()
  }

  /**
   * Adds a row, by default at the end, and returns its ID. A keyed row that exists or was deleted stays so.
   *
   * A deleted row with a `key` stays deleted until 32 minutes after its expiry, with the default
   * `graceMs` and `skewMsMax`. A new device that inserts an existing `key` postpones the row's
   * expiry, or creates an expired row again without its old edits.
   *
   * @throws GossipError `ERR_OPTION` if this store has inserted a different row with the same `key` since it started.
   */
  insert(row: Input, options: InsertOptions = {}): string {
    checkOptions(options, { before: beforeRule, key: text, time: timeRule, expire: null }, 'insert')
    const { store, list, list: { port, naming } } = this.source
    const { key, time, expire } = options
    if (key === undefined && time !== undefined) throw misuse('the option time of insert needs the option key')
    if (options.before != null) this.checkOrdered()
    const fields = storableRow(this.schema, row, port.limits.depthMax)
    this.checkOwner(list.prefix)
    list.complete()
    const digits = key === undefined ? this.issueId() : keyedId(key, time ?? 0)
    const id = digits + (port.identity ?? '')
    const name = naming.nameOf(list.prefix, id)
    const call = { prefix: list.prefix, name, key, given: row, fields }
    // An app inserts its default rows at each start, also in a group that has become read-only.
    if (port.textOf(name) !== null || port.deletersOf(name).length > 0) {
      // An edited row may have been rewritten, and then differs from its own insert.
      if ((list.find(id)?.editedFields().length ?? 0) === 0) this.warnings.skipped(call)
      return id
    }
    const position = this.choosePosition(digits, options)
    store.register(name).write(position === '' ? fields : { ...fields, [placedField]: position }, { expire })
    this.warnings.stored(call)
    list.endWrite()
    return id
  }

  /**
   * Writes those of the given fields that differ; undefined removes a field. Returns false if the row is gone.
   * The row then shows the given values, or the call throws. What the schema hides stays stored, or
   * the list warns. To remove hidden data, set its key to undefined, or pass `{ replace: true }`.
   */
  update(id: string, changes: RowChanges<Fields, Input>, options: UpdateOptions = {}): boolean {
    check('the changes of update', fieldsRule, changes)
    // A bound `update` that handles a click gets the event here, which is ignored.
    if (!isObject(options) || isPlainObject(options)) checkOptions(options, { replace: flag }, 'update')
    const { schema, source: { reader, reader: { editors }, list, list: { port, prefix } } } = this
    const stored = this.findWritable(id, editors !== undefined)
    if (stored === undefined) return false
    // A changed copy of the row has these fields.
    const given = new Map<string, unknown>(Object.entries(changes))
    if (given.get('id') === id) given.delete('id')
    if (given.get('$by') === stored.author) given.delete('$by')
    if (editors !== undefined) given.delete('$editedBy')
    // Only a schema needs the other fields.
    const own = stored.merged(schema === undefined ? [...given.keys()] : undefined)
    if (!isPlainObject(own)) throw misuse(`the row ${shown(id)} is not an object, so it can only be deleted`)
    checkFields(given.keys())
    const merged = (editors?.merge(stored.name, own).merged ?? own) as typeof own
    const { edits, doubt } = editsOf({
      schema,
      bodyBytesMax: port.limits.bodyBytesMax,
      depthMax: port.limits.depthMax,
      stored: merged,
      held: schema === undefined ? merged : reader.read(stored),
      given,
      isReplacing: options.replace === true
    })
    const fields = edits.map(([field]) => field)
    const problem = longFieldProblem(port, stored.name, fields)
    if (problem !== undefined) throw misuse(problem)
    if (editors !== undefined && stored.author !== port.identity) editors.write(stored.name, own, edits)
    else this.writeEdits(stored, own, [...editors?.adoptedBeside(stored.name, own, edits) ?? [], ...edits])
    list.endWrite()
    if (doubt !== null) this.warnings.doubted(prefix, fields, doubt)
    return true
  }

  /** Moves a row before another, or to the end. Returns false if the row is gone. */
  move(id: string, place: Place): boolean {
    checkOptions(place, { before: beforeRule }, 'move')
    this.checkOrdered()
    const stored = this.findWritable(id)
    if (stored === undefined) return false
    const { low, high } = this.boundsOf(place)
    if (stored.key === low || stored.key === high) return true
    const position = this.positions.chooseBetween(low, high)
    this.writeFields(stored, [[movedField, position]])
    this.source.list.endWrite()
    return true
  }

  /**
   * Renews a row that expires, with all its edits. Returns false if the row is gone. An expiry never moves
   * earlier, and a row without one stays as it is.
   *
   * @throws GossipError `ERR_EXPIRED` if `expire` is in the past.
   */
  extend(id: string, expire: Until): boolean {
    check('the expiry of extend', expiryRule, expire)
    if (expire !== 'never' && expire <= this.source.list.port.clock()) {
      const remedy = 'Pass milliseconds since 1970, such as Date.now() + 60_000.'
      throw new GossipError('ERR_EXPIRED', `the expiry ${expire} of extend is in the past; nothing was changed. ${remedy}`)
    }
    const stored = this.findWritable(id)
    if (stored === undefined) return false
    const { store, list, reader: { editors } } = this.source
    // Nobody can extend what another identity has written, so the author repeats the editors' values.
    if (editors !== undefined && (list.port.expiryOf(stored.name) ?? Infinity) < (expire === 'never' ? Infinity : expire)) {
      const own = stored.merged()
      if (isPlainObject(own)) this.writeEdits(stored, own, editors.adopted(stored.name, own))
      list.complete()
    }
    extendRow(store, [stored.name, ...stored.editNames()], expire)
    list.endWrite()
    return true
  }

  /**
   * Deletes a row permanently, also against concurrent edits, and the rows of the lists under it, such as
   * `todo/ID/note/`. Returns false if the row was gone.
   */
  delete(id: string): boolean {
    const stored = this.findWritable(id)
    if (stored === undefined) return false
    const { store, list } = this.source
    deleteName(store, 'register', stored.name)
    list.deleteNested(store, id)
    list.endWrite()
    return true
  }

  /** Returns a present row, even an invalid one. */
  private find(id: string): StoredRow | undefined {
    check("a row's id", text, id)
    this.source.list.complete()
    return this.source.list.find(id)
  }

  /** With `hasEditors`, the caller checks the right for each field. */
  private findWritable(id: string, hasEditors = false): StoredRow | undefined {
    const stored = this.find(id)
    this.source.store.checkOpen()
    if (!hasEditors) this.checkOwner(stored?.name ?? '')
    return stored
  }

  private checkOwner(name: string): void {
    const { port, naming } = this.source.list
    const owner = naming.authorOf(name)
    if (owner === null || owner === port.identity) return
    throw new GossipError('ERR_RIGHT', `only ${owner} can write its rows; nothing was changed. Insert a row of your own.`)
  }

  private checkOrdered(): void {
    const { prefix, naming } = this.source.list
    if (naming.sort === 'timeline')
      throw misuse(`a timeline is sorted by time: to order your own rows, use the prefix IDENTITY/${prefix}`)
  }

  /** The new ID exceeds that of the last row, unless their clocks differ by over `skewMsMax`. */
  private issueId(): string {
    const { stamps, source: { store, list: { port, naming, keys: { last } } } } = this
    const now = store.now()
    const lastStamp = last === undefined ? 0 : stampOf(last.slice(-naming.bareChars))
    const stamp = stamps.issue(now, stamps.aheadMs(lastStamp + 1, now) > 0 ? 0 : lastStamp)
    return randomId(stamp, port.random)
  }

  /** Chooses the position of a new row; empty if it sorts by its ID. */
  private choosePosition(digits: string, { before, key }: InsertOptions): string {
    if (this.source.list.naming.sort === 'timeline' || (key !== undefined && before === undefined)) return ''
    const { low, high } = this.boundsOf({ before })
    return high === undefined ? this.positions.chooseLast(low, digits) : this.positions.chooseBetween(low, high)
  }

  /** The sort keys on both sides of a place. */
  private boundsOf({ before }: Place): { low: string | undefined; high: string | undefined } {
    const { list } = this.source
    const high = before == null ? undefined : this.find(before)?.key
    return { low: list.keys.before(high ?? endKey), high }
  }

  /** Writes an update's edits, and erases what they replace. `merged` is the row before them. */
  private writeEdits(stored: StoredRow, merged: Record<string, unknown>, edits: Plan['edits']): void {
    const { store, list, reader } = this.source
    const changes: Values = new Map(edits.map(([field, [value]]) => [field, value]))
    const show = (row: unknown): unknown => withoutUndefined(reader.fieldsOf(row), list.port.limits.depthMax)
    const computed: Values = this.schema === undefined || changes.size === 0 ? new Map() : computedValues(show, merged, changes)
    // A computed field gets no edit of its own, but a saved copy of the row may have given it one.
    const outdated = stored.editedFields([...computed.keys()]).map((field): [string, Json] => {
      return [field, computed.get(field) === undefined ? [] : [computed.get(field) as Json]]
    })
    const isRewritten = needsRewrite(list.port, stored.name, changes, computed)
    this.writeFields(stored, [...edits, ...outdated])
    if (isRewritten) list.sweeper.eraseReplaced(store, stored.name, computed)
  }

  /** Writes all registers or none. They expire with their row, and win against the edits whose copies are in it. */
  private writeFields({ name }: StoredRow, values: readonly [field: string, value: Json][]): void {
    const { store, list } = this.source
    const expire = store.register(name).expire ?? (store.expireDefault === null ? undefined : 'never')
    const edits = values.map(([field, value]) => [fieldName(name, field), value] as const)
    writeRegisters(store, edits, copiedStamp(list.port, name), { expire })
  }
}
