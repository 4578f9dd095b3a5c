/**
 * Writes and reads the answer to a long list of follows: which of its keys the other end follows too.
 *
 * The field `common` has a digit for each key. Hosts that use sketches send `lacks`, which has a bit
 * for each key up to the last that is not followed. So it is empty if a pub follows the whole list.
 */
import { fromBase64, toBase64 } from '../../base/base64.js'

/** How many keys one digit of `lacks` answers. */
export const keysPerDigit = 6

export function commonOf(areFollowed: readonly boolean[]): string {
  return areFollowed.map(Number).join('')
}

export function lacksOf(areFollowed: readonly boolean[]): string {
  // Whole groups of three bytes need no padding in base64.
  const bits = new Uint8Array(3 * Math.ceil((areFollowed.lastIndexOf(false) + 1) / 24))
  areFollowed.forEach((isFollowed, i) => {
    if (!isFollowed) bits[i >> 3] = (bits[i >> 3] as number) | (1 << (i & 7))
  })
  return toBase64(bits)
}

/** Returns the keys that an answer follows. */
export function followedOf(keys: readonly string[], common: string | undefined, lacks: string | undefined): string[] {
  if (lacks === undefined) return keys.filter((_, i) => common?.[i] === '1')
  const bits = fromBase64(lacks)
  return keys.filter((_, i) => ((bits[i >> 3] ?? 0) & (1 << (i & 7))) === 0)
}
