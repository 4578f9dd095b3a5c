/**
 * Validates values with a Standard Schema (https://standardschema.dev), such as one of zod or valibot.
 */
import { GossipError, isError, misuse, shown, wrongOption } from '../../lib/base/errors.js'
import { flawIn, isObject, textOf, type Json } from '../../lib/base/json.js'
import { check, hasCalls } from '../../lib/base/option-rules.js'
import { parseJson } from '../../lib/base/parse-json.js'
import { isPlainObject, withoutUndefined } from '../common/plain-data.js'
import { isReserved } from './format.js'

export { isPlainObject }

/** One reason why a schema rejects a value. */
export type SchemaIssue = {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** What a schema returns: its output, or why it rejects the value. */
export type Validated<Value> = { readonly value: Value; readonly issues?: undefined } | {
  readonly issues: readonly SchemaIssue[]
}

/** A schema of any library that implements Standard Schema, such as zod or valibot. It must be synchronous. */
export type StandardSchema<Input = unknown, Output = Input> = {
  readonly '~standard': {
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

/** @throws GossipError `ERR_OPTION` unless the value is a schema, or undefined. */
export function checkSchema(schema: unknown): void {
  const standard = (schema as Partial<StandardSchema> | null | undefined)?.['~standard']
  if (schema === undefined || hasCalls(standard, ['validate'])) return
  throw wrongOption('a schema', 'a Standard Schema, such as z.object({ … }) of zod', schema)
}

/** Returns the schema's output, or its issues. Never throws, because the value may come from a peer. */
export function validate(schema: StandardSchema | undefined, value: unknown): Validated<unknown> {
  try {
    const result = schema?.['~standard'].validate(value) ?? { value }
    if (!('then' in result)) return result
    result.catch(() => {})
    return { issues: [{ message: 'the schema is asynchronous, or has thrown' }] }
  } catch (error) {
    return { issues: [{ message: `the schema has thrown ${isError(error) ? error.message : shown(error)}` }] }
  }
}

/**
 * Returns what to store for a value: the schema's output, without undefined fields at any depth.
 * `title` names the value in errors.
 *
 * Storing the output chooses defaults once. Readers validate it again, so the schema must keep it.
 *
 * @throws GossipError `ERR_OPTION`. If the schema rejects the value, `cause` has the issues.
 */
export function storable(schema: StandardSchema | undefined, value: unknown, title: string, depthMax: number): Json {
  const result = validate(schema, value)
  if (result.issues) {
    const problem = `the schema rejects ${title}${pathOf(result.issues[0])}: ${result.issues[0]?.message}`
    throw new GossipError('ERR_OPTION', `${problem}; nothing was changed.`, { cause: result.issues })
  }
  const output = withoutUndefined(result.value, depthMax)
  const text = textOf(output, Infinity, depthMax)
  if (text === undefined) {
    const flaw = flawIn(output, title, Infinity, depthMax)
    const remedy = flaw.endsWith(' is a Date') ? ': store its getTime() or toISOString(), and say so in the schema' : ''
    throw misuse(`${title} must be JSON, but ${flaw}${remedy}`)
  }
  if (schema === undefined) return output as Json
  const again = validate(schema, parseJson(text))
  if (again.issues || !isEqual(withoutUndefined(again.value, depthMax), output)) {
    throw misuse(`the schema changes or rejects its own output: transform ${title} before the call`)
  }
  return output as Json
}

/** Like `storable`, for a row: an object without reserved fields. */
export function storableRow(schema: StandardSchema | undefined, row: unknown, depthMax: number): Record<string, Json> {
  const fields = storable(schema, row, 'the row', depthMax)
  check('a row', ['a plain object', isPlainObject], fields)
  checkFields(Object.keys(fields as object))
  return fields as Record<string, Json>
}

/** @throws GossipError `ERR_OPTION` if a field is reserved. */
export function checkFields(fields: Iterable<string>): void {
  const reserved = [...fields].find(isReserved)
  if (reserved === undefined) return
  throw misuse(`a row cannot set the field ${shown(reserved)}: "id", "" and names that begin with "$" are reserved`)
}

/** A field of an object, or an element of an array. Inherited ones, such as `constructor`, do not count. */
export function ownField(value: unknown, key: string | number): unknown {
  return isObject(value) && Object.hasOwn(value, key) ? value[key] : undefined
}

/** Compares JSON values. The order of fields does not count. */
export function isEqual(a: unknown, b: unknown): boolean {
  if (!isObject(a) || !isObject(b)) return a === b
  const keys = Object.keys(a)
  if (Array.isArray(a) !== Array.isArray(b) || keys.length !== Object.keys(b).length) return false
  return keys.every((key) => Object.hasOwn(b, key) && isEqual(a[key], b[key]))
}

function pathOf(issue: SchemaIssue | undefined): string {
  const steps = Array.from(issue?.path ?? [], (step) => String(typeof step === 'object' ? step.key : step))
  return steps.length === 0 ? '' : ` at ${shown(steps.join('.'))}`
}
