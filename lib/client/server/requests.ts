/**
 * Validates the messages of clients. The store checks names and values later, when it writes them.
 */
import { kinds, lastMax, topicBytesMax, windowMax, type Did, type Do, type Request } from '../../protocol/wire/client-messages.js'
import { isCount } from '../../base/limits.js'
import { isText } from '../../base/utf8.js'
import { isFields, isToken, must } from '../../protocol/wire/checks.js'

/** @throws GossipError `ERR_FRAME` */
export function parseRequest(frame: unknown): Request {
  must(isFields(frame), 'message')
  const { do: writes, want, drop, here } = frame
  must(writes === undefined || isDo(writes, false), 'do')
  must(want === undefined || isTopic(want), 'want')
  must(drop === undefined || isTopic(drop), 'drop')
  must(here === undefined || (isArray(here) && isText(here[0], topicBytesMax)), 'here')
  return frame
}

/** With `isPassed`, the message comes from another server. */
export function isDo(value: unknown, isPassed: boolean): value is Do {
  if (!isArray(value)) return false
  const [visit, server, known, first, writes] = value
  return isVisit(visit) && isText(server, topicBytesMax) && isCount(known) && isCount(first) && first > known &&
    isArray(writes) && writes.length <= windowMax && writes.every(isPassed ? isPassedWrite : isWrite)
}

export function isDid(value: unknown): value is Did {
  if (!isArray(value) || value.length > 3) return false
  const [visit, last, code] = value
  return isVisit(visit) && (last === null || isCount(last)) && (code === undefined || isToken(code))
}

function isVisit(value: unknown): boolean {
  return typeof value === 'string' && /^\d{1,15}-[0-9a-f]{20}$/.test(value)
}

function isWrite(value: unknown): boolean {
  if (!isArray(value)) return value === 0
  const [kind, name, number] = value
  if (!isText(name, topicBytesMax)) return false
  return kind === 'counter' ? Number.isSafeInteger(number) && value.length === 3 : kind === 'register' && isCount(number)
}

/** A server passes on no registers. It replaces a write that it has refused by the code. */
function isPassedWrite(value: unknown): boolean {
  return isToken(value) || (isWrite(value) && !(isArray(value) && value[0] === 'register'))
}

function isTopic(value: unknown): boolean {
  if (!isArray(value) || value.length !== 3) return false
  const [kind, name, last] = value
  const canList = kind === 'counter' || kind === 'register'
  return kinds.some((one) => one === kind) && isText(name, topicBytesMax) && isCount(last) && last <= (canList ? lastMax : 0)
}

function isArray(value: unknown): value is unknown[] {
  return Array.isArray(value)
}
