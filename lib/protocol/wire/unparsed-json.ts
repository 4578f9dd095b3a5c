/**
 * Lets stored JSON text go into a frame without being parsed and stringified again.
 *
 * A message of changes may have `UnparsedJson` in place of its bodies. Only this package's codec gets
 * such a frame. `parseBodies` makes it an ordinary one before a user can see it.
 */
import { isObject, type Json } from '../../base/json.js'
import { parseJson } from '../../base/parse-json.js'
import type { Source } from '../../base/pull.js'

/**
 * For the `source` of each session's stream, a twin that may leave bodies unparsed. The codec reads
 * the twin if it is given that very function. Any stage in between is another function, so it gets
 * ordinary frames.
 */
export const unparsedSources = /* @__PURE__ */ new WeakMap<object, Source<unknown>>()

/** A JSON array as text. */
class UnparsedJson {
  constructor(readonly text: string) {}

  toJSON(): Json {
    return parseJson(this.text) as Json
  }
}

/** Returns a stand-in for the bodies of a message, given the JSON text of each. */
export function unparsed(texts: readonly string[]): Json[] {
  // `join` would copy the texts, and so would the encoder.
  return new UnparsedJson(`[${texts.reduce((all, text) => `${all},${text}`)}]`) as unknown as Json[]
}

/** Parses the bodies of a frame in place, if they are still text. Its JSON stays the same. */
export function parseBodies(frame: unknown): void {
  if (!Array.isArray(frame)) return
  for (const message of frame) if (isUnparsed(message)) Object.assign(message, { c: message.c.toJSON() })
}

/** Like `JSON.stringify`, but it takes unparsed bodies as they are. */
export function stringify(frame: unknown): string {
  if (!Array.isArray(frame) || !frame.some(isUnparsed)) return JSON.stringify(frame)
  let text = ''
  for (const message of frame as object[]) {
    let before = text === '' ? '[{' : '},{'
    for (const [key, value] of Object.entries(message)) {
      if (value === undefined) continue
      text += `${before}"${key}":${value instanceof UnparsedJson ? value.text : JSON.stringify(value)}`
      before = ','
    }
  }
  return `${text}}]`
}

function isUnparsed(message: unknown): message is { c: UnparsedJson } {
  return isObject(message) && message['c'] instanceof UnparsedJson
}
