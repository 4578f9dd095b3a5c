/**
 * Hashes, seals and opens with WebCrypto.
 */
import { misuse } from '../../lib/base/errors.js'
import { encoder } from '../../lib/base/json.js'
import { toBase64, toDigits } from '../../lib/base/base64.js'
import { hashDigits, nonceBytes, type Cipher, type CipherKeys } from './cipher.js'
import { decryptArgumentsOf } from './decrypt-arguments.js'

type Subtle = typeof crypto.subtle

/** @throws GossipError `ERR_OPTION` */
export function subtleOf(): Subtle {
  const subtle = (globalThis as { crypto?: { subtle?: Subtle } }).crypto?.subtle
  if (subtle === undefined) throw misuse('a group needs WebCrypto: serve the page over https, or from localhost')
  return subtle
}

export async function webCipher(keys: CipherKeys): Promise<Cipher> {
  const subtle = subtleOf()
  const hmac = { name: 'HMAC', hash: 'SHA-256' }
  const names = await subtle.importKey('raw', keys.names, hmac, false, ['sign'])
  const nonces = await subtle.importKey('raw', keys.nonces, hmac, false, ['sign'])
  const boxes = await subtle.importKey('raw', keys.boxes, 'AES-GCM', false, ['encrypt', 'decrypt'])
  const decoder = new TextDecoder()
  const decode = (clear: ArrayBuffer): string => decoder.decode(clear)
  return {
    hash: async (text) => toDigits(await subtle.sign('HMAC', names, encoder.encode(text))).slice(0, hashDigits),
    async seal(clear, bound, seed) {
      const iv = new Uint8Array(await subtle.sign('HMAC', nonces, encoder.encode(seed)), 0, nonceBytes)
      const how = { name: 'AES-GCM', iv, additionalData: encoder.encode(bound) }
      // The nonce fills whole groups of base64, so the two texts can be joined.
      return toBase64(iv) + toBase64(new Uint8Array(await subtle.encrypt(how, boxes, encoder.encode(clear))))
    },
    open(box, bound) {
      try {
        const { iv, additionalData, data } = decryptArgumentsOf(box, bound)
        return subtle.decrypt({ name: 'AES-GCM', iv, additionalData }, boxes, data).then(decode, () => null)
      } catch {
        return null
      }
    }
  }
}
