/**
 * Validates the options of a call by a table of rules.
 */
import { checkKeys } from './check-keys.js'
import { misuse, wrongOption, type GossipError } from './errors.js'
import { isObject } from './json.js'
import { isWhole } from './limits.js'

export { checkKeys }

/**
 * A validation rule: its description for error messages, and its test.
 *
 * A *guard* is an option that keeps somebody out, so it must not get lost unnoticed. Its test also
 * sees `undefined`, as from a failed lookup or import. It must not be inherited, because a copy of
 * the options would lack it.
 */
export type Rule = readonly [must: string, fits: (value: unknown) => boolean, isGuard?: true]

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
export const guardCall: Rule = ['a function', (value) => typeof value === 'function', true]

/** A guard whose value, even `undefined`, is validated where it is used. */
export const anyGuard: Rule = ['', () => true, true]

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
 * or be undefined. A guard must fit its rule, or be left out.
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
    if (rule?.[2] === true && name in given) {
      if (!Object.keys(given).includes(name))
        throw misuse(`${name} is inherited, or belongs to a class: pass the options as a plain object`)
      if (value === undefined && !rule[1](value)) throw unsetGuard(name)
    }
    if (value !== undefined && rule !== null) check(name, rule, value)
  }
}

/** The error for a guard that is given as undefined. `where` names what it would leave open. */
export function unsetGuard(name: string, where = ''): GossipError {
  return misuse(`${name} is undefined, so it would keep nobody out${where}: set it, or leave the option out if you want none`)
}
