/**
 * Formats numbers, tables and untrusted text for people.
 */
import { styleText } from 'node:util'
import { plain } from './escape.js'

export { plain }

/** Returns one line of JSON that is safe for a terminal. The added escapes are valid JSON. */
export function shownJson(value: unknown): string {
  return plain(JSON.stringify(value))
}

/** Formats a value in one line: text without quotes, other values as JSON. */
export function shownValue(value: unknown): string {
  return typeof value === 'string' ? plain(value) : value === undefined ? '' : shownJson(value)
}

/**
 * Formats a table. Each column is as wide as its widest cell.
 *
 * The default `widthOf` is right for ASCII. Pass `string-width` if a column other than the last has
 * users' text.
 */
export function table(rows: readonly (readonly string[])[], widthOf = (cell: string): number => cell.length): string {
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => widthOf(row[i] ?? ''))))
  const padded = (cell: string, i: number): string => cell + ' '.repeat(Math.max(0, (widths[i] ?? 0) - widthOf(cell)))
  return rows.map((row) => row.map(padded).join('  ').trimEnd()).join('\n')
}

/** Formats a whole number with thousands separators. */
export const figure = (n: number): string => n.toLocaleString('en')

/** Formats a number of bytes with a unit. */
export function bytes(n: number): string {
  const steps = ['B', 'kB', 'MB', 'GB', 'TB']
  const step = Math.min(steps.length - 1, n < 1_000 ? 0 : Math.floor(Math.log10(n) / 3))
  return step === 0 ? `${n} B` : `${(n / 1_000 ** step).toFixed(1)} ${steps[step]}`
}

/** Formats milliseconds since 1970 as ISO 8601. A peer can send a time that no `Date` holds, which stays a number. */
export function moment(at: number | 'never' | null): string {
  if (at === null) return 'not set'
  if (at === 'never') return 'never'
  const date = new Date(at)
  return Number.isNaN(date.getTime()) ? `${at} ms after 1970` : date.toISOString()
}

/** Whether colours may be written to a stream. */
export function colourful(stream: { isTTY?: boolean }, env: NodeJS.ProcessEnv): boolean {
  return stream.isTTY === true && (env['NO_COLOR'] ?? '') === '' && env['TERM'] !== 'dumb'
}

export type Colour = 'red' | 'green' | 'yellow' | 'gray' | 'bold' | 'cyan'

export function coloured(colour: Colour, text: string): string {
  return styleText(colour, text)
}

const encoder = new TextEncoder()

/** Truncates a text to `bytesMax` bytes of UTF-8, without splitting a character. */
export function cut(text: string, bytesMax: number): string {
  if (text.length * 3 <= bytesMax) return text
  return text.slice(0, encoder.encodeInto(text, new Uint8Array(bytesMax)).read)
}
