/**
 * Compares secrets without revealing them.
 */
import { createHash, timingSafeEqual } from 'node:crypto'

export const digestOf = (secret: string): string => createHash('sha256').update(secret).digest('hex')

/** Takes the same time wherever two secrets differ. */
export function areSame(one: string, other: string): boolean {
  return timingSafeEqual(Buffer.from(digestOf(one)), Buffer.from(digestOf(other)))
}
