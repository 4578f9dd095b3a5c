/**
 * Shows untrusted text. Control and direction characters are escaped, and the text cannot reorder
 * its surroundings.
 */
import type { JSX } from 'preact'
import { plain as harmless } from '../common/escape.js'

/** Also escapes leading and trailing spaces, because "calls" and "calls " are different names. */
export function plain(text: string): string {
  return harmless(text).replace(/^ +| +$/g, (spaces) => '\\u0020'.repeat(spaces.length))
}

/** Formats a value as indented JSON. Its escapes are those of JSON, so parsing returns the value. */
export function jsonOf(value: unknown): string {
  return JSON.stringify(value, null, 2).split('\n').map(harmless).join('\n')
}

export function Foreign({ text }: { text: string }): JSX.Element {
  // An escape always reads from left to right, even inside right-to-left text.
  const pieces = plain(text).split(/(\\u[\da-f]{4})/)
  return <bdi>{pieces.map((piece, i) => (i % 2 === 0 ? piece : <bdi key={i} class="sign">{piece}</bdi>))}</bdi>
}
