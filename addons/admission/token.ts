/**
 * Creates the personal tokens of a pub, and finds one in text as people paste it.
 */
import { toDigits } from '../../lib/base/base64.js'
import { misuse } from '../../lib/base/errors.js'
import { encoder } from '../../lib/base/json.js'
import { sha256 } from '../../lib/base/sha256.js'
import { keyDigits, unformatted } from '../private/pasted-secrets.js'

/** What an editor may have replaced with a dash. */
const hyphens = ['--', '-', '---']

/** A whole token, perhaps with the gaps that `unformatted` leaves. */
const spacedToken = /t ?o ?k ?e ?n ?1 ?-((?: ?[\w-]){43})(?![a-z\d])/gi

export function createToken(): string {
  for (;;) {
    const digits = toDigits(crypto.getRandomValues(new Uint8Array(32)))
    // Chats and editors take `_` and `-` for formatting.
    if (!/[_-]/.test(digits)) return `token1-${digits}`
  }
}

/** A token has over 250 random bits, so its hash needs neither salt nor stretching. */
export function hashOf(token: string): string {
  return sha256(encoder.encode(token))
}

/**
 * Returns the token in a text.
 *
 * @throws GossipError `ERR_OPTION`, which repeats none of the text.
 */
export function tokenIn(text: unknown): string {
  if (typeof text !== 'string') throw misuse('the token must be a string that begins with "token1-"')
  if (/secret1-/i.test(text)) throw misuse("this is a group's secret or link, and no token: ask the pub's operator for one")
  const found = Array.from(text.replace(/\p{Cf}/gu, '').matchAll(/token1-([\w-]*)/gi), ([, digits = '']) => digits)
  const repaired = found.some(({ length }) => length === keyDigits) ? [] : repairedDigitsIn(text)
  const [digits, other] = new Set(repaired.length > 0 ? repaired : found)
  if (digits === undefined) throw misuse(`the text has no token, which begins with "token1-": ask the pub's operator for one`)
  if (other !== undefined) throw misuse('the text has several tokens: pass one')
  if (digits.length !== keyDigits)
    throw misuse(
      `the token has ${digits.length} characters after "token1-" instead of ${keyDigits}: copy it whole, or ask for a new one`
    )
  return `token1-${digits}`
}

/** Undoes escapes, line breaks and smart dashes. A token has no check digits, so the fewest gaps decide. */
function repairedDigitsIn(text: string): string[] {
  const spaced = unformatted(text)
  const readings = hyphens.flatMap((short) => hyphens.map((long) => spaced.replaceAll('–', short).replaceAll('—', long)))
  const gapsOf = (found: string[]): number => found.join('').split(' ').length
  const [best = []] = readings
    .map((reading) => Array.from(reading.matchAll(spacedToken), ([, digits = '']) => digits))
    // The last digit holds only four bits.
    .map((found) => found.filter((digits) => /[AEIMQUYcgkosw048]$/.test(digits)))
    .filter((found) => found.length > 0)
    .sort((a, b) => gapsOf(a) - gapsOf(b))
  return best.map((digits) => digits.replaceAll(' ', ''))
}
