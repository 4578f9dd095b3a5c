/**
 * Implements kinds whose bodies are arbitrary JSON: events, and kinds that this host does not know.
 * Their changes are stored and forwarded unchanged, so that newer hosts can still sync through an
 * older one.
 *
 * The JSON is limited in bytes and in depth, because serializing it again is recursive. It is
 * stored as text, so the byte limit also limits memory, and callers cannot modify it.
 */
import { exceeds, textOf } from '../../base/json.js'
import type { Json } from '../../base/json.js'
import { bytesOf } from '../../base/utf8.js'
import type { Kind } from './kind.js'

export class TextKind implements Kind {
  /** `Kind` requires this, but it is never written: these kinds have no handle with `extend`. */
  readonly empty = 'null'

  constructor(
    readonly kind: string,
    private readonly limits: { bodyBytesMax: number; depthMax: number }
  ) {}

  decode(body: unknown, _part?: string): unknown {
    return textOf(body, this.limits.bodyBytesMax, this.limits.depthMax)
  }

  encode(kept: unknown): Json {
    return JSON.parse(kept as string) as Json
  }

  bytes(kept: unknown): number {
    return bytesOf(kept as string)
  }

  weight(kept: unknown): number {
    return 2 * (kept as string).length
  }
}

/**
 * Reads a body `[number, …, value]` at the start of JSON text. It parses only the `count` numbers.
 * The value stays text, and is null if the body has none. Returns null if it exceeds the limits.
 */
export function splitBody(
  text: string,
  count: number,
  bytesMax: number,
  depthMax: number
): { numbers: unknown; value: string | null } | null {
  let at = 0
  for (let i = 0; i < count && at >= 0 && text[at] !== ']'; i += 1) at = endOfItem(text, at + 1, 0)
  if (at < 0) return null
  const numbers: unknown = JSON.parse(`${text.slice(0, at)}]`)
  if (text[at] === ']') return { numbers, value: null }
  const end = endOfItem(text, at + 1, depthMax)
  const value = text.slice(at + 1, end)
  return text[end] !== ']' || exceeds(value, bytesMax) ? null : { numbers, value }
}

const quote = 34
const comma = 44
const backslash = 92

/** The index of the `,` or `]` after an item of a list; -1 if the item has too many levels. */
function endOfItem(text: string, from: number, depthMax: number): number {
  const { length } = text
  let depth = 0
  for (let i = from; i < length && depth <= depthMax; i += 1) {
    const char = text.charCodeAt(i)
    // Brackets and braces differ in one bit.
    const bracket = char | 32
    if (char === quote) {
      for (i += 1; i < length; i += 1) {
        const inner = text.charCodeAt(i)
        if (inner === quote) break
        if (inner === backslash) i += 1
      }
    } else if (bracket === 123) depth += 1
    else if (depth === 0 && (bracket === 125 || char === comma)) return i
    else if (bracket === 125) depth -= 1
  }
  return -1
}

/** A kind that this host does not know. */
export class UnknownKind extends TextKind {}
