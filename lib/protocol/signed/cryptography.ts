/**
 * Defines what signed stores need from the platform: SHA-256, and Ed25519 with this host's key.
 *
 * Node calls `done` before a method returns, and WebCrypto later. Both call back in the order of
 * the calls. So `hash([], done)` waits for all earlier work.
 */
import type { Identity } from './identity.js'

/** A hash is the first 22 base64 digits of a SHA-256. Part of the protocol. */
export const hashDigits = 22

export interface Cryptography {
  /** Hashes the UTF-8 of each text. */
  hash(texts: readonly string[], done: (hashes: string[]) => void): void
  /** Signs the UTF-8 of a text. The signature is in base64. */
  sign(text: string, done: (signature: string) => void): void
  verify(identity: Identity, text: string, signature: string, done: (isGenuine: boolean) => void): void
}

/** Whether a value is 64 bytes in canonical base64. */
export function isSignature(value: unknown): value is string {
  return typeof value === 'string' && /^[A-Za-z0-9+/]{85}[AQgw]==$/.test(value)
}
