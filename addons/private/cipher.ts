/**
 * Defines what boxes need from the platform's cryptography: HMAC-SHA-256 and AES-256-GCM.
 */
import type { OwnBytes } from '../../lib/base/base64.js'

export type CipherKeys = Record<'names' | 'boxes' | 'nonces', OwnBytes>

/** The digits of a hashed name, and of a room's name: 132 bits. */
export const hashDigits = 22
export const nonceBytes = 12
export const tagBytes = 16

/** `node:crypto` answers at once, and WebCrypto later. */
export type Soon<Value> = Value | Promise<Value>

export interface Cipher {
  /** The first digits of the HMAC of a text, under the key of names. */
  hash(text: string): Soon<string>
  /**
   * Base64 of the nonce, the ciphertext and the tag. `bound` is the associated data. The nonce is
   * the start of the HMAC of `seed`, under the key of nonces.
   */
  seal(clear: string, bound: string, seed: string): Soon<string>
  /** The clear text of a box; null unless the box is authentic for this associated data. */
  open(box: string, bound: string): Soon<string | null>
}

/** `instanceof` would fail where a library such as zone.js has replaced the global `Promise`. */
export function isLater<Value>(value: Soon<Value>): value is Promise<Value> {
  // Most values are texts and lists. Looking for `then` in them is slow.
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  return typeof (value as { then?: unknown }).then === 'function'
}

/** Calls `next` with a value: at once, unless it is a promise. */
export function after<Value, Result>(value: Soon<Value>, next: (value: Value) => Result): Soon<Result> {
  return isLater(value) ? value.then(next) : next(value)
}

/** Like `Promise.all`, but returns a list without promises as it is. */
export function all<Value>(values: Soon<Value>[]): Soon<Value[]> {
  return values.some(isLater) ? Promise.all(values) : values as Value[]
}
