/**
 * Finds a secret or a ticket in text as people paste it: with white space, quotes or a whole link.
 *
 * No error repeats any of the text, which may be a secret.
 */
import { GossipError, misuse } from '../../lib/base/errors.js'

/** The digits of 32 bytes. The last one holds only four bits. */
export const keyDigits = 43
const wholeBytes = /^[\w-]{42}[AEIMQUYcgkosw048]/

export const checkDigits = 6

/** The `cause` of the error for a text with no sign of a secret or ticket. That error advises a programmer. */
export const otherText = 'other text'

type Sort = 'secret' | 'ticket'

/**
 * Mail programs break long lines, so a secret may have gaps. A ticket may not: it has no check
 * digits, so the words after a cut ticket could complete it.
 */
const patterns = {
  secret: /secret1-((?:[\s\p{Cf}]*[\w-]){0,49}[\w-]*)/giu,
  ticket: /ticket1-([\w-]*)/giu
}

/** What mail programs, chats and editors put into a long word: line breaks with quote marks, and escapes. */
const insertions = /=?[\r\n][\s>|]*|<wbr ?\/?>|&shy;|[\s>\\\p{Cf}]/gu

/** Each reading costs a hash. */
const readingsMax = 256

/**
 * Returns all that may be the digits of a secret in a text. Only check digits can tell which are.
 *
 * @throws GossipError `ERR_OPTION` unless a text is given.
 */
export function readingsOf(given: unknown): string[] {
  const text = textOf(given, 'secret')
  const length = keyDigits + checkDigits
  const spaced = unformatted(text)
  const readings = ['-', '--', '---'].flatMap((hyphens) => {
    const found = spaced.replace(/[\u2013\u2014]/g, hyphens)
      .matchAll(/s ?e ?c ?r ?e ?t ?1 ?-(?=((?: ?[\w-]){46,49})([a-z\d]?))/gi)
    return [...found].flatMap(([, digits = '', excess]) => {
      // Markdown leaves the last underscores out of a link.
      const completed = digits.replace(/ .*/, '').padEnd(length, '_')
      return excess === '' ? [digits.replaceAll(' ', ''), completed] : [completed].filter((one) => one !== digits)
    })
  })
  return [...new Set(readings)].filter((digits) => digits.length === length && wholeBytes.test(digits)).slice(0, readingsMax)
}

/** Undoes what mails, chats and address bars do to a link. Each insertion leaves one space. */
export function unformatted(text: string): string {
  // A link may be encoded within another.
  return decoded(decoded(text)).replace(insertions, ' ').replace(/ +/g, ' ').replace(/[\u2010-\u2012\u2212]/g, '-')
}

function decoded(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (escapes) => {
    return new TextDecoder().decode(Uint8Array.from(escapes.slice(1).split('%'), (hex) => parseInt(hex, 16)))
  })
}

/**
 * Returns the digits of the secret in a text as they stand, unchecked. `readSecret` takes more texts.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function secretIn(given: unknown): string {
  const text = textOf(given, 'secret')
  if (!/secret1-/i.test(text) && /ticket1-/i.test(text))
    throw misuse("this is a group's ticket, which is only for its pub: ask a member for the secret")
  return digitsIn(text, 'secret', keyDigits + checkDigits)
}

/**
 * Returns the ticket in a text.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function ticketIn(given: unknown): string {
  const text = textOf(given, 'ticket')
  if (/secret1-/i.test(text))
    throw misuse("this is a group's secret, which a pub must never get: a member finds the ticket in group.ticket")
  return `ticket1-${digitsIn(text, 'ticket', keyDigits)}`
}

export function mistyped(sort: Sort): GossipError {
  return misuse(`the ${sort} has a typing error: copy it again`)
}

function textOf(given: unknown, sort: Sort): string {
  // A URL, or the location of a page.
  const { href: text = given, then } = Object(given) as { href?: unknown; then?: unknown }
  if (typeof text === 'string') return text
  if (then !== undefined) throw misuse(`the ${sort} is a promise: await it first`)
  const type = given === undefined || given === null ? 'missing' : `of the type ${typeof given}`
  throw misuse(`the ${sort} is ${type}: pass a string that begins with "${sort}1-"`)
}

function digitsIn(text: string, sort: Sort, length: number): string {
  const found = Array.from(text.matchAll(patterns[sort]), ([, digits = '']) => digits.replace(/[^\w-]/g, ''))
  const [digits, other] = new Set(found)
  if (digits === undefined) throw noneError(text, sort)
  if (other !== undefined) throw misuse(`the text has several ${sort}s: pass one`)
  if (digits.length !== length) {
    const problem = `the ${sort} is too ${digits.length < length ? 'short' : 'long'}`
    throw misuse(`${problem}, with ${digits.length} characters after "${sort}1-" instead of ${length}: copy it again`)
  }
  if (!wholeBytes.test(digits)) throw mistyped(sort)
  return digits
}

function noneError(text: string, sort: Sort): GossipError {
  if (text.trim() === '') return misuse(`the ${sort} is empty: pass a string that begins with "${sort}1-"`)
  if (text.includes('[object Promise]')) return misuse(`the text has a promise in place of the ${sort}: await it first`)
  const isNewer = new RegExp(`${sort}[2-9]-[\\w-]{${keyDigits}}`).test(text)
  if (isNewer) return misuse(`the ${sort} is of a newer version: update pull-gossip`)
  const source = sort === 'secret'
    ? 'createSecret() makes one, and a password cannot replace it'
    : 'a member has it in group.ticket'
  const problem = `the text has no ${sort}, which begins with "${sort}1-": ${source}`
  return new GossipError('ERR_OPTION', `${problem}; nothing was changed.`, { cause: otherText })
}
