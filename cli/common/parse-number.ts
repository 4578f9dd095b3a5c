/**
 * Parses numbers from the command line. It never rounds, and refuses ambiguous separators.
 */
import { parseJson } from '../../lib/base/parse-json.js'
import { exits, Failure } from './exit-codes.js'

/**
 * Returns the digits of a whole number.
 *
 * @throws Failure that says what to write instead. Counters use exit code 1, which scripts rely on.
 */
export function wholeDigits(what: string, text: string, exitCode: number = exits.failed): string {
  // Word processors replace the hyphen with a dash or a minus sign.
  const typed = text.trim().replace(/^[\u2212\u2013]/, '-')
  if (typed === '') throw new Failure(`${what} is empty; nothing was changed. Is a variable not set?`, exitCode)
  if (/^[+-]?\d+$/.test(typed)) return String(BigInt(typed.replace('+', '')))
  const [, digits, zeros = ''] = /^(\d+)e\+?(\d{1,2})$/i.exec(typed) ?? []
  if (digits !== undefined) return String(BigInt(digits + '0'.repeat(Number(zeros))))
  if (/^0x[\da-f]+$/i.test(typed)) return String(BigInt(typed))
  // Programs print 5.0 for 5. But 1.000 means a thousand in some countries.
  if (Number.isSafeInteger(Number(typed)) && !/\.\d{3}$/.test(typed)) return String(Number(typed))
  const hint = /^[+-]?\d{1,3}([\s_.,'’]\d{3})+$/.test(typed) ? `: write ${typed.replace(/[^\d-]/g, '')}, if that is meant` : ''
  throw new Failure(`${what} takes a whole number, not "${text}"${hint}; nothing was changed.`, exitCode)
}

/**
 * Parses a JSON argument. Refuses whole numbers that JavaScript would round, such as 19-digit ids.
 *
 * @throws Failure that says what to type instead.
 */
export function jsonArgument(text: string): unknown {
  let value: unknown
  try {
    value = parseJson(text)
  } catch (error) {
    throw new Failure(`"${text}" is not JSON; ${wayOut(text, (error as Error).message)}`, exits.usage)
  }
  const rounded = roundedIn(text)
  if (rounded === null) return value
  throw new Failure(
    `${rounded} cannot be held exactly as a number; nothing was changed. Write it as text, "${rounded}".`,
    exits.usage
  )
}

/** Returns advice for invalid JSON. If it has no double quotes, the shell probably removed them. */
function wayOut(text: string, why: string): string {
  if (text.trim() === '') return 'is a variable not set?'
  if (text.includes('"')) return `the parser says: ${why}.`
  return `a text needs its quotes, as in '"text"', or --text; an object needs quotes around all of it, as in '{"debug":true}'.`
}

/** A string or a number in valid JSON. */
export const jsonTokens = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:e[+-]?\d+)?/gi

/** Returns the first number in valid JSON that would come back as another one, or null. */
export function roundedIn(json: string): string | null {
  for (const [token] of json.matchAll(jsonTokens)) if (isRounded(token)) return token
  return null
}

/** Whether a token is a number that loses whole digits, overflows or becomes 0. Fractions may be rounded. */
function isRounded(token: string): boolean {
  const number = Math.abs(Number(token))
  return (number === 0 || number > Number.MAX_SAFE_INTEGER) && digitsOf(token) !== digitsOf(String(number))
}

/** The significant digits of a number. */
function digitsOf(number: string): string {
  return /[1-9](?:\d*[1-9])?|$/.exec(number.replace(/e.*|\./gi, ''))?.[0] ?? ''
}
