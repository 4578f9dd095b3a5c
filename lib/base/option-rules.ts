/**
 * Validates the options of a call by a table of rules.
 */
import { checkKeys } from './check-keys.js'
import { wrongOption } from './errors.js'
import { isObject } from './json.js'
import { isWhole } from './limits.js'

export { checkKeys }

/** A validation rule: its description for error messages, and its test. */
export type Rule = readonly [must: string, fits: (value: unknown) => boolean]

/**
 * The table of a call's options: one rule for each field of the options type, or null if the value
 * is validated where it is used. The compiler rejects a table that lacks a field.
 */
export type Rules<Options> = Readonly<Record<keyof Options, Rule | null>>

type AnyRules = Readonly<Record<string, Rule | null>>

export const call: Rule = ['a function', (value) => typeof value === 'function']
export const text: Rule = ['a string', (value) => typeof value === 'string']
export const flag: Rule = ['true or false', (value) => typeof value === 'boolean']
export const span: Rule = ['a number of milliseconds', (value) => Number.isFinite(value) && (value as number) >= 0]
export const whole: Rule = ['a whole number above zero', isWhole]

/** Returns a table of options without some names. */
export function without<Table extends AnyRules, Name extends keyof Table>(rules: Table, ...names: Name[]): Omit<Table, Name> {
  return Object.fromEntries(Object.entries(rules).filter(([name]) => !names.includes(name as Name))) as Omit<Table, Name>
}

/** Whether a value has methods with these names. */
export function hasCalls(value: unknown, calls: readonly string[]): boolean {
  return isObject(value) && calls.every((name) => typeof value[name] === 'function')
}

/** Validates one value. `name` is used in the error message. */
export function check(name: string, [must, fits]: Rule, value: unknown): void {
  if (!fits(value)) throw wrongOption(name, must, value)
}

/**
 * Validates the options of a call: each name must be in the table, and each value must fit its rule
 * or be undefined.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function checkOptions<Options extends object>(given: Options, rules: Rules<Options>, callee: string): void {
  checkKeys(given, Object.keys(rules), callee)
  checkValues(given, rules)
}

export function checkValues(given: object, rules: AnyRules): void {
  for (const [name, rule] of Object.entries(rules)) {
    const value = (given as Record<string, unknown>)[name]
    if (value !== undefined && rule !== null) check(name, rule, value)
  }
}
