/**
 * Creates and reads Ed25519 keys, in the forms of ssb-keys, hyperswarm and WebCrypto. No error shows
 * a secret.
 */
import { misuse, wrongOption } from '../../lib/base/errors.js'
import { isBytes, isObject } from '../../lib/base/json.js'
import { isIdentity, ownerOf, type Identity } from '../../lib/protocol/signed/identity.js'
import { fromBase64, toBase64, toDigits, type OwnBytes } from '../../lib/base/base64.js'

/** A key pair as ssb-keys makes and stores it. It is plain JSON, and `private` is the secret. */
export type SsbKeys = { curve: 'ed25519'; public: string; private: string; id: Identity }

/** A key of WebCrypto, in the types of Node and of browsers. */
export type WebKey = { readonly type: string; readonly extractable: boolean; readonly algorithm: { readonly name: string } }

/** A key pair of ssb-keys, of hyperswarm and libsodium, or of WebCrypto. */
export type Keys = { private: string } | { secretKey: Uint8Array } | { privateKey: WebKey; publicKey: WebKey }

/** The secret is in PKCS #8, or is a key that WebCrypto does not reveal. */
export type ReadKeys = { identity: Identity; secret: OwnBytes | WebKey }

export type Subtle = typeof crypto.subtle
export type SubtleKey = Parameters<Subtle['exportKey']>[1]

export const algorithm = 'Ed25519'

const keyBytes = 32
const suffix = '.ed25519'

/** What precedes the 32 secret bytes in PKCS #8 (RFC 8410, section 7). */
const pkcs8Head = 'MC4CAQAwBQYDK2VwBCIEIA=='

/**
 * Creates a new identity. Store the result, and keep it secret.
 *
 * Rejects with `ERR_OPTION` in a page without WebCrypto or Ed25519.
 *
 * @example
 * ```ts
 * import { createKeys, isIdentity } from 'pull-gossip/signed'
 *
 * const keys = await createKeys() // Store them, and keep `keys.private` secret.
 * console.log(isIdentity(keys.id)) // prints: true
 * ```
 */
export async function createKeys(): Promise<SsbKeys> {
  const subtle = subtleOf()
  const generate = (): Promise<unknown> => subtle.generateKey(algorithm, true, ['sign', 'verify'])
  // WebKit on Linux fails for one pair in 128: where a key begins with a zero byte.
  const pair = await generate().catch(generate).catch(generate).catch(generate).catch(throwUnsupported)
  const { privateKey, publicKey } = pair as { privateKey: SubtleKey; publicKey: SubtleKey }
  const seed = new Uint8Array(await subtle.exportKey('pkcs8', privateKey)).subarray(fromBase64(pkcs8Head).length)
  const open = new Uint8Array(await subtle.exportKey('raw', publicKey))
  const secret = toBase64(Uint8Array.of(...seed.subarray(0, keyBytes), ...open))
  return { curve: 'ed25519', public: toBase64(open) + suffix, private: secret + suffix, id: identityOf(open) }
}

/**
 * Returns the identity of a host's name, an author, an owned name, or the 32 bytes of a public key.
 *
 * @throws GossipError `ERR_OPTION` if the argument has no identity.
 */
export function identityOf(hostOrKey: string | Uint8Array): Identity {
  if (isBytes(hostOrKey)) {
    if (hostOrKey.length === keyBytes) return `@${toBase64(hostOrKey)}${suffix}`
    throw misuse(`a public key has ${keyBytes} bytes, not ${hostOrKey.length}`)
  }
  const identity = isIdentity(hostOrKey) ? hostOrKey : typeof hostOrKey === 'string' ? ownerOf(hostOrKey) : null
  if (identity !== null) return identity
  throw wrongOption('the argument of identityOf', 'the name of a signed host, or a public key', hostOrKey)
}

/**
 * Returns the 32 bytes of an identity's public key, which secret-handshake needs to dial that person.
 *
 * @throws GossipError `ERR_OPTION` if the argument is not an identity.
 */
export function publicKeyOf(identity: Identity): OwnBytes {
  if (!isIdentity(identity)) throw wrongOption('the argument of publicKeyOf', 'an identity such as "@…=.ed25519"', identity)
  return fromBase64(identity.slice(1, -suffix.length))
}

/** Rejects with `ERR_OPTION` unless `keys` has one of the forms of `Keys`. */
export async function readKeys(keys: unknown): Promise<ReadKeys> {
  const { private: text, secretKey, privateKey, publicKey, id } = isObject(keys) ? keys : {} as Record<string, unknown>
  if (isWebKey(privateKey, 'private') && isWebKey(publicKey, 'public')) return readWebKeys(privateKey, publicKey)
  const [, digits] = typeof text === 'string' ? /^([A-Za-z0-9+/]{86}==)(?:\.ed25519)?$/.exec(text.trim()) ?? [] : []
  const bytes = digits === undefined ? secretKey : fromBase64(digits)
  if (!isBytes(bytes) || bytes.length !== 2 * keyBytes) {
    const forms = '{ private } of ssb-keys, { secretKey } with 64 bytes, or an Ed25519 pair of WebCrypto'
    throw misuse(`keys must be the result of await createKeys(), ${forms}`)
  }
  const identity = identityOf(bytes.subarray(keyBytes))
  if (isOtherId(id, identity) || (isBytes(publicKey) && identityOf(publicKey) !== identity)) throwMismatch()
  return { identity, secret: Uint8Array.of(...fromBase64(pkcs8Head), ...bytes.subarray(0, keyBytes)) }
}

/**
 * Whether the `id` of keys shows another key. ssb-keys writes it as `@KEY.ed25519`, or for other
 * formats of feeds as `ssb:feed/FORMAT/KEY` in base64url. An id of any other form proves nothing.
 */
function isOtherId(id: unknown, identity: Identity): boolean {
  if (typeof id !== 'string') return false
  const [, digits] = /^ssb:feed\/[^/]+\/([\w-]+)=*$/.exec(id) ?? []
  if (digits === undefined) return id.endsWith(suffix) && id !== identity
  return `@${digits.replaceAll('-', '+').replaceAll('_', '/')}=${suffix}` !== identity
}

async function readWebKeys(privateKey: SubtleKey, publicKey: SubtleKey): Promise<ReadKeys> {
  const subtle = subtleOf()
  if (!publicKey.extractable) throw misuse('the publicKey of keys must be extractable')
  const identity = identityOf(new Uint8Array(await subtle.exportKey('raw', publicKey)))
  return { identity, secret: privateKey.extractable ? new Uint8Array(await subtle.exportKey('pkcs8', privateKey)) : privateKey }
}

/** The secret as a key that WebCrypto can sign with. */
export async function signingKeyOf({ identity, secret }: ReadKeys): Promise<SubtleKey> {
  if (!isBytes(secret)) return secret as SubtleKey
  const seed = secret.subarray(fromBase64(pkcs8Head).length).subarray(0, keyBytes)
  const jwk = { kty: 'OKP', crv: algorithm, d: toDigits(seed), x: toDigits(publicKeyOf(identity)) }
  // WebKit on Linux reads a secret that begins with a zero byte only as a JSON Web Key.
  return subtleOf().importKey('pkcs8', secret, algorithm, false, ['sign'])
    .catch(() => subtleOf().importKey('jwk', jwk, algorithm, false, ['sign']))
    .catch(throwUnsupported)
}

function isWebKey(key: unknown, type: string): key is SubtleKey {
  return isObject(key) && key['type'] === type && isObject(key['algorithm']) && key['algorithm']['name'] === algorithm
}

/** @throws GossipError `ERR_OPTION` in a page from plain HTTP. */
export function subtleOf(): Subtle {
  const subtle = (globalThis as { crypto?: { subtle?: Subtle } }).crypto?.subtle
  if (subtle !== undefined) return subtle
  throw misuse(
    'signing needs WebCrypto: serve a page from https:// or localhost, and in React Native add a polyfill of crypto.subtle'
  )
}

export function throwUnsupported(): never {
  throw misuse('the WebCrypto of this browser has no Ed25519: update the browser')
}

const mismatches = /* @__PURE__ */ new WeakSet<object>()

export function throwMismatch(): never {
  const error = misuse(
    'the secret in keys does not belong to their public key, so the keys are damaged: restore them from a backup'
  )
  mismatches.add(error)
  throw error
}

/** Whether an error is from `throwMismatch`. Its code is that of any wrong option. */
export function isMismatch(error: Error): boolean {
  return mismatches.has(error)
}
