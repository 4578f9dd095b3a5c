/**
 * Validates the option `key`, and creates handshakes from it.
 */
import { misuse } from '../../base/errors.js'
import { Handshake } from '../../protocol/sync/handshake.js'
import { encoder, isBytes } from '../../base/json.js'
import { keyBytesMin, keysMax, nonceDigits } from '../../base/limits.js'
import { hexOf } from './random-ids.js'

/** An unguessable secret of at least 16 bytes. The length of a string is measured in UTF-8. */
export type Key = string | Uint8Array

/** Returns a factory of handshakes for one or two keys. Error messages never contain a key. */
export function handshakesOf(key: unknown, random?: () => number): () => Handshake {
  const given: unknown[] = Array.isArray(key) ? key : [key]
  const keys = given.map(bytesOf)
  if (keys.length === 0 || keys.length > keysMax || keys.some((one) => one === null || one.length < keyBytesMin)) {
    throw misuse(`key must be a string or a Uint8Array of at least ${keyBytesMin} bytes, or an array of one or two of them`)
  }
  return () => new Handshake({ keys: keys as Uint8Array[], nonce: () => hexOf(nonceDigits, random) })
}

/** Copies the key, so that the caller may modify it later. `slice` would not copy a Buffer. */
function bytesOf(key: unknown): Uint8Array | null {
  if (typeof key === 'string') return encoder.encode(key)
  return isBytes(key) ? new Uint8Array(key) : null
}
