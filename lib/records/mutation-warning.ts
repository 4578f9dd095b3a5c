/**
 * Warns once when an app modifies an array or object inside a row. That saves nothing.
 *
 * Freezing them would make working programs throw, such as one that sorts a row's tags to show them.
 * A proxy would fail in `structuredClone`. So each array gets hidden methods that warn, and then work.
 */
import { isObject } from '../base/json.js'
import { warn } from '../base/warn.js'

const methods = ['pop', 'push', 'reverse', 'shift', 'sort', 'splice', 'unshift'] as const
const descriptors = /* @__PURE__ */ methods.map((method) => [method, descriptorOf(method)] as const)

/** A draft of Immer, or a copy, may have the methods too. Modifying that is no mistake. */
const watched = /* @__PURE__ */ new WeakSet<object>()

let hasWarned = false

/** Makes the arrays in a JSON value warn when a method modifies them. */
export function watchArrays(value: unknown): void {
  if (hasWarned || !isObject(value)) return
  for (const item of Object.values(value)) watchArrays(item)
  if (!Array.isArray(value) || !Object.isExtensible(value)) return
  watched.add(value)
  for (const [method, descriptor] of descriptors) Object.defineProperty(value, method, descriptor)
}

export function warnOfChangeInPlace(): void {
  if (hasWarned) return
  hasWarned = true
  warn("an array or object inside a row was modified in place. That is neither saved nor sent: pass a copy to the list's update.")
}

function descriptorOf(method: typeof methods[number]): PropertyDescriptor {
  function value(this: unknown[], ...args: unknown[]): unknown {
    if (watched.has(this)) warnOfChangeInPlace()
    return Reflect.apply(Array.prototype[method], this, args)
  }
  return { value, writable: true, configurable: true }
}
