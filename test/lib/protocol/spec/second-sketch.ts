/**
 * A second implementation of sketches, which follows spec/sketches.md line by line. It imports
 * nothing from the library, and uses bigints, so that it shares no habit of JavaScript's integers.
 */
import { createHash } from 'node:crypto'

export type Greeting = { x: string; nonce?: string }
export type Symbols = { sums: string; tally?: number[] }

const word = (n: bigint): bigint => BigInt.asUintN(32, n)
const rotated = (n: bigint, by: bigint): bigint => word(n << by) | n >> (32n - by)

export function digestOf(lines: readonly string[]): string {
  const sorted = lines.map((line) => Buffer.from(line)).sort((one, other) => one.compare(other))
  return createHash('sha256').update(Buffer.concat(sorted)).digest('base64').slice(0, 22)
}

export function saltOf(hellos: readonly Greeting[]): string {
  return digestOf(hellos.map(({ x, nonce = '' }) => `${x} ${nonce}\n`))
}

export function halfSipHash(bytes: Buffer, k0: bigint, k1: bigint): bigint {
  let [v0, v1, v2, v3] = [k0, k1, k0 ^ 0x6c796765n, k1 ^ 0x74656462n]
  const round = (): void => {
    v0 = word(v0 + v1)
    v2 = word(v2 + v3)
    v1 = rotated(v1, 5n) ^ v0
    v3 = rotated(v3, 8n) ^ v2
    v0 = word(rotated(v0, 16n) + v3)
    v2 = word(v2 + v1)
    v3 = rotated(v3, 7n) ^ v0
    v1 = rotated(v1, 13n) ^ v2
    v2 = rotated(v2, 16n)
  }
  const padded = Buffer.concat([bytes, Buffer.alloc(3 - bytes.length % 4), Buffer.of(bytes.length % 256)])
  for (let at = 0; at < padded.length; at += 4) {
    const input = BigInt(padded.readUInt32LE(at))
    v3 ^= input
    round()
    v0 ^= input
  }
  v2 ^= 0xffn
  for (let i = 0; i < 3; i += 1) round()
  return v1 ^ v3
}

function mix(n: bigint): bigint {
  let h = word(n)
  h = word((h ^ h >> 16n) * 0x85ebca6bn)
  h = word((h ^ h >> 13n) * 0xc2b2ae35n)
  return h ^ h >> 16n
}

/** The words `a`, `b` and `c` in one number of 96 bits, as in a symbol. */
const checked = (a: bigint, b: bigint): bigint => a << 64n | b << 32n | mix(a + mix(b ^ 0x70756c6cn))
const aOf = (symbol: bigint): bigint => symbol >> 64n
const bOf = (symbol: bigint): bigint => word(symbol >> 32n)

export const hexOf = (symbol: bigint): string => symbol.toString(16).padStart(24, '0')

export function hashOf(item: string, salt: string): bigint {
  const s = (i: number): bigint => BigInt(Buffer.from(salt, 'base64').readUInt32BE(4 * i))
  const bytes = Buffer.from(item, 'utf16le')
  return checked(halfSipHash(bytes, s(0), s(1)), halfSipHash(bytes, s(2), s(3)))
}

export function indexesOf(hash: bigint, size: number): number[] {
  const indexes: number[] = []
  for (let i = 0; i < size;) {
    indexes.push(i)
    const r = mix(aOf(hash) + BigInt(indexes.length) * 0x9e3779b1n) ^ bOf(hash)
    i = Math.max(i + 1, Math.ceil((i + 1.5) / Math.sqrt((Number(r) + 1) / 2 ** 32) - 1.5))
  }
  return indexes
}

function xorInto(symbols: bigint[], hash: bigint): void {
  for (const i of indexesOf(hash, symbols.length)) symbols[i] = (symbols[i] ?? 0n) ^ hash
}

export class SecondSketch {
  /** The equal items; null until the sketch is over. */
  equal: string[] | null = null
  readonly #hashes: bigint[]
  readonly #tally: number[]
  readonly #theirs: bigint[] = []
  #theirTally: number[] = []
  #sent = 0

  constructor(private readonly items: readonly string[], hellos: readonly Greeting[], private size = 8) {
    const salt = saltOf(hellos)
    const hashes = this.#hashes = items.map((item) => hashOf(item, salt))
    const balanceOf = (bit: bigint): number => hashes.reduce((sum, hash) => sum + (aOf(hash) >> bit & 1n ? 1 : -1), 0)
    this.#tally = [items.length, ...Array.from({ length: 8 }, (_, bit) => balanceOf(BigInt(bit)))]
  }

  /** Step 1. Returns null if no symbols are due. */
  send(): Symbols | null {
    if (this.#sent === this.size) return null
    const sums = Buffer.from(this.#symbols().slice(this.#sent).map(hexOf).join(''), 'hex').toString('base64')
    this.#sent = this.size
    return this.size === 8 ? { sums, tally: this.#tally } : { sums }
  }

  /** Steps 2 to 5. */
  receive({ sums, tally = this.#theirTally }: Symbols): void {
    for (const hex of Buffer.from(sums, 'base64').toString('hex').match(/.{24}/g) ?? []) this.#theirs.push(BigInt(`0x${hex}`))
    this.#theirTally = tally
    if (this.equal !== null || this.#theirs.length > this.size) throw new Error('these symbols are not due')
    if (this.#theirs.length < this.size) return
    const symbols = this.#symbols().map((symbol, i) => symbol ^ (this.#theirs[i] ?? 0n))
    const found: bigint[] = []
    while (found.length < this.size) {
      const hash = symbols.find((symbol) => symbol === checked(aOf(symbol), bOf(symbol)))
      if (hash === undefined) break
      found.push(hash)
      xorInto(symbols, hash)
    }
    if (symbols.some((symbol) => symbol !== 0n)) this.#grow()
    else this.equal = this.items.filter((_, i) => !found.includes(this.#hashes[i] ?? 0n))
  }

  #grow(): void {
    const [first = 0, ...others] = this.#tally.map((count, i) => count - (this.#theirTally[i] ?? 0))
    const e = Math.max(Math.abs(first), others.reduce((sum, difference) => sum + difference ** 2, 0) / 8)
    const next = Math.max(2 * this.size, Math.ceil(2 * e) + 8)
    if (this.size === 1) this.size = 8
    else if (next > this.items.length || next > (this.#theirTally[0] ?? 0)) this.equal = []
    else this.size = next
  }

  #symbols(): bigint[] {
    const symbols = Array.from({ length: this.size }, () => 0n)
    for (const hash of this.#hashes) xorInto(symbols, hash)
    return symbols
  }
}
