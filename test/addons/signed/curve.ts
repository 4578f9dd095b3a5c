/**
 * Crafts Ed25519 signatures on which platforms may disagree, with a small implementation of the curve
 * (RFC 8032, section 5.1). The points of small order are computed, not listed.
 */
import { createHash } from 'node:crypto'
import { identityOf, type Identity } from '../../../addons/entries/signed.js'

const prime = 2n ** 255n - 19n
const order = 2n ** 252n + 27742317777372353535851937790883648493n

/** Projective coordinates. */
type Point = readonly [x: bigint, y: bigint, z: bigint]

const mod = (n: bigint): bigint => (n % prime + prime) % prime
const power = (n: bigint, e: bigint): bigint => (e === 0n ? 1n : mod(power(mod(n * n), e >> 1n) * (e & 1n ? n : 1n)))
const over = (a: bigint, b: bigint): bigint => mod(a * power(b, prime - 2n))
const d = over(-121665n, 121666n)
const neutral: Point = [0n, 1n, 1n]

function add([x1, y1, z1]: Point, [x2, y2, z2]: Point): Point {
  const z = mod(z1 * z2)
  const e = mod(d * x1 * x2 * y1 * y2)
  const [f, g] = [z * z - e, z * z + e]
  return [mod(z * f * (x1 * y2 + y1 * x2)), mod(z * g * (y1 * y2 + x1 * x2)), mod(f * g)]
}

function times(n: bigint, point: Point): Point {
  return n === 0n ? neutral : add(times(n >> 1n, add(point, point)), n & 1n ? point : neutral)
}

/** The point with this y, which must have one, and an even x. */
function pointAt(y: bigint): Point {
  const square = over(y * y - 1n, d * y * y + 1n)
  const root = power(square, (prime + 3n) / 8n)
  const x = mod(root * root) === square ? root : mod(root * power(2n, (prime - 1n) / 4n))
  return [x & 1n ? prime - x : x, y, 1n]
}

const bytesOf = (n: bigint): Buffer => Buffer.from(n.toString(16).padStart(64, '0'), 'hex').reverse()
const numberOf = (bytes: Buffer): bigint => BigInt(`0x${Buffer.from(bytes).reverse().toString('hex')}`)
const encode = ([x, y, z]: Point): bigint => over(y, z) | (over(x, z) & 1n) << 255n

const base = pointAt(over(4n, 5n))
const ofOrder8 = times(order, pointAt(3n))
const secret = 77n
const key = encode(times(secret, base))

/** Each y of small order with both signs, and also with the prime added if that fits. */
export const smallEncodings: bigint[] = [
  ...new Set(Array.from({ length: 8 }, (_, i) => encode(times(BigInt(i), ofOrder8)) % 2n ** 255n))
]
  .flatMap((y) => (y + prime < 2n ** 255n ? [y, y + prime] : [y])).flatMap((y) => [y, y | 1n << 255n])

export type Crafted = { identity: Identity; signature: string }

function challengeOf(r: bigint, a: bigint, text: string): bigint {
  return numberOf(createHash('sha512').update(bytesOf(r)).update(bytesOf(a)).update(text).digest()) % order
}

export function crafted(a: bigint, r: bigint, s: bigint): Crafted {
  return { identity: identityOf(bytesOf(a)), signature: Buffer.concat([bytesOf(r), bytesOf(s)]).toString('base64') }
}

/** Signs with the point `r`, whose part of large order is `nonce` times the base. */
function signWith(a: bigint, r: bigint, nonce: bigint, text: string): Crafted {
  return crafted(a, r, (nonce + challengeOf(r, a, text) * secret) % order)
}

/** The first of some nonces with which the challenge is, or is not, a multiple of 8. */
function nonceFor(a: bigint, text: string, isMultiple: boolean, extra = neutral): [r: bigint, nonce: bigint] {
  for (let nonce = 1n;; nonce += 1n) {
    const r = encode(add(times(nonce, base), extra))
    if ((challengeOf(r, a, text) % 8n === 0n) === isMultiple) return [r, nonce]
  }
}

const mixedKey = encode(add(times(secret, base), ofOrder8))

/** Ways to sign a text, and whether the protocol takes the signature as valid. */
export const signers = {
  'an ordinary signature': [true, (text) => signWith(key, ...nonceFor(key, text, false), text)],
  'a key of mixed order': [true, (text) => signWith(mixedKey, ...nonceFor(mixedKey, text, true), text)],
  'a key of mixed order that needs the cofactor': [false, (text) => signWith(mixedKey, ...nonceFor(mixedKey, text, false), text)],
  'an R of mixed order that needs the cofactor': [false, (text) => signWith(key, ...nonceFor(key, text, false, ofOrder8), text)],
  'the neutral point as R': [false, (text) => signWith(key, 1n, 0n, text)],
  'the neutral point as R, not in canonical form': [false, (text) => signWith(key, prime + 1n, 0n, text)],
  'the neutral point as key': [false, () => crafted(1n, encode(base), 1n)],
  'the neutral point as key, not in canonical form': [false, () => crafted(prime + 1n, encode(base), 1n)],
  'the neutral point as key, with the sign of x': [false, () => crafted(1n | 1n << 255n, encode(base), 1n)],
  'a key of order 8': [false, (text) => crafted(encode(ofOrder8), ...nonceFor(encode(ofOrder8), text, true))],
  'an S that is not reduced': [
    false,
    (text) => crafted(key, encode(base), (1n + challengeOf(encode(base), key, text) * secret) % order + order)
  ]
} satisfies Record<string, [boolean, (text: string) => Crafted]>

export const bounds = { prime, order, key }
