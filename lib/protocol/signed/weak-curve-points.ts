/**
 * Finds the keys and signatures on which platforms disagree, so that no platform is asked about them.
 *
 * A point of small order fits many texts without a secret. Some versions of OpenSSL and BoringSSL
 * accept such a key or R, and libsodium refuses it. The rules here are those of libsodium.
 */
import type { Identity } from './identity.js'

/** The prime of the field, and the order of the base point (RFC 8032, section 5.1). */
const prime = '7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffed'
const order = '1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed'

/** The y of the points of order 1, 2, 4 and 8. */
const smallYs = [
  '0000000000000000000000000000000000000000000000000000000000000001',
  '7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffec',
  '0000000000000000000000000000000000000000000000000000000000000000',
  '05fc536d880238b13933c6d305acdfd5f098eff289f4c345b027b2c28f95e826',
  '7a03ac9277fdc74ec6cc392cfa53202a0f67100d760b3cba4fd84d3d706a17c7'
]

/**
 * Whether the key or R has small order, or one of them or S is not in canonical form. `signature`
 * must pass `isSignature`.
 */
export function isWeak(identity: Identity, signature: string): boolean {
  const bytes = atob(signature)
  return isWeakPoint(atob(identity.slice(1, identity.indexOf('.')))) || isWeakPoint(bytes) ||
    compare(bytes.slice(32), 0xff, order) >= 0
}

/** The highest bit is the sign of x, and does not change the order. */
function isWeakPoint(bytes: string): boolean {
  return compare(bytes, 0x7f, prime) >= 0 || smallYs.some((y) => compare(bytes, 0x7f, y) === 0)
}

/** Compares the first 32 bytes, as a little-endian number, with 64 digits. `topMask` applies to the highest byte. */
function compare(bytes: string, topMask: number, digits: string): number {
  for (let i = 0; i < 32; i += 1) {
    const difference = (bytes.charCodeAt(31 - i) & (i === 0 ? topMask : 0xff)) - parseInt(digits.slice(2 * i, 2 * i + 2), 16)
    if (difference !== 0) return difference
  }
  return 0
}
