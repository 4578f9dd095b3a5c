/**
 * Parses JSON. The linter allows `JSON.parse` only here.
 *
 * Some versions of V8, such as that of Node 26.10, can misread an object key that has an escape, as
 * the key of an earlier object: https://github.com/nodejs/node/issues/63785.
 * Keys without an escape are always read correctly.
 */
/* oxlint-disable no-restricted-properties -- this file works around the bug */

/** Whether this engine has the bug. The first object must be alive while the second is parsed. */
const canMisread = /* @__PURE__ */ (() => {
  const objects = ['\\\\', '\\"'].map((key) => JSON.parse(`{"probe":0,"${key}":0}`) as object)
  return !objects.some((object) => '"' in object)
})()

/** The end of a key with an escape. It may also match inside a string, which only costs time. */
const escapedKey = /\\.[^"\\]*"\s*:/

/** A string, and its colon if it is a key. */
const quoted = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g

/** Like `JSON.parse`, but it reads every key correctly. */
export function parseJson(text: string): unknown {
  // This also rejects invalid text, on which `quoted` would be slow.
  const value: unknown = JSON.parse(text)
  const isSuspect = canMisread && typeof value === 'object' && value !== null && text.includes('\\') && escapedKey.test(text)
  return isSuspect ? parseWithNumberedKeys(text) : value
}

/** Parses valid JSON with a rising number in place of each key, and then puts the keys back. */
export function parseWithNumberedKeys(text: string): unknown {
  const keys: string[] = []
  const numbered = text.replace(quoted, (all, key: string, colon?: string) => {
    return colon === undefined ? all : `"#${keys.push(JSON.parse(key) as string) - 1}":`
  })
  const withKeys = (object: object): object =>
    Object.fromEntries(Object.entries(object).map(([number, item]) => [keys[Number(number.slice(1))] as string, item]))
  // A list instead of recursion, because `JSON.parse` accepts any depth.
  const root = { value: JSON.parse(numbered) as unknown }
  const holders: Record<string, unknown>[] = [root]
  for (const holder of holders) {
    for (const [key, item] of Object.entries(holder)) {
      if (typeof item !== 'object' || item === null) continue
      // The key is an own property, so this is safe for `__proto__` too.
      holder[key] = Array.isArray(item) ? item : withKeys(item)
      holders.push(holder[key] as Record<string, unknown>)
    }
  }
  return root.value
}
