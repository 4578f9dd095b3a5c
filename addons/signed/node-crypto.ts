/**
 * Hashes, signs and verifies with `node:crypto`, synchronously.
 */
import { BoundedMap } from '../../lib/base/bounded-map.js'
import { encoder } from '../../lib/base/json.js'
import { hashDigits, type Cryptography } from '../../lib/protocol/signed/cryptography.js'
import type { Identity } from '../../lib/protocol/signed/identity.js'
import { fromBase64, toBase64 } from '../../lib/base/base64.js'

/** The functions of `node:crypto` that are used here. */
type NodeCrypto = {
  hash(algorithm: 'sha256', text: string, encoding: 'base64'): string
  createPrivateKey(given: { key: Uint8Array; format: 'der'; type: 'pkcs8' }): object
  createPublicKey(given: { key: Record<string, string>; format: 'jwk' }): object
  sign(algorithm: null, data: Uint8Array, key: object): Uint8Array
  verify(algorithm: null, data: Uint8Array, key: object, signature: Uint8Array): boolean
}

/** This many public keys stay parsed. */
export const publicKeysMax = 1_000

/** Returns null outside Node. An `import` would keep bundlers from building pages. */
export function nodeCryptography(pkcs8: Uint8Array): Cryptography | null {
  const { process: platform } = globalThis as { process?: { getBuiltinModule?: (id: string) => unknown } }
  const node = platform?.getBuiltinModule?.('node:crypto') as NodeCrypto | undefined
  if (node?.hash === undefined) return null
  const secret = node.createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' })
  const keys = new BoundedMap<Identity, object>(publicKeysMax)
  const isGenuine = (identity: Identity, text: string, signature: string): boolean => {
    try {
      const x = identity.slice(1, identity.indexOf('=')).replaceAll('+', '-').replaceAll('/', '_')
      const key = keys.get(identity) ?? node.createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
      keys.set(identity, key)
      return node.verify(null, encoder.encode(text), key, fromBase64(signature))
    } catch {
      // The identity is no point of the curve.
      return false
    }
  }
  return {
    hash: (texts, done) => done(texts.map((text) => node.hash('sha256', text, 'base64').slice(0, hashDigits))),
    sign: (text, done) => done(toBase64(node.sign(null, encoder.encode(text), secret))),
    verify: (identity, text, signature, done) => done(isGenuine(identity, text, signature))
  }
}
