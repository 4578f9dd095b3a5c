/**
 * Implements `asStored`, by which a schema lets the views of some fields search the stored text.
 */
import { misuse, shown, wrongOption } from '../../lib/base/errors.js'
import { check, type Rule } from '../../lib/base/option-rules.js'
import { isReserved } from './format.js'
import { checkSchema, ownField, validate, type StandardSchema, type Validated } from './schema.js'
import type { FieldOf } from './view.js'

const fieldsRule: Rule = ["an array of field names, such as ['parent']", Array.isArray]
const fieldRule: Rule = ["a field name, such as 'parent'", (value) => typeof value === 'string']

const fieldsBySchema = /* @__PURE__ */ new WeakMap<StandardSchema, readonly string[]>()

/**
 * Returns a schema for `records` whose first views of some fields are much faster in a long list. It
 * declares that `schema` leaves the strings in these fields as they are stored, so `where` can search
 * the stored text while its index is built. A list without a schema does that for every field.
 *
 * The new schema rejects a row if `schema` changes or adds a string in one of these fields. So do not
 * name a field that is trimmed, renamed or computed, or whose default is a string. Call `asStored` once,
 * outside your components. The result is only for `records`: it has none of your library's methods, such
 * as `parse` or `extend`, so keep your schema under its own name.
 *
 * @throws GossipError `ERR_OPTION` if an argument is not valid.
 * @example
 * ```ts
 * import { createStore } from 'pull-gossip'
 * import { asStored, records } from 'pull-gossip/records'
 * import { z } from 'zod'
 *
 * const Post = z.object({ text: z.string().trim(), parent: z.string().optional() })
 * const StoredPost = asStored(Post, ['parent'])
 * const store = createStore({ host: 'alpha' })
 * const posts = records(store, 'post/', StoredPost)
 * const id = posts.insert({ text: 'Lunch?' })
 * posts.insert({ text: 'Yes', parent: id })
 * console.log(await posts.where('parent', id).count.ready()) // prints: 1
 * await store.close()
 * ```
 */
export function asStored<Input, Output>(
  schema: StandardSchema<Input, Output>,
  fields: readonly FieldOf<Output>[]
): StandardSchema<Input, Output> {
  if (schema === undefined)
    throw wrongOption('the first argument of asStored', 'a schema (a list without one needs no asStored)', schema)
  checkSchema(schema)
  check('the fields of asStored', fieldsRule, fields)
  const names: readonly string[] = [...fields]
  for (const name of names) check('each field of asStored', fieldRule, name)
  const reserved = names.find(isReserved)
  if (reserved !== undefined)
    throw misuse(`asStored cannot name ${shown(reserved)}, because no row stores that field: leave it out`)
  const validateRow = (row: unknown) => validateAsStored(schema, names, row) as Validated<Output>
  const declared = { '~standard': { ...schema['~standard'], validate: validateRow } }
  fieldsBySchema.set(declared, [...storedFieldsOf(schema), ...names])
  return declared
}

/** The fields that a schema has declared with `asStored`. */
export function storedFieldsOf(schema: StandardSchema): readonly string[] {
  return fieldsBySchema.get(schema) ?? []
}

/** A search cannot find a string that the schema makes up. Rejecting that row keeps lists and views equal. */
function validateAsStored(schema: StandardSchema, fields: readonly string[], row: unknown): Validated<unknown> {
  // A schema may modify its input.
  const before = fields.map((field) => new Set(keysIn(row, field)))
  const result = validate(schema, row)
  if (result.issues) return result
  const changed = fields.find((field, i) =>
    keysIn(result.value, field).some((key) => typeof key === 'string' && !before[i]?.has(key))
  )
  if (changed === undefined) return result
  return {
    issues: [{ message: 'the schema changes or adds a string in this field, so asStored must not name it', path: [changed] }]
  }
}

function keysIn(row: unknown, field: string): unknown[] {
  const value = ownField(row, field)
  return Array.isArray(value) ? value : [value]
}
