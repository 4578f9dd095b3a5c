/**
 * Replaces the calls of WebCrypto that make and read secrets, so that a history can be repeated.
 * The real calls answer from other threads, at any virtual time.
 */
import { createHash, hkdfSync } from 'node:crypto'
import type { Chance } from '../../../../addons/sim/chance.js'

/** Returns a function that restores the real calls. */
export function seedCrypto(chance: Chance): () => void {
  const calls = {
    digest: async (_: string, bytes: Uint8Array) => Uint8Array.from(createHash('sha256').update(bytes).digest()).buffer,
    importKey: async (_: string, bytes: Uint8Array) => bytes,
    deriveBits: async (how: { salt: Uint8Array; info: Uint8Array }, key: Uint8Array, bits: number) =>
      hkdfSync('sha256', key, how.salt, how.info, bits / 8)
  }
  const getRandomValues = (numbers: Uint32Array): Uint32Array => {
    for (const i of numbers.keys()) numbers[i] = chance.whole(0, 2 ** 32 - 1)
    return numbers
  }
  Object.assign(crypto.subtle, calls)
  Object.assign(crypto, { getRandomValues })
  return () => {
    for (const name of Object.keys(calls)) Reflect.deleteProperty(crypto.subtle, name)
    Reflect.deleteProperty(crypto, 'getRandomValues')
  }
}
