/**
 * Converts a message of Socket.IO to JSON text and back, with values that JSON lacks.
 *
 * | value | text |
 * |---|---|
 * | binary data | `~b` and base64 |
 * | a string that begins with `~` | `~s` and the string |
 * | a Date | `~d` and its ISO form |
 * | NaN, ±Infinity, undefined in an array | null, and an entry in the field `nulls` |
 *
 * As with the Redis adapter, the last two rows apply only between servers and clients, whose parser
 * may carry such values.
 */
import { parseJson } from '../../lib/base/parse-json.js'
import { Type, type Message } from './socket-io-messages.js'

/** What the nulls of a text stand for, by their position among its nulls. */
type Nulls = Record<number, string>

export function encode(message: Message): string {
  const isForParser = message.type === Type.broadcast || message.type === Type.clientAck
  const nulls: Nulls = {}
  let nullCount = 0
  const text = JSON.stringify(message, function(this: Record<string, unknown>, key, value: unknown) {
    // For a Buffer or a Date, `value` is already the result of `toJSON`.
    const given = this[key]
    if (ArrayBuffer.isView(given)) return `~b${Buffer.from(given.buffer, given.byteOffset, given.byteLength).toString('base64')}`
    if (given instanceof ArrayBuffer) return `~b${Buffer.from(given).toString('base64')}`
    if (typeof value === 'string') {
      if (isForParser && given instanceof Date && value === given.toISOString()) return `~d${value}`
      return value.startsWith('~') ? `~s${value}` : value
    }
    if (isForParser && becomesNull(value, this)) {
      if (value === undefined || typeof value === 'number') nulls[nullCount] = String(value)
      nullCount += 1
    }
    return value
  })
  return Object.keys(nulls).length === 0 ? text : `${text.slice(0, -1)},"nulls":${JSON.stringify(nulls)}}`
}

function becomesNull(value: unknown, holder: object): boolean {
  if (typeof value === 'number' || value instanceof Number) return !Number.isFinite(Number(value))
  if (value === undefined || typeof value === 'function' || typeof value === 'symbol') return Array.isArray(holder)
  return value === null
}

export function decode(text: string): Message {
  const message = parseJson(text) as Message & { nulls?: Nulls }
  const { nulls } = message
  if (nulls === undefined && !text.includes('"~')) return message
  let nullCount = 0
  // A reviver of `JSON.parse` is slower, and would leave a hole for undefined.
  const revive = (value: unknown): unknown => {
    if (typeof value === 'string') return value.startsWith('~') ? untagged(value) : value
    if (typeof value !== 'object') return value
    if (value !== null) {
      const holder = value as Record<string, unknown>
      for (const key of Object.keys(holder)) holder[key] = revive(holder[key])
      return holder
    }
    const meaning = nulls?.[nullCount]
    nullCount += 1
    if (meaning === undefined) return null
    return meaning === 'undefined' ? undefined : Number(meaning)
  }
  return revive(message) as Message
}

function untagged(text: string): unknown {
  const rest = text.slice(2)
  if (text.startsWith('~b')) return Buffer.from(rest, 'base64')
  return text.startsWith('~d') ? new Date(rest) : rest
}
