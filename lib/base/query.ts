/**
 * Defines queries, their pages and their cursors. Stores, clients and the program share them.
 */
import { wrongOption } from './errors.js'
import { isObject } from './json.js'
import { checkKeys } from './check-keys.js'

/** The options of `store.query`: which names to list, and in which order. */
export type Query = {
  /** Lists only the names that start with this text. Default: all names. */
  prefix?: string | undefined
  /** Lists only the names of this data type. Default: all data types. */
  kind?: 'counter' | 'register' | 'set' | (string & {}) | undefined
  /**
   * What the rows are sorted by. Default `'name'`. `'value'` works only with `kind: 'counter'`, and
   * sorts equal values by name.
   */
  order?: 'name' | 'value' | undefined
  /** Whether to sort from the highest to the lowest. Default false. */
  descending?: boolean | undefined
  /** The maximum number of rows in a page, from 1 to 1,000. Default 100. */
  limit?: number | undefined
  /** To get the following page, pass the `next` of the previous page. Default: the first page. */
  after?: string | null | undefined
}

/** The options of a query that is sorted by name. */
export type QueryByName = Query & { order?: 'name' | undefined }

/** One row of a query's result: a name, its data type (`kind`) and its value. */
export type QueryRow<Value = unknown, Name extends string = string> = { kind: string; name: Name; value: Value }

/** One page of a query's result. */
export type Page<Value = unknown, Name extends string = string> = {
  rows: QueryRow<Value, Name>[]
  /** Pass this as the option `after` to get the following page. Null on the last page. */
  next: string | null
}

/** A place in an order. `value` counts only in the order by value. */
export type Position = QueryRow<number>

/** A valid query, with its defaults. */
export type Selection = {
  prefix: string
  kind: string | null
  isByValue: boolean
  descending: boolean
  limit: number
  after: Position | null
}

/** Rows of a page. */
export const limitMax = 1_000

/**
 * Validates a query.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function selectionOf(query: Query): Selection {
  if (!isObject(query) || Array.isArray(query)) throw wrongOption('a query', 'an object', query)
  const { prefix = '', kind, order = 'name', descending = false, limit = 100, after = null } = query
  checkKeys(query, ['prefix', 'kind', 'order', 'descending', 'limit', 'after'], 'a query')
  if (typeof prefix !== 'string') throw wrongOption('prefix', 'a string', prefix)
  if (kind !== undefined && typeof kind !== 'string') throw wrongOption('kind', 'a string', kind)
  if (order !== 'name' && order !== 'value') throw wrongOption('order', '"name" or "value"', order)
  const isByValue = order === 'value'
  if (isByValue && kind !== 'counter') throw wrongOption('kind', '"counter" for the order "value"', kind)
  if (typeof descending !== 'boolean') throw wrongOption('descending', 'true or false', descending)
  checkLimit(limit)
  return { prefix, kind: kind ?? null, isByValue, descending, limit, after: startOf(after, order) }
}

function checkLimit(limit: number): void {
  if (Number.isInteger(limit) && limit >= 1 && limit <= limitMax) return
  throw wrongOption('limit', `an integer from 1 to ${limitMax}`, limit)
}

function startOf(after: string | null, order: 'name' | 'value'): Position | null {
  const position = after === null ? null : positionOf(after, order === 'value')
  if (position === undefined) throw wrongOption('a cursor', `the "next" of a page in the order "${order}"`, after)
  return position
}

/** Makes a page of sorted rows. Pass one row more than the limit, if there is one. */
export function pageOf<Value>(rows: readonly QueryRow<Value>[], { limit, isByValue }: Selection): Page<Value> {
  const last = rows.length > limit ? rows[limit - 1] : undefined
  return { rows: rows.slice(0, limit), next: last === undefined ? null : cursorOf(last, isByValue) }
}

/** Encodes the place of a row. The text needs no escaping in a URL or a shell. */
export function cursorOf({ kind, name, value }: QueryRow, isByValue: boolean): string {
  const escape = (text: string): string => text.replace(/[^a-z\d]/gi, (char) => `_${char.charCodeAt(0).toString(16)}_`)
  return [name, kind, isByValue ? String(value) : '', 'c'].map(escape).join('.')
}

/** Decodes a cursor. Returns undefined unless `cursorOf` has made it for that order. */
export function positionOf(cursor: unknown, isByValue: boolean): Position | undefined {
  if (typeof cursor !== 'string') return undefined
  const unescape = (text: string): string => text.replace(/_(\w+?)_/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)))
  const [name = '', kind = '', value] = cursor.split('.', 3).map(unescape)
  const position = { kind, name, value: Number(value) }
  return Number.isFinite(position.value) && cursorOf(position, isByValue) === cursor ? position : undefined
}

/** Compares by name in UTF-16 code units, and then by kind. */
export function byName(a: Omit<QueryRow, 'value'>, b: Omit<QueryRow, 'value'>): number {
  return byText(a.name, b.name) || byText(a.kind, b.kind)
}

export function byText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}

/** Compares two rows in the order of a query. */
export function compareIn({ isByValue, descending }: Selection, a: Position, b: Position): number {
  const sign = descending ? -1 : 1
  return isByValue ? sign * (a.value - b.value) || byText(a.name, b.name) : sign * byName(a, b)
}
