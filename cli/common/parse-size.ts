/**
 * Parses sizes as people type them, such as `32MB` and `1.5 GiB`.
 */

/** A size of a room below this was probably meant as megabytes. */
export const doubtfulBytesMax = 10_000

/** Returns the bytes of a number with a unit, or NaN. A kB has 1,000 bytes, and a KiB 1,024. */
export function bytesIn(text: string): number {
  // Three digits after a point mean thousands in some countries.
  const [, number, prefix, binary] = /^(\d+(?:\.\d{1,2})?)\s*(?:([kmgt])(i)?b?|b|bytes?)$/i.exec(text.trim()) ?? []
  const power = prefix === undefined ? 0 : 'kmgt'.indexOf(prefix.toLowerCase()) + 1
  return Math.round(Number(number) * (binary === undefined ? 1_000 : 1_024) ** power)
}
