/**
 * Hashes, signs and verifies with WebCrypto. The work runs in parallel, and calls back in order.
 */
import { BoundedMap } from '../../lib/base/bounded-map.js'
import { encoder } from '../../lib/base/json.js'
import { hashDigits, type Cryptography } from '../../lib/protocol/signed/cryptography.js'
import type { Identity } from '../../lib/protocol/signed/identity.js'
import { fromBase64, toBase64 } from '../../lib/base/base64.js'
import { algorithm, publicKeyOf, signingKeyOf, subtleOf, type ReadKeys, type SubtleKey } from './keys.js'
import { publicKeysMax } from './node-crypto.js'

/** `onError` gets what the platform or a callback throws. That callback is not called again. */
export async function webCryptography(ownKeys: ReadKeys, onError: (error: unknown) => void): Promise<Cryptography> {
  const subtle = subtleOf()
  const own = await signingKeyOf(ownKeys)
  const keys = new BoundedMap<Identity, Promise<SubtleKey>>(publicKeysMax)
  let last: Promise<unknown> = Promise.resolve()
  const inOrder = <Result>(work: Promise<Result>, done: (result: Result) => void): void => {
    last = Promise.allSettled([last, work]).then(() => work).then(done).catch(onError)
  }
  const hashOf = async (text: string): Promise<string> =>
    toBase64(await subtle.digest('SHA-256', encoder.encode(text))).slice(0, hashDigits)
  const isGenuine = async (identity: Identity, text: string, signature: string): Promise<boolean> => {
    const key = keys.get(identity) ?? subtle.importKey('raw', publicKeyOf(identity), algorithm, false, ['verify'])
    keys.set(identity, key)
    return subtle.verify(algorithm, await key, fromBase64(signature), encoder.encode(text))
  }
  return {
    hash: (texts, done) => inOrder(Promise.all(texts.map(hashOf)), done),
    sign: (text, done) => inOrder(subtle.sign(algorithm, own, encoder.encode(text)).then(toBase64), done),
    // A browser may refuse a key that is no point of the curve.
    verify: (identity, text, signature, done) => inOrder(isGenuine(identity, text, signature).catch(() => false), done)
  }
}
