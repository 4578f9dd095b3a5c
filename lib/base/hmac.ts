/**
 * Computes message authentication codes: HMAC with SHA-256 (RFC 2104, FIPS 198-1).
 */
import { sha256, sha256Bytes } from './sha256.js'

/** The block size of SHA-256. */
const blockBytes = 64

/** The HMAC of `bytes`, as 64 hexadecimal digits. */
export function hmac(key: Uint8Array, bytes: Uint8Array): string {
  const block = new Uint8Array(blockBytes)
  block.set(key.length > blockBytes ? sha256Bytes(key) : key)
  const inner = sha256Bytes(new Uint8Array([...block.map((byte) => byte ^ 0x36), ...bytes]))
  return sha256(new Uint8Array([...block.map((byte) => byte ^ 0x5c), ...inner]))
}

/** Compares two codes in constant time, so that the duration does not reveal where they differ. */
export function isSameCode(a: string, b: string): boolean {
  let difference = a.length ^ b.length
  for (let i = 0; i < b.length; i += 1) difference |= a.charCodeAt(i % Math.max(1, a.length)) ^ b.charCodeAt(i)
  return difference === 0
}
