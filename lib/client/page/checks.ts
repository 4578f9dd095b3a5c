/**
 * Checks the arguments of a client's calls. The store's checks would make the client too large.
 */
import { GossipError, misuse, shown, wrongOption } from '../../base/errors.js'
import { exceeds, isObject } from '../../base/json.js'
import { topicBytesMax } from '../../protocol/wire/client-messages.js'

export function checkKeys(options: unknown, known: readonly string[], callee: string): void {
  if (!isObject(options)) throw misuse(`${callee} takes an object of options, not ${shown(options)}`)
  for (const key of Object.keys(options)) {
    if (!known.includes(key)) throw misuse(`${callee} has no option ${shown(key)}; it has ${known.join(', ')}`)
  }
}

/** `\p{Cs}` matches half of a surrogate pair, which is not UTF-8. */
export function checkName(what: string, name: unknown, min = 1, max = topicBytesMax): void {
  if (typeof name === 'string' && name.length >= min && !exceeds(name, max) && !/\p{Cs}/u.test(name)) return
  throw wrongOption(what, `a string of ${min}–${max} bytes of UTF-8`, name)
}

export function fullError(what: string): GossipError {
  return new GossipError('ERR_FULL', `a client ${what}; nothing was changed.`)
}
