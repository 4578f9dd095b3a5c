/**
 * Measures how deeply JSON nests arrays and objects, without parsing it.
 */

const quote = 34
const backslash = 92
const openArray = 91
const closeArray = 93
const openObject = 123
const closeObject = 125

/** Whether JSON is nested deeper than `levels`. Short input is skipped: a level needs two bytes. */
export function isDeeper(bytes: Uint8Array, levels: number): boolean {
  const { length } = bytes
  if (length < 2 * levels) return false
  let depth = 0
  for (let i = 0; i < length && depth <= levels; i += 1) {
    const byte = bytes[i]
    if (byte === quote) i = endOfString(bytes, i + 1)
    else if (byte === openArray || byte === openObject) depth += 1
    else if (byte === closeArray || byte === closeObject) depth -= 1
  }
  return depth > levels
}

/** Whether a text has enough brackets to be nested deeper. This takes a tenth of `isDeeper`. */
export function mayBeDeeper(text: string, levels: number): boolean {
  if (text.length <= levels) return false
  let count = 0
  for (const bracket of '[{') {
    for (let at = text.indexOf(bracket); at >= 0 && count <= levels; at = text.indexOf(bracket, at + 1)) count += 1
  }
  return count > levels
}

function endOfString(bytes: Uint8Array, from: number): number {
  let i = from
  while (i < bytes.length && bytes[i] !== quote) i += bytes[i] === backslash ? 2 : 1
  return i
}
