/**
 * Parses JSON that may hold an application's objects.
 *
 * Node 24 and 26 can misread an object key that has an escape, as the key of an earlier object:
 * https://github.com/nodejs/node/issues/63785. Keys without an escape are always read correctly.
 */

/** Whether this engine has the bug. The first object must be alive while the second is parsed. */
const canMisread = /* @__PURE__ */ (() => {
  const objects = ['\\\\', '\\"'].map((key) => JSON.parse(`{"probe":0,"${key}":0}`) as object)
  return !objects.some((object) => '"' in object)
})()

/** The end of a key with an escape. It may also match inside a string, which only costs time. */
const escapedKey = /\\.[^"\\]*"\s*:/

/** The content of a string, and its colon if it is a key. */
const quoted = /"([^"\\]*(?:\\.[^"\\]*)*)"(\s*:)?/g

/** Like `JSON.parse`. If the engine has the bug, escaped keys are replaced by placeholders, and put back afterwards. */
export function parseJson(text: string): unknown {
  // This also rejects invalid text, on which `quoted` would be slow.
  const value: unknown = JSON.parse(text)
  if (!canMisread || !text.includes('\\') || !escapedKey.test(text)) return value
  const keys: string[] = []
  // A placeholder is `#` and a number, so a key that begins with `#` gets one too.
  const masked = text.replace(quoted, (all, content: string, colon?: string) => {
    if (colon === undefined || !/^#|\\/.test(content)) return all
    return `"#${keys.push(JSON.parse(`"${content}"`) as string) - 1}":`
  })
  return unmask(JSON.parse(masked), keys)
}

function unmask(value: unknown, keys: readonly string[]): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((item) => unmask(item, keys))
  const keyOf = (key: string): string => (key.startsWith('#') ? keys[Number(key.slice(1))] as string : key)
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [keyOf(key), unmask(item, keys)]))
}
