/**
 * Erases from an inserted row what an update has replaced, by writing the edits' values into it.
 *
 * The edits stay, and still decide what the row shows. The row gets their values, because a peer that catches
 * up may get the row long before its edits. With empty or missing fields, a schema would hide the row until then.
 *
 * A user can therefore see an edit's copy before the edit, and replace it. The row tells the edit's stamp, so
 * that the user's edit wins even if its clock is slow.
 *
 * `update` rewrites the row in its own call. Of two concurrent rewrites one wins, and holds what the other has erased.
 * So its host rewrites the row once more, as it does for the edit of a peer that has not rewritten it.
 */
import { isGossipError } from '../../lib/base/errors.js'
import type { Json } from '../../lib/base/json.js'
import { isCount } from '../../lib/base/limits.js'
import { parseJson } from '../../lib/base/parse-json.js'
import { bytesOf } from '../../lib/base/utf8.js'
import { copiedField, fieldName, isReserved } from './format.js'
import { portOf, rewriteRegister, stampsPerMs, type BasicStore, type Port } from './port.js'
import { isEqual, isPlainObject, ownField } from './schema.js'
import { edited } from './update-planner.js'

type Fields = Record<string, unknown>

/** New values by field; undefined removes a field. */
export type Values = ReadonlyMap<string, unknown>

/** While only its numbers change, as in a drag, a row is rewritten once in each such span of time. */
const spanMs = 10_000

/** Whether a row tells more than the new values of an update, or the `computed` ones. Ask before the edits are written. */
export function needsRewrite(port: Port, name: string, changes: Values, computed: Values): boolean {
  const row = changes.size === 0 ? null : parseJson(port.textOf(name) ?? 'null')
  const spanStart = Math.floor(port.clock() / spanMs) * spanMs * stampsPerMs
  const isRepeated = [...changes].every(([field, value]) =>
    value !== undefined && port.stampOf(fieldName(name, field)) >= spanStart
  )
  return [...changes, ...computed].some(([field, value]) =>
    loses(ownField(row, field), value, isRepeated ? onlyText : withoutFlags)
  )
}

/**
 * Whether this host has written a row last, and the row holds text that one of some fields' edits has replaced.
 * Until a peer has the row, a number that another host has replaced counts too: a server may refuse that outdated copy.
 */
export function holdsReplaced(port: Port, name: string, fields: readonly string[]): boolean {
  if (fields.length === 0 || port.writersOf(name).some((host) => host !== port.host)) return false
  const row = parseJson(port.textOf(name) ?? 'null')
  const mayBeRefused = (field: string): boolean =>
    ownField(row, copiedField) !== undefined && !port.writersOf(fieldName(name, field)).includes(port.host) &&
    port.deliveryOf(name) !== 'acknowledged'
  return editsOf(port, name, fields).some(([field, value]) =>
    loses(ownField(row, field), value, mayBeRefused(field) ? withoutFlags : onlyText)
  )
}

/** Writes a row again, with the values of its edits and the `computed` ones. Throws like a register's `write`. */
export function eraseReplaced(store: BasicStore, name: string, computed: Values): void {
  const port = portOf(store)
  const row = parseJson(port.textOf(name) ?? 'null')
  if (!isPlainObject(row)) return
  const values = new Map([...computed, ...editsOf(port, name, Object.keys(row))])
  const replaced = [...values].filter(([field, value]) => loses(ownField(row, field), value))
  const stamp = replaced.reduce((top, [field]) => Math.max(top, port.stampOf(fieldName(name, field))), copiedStamp(port, name))
  const fits = (fields: [string, unknown][]): boolean => {
    try {
      rewriteRegister(store, name, edited(row, [...fields, [copiedField, stamp]]) as Json)
      return true
    } catch (error) {
      if (!isGossipError(error)) throw error
      // A group that has ended stays as it is. Otherwise the row or the store is too full.
      return error.code === 'ERR_RIGHT'
    }
  }
  if (fits(replaced) || fits(replaced.map(([field, value]) => [field, noLargerThan(row[field], value)]))) return
  // Without space for the stamp, the row must hold no copies.
  rewriteRegister(store, name, edited(row, replaced.map(([field]) => [field, undefined])) as Json)
}

/** The highest stamp of the edits whose copies are in a row. It is 0 if there is none, or if no edit may exceed it. */
export function copiedStamp(port: Port, name: string): number {
  const text = port.textOf(name)
  // Most rows were never rewritten, and need no parsing.
  const stamp = text?.includes(copiedField) === true && ownField(parseJson(text), copiedField)
  return isCount(stamp) && port.acceptsStamp(name, stamp + 1) ? stamp : 0
}

/** The values that edits give to some fields of a row. */
function editsOf(port: Port, name: string, fields: readonly string[]): [string, unknown][] {
  return fields.filter((field) => !isReserved(field)).flatMap((field): [string, unknown][] => {
    const edit = parseJson(port.textOf(fieldName(name, field)) ?? 'null')
    return Array.isArray(edit) ? [[field, edit[0]]] : []
  })
}

/**
 * The new values of the stored fields that a schema computes from the edited ones, such as the hashtags of a text.
 * `show` is the schema, and `stored` the row before the `changes`. A field counts as computed if the schema ignores
 * its stored value. So one that is only masked, as while its row is locked, stays.
 */
export function computedValues(show: (row: Fields) => unknown, stored: Fields, changes: Values): Values {
  const [before, after] = [show(stored), show(edited(stored, changes))]
  if (before === undefined || after === undefined) return new Map()
  const values = Object.keys(stored).map((field) => [field, ownField(after, field)] as const)
  return new Map(values.filter(([field, value]) => {
    const old = ownField(before, field)
    if (changes.has(field) || isEqual(old, value) || loses(stored[field], old) || !loses(stored[field], value)) return false
    return isEqual(ownField(show(edited(stored, [[field, value]])), field), old)
  }))
}

/**
 * Whether a value tells something that its successor does not. So nothing is rewritten for a ticked box,
 * for a placeholder such as '', 0 or [], or for an edit that only inserts something in one place.
 */
function loses(value: unknown, next: unknown, replacer = withoutFlags): boolean {
  if (!value || value === true || isEqual(value, []) || isEqual(value, {})) return false
  const [old, now] = [JSON.stringify(value, replacer), JSON.stringify(next ?? null, replacer)]
  if (typeof value === 'number') return old !== now
  let same = 0
  while (same < old.length && old[same] === now[same]) same += 1
  return old.length > now.length || !now.endsWith(old.slice(same))
}

function withoutFlags(_key: string, value: unknown): unknown {
  return typeof value === 'boolean' ? null : value
}

function onlyText(key: string, value: unknown): unknown {
  return typeof value === 'number' ? null : withoutFlags(key, value)
}

/** What a row without space holds in place of `old`: the new value, or an empty one if that has grown. */
function noLargerThan(old: unknown, value: unknown): unknown {
  const sizeOf = (one: unknown): number => bytesOf(JSON.stringify(one ?? null))
  if (sizeOf(value) <= sizeOf(old)) return value
  if (typeof value === 'string') return ''
  if (Array.isArray(value)) return []
  return isPlainObject(value) ? {} : undefined
}
