/**
 * Parses durations and instants from the command line. Ambiguous input is refused with examples.
 */
import { InvalidArgumentError } from 'commander'

/** Each unit in milliseconds, with its names. */
const units: readonly [ms: number, names: readonly string[]][] = [
  [1, ['ms', 'msec', 'millisecond']],
  [1_000, ['s', 'sec', 'second']],
  [60_000, ['m', 'min', 'minute']],
  [3_600_000, ['h', 'hr', 'hour']],
  [86_400_000, ['d', 'day']],
  [604_800_000, ['w', 'week']]
]
const part = /(\d+(?:\.\d+)?) *([a-z]+) */gi

/** Parses a duration into milliseconds: `500ms`, `90s`, `1h30m`, `1.5 h`. */
export function span(text: string): number {
  const ms = spanIn(text)
  if (ms === null) {
    throw new InvalidArgumentError(
      `It takes a span like 500ms, 30s, 1h30m or 7d${/^ *\d+ *$/.test(text) ? `: ${text.trim()} of what?` : '.'}`
    )
  }
  return ms
}

/** Formats a duration as `span` reads it, in the largest unit that divides it. */
export function shownSpan(ms: number): string {
  const [unitMs, [name]] = units.findLast(([one]) => ms % one === 0) ?? [1, ['ms']]
  return `${ms / unitMs}${name}`
}

/**
 * Parses an expiry: a duration from now, an instant, or `never`. A time without a zone is local. A
 * date alone is midnight UTC.
 */
export function ending(text: string): number | 'never' {
  const trimmed = text.trim()
  if (/^never$/i.test(trimmed)) return 'never'
  const ms = spanIn(trimmed)
  if (ms !== null) return Date.now() + ms
  const at = momentIn(trimmed)
  if (at !== null) return at
  throw new InvalidArgumentError(
    `It takes a span like 2h or 1h30m, a moment like 2030-01-31 or 2030-01-31T12:00Z, or never${nearestDay(trimmed)}`
  )
}

function spanIn(text: string): number | null {
  const parts = [...text.trim().matchAll(part)]
  if (parts.length === 0 || parts.map(([one]) => one).join('') !== text.trim()) return null
  const ms = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (unitOf(unit) ?? NaN), 0)
  return Number.isSafeInteger(Math.round(ms)) ? Math.round(ms) : null
}

/** Ignores letter case, but refuses "M", which may mean months. */
function unitOf(unit: string): number | undefined {
  const name = unit.toLowerCase()
  return unit === 'M'
    ? undefined
    : units.find(([, names]) => names.includes(name) || names.includes(name.replace(/(?<=..)s$/, '')))?.[0]
}

/**
 * Parses ISO 8601; a month alone means its first day. `Date.parse` alone would accept 30 February.
 */
function momentIn(text: string): number | null {
  const [, year, month, day = 1] = /^(\d{4})-(\d\d)(?:-(\d\d)(?:[T ]\d\d:\d\d.*)?)?$/i.exec(text) ?? []
  if (year === undefined || !isDay(Number(year), Number(month), Number(day))) return null
  const at = Date.parse(text)
  return Number.isNaN(at) ? null : at
}

function isDay(year: number, month: number, day: number): boolean {
  const date = new Date(Date.UTC(year, month - 1, day))
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === day
}

/** Suggests the ISO form of a date in another format, if the date is unambiguous. */
function nearestDay(text: string): string {
  const [, first = '', second = '', third = ''] = /^(\d{4})(\d\d)(\d\d)$/.exec(text) ??
    /^(\d{1,4})[-./](\d{1,2})[-./](\d{1,4})$/.exec(text) ?? []
  const dayFirst = [third, second, first]
  const orders = first.length === 4
    ? [[first, second, third]]
    : text.includes('.')
    ? [dayFirst]
    : [dayFirst, [third, first, second]]
  const [day, other] = orders.filter(([year = '', month, date]) => (
    year.length === 4 && isDay(Number(year), Number(month), Number(date))
  ))
  return day === undefined || other !== undefined
    ? '.'
    : `; did you mean ${day.map((number) => number.padStart(2, '0')).join('-')}?`
}
