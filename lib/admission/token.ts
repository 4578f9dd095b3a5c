/**
 * Creates the personal tokens of a pub, and finds one in text as people paste it.
 */
import { toDigits } from '../base/base64.js'
import { misuse } from '../base/errors.js'
import { encoder } from '../base/json.js'
import { sha256 } from '../base/sha256.js'
import { keyDigits } from '../private/pasted.js'

export function createToken(): string {
  return `token1-${toDigits(crypto.getRandomValues(new Uint8Array(32)))}`
}

/** A token has 256 random bits, so its hash needs neither salt nor stretching. */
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
  const [digits, other] = new Set(Array.from(text.replace(/\p{Cf}/gu, '').matchAll(/token1-([\w-]*)/gi), ([, found]) => found))
  if (digits === undefined) throw misuse(`the text has no token, which begins with "token1-": ask the pub's operator for one`)
  if (other !== undefined) throw misuse('the text has several tokens: pass one')
  if (digits.length !== keyDigits)
    throw misuse(`the token has ${digits.length} characters after "token1-" instead of ${keyDigits}: copy it again`)
  return `token1-${digits}`
}
