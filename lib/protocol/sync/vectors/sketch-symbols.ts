/**
 * Computes and decodes the symbols of a sketch: the rateless IBLT of Yang, Gilad and Alizadeh.
 *
 * Each item has a hash of two 32-bit words. A *symbol* is the XOR of some hashes, each with a check
 * word. Symbol `i` has about 2 / (i + 2) of the items. In the XOR of two lists' symbols, equal items
 * cancel out. A symbol with one item left shows that item's hash, and taking the hash out of its
 * other symbols frees more.
 *
 * Both ends must get the same results, so every number and formula here is part of the protocol.
 */
import { fromBase64 } from '../../../base/base64.js'
import { hashOf } from '../../../base/siphash.js'
import { scrambled } from '../../log/hash-lanes.js'
import { countUpTo } from '../../log/seq-set.js'

const symbolBytes = 12
export const symbolDigits = 16
export const tallyBits = 8

/** So many symbols find one changed item in 49 of 50 sessions. The tally comes with them. */
export const fewSymbols = 8

/** Returns the two words of each line's hash. `salt` has 16 bytes, in base64. */
export function hashesOf(lines: readonly string[], salt: string): Int32Array {
  const words = new DataView(fromBase64(salt).buffer)
  const firstKey = [words.getInt32(0), words.getInt32(4)] as const
  const secondKey = [words.getInt32(8), words.getInt32(12)] as const
  const hashes = new Int32Array(2 * lines.length)
  lines.forEach((line, i) => {
    hashes[2 * i] = hashOf(line, firstKey)
    hashes[2 * i + 1] = hashOf(line, secondKey)
  })
  return hashes
}

/** Returns the number of hashes, and for each of their lowest bits the ones minus the zeros. */
export function tallyOf(hashes: Int32Array): number[] {
  const count = hashes.length / 2
  const tally = [count]
  for (let bit = 0; bit < tallyBits; bit += 1) {
    let ones = 0
    for (let i = 0; i < hashes.length; i += 2) ones += ((hashes[i] as number) >> bit) & 1
    tally.push(2 * ones - count)
  }
  return tally
}

/** Returns the first `size` symbols. */
export function symbolsOf(hashes: Int32Array, size: number): Uint8Array {
  const symbols = new DataView(new ArrayBuffer(size * symbolBytes))
  for (let i = 0; i < hashes.length; i += 2) toggle(symbols, hashes[i] as number, hashes[i + 1] as number)
  return new Uint8Array(symbols.buffer)
}

/**
 * Returns the hashes that only one of two lists has, for `isAmong`; null if the symbols are too few.
 * They are sorted instead of in a `Set`, because a peer could choose numbers that collide there.
 */
export function peel(ours: Uint8Array, theirs: Uint8Array): Float64Array | null {
  const bytes = ours.map((byte, i) => byte ^ (theirs[i] as number))
  const symbols = new DataView(bytes.buffer)
  const size = bytes.length / symbolBytes
  const due = Array.from({ length: size }, (_, i) => i)
  const found: number[] = []
  // True symbols yield one hash each at most. Made-up symbols could yield hashes forever.
  for (let i = due.pop(); i !== undefined && found.length < size; i = due.pop()) {
    const a = symbols.getInt32(i * symbolBytes)
    const b = symbols.getInt32(i * symbolBytes + 4)
    if (symbols.getInt32(i * symbolBytes + 8) !== checkOf(a, b)) continue
    found.push(numberOf(a, b))
    toggle(symbols, a, b, due)
  }
  return bytes.some((byte) => byte !== 0) ? null : Float64Array.from(found).sort()
}

/** Whether `peel` has found the hash of the item at `index`. */
export function isAmong(found: Float64Array, hashes: Int32Array, index: number): boolean {
  const number = numberOf(hashes[2 * index] as number, hashes[2 * index + 1] as number)
  const count = countUpTo(number, found.length, (i) => found[i] as number)
  return count > 0 && found[count - 1] === number
}

/**
 * Returns how many symbols to have after `size` were too few; 0 if the whole lists cost less. The
 * number at least doubles and stops at the shorter list's length, whatever the peer's tally says.
 *
 * Equal items add the same to both tallies, and each other item adds 1 or -1. So the mean square of
 * the gaps estimates how many items differ.
 */
export function nextSize(size: number, ours: readonly number[], theirs: readonly number[]): number {
  if (size < fewSymbols) return fewSymbols
  const [surplus = 0, ...gaps] = ours.map((count, i) => count - (theirs[i] as number))
  const estimate = Math.max(Math.abs(surplus), gaps.reduce((sum, gap) => sum + gap * gap, 0) / tallyBits)
  const next = Math.max(2 * size, Math.ceil(2 * estimate) + fewSymbols)
  return next > Math.min(ours[0] as number, theirs[0] as number) ? 0 : next
}

/** Puts a hash into its symbols, or takes it out. Adds their indexes to `touched`. */
function toggle(symbols: DataView, a: number, b: number, touched?: number[]): void {
  const check = checkOf(a, b)
  const size = symbols.byteLength / symbolBytes
  for (let i = 0, step = 1; i < size; step += 1) {
    const at = i * symbolBytes
    symbols.setInt32(at, symbols.getInt32(at) ^ a)
    symbols.setInt32(at + 4, symbols.getInt32(at + 4) ^ b)
    symbols.setInt32(at + 8, symbols.getInt32(at + 8) ^ check)
    touched?.push(i)
    const chance = (((scrambled(a + Math.imul(step, 0x9e3779b1)) ^ b) >>> 0) + 1) / 2 ** 32
    i = Math.max(i + 1, Math.ceil((i + 1.5) / Math.sqrt(chance) - 1.5))
  }
}

/** The constant keeps an empty symbol from passing the check. */
function checkOf(a: number, b: number): number {
  return scrambled(a + scrambled(b ^ 0x70756c6c))
}

/** The 53 bits of a hash that fit into a number. A collision only makes a host send an equal item. */
function numberOf(a: number, b: number): number {
  return a * 2 ** 21 + (b >>> 11)
}
