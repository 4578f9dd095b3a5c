/**
 * Measures, validates and compares strings as UTF-8, because messages and limits count bytes.
 */

import { bytesOf, exceeds } from './json.js'

export { bytesOf, exceeds }

/** The bytes of a string in memory. Engines take one for each character if all are Latin-1. */
export function memoryOf(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length
}

/** Whether a value is a well-formed string of at most `bytesMax` UTF-8 bytes. */
export function isText(value: unknown, bytesMax: number): value is string {
  return typeof value === 'string' && !exceeds(value, bytesMax) && isWellFormed(value)
}

/** Whether a string has no lone surrogate, so that it survives a round trip through UTF-8. */
export function isWellFormed(text: string): boolean {
  const known = (text as { isWellFormed?: () => boolean }).isWellFormed?.()
  // Older platforms lack `isWellFormed`. With the flag `u`, a complete surrogate pair is one
  // character and does not match.
  return known ?? !/\p{Surrogate}/u.test(text)
}

/**
 * Compares two strings by their UTF-8 bytes, which is code point order.
 *
 * `<` would differ: UTF-16 sorts surrogate pairs before some lower code points.
 */
export function byBytes(a: string, b: string): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i += 1) {
    const x = a.charCodeAt(i)
    const y = b.charCodeAt(i)
    if (x !== y) return codePointRank(x) - codePointRank(y)
  }
  return a.length - b.length
}

function codePointRank(unit: number): number {
  return unit >= 0xe000 ? unit - 0x800 : unit >= 0xd800 ? unit + 0x2000 : unit
}
