/**
 * Protects text that is not ASCII from JSON codecs of other packages.
 *
 * pull-json-doubleline decodes each chunk alone, and so garbles a character at a chunk border. A
 * host whose frames pass such a codec asks its peer for ASCII. The peer then sends a frame with
 * other characters as `{ ascii }`: its JSON text in base64.
 *
 * The request is the field `ascii` of the hello: `true`, or the packed hello if that is not ASCII.
 * The hello's `toJSON` adds it. This package's codec and links in memory do not call that method.
 */
import { fromBase64, toBase64 } from '../../base/base64.js'
import { overLimit } from '../../base/connection-failures.js'
import { encoder, isObject } from '../../base/json.js'
import { parseJson } from '../../base/parse-json.js'
import { must } from './checks.js'
import { isDeeper } from './json-depth.js'
import type { Frame } from './message.js'
import { stringify } from './unparsed-json.js'

const beyondAscii = /[\x80-\uffff]/

function toJSON(this: object): object {
  return { ...this, ...isAscii(this) ? { ascii: true } : pack({ ...this }) }
}

/** Makes a hello ask for ASCII if `JSON.stringify` encodes it. */
export function askForAscii(hello: object): void {
  Object.defineProperty(hello, 'toJSON', { value: toJSON })
}

/** Returns a frame without the effect of `askForAscii`. */
export function withoutRequest(frame: unknown): unknown {
  return isObject(frame) && 'toJSON' in frame && frame.toJSON === toJSON ? { ...frame } : frame
}

/**
 * Returns a frame as JSON, for this package's codec. A hello is sent before the peer could ask for
 * ASCII, so its other characters are escaped.
 */
export function jsonOf(frame: unknown): string | undefined {
  const plain = withoutRequest(frame)
  const text = stringify(plain)
  return plain === frame ? text : escapeBeyondAscii(text)
}

/** Returns JSON that means the same, and has only ASCII characters. */
export function escapeBeyondAscii(json: string): string {
  return json.replace(/[\x80-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** Returns the frame itself if it is all ASCII and no key needs an escape, and else packs it. */
export function asAscii(frame: Frame): Frame {
  return isAscii(frame) ? frame : pack(frame) as unknown as Frame
}

export function isPacked(frame: unknown): frame is { ascii: unknown } {
  return isObject(frame) && 'ascii' in frame
}

/** @throws GossipError `ERR_FRAME` if the field is invalid, `ERR_SIZE` above `frameDepthMax`. */
export function unpack(frame: { ascii: unknown }, frameDepthMax: number): unknown {
  const { ascii } = frame
  if (ascii === true) return frame
  must(typeof ascii === 'string', 'ascii')
  try {
    const bytes = fromBase64(ascii)
    if (!isDeeper(bytes, frameDepthMax)) return parseJson(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
  } catch {
    must(false, 'ascii')
  }
  throw overLimit({ what: 'a frame with too many levels', limit: 'frameDepthMax', max: frameDepthMax })
}

export function pack(frame: unknown): { ascii: string } {
  return { ascii: toBase64(encoder.encode(JSON.stringify(frame))) }
}

/** Another codec's `JSON.parse` can misread a key that needs an escape; see parse-json.ts. */
function isPlainKey(key: string): boolean {
  return !/[\0-\x1f"\\\x80-\uffff]/.test(key)
}

function isAscii(value: unknown): boolean {
  if (typeof value === 'string') return !beyondAscii.test(value)
  if (Array.isArray(value)) return value.every(isAscii)
  return !isObject(value) || (Object.keys(value).every(isPlainKey) && Object.values(value).every(isAscii))
}
