/**
 * Validates the messages of clients. The store checks names and values later, when it writes them.
 */
import {
  cursorBytesMax,
  elementBytesMax,
  kinds,
  lastMax,
  listOrder,
  topicBytesMax,
  windowMax,
  type Did,
  type Do,
  type Request,
  type Topic,
  type WireWrite
} from '../messages.js'
import { isCount } from '../../../lib/base/limits.js'
import { positionOf, type Selection } from '../../../lib/base/query.js'
import { isText } from '../../../lib/base/utf8.js'
import { isUntil } from '../../../lib/host/store/options.js'
import { isFields, isToken, must } from '../../../lib/protocol/wire/checks.js'
import { onceOnlyNameOf } from './client-writes.js'

/** @throws GossipError `ERR_FRAME` */
export function parseRequest(frame: unknown): Request {
  must(isFields(frame), 'message')
  const { do: writes, want, drop, here, time, has } = frame
  must(writes === undefined || isDo(writes, false), 'do')
  must(want === undefined || isTopic(want), 'want')
  must(drop === undefined || isTopic(drop), 'drop')
  must(here === undefined || (isArray(here) && isText(here[0], topicBytesMax)), 'here')
  must(time === undefined || Number.isFinite(time), 'time')
  must(has === undefined || (isArray(has) && typeof has[0] === 'string' && isCount(has[1])), 'has')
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

function isWrite(value: unknown): value is WireWrite {
  if (!isArray(value)) return value === 0
  const [type, name, first, second, third] = value
  if (!isText(name, topicBytesMax)) return false
  if (type === 'counter') return Number.isSafeInteger(first) && isExpiry(second) && value.length <= 4
  if (type === 'register') return isCount(first) && isExpiry(third)
  if (type === 'set') return isText(first, elementBytesMax) && typeof second === 'boolean' && isExpiry(third)
  return type === 'delete' && isCount(first) && (second === 'counter' || second === 'register' || second === 'set')
}

function isExpiry(value: unknown): boolean {
  return value === undefined || value === 'never' || isUntil(value)
}

/** A server passes on no registers. It replaces a write that it has refused by the code. */
function isPassedWrite(value: unknown): boolean {
  return isToken(value) || value === 0 || (isWrite(value) && onceOnlyNameOf(value) !== null)
}

function isTopic(value: unknown): boolean {
  if (!isArray(value) || value.length > 4) return false
  const [kind, name, last, order] = value
  const max = kind === 'counter' || kind === 'register' ? lastMax : 0
  if (!kinds.some((one) => one === kind) || !isText(name, topicBytesMax) || !isCount(last)) return false
  return value.length === 3 ? last <= max : max > 0 && last > 0 && last <= max + 1 && isOrder(order, kind)
}

function isOrder(value: unknown, kind: unknown): boolean {
  if (!isFields(value)) return false
  const { order, descending, after = null, ...others } = value
  const isByValue = order === 'value' && kind === 'counter'
  return (isByValue || order === 'name') && typeof descending === 'boolean' && Object.keys(others).length === 0 &&
    (after === null || (isText(after, cursorBytesMax) && positionOf(after, isByValue) !== undefined))
}

/** Returns what a valid list asks for. Its last row is the one beyond the limit. */
export function selectionIn([kind, prefix, last, { order, descending, after } = listOrder]: Topic): Selection {
  const isByValue = order === 'value'
  return { kind, prefix, isByValue, descending, limit: last - 1, after: positionOf(after, isByValue) ?? null }
}

function isArray(value: unknown): value is unknown[] {
  return Array.isArray(value)
}
