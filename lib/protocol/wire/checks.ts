/**
 * Validates single values of a frame: counts, strings and lists.
 */
import { invalidFrame, noDecoder, noFrame } from '../../base/connection-failures.js'
import { isObject } from '../../base/json.js'
import { isCount, tokenBytesMax, uriBytesMax } from '../../base/limits.js'
import type { Expire } from '../log/expire-time.js'
import { exceeds } from '../../base/utf8.js'

/** A received object, not yet validated. */
export type Fields = Record<string, unknown>

/** @throws GossipError `ERR_FRAME` unless `isValid`. `what` names the field. */
export function must(isValid: boolean, what: string): asserts isValid {
  if (!isValid) throw invalidFrame({ what: `an invalid ${what}` })
}

/** @throws GossipError `ERR_FRAME` for bytes, text or undefined, which mean a mistake in the caller's pipeline. */
export function mustBeDecoded(frame: unknown): void {
  if (typeof frame === 'string' || ArrayBuffer.isView(frame)) throw noDecoder()
  if (frame === undefined) throw noFrame()
}

export function areSteps(q: unknown[]): q is number[] {
  let seq = 0
  for (const step of q) {
    if (!isCount(step) || step < 1) return false
    seq += step
  }
  return Number.isSafeInteger(seq)
}

export function areStrings(column: unknown, length: number): column is string[] {
  if (!Array.isArray(column) || column.length !== length) return false
  for (const item of column) if (typeof item !== 'string') return false
  return true
}

export function areTokens(list: unknown): list is string[] {
  return isList(list, isToken) && list.length <= 64
}

export function isList<Item>(list: unknown, isItem: (item: unknown) => item is Item): list is Item[] {
  return Array.isArray(list) && list.every(isItem)
}

export function isPair(value: unknown): value is [unknown, unknown] {
  return Array.isArray(value) && value.length === 2
}

export function isExpire(e: unknown): e is Expire {
  return e === null || isCount(e)
}

/** Whether a value is a short identifier: a kind, a network, a feature or a code. */
export function isToken(text: unknown): text is string {
  return isText(text, tokenBytesMax)
}

export function isUri(text: unknown): text is string {
  return isText(text, uriBytesMax)
}

function isText(text: unknown, bytesMax: number): text is string {
  return typeof text === 'string' && text.length > 0 && !exceeds(text, bytesMax)
}

export function isHex(text: unknown, digits: number): text is string {
  return typeof text === 'string' && text.length === digits && /^[0-9a-f]*$/.test(text)
}

export function isFields(value: unknown): value is Fields {
  return isObject(value) && !Array.isArray(value)
}

/** Whether a value is base64 of whole groups of three bytes, which need no padding. */
export function isBase64(text: unknown): text is string {
  return typeof text === 'string' && text.length % 4 === 0 && !/[^A-Za-z0-9+/]/.test(text)
}
