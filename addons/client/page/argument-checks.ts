/**
 * Checks the arguments of a client's calls. The store's checks would make the client too large.
 */
import { GossipError, wrongOption } from '../../../lib/base/errors.js'
import { exceeds } from '../../../lib/base/json.js'
import { topicBytesMax } from '../messages.js'

/** `\p{Cs}` matches half of a surrogate pair, which is not UTF-8. */
export function checkName(what: string, name: unknown, min = 1, max = topicBytesMax): void {
  if (typeof name === 'string' && name.length >= min && !exceeds(name, max) && !/\p{Cs}/u.test(name)) return
  throw wrongOption(what, `a string of ${min}–${max} bytes of UTF-8`, name)
}

export function fullError(what: string): GossipError {
  return new GossipError('ERR_FULL', `a client ${what}; nothing was changed.`)
}
