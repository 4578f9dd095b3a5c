/**
 * Validates the messages of a server, before the client applies any part of them. Handles and timers
 * read those parts later, where a wrong one would throw in the app's own calls.
 */
import { isNestedBeyond } from '../../../lib/base/json.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Answer, Hello } from '../messages.js'

/** Far more than a server's `depthMax`, and far less than `JSON.stringify` can take. */
const levelsMax = 1_000

const { isArray } = Array

/** Throws if the text is not JSON, or if a field that this version knows has a wrong form. */
export function parseAnswer(text: string): Answer & Partial<Hello> {
  const message: Record<string, unknown> = { ...parseJson(text) as object }
  const { visit, is = [], did = [], no = [], cannot = [], raised = [], time = [0, 0] } = message
  const isValid = !isNestedBeyond(message, levelsMax) && hasValidNotes(message) && (visit === undefined || isHello(message)) &&
    areTuples(is, ([topic, , rows]) => isArray(topic) && areTuples(rows, (row) => isRow(topic[0], row))) &&
    areTuples(did, ([, last, code = '']) => (last === null || isNumber(last)) && isString(code)) &&
    areTuples(no, ([name, code]) => isString(name) && isString(code)) &&
    areTuples(raised, ([name, stamp]) => isString(name) && isCount(stamp)) &&
    areTuples(cannot, ([, code]) => isString(code)) &&
    areTuples([time], ([askedAt, answeredAt]) => isNumber(askedAt) && isNumber(answeredAt))
  if (!isValid) throw new TypeError('a field has a wrong form')
  return message
}

/** Checks what a server says about itself. */
function hasValidNotes({ b = '', last = 0, made = ['', 0], has = [] }: Record<string, unknown>): boolean {
  return isString(b) && isCount(last) && isArray(has) && has.every(isString) &&
    areTuples([made], ([author, seq]) => isString(author) && isCount(seq))
}

function isHello({ visit, server, now, pingMs, f = [], user = '' }: Record<string, unknown>): boolean {
  return isString(visit) && isString(server) && isNumber(now) && isNumber(pingMs) && pingMs > 0 && isArray(f) &&
    isString(user)
}

function isRow(kind: unknown, [name, stamp, value, removed]: unknown[]): boolean {
  if (!isString(name) || !isNumber(stamp)) return false
  if (removed !== undefined) return isArray(value) && isArray(removed)
  return value === undefined || (kind === 'set' ? isArray(value) : kind !== 'counter' || isNumber(value))
}

function areTuples(list: unknown, isValid: (tuple: unknown[]) => boolean): boolean {
  return isArray(list) && list.every((tuple) => isArray(tuple) && isValid(tuple))
}

/** The client repeats a seq to its next server, which ends the connection at any other number. */
function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

function isString(value: unknown): boolean {
  return typeof value === 'string'
}

function isNumber(value: unknown): value is number {
  return Number.isFinite(value)
}
