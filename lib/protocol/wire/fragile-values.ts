/**
 * Protects the JSON values that binary codecs change or refuse, which are called *fragile* here.
 *
 * | fragile value                                | what happens to it                              |
 * |----------------------------------------------|-------------------------------------------------|
 * | a lone surrogate, such as half of an emoji   | UTF-8 turns it into U+FFFD                      |
 * | a string that begins with a byte order mark  | `TextDecoder` drops the mark                    |
 * | a key `__proto__`                            | it is renamed, dropped or refused               |
 * | a key `constructor`                          | cbor-x takes the object for one of another class |
 * | more than 100 levels                         | @msgpack/msgpack refuses the frame              |
 *
 * A frame with such a value travels in the packed form of ascii-escape.ts. Other frames keep their form.
 */
import { isObject } from '../../base/json.js'
import { isWellFormed } from '../../base/utf8.js'
import { asAscii, isPacked, pack, withoutRequest } from './ascii-escape.js'
import type { Frame } from './message.js'
import { FrameSize } from './size.js'

const levelsMax = 100
const byteOrderMark = 0xfeff

/**
 * Chooses from the form of the peer's hello how a session protects its frames. Returns null if this
 * package's codec has decoded the hello, or no codec at all, because then no frame is changed.
 */
export function protectionFor(hello: object): ((frame: Frame) => Frame) | null {
  if (isPacked(hello)) return asAscii
  const isFromOtherCodec = FrameSize.of(hello) === undefined && withoutRequest(hello) === hello
  return isFromOtherCodec ? forAnyCodec : null
}

/** Returns the frame itself unless it has a fragile value, and else packs it. */
function forAnyCodec(frame: Frame): Frame {
  if (!isFragile(frame, levelsMax)) return frame
  // A peer that cannot unpack would ignore the frame. It reads `b` as a bye instead, and so fails loudly.
  const packed = { ...pack(frame), b: 'codec' }
  // JSON keeps every value, so a JSON codec still sends the ordinary frame.
  return Object.defineProperty(packed, 'toJSON', { value: () => frame })
}

function isFragile(value: unknown, levels: number): boolean {
  if (levels === 0) return true
  if (typeof value === 'string') return isFragileText(value)
  if (!isObject(value)) return false
  if (Array.isArray(value)) {
    for (const item of value) if (isFragile(item, levels - 1)) return true
    return false
  }
  for (const key in value) {
    if (key === '__proto__' || key === 'constructor' || isFragileText(key) || isFragile(value[key], levels - 1)) return true
  }
  return false
}

function isFragileText(text: string): boolean {
  return text.charCodeAt(0) === byteOrderMark || !isWellFormed(text)
}
