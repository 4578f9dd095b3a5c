/**
 * CRC-32 (IEEE 802.3). Detects every flipped bit, and every error burst of up to 32 bits.
 *
 * It reads eight bytes a step ("slicing by 8"; Kounavis, Berry, 2005), because each start checks the
 * whole journal. Long records go to zlib, which is faster still.
 */

/** Below this length, a call of zlib costs more than it saves. */
const nativeBytesMin = 512

/** Loaded on first use, because few hosts need it. */
let zlib: typeof import('node:zlib') | undefined

/** Eight tables: the CRC of each byte, followed by zero to seven zero bytes. */
const table = new Int32Array(8 * 256)
for (let i = 0; i < table.length; i += 1) {
  let crc = i < 256 ? i : table[i - 256] as number
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0)
  table[i] = crc
}

/**
 * Returns the unsigned 32-bit checksum of `bytes` from `from` up to, but not including, `to`. It
 * continues the checksum `before`, which is that of the preceding bytes.
 */
export function crc32(bytes: DataView, from: number, to: number, before = 0): number {
  if (to - from >= nativeBytesMin) {
    zlib ??= process.getBuiltinModule('node:zlib')
    return zlib.crc32(new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from), before)
  }
  let crc = ~before
  let i = from
  for (; i + 8 <= to; i += 8) crc = crcOfWord(crc ^ bytes.getInt32(i, true), 1_024) ^ crcOfWord(bytes.getInt32(i + 4, true), 0)
  if (i + 4 <= to) {
    crc = crcOfWord(crc ^ bytes.getInt32(i, true), 0)
    i += 4
  }
  for (; i < to; i += 1) crc = (table[(crc ^ bytes.getUint8(i)) & 255] as number) ^ (crc >>> 8)
  return ~crc >>> 0
}

/** Continues a checksum over some more bytes. */
export function crcAfter(before: number, { buffer, byteOffset, length }: Uint8Array): number {
  return crc32(new DataView(buffer, byteOffset, length), 0, length, before)
}

/** Looks up the four bytes of a word, in the four tables from index `at`. */
function crcOfWord(word: number, at: number): number {
  return (table[at + 768 + (word & 255)] as number) ^ (table[at + 512 + ((word >>> 8) & 255)] as number) ^
    (table[at + 256 + ((word >>> 16) & 255)] as number) ^ (table[at + (word >>> 24)] as number)
}
