/**
 * Reads the options that follow an id, as in `createStream('server', { onEnd })`.
 *
 * Released versions ignored that argument, so working programs may pass anything there, such as the
 * index that `map` adds. A mistake in it therefore brings a warning, and not an error.
 */
import { reasonIn } from '../../base/errors.js'
import { isObject } from '../../base/json.js'
import { checkOptions, type Rule } from '../../base/option-rules.js'
import { warn } from '../../base/warn.js'

/** A server makes the same mistake for each connection. */
const warnedCallees = /* @__PURE__ */ new Set<string>()

/** Returns the id or the options in `first`, together with the valid options in `second`. The caller checks `first`. */
export function withOptionsAfterId<Options extends object>(
  first: Options | string,
  second: unknown,
  rules: Readonly<Record<string, Rule>>,
  callee: string
): Options {
  const isValid = (options: object): boolean => {
    try {
      checkOptions(options, rules, callee)
      return true
    } catch (error) {
      if (!warnedCallees.has(callee)) warn(`${callee} ignores a part of its last argument: ${reasonIn(error as Error)}`)
      warnedCallees.add(callee)
      return false
    }
  }
  const given = (typeof first === 'string' ? { id: first } : first) as Options
  if (typeof second === 'function') isValid(second)
  if (!isObject(second) || Array.isArray(second) || !isObject(given)) return given
  return { ...Object.fromEntries(Object.entries(second).filter(([key, value]) => isValid({ [key]: value }))), ...given }
}
