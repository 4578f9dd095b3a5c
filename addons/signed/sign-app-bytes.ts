/**
 * Signs and verifies an application's own bytes with the keys of an identity.
 *
 * The same keys also sign seals, hello proofs and perhaps Scuttlebutt messages. The signed text has
 * a prefix of its own, so that a signature for one use is never valid for another.
 */
import { fromDigits, toBase64, toDigits, type OwnBytes } from '../../lib/base/base64.js'
import { encoder, isBytes } from '../../lib/base/json.js'
import { tokenBytesMax } from '../../lib/base/limits.js'
import { check, checkKeys, type Rule } from '../../lib/base/option-rules.js'
import { bytesOf, isText } from '../../lib/base/utf8.js'
import { isIdentity, type Identity } from '../../lib/protocol/signed/identity.js'
import { isWeak } from '../../lib/protocol/signed/weak-curve-points.js'
import { algorithm, publicKeyOf, readKeys, signingKeyOf, subtleOf, throwMismatch, throwUnsupported, type Keys } from './keys.js'

/** The options of `signBytes`. */
export type SignBytesOptions = {
  /** The identity's key pair, in any form that `signed` accepts. */
  keys: Keys
  /** The name of your application's network. The signature is valid in no other. */
  net: string
  /** What the signature is for, such as `'login'`. The signature is valid for nothing else. */
  purpose: string
  /** What to sign. To sign a string, pass `new TextEncoder().encode(text)`. */
  bytes: Uint8Array
}

/** The options of `verifyBytes`. */
export type VerifyBytesOptions = Omit<SignBytesOptions, 'keys'> & {
  /** The identity that claims to have signed. Pass it as you received it. */
  identity: unknown
  /** The result of `signBytes`. Pass it as you received it. */
  signature: unknown
}

/**
 * Never change this: applications store signatures. It is longer than 32 bytes, because Scuttlebutt
 * signs an HMAC of exactly that size, and secret-handshake signs texts that begin with a 32-byte key.
 */
const prefix = 'pull-gossip bytes of an application 1\n'

/** The last digit has four unused bits. They must be zero, or one signature would have 16 spellings. */
const signaturePattern = /^[\w-]{85}[AQgw]$/

/** UTF-8 turns every lone surrogate into U+FFFD, so two such names would share their signatures. */
const nameRule: Rule = [
  `a string of 1–${tokenBytesMax} bytes without lone surrogates`,
  (value) => value !== '' && isText(value, tokenBytesMax)
]
const bytesRule: Rule = ['a Uint8Array, such as new TextEncoder().encode(text)', isBytes]

/**
 * Signs your application's own bytes, for example a server's login challenge. Resolves with a
 * signature of 86 base64url characters, which `verifyBytes` checks.
 *
 * Rejects with `ERR_OPTION` if an option is not valid, or the keys are damaged.
 *
 * @example
 * ```ts
 * import { createKeys, signBytes, verifyBytes } from 'pull-gossip/signed'
 *
 * const keys = await createKeys()
 * const login = { net: 'my app', purpose: 'login', bytes: new TextEncoder().encode('a challenge') }
 * const signature = await signBytes({ ...login, keys })
 * console.log(await verifyBytes({ ...login, identity: keys.id, signature })) // prints: true
 * ```
 */
export async function signBytes(options: SignBytesOptions): Promise<string> {
  checkKeys(options, ['keys', 'net', 'purpose', 'bytes'], 'signBytes')
  const text = signedTextOf(options)
  const { identity, secret } = await readKeys(options.keys)
  const key = await signingKeyOf({ identity, secret })
  const signature = new Uint8Array(await subtleOf().sign(algorithm, key, text))
  if (!await isGenuine(identity, text, signature)) throwMismatch()
  return toDigits(signature)
}

/**
 * Resolves with whether `identity` signed these bytes with `signBytes`, for this net and purpose. A
 * malformed identity or signature gives false, and so does a weak key that anyone could sign for.
 *
 * Rejects with `ERR_OPTION` if `net`, `purpose` or `bytes` is not valid, or in a page without
 * WebCrypto or Ed25519.
 */
export async function verifyBytes(options: VerifyBytesOptions): Promise<boolean> {
  checkKeys(options, ['identity', 'net', 'purpose', 'bytes', 'signature'], 'verifyBytes')
  const text = signedTextOf(options)
  const { identity, signature } = options
  if (!isIdentity(identity) || typeof signature !== 'string' || !signaturePattern.test(signature)) return false
  return isGenuine(identity, text, fromDigits(signature))
}

/** Copies the bytes, so the caller may reuse its buffer while the promise is pending. */
function signedTextOf({ net, purpose, bytes }: Omit<SignBytesOptions, 'keys'>): OwnBytes {
  check('net', nameRule, net)
  check('purpose', nameRule, purpose)
  check('bytes', bytesRule, bytes)
  const head = encoder.encode(`${prefix}${bytesOf(net)}:${net},${bytesOf(purpose)}:${purpose},`)
  const text = new Uint8Array(head.length + bytes.length)
  text.set(head)
  text.set(bytes, head.length)
  return text
}

async function isGenuine(identity: Identity, text: OwnBytes, signature: OwnBytes): Promise<boolean> {
  if (isWeak(identity, toBase64(signature))) return false
  const subtle = subtleOf()
  try {
    const key = await subtle.importKey('raw', publicKeyOf(identity), algorithm, false, ['verify'])
    return await subtle.verify(algorithm, key, signature, text)
  } catch (error) {
    if ((error as Error).name === 'NotSupportedError') throwUnsupported()
    // A browser may refuse a key that is no point of the curve.
    return false
  }
}
