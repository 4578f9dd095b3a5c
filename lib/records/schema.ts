/**
 * Validates values with a Standard Schema (https://standardschema.dev), such as one of zod or valibot.
 */
import { GossipError, misuse, shown, wrongOption } from '../base/errors.js'
import { flawIn, isObject, textOf, type Json } from '../base/json.js'
import { hasCalls } from '../base/option-rules.js'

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
    return { issues: [{ message: `the schema has thrown ${error instanceof Error ? error.message : shown(error)}` }] }
  }
}

/**
 * Returns what to store for a value: the schema's output, without fields that are undefined. `title`
 * names the value in errors.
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
  const output = withoutUndefined(result.value)
  const text = textOf(output, Infinity, depthMax)
  if (text === undefined) throw misuse(`${title} must be JSON, but ${flawIn(output, title, Infinity, depthMax)}`)
  const again = validate(schema, JSON.parse(text))
  if (again.issues || !isEqual(withoutUndefined(again.value), output)) {
    throw misuse(`the schema changes or rejects its own output: transform ${title} before the call`)
  }
  return output as Json
}

/** Whether a value is an object of any realm, but no array or instance of a class. */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  return isObject(value) && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null
}

/** Compares JSON values. The order of fields does not count. */
export function isEqual(a: unknown, b: unknown): boolean {
  if (!isObject(a) || !isObject(b)) return a === b
  const keys = Object.keys(a)
  if (Array.isArray(a) !== Array.isArray(b) || keys.length !== Object.keys(b).length) return false
  return keys.every((key) => Object.hasOwn(b, key) && isEqual(a[key], b[key]))
}

function withoutUndefined(value: unknown): unknown {
  return isPlainObject(value) ? Object.fromEntries(Object.entries(value).filter(([, one]) => one !== undefined)) : value
}

function pathOf(issue: SchemaIssue | undefined): string {
  const steps = Array.from(issue?.path ?? [], (step) => String(typeof step === 'object' ? step.key : step))
  return steps.length === 0 ? '' : ` at ${shown(steps.join('.'))}`
}
