/**
 * Validates the messages that only nodes exchange: packets and link messages.
 */
import { GossipError } from '../errors.js'
import { isNestedBeyond } from '../json.js'
import type { Json } from '../json.js'
import { isCount, urisMax } from '../limits.js'
import type { Limits } from '../limits.js'
import { isList, isToken, isUri, must, type Fields } from './checks.js'
import type { Parsed } from './parse.js'

export function parseNode(fields: Fields, limits: Limits): Parsed {
  return 'm' in fields ? parsePacket(fields, limits) : parseLink(fields)
}

/** Limits the depth, because the recipient may serialize the packet recursively. */
function parsePacket({ m, q, r, e, ch }: Fields, { depthMax }: Limits): Parsed {
  if (isNestedBeyond(m, depthMax)) {
    throw new GossipError('ERR_SIZE', `a packet was nested deeper than depthMax ${depthMax} levels; it was discarded.`)
  }
  const [question, answerTo] = [isCount(q) ? q : null, isCount(r) ? r : null]
  const reply = question === null && answerTo === null ? null : { question, answerTo, failed: e === true }
  if (ch === undefined) return { type: 'packet', packet: m as Json, reply }
  must(isToken(ch) && reply === null, 'm.ch')
  return { type: 'packet', packet: m as Json, reply, channel: ch }
}

function parseLink({ l, keep, uris = [] }: Fields): Parsed {
  must(isCount(l), 'l')
  must(isList(uris, isUri) && uris.length <= urisMax, 'l.uris')
  return { type: 'link', choice: l, keeps: keep === true, uris }
}
