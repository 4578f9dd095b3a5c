/**
 * Encodes integers with the 64 digits of base64url (RFC 4648), which gives short JSON strings of a
 * fixed length.
 */
const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'

/** Encodes the lowest `6 * count` bits of `n` as `count` digits. `count` must be at most 5. */
export function digitsOf(n: number, count: number): string {
  let text = ''
  for (let i = count - 1; i >= 0; i -= 1) text += alphabet[(n >>> (6 * i)) & 63] as string
  return text
}

/** Decodes `count` digits of a text, starting at index `at`. */
export function numberIn(text: string, at: number, count: number): number {
  let n = 0
  for (let i = at; i < at + count; i += 1) n = (n << 6) | alphabet.indexOf(text[i] as string)
  return n
}

/** Whether a text consists of base64url digits only. */
export function areDigits(text: string): boolean {
  return /^[A-Za-z0-9_-]*$/.test(text)
}
