/**
 * Hashes the UTF-16 code units of a text to 32 bits with a secret key. The algorithm is
 * HalfSipHash-1-3 (Aumasson, Bernstein, "SipHash: a fast short-input PRF", 2012).
 *
 * Peers choose names. If a peer could predict the hash, it could send many colliding names (hash
 * flooding). Each lookup would then have to visit all of them.
 */

/** 64 random bits that must stay secret. */
export type HashKey = readonly [number, number]

/** The hash of a text, as a signed 32-bit integer. */
export function hashOf(text: string, key: HashKey): number {
  let v0 = key[0] | 0
  let v1 = key[1] | 0
  let v2 = v0 ^ 0x6c796765
  let v3 = v1 ^ 0x74656462
  const { length } = text
  // A word holds two code units. The last word holds the length, and the last unit if the length is
  // odd. Three finalization rounds without input follow; the first one starts with `v2 ^= 0xff`.
  const words = (length >> 1) + 1
  for (let i = 0; i < words + 3; i += 1) {
    const at = i << 1
    let word = 0
    if (at + 1 < length) word = text.charCodeAt(at) | (text.charCodeAt(at + 1) << 16)
    else if (i < words) word = (length << 25) | (at < length ? text.charCodeAt(at) : 0)
    else if (i === words) v2 ^= 0xff
    v3 ^= word
    v0 = (v0 + v1) | 0
    v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0
    v0 = (v0 << 16) | (v0 >>> 16)
    v2 = (v2 + v3) | 0
    v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2
    v0 = (v0 + v3) | 0
    v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0
    v2 = (v2 + v1) | 0
    v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2
    v2 = (v2 << 16) | (v2 >>> 16)
    v0 ^= word
  }
  return v1 ^ v3
}
