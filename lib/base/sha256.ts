/**
 * Computes SHA-256 (FIPS 180-4) synchronously, on every platform.
 *
 * The first message of a session, the hello, has a digest of the host's version vector. Peers
 * choose the author ids in that vector, so the hash must be collision-resistant. Browsers have no
 * `node:crypto`, and `crypto.subtle` is asynchronous: its digest would come too late for the hello.
 */

const constants = /* @__PURE__ */ constantsOf()

/** The hash as 64 hexadecimal digits. */
export function sha256(bytes: Uint8Array): string {
  return hexOf(sha256Bytes(bytes))
}

/** The hash as 32 bytes. */
export function sha256Bytes(bytes: Uint8Array): Uint8Array {
  return new Sha256().add(bytes).end()
}

export function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}

/** Hashes bytes that come in pieces. */
export class Sha256 {
  readonly #hash = constants.start.slice()
  readonly #words = new Int32Array(64)
  /** The bytes after the last whole block. */
  #rest = new Uint8Array(0)
  #length = 0

  add(bytes: Uint8Array): this {
    const data = new Uint8Array(this.#rest.length + bytes.length)
    data.set(this.#rest)
    data.set(bytes, this.#rest.length)
    const view = new DataView(data.buffer)
    let at = 0
    for (; at + 64 <= data.length; at += 64) {
      for (let i = 0; i < 16; i += 1) this.#words[i] = view.getInt32(at + 4 * i)
      compress(this.#hash, this.#words)
    }
    this.#rest = data.subarray(at)
    this.#length += bytes.length
    return this
  }

  /** Returns the hash as 32 bytes. Call it once. */
  end(): Uint8Array {
    this.add(paddingFor(this.#length))
    const view = new DataView(new ArrayBuffer(32))
    this.#hash.forEach((word, i) => view.setInt32(4 * i, word))
    return new Uint8Array(view.buffer)
  }
}

/** The words are signed, because V8 computes with unsigned ones as doubles. The bits are the same. */
function compress(hash: Int32Array, w: Int32Array): void {
  const { rounds } = constants
  for (let i = 16; i < 64; i += 1) {
    const x = w[i - 15] as number
    const y = w[i - 2] as number
    const s0 = rotated(x, 7) ^ rotated(x, 18) ^ (x >>> 3)
    const s1 = rotated(y, 17) ^ rotated(y, 19) ^ (y >>> 10)
    w[i] = (w[i - 16] as number) + s0 + (w[i - 7] as number) + s1
  }
  // An array pattern would call an iterator for each block, which is slow.
  let { 0: a, 1: b, 2: c, 3: d, 4: e, 5: f, 6: g, 7: h } = hash as unknown as Record<0 | 1 | 2 | 3 | 4 | 5 | 6 | 7, number>
  for (let i = 0; i < 64; i += 1) {
    const s1 = rotated(e, 6) ^ rotated(e, 11) ^ rotated(e, 25)
    const t1 = (h + s1 + ((e & f) ^ (~e & g)) + (rounds[i] as number) + (w[i] as number)) | 0
    const s0 = rotated(a, 2) ^ rotated(a, 13) ^ rotated(a, 22)
    const t2 = (s0 + ((a & b) ^ (a & c) ^ (b & c))) | 0
    h = g
    g = f
    f = e
    e = (d + t1) | 0
    d = c
    c = b
    b = a
    a = (t1 + t2) | 0
  }
  const sums = [a, b, c, d, e, f, g, h]
  for (let i = 0; i < 8; i += 1) hash[i] = (hash[i] as number) + (sums[i] as number)
}

function rotated(word: number, by: number): number {
  return (word >>> by) | (word << (32 - by))
}

function paddingFor(length: number): Uint8Array {
  const padding = new Uint8Array(72 - (length + 8) % 64)
  padding[0] = 0x80
  const view = new DataView(padding.buffer)
  view.setUint32(padding.length - 8, Math.floor(length / 0x20000000))
  view.setUint32(padding.length - 4, (length << 3) >>> 0)
  return padding
}

/** The initial hash value and the round constants. */
function constantsOf(): { start: Int32Array; rounds: Int32Array } {
  const primes = firstPrimes(64)
  return {
    start: Int32Array.from(primes.slice(0, 8), (p) => fraction(Math.sqrt(p))),
    rounds: Int32Array.from(primes, (p) => fraction(Math.cbrt(p)))
  }
}

/** The first 32 bits after the binary point. */
function fraction(x: number): number {
  return Math.floor((x - Math.floor(x)) * 0x100000000)
}

function firstPrimes(count: number): number[] {
  const found: number[] = []
  for (let n = 2; found.length < count; n += 1) if (found.every((p) => n % p !== 0)) found.push(n)
  return found
}
