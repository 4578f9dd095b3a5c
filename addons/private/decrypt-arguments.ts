/**
 * Converts a box into the bytes that WebCrypto decrypts.
 *
 * A new buffer, or a new view of one, costs a browser more than decrypting a short message. So all
 * short boxes share two buffers. That is safe because WebCrypto copies its arguments before it
 * returns. The buffers never hold a key or a clear text.
 */
import { decodeBase64Into, fromBase64, type OwnBytes } from '../../lib/base/base64.js'
import { encoder } from '../../lib/base/json.js'
import { nonceBytes } from './cipher.js'

type DecryptArguments = { iv: OwnBytes; additionalData: OwnBytes; data: OwnBytes }

const bufferBytes = 1_024

/** The most bytes of UTF-8 for one unit of a string's length. */
const unitBytesMax = 3

class SharedBuffers {
  readonly #box = new Uint8Array(bufferBytes)
  readonly #bound = new Uint8Array(bufferBytes)
  readonly #iv = this.#box.subarray(0, nonceBytes)
  readonly #dataByEnd: OwnBytes[] = []
  readonly #boundByEnd: OwnBytes[] = []

  fill(box: string, bound: string): DecryptArguments {
    const boxEnd = decodeBase64Into(box, this.#box)
    const boundEnd = encoder.encodeInto(bound, this.#bound).written
    // A box that ends within its nonce has no data, so it fails whatever the rest of the nonce is.
    const data = this.#dataByEnd[boxEnd] ??= this.#box.subarray(nonceBytes, boxEnd)
    const additionalData = this.#boundByEnd[boundEnd] ??= this.#bound.subarray(0, boundEnd)
    return { iv: this.#iv, additionalData, data }
  }
}

const shared = /* @__PURE__ */ new SharedBuffers()

/** The bytes are valid only until the next call. Throws unless the box is base64. */
export function decryptArgumentsOf(box: string, bound: string): DecryptArguments {
  if (box.length <= bufferBytes && unitBytesMax * bound.length <= bufferBytes) return shared.fill(box, bound)
  const bytes = fromBase64(box)
  return { iv: bytes.subarray(0, nonceBytes), additionalData: encoder.encode(bound), data: bytes.subarray(nonceBytes) }
}
