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
    hexOf(bytes.slice(32), 0xff) >= order
}

/** The highest bit is the sign of x, and does not change the order. */
function isWeakPoint(bytes: string): boolean {
  const y = hexOf(bytes, 0x7f)
  return y >= prime || smallYs.includes(y)
}

/** The first 32 bytes as a little-endian number, in 64 digits. `topMask` applies to the highest byte. */
function hexOf(bytes: string, topMask: number): string {
  let digits = ''
  for (let i = 31; i >= 0; i -= 1) digits += (bytes.charCodeAt(i) & (i === 31 ? topMask : 0xff)).toString(16).padStart(2, '0')
  return digits
}
