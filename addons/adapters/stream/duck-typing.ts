/**
 * Tests objects of other packages for their methods.
 */
import { isObject } from '../../../lib/base/json.js'

/** Whether a value is an object with all these methods. */
export function has(value: unknown, ...methods: (string | symbol)[]): value is Record<string | symbol, unknown> {
  return isObject(value) && methods.every((name) => typeof (value as Record<string | symbol, unknown>)[name] === 'function')
}
