/**
 * CRC-32 (IEEE 802.3). Detects every flipped bit, and every error burst of up to 32 bits.
 *
 * It reads four bytes a step ("slicing by 4"; Kounavis, Berry, 2005), because each start checks the
 * whole journal. Long records go to zlib, which is faster still.
 */

/** Below this length, a call of zlib costs more than it saves. */
const nativeBytesMin = 512

/** Loaded on first use, because few hosts need it. Null where the runtime lacks it. */
let native: ((bytes: Uint8Array) => number) | null | undefined

function loadNative(): ((bytes: Uint8Array) => number) | null {
  return (process.getBuiltinModule('node:zlib') as Partial<typeof import('node:zlib')>).crc32 ?? null
}

/** Four tables: the CRC of each byte, followed by zero, one, two and three zero bytes. */
const table = new Int32Array(4 * 256)
for (let i = 0; i < table.length; i += 1) {
  let crc = i < 256 ? i : table[i - 256] as number
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0)
  table[i] = crc
}

/** Returns the unsigned 32-bit checksum of `bytes` from `from` up to, but not including, `to`. */
export function crc32(bytes: Uint8Array, from: number, to: number): number {
  if (to - from >= nativeBytesMin) {
    if (native === undefined) native = loadNative()
    if (native !== null) return native(bytes.subarray(from, to))
  }
  let crc = -1
  let i = from
  for (; i + 4 <= to; i += 4) {
    crc ^= (bytes[i] as number) | ((bytes[i + 1] as number) << 8) |
      ((bytes[i + 2] as number) << 16) | ((bytes[i + 3] as number) << 24)
    crc = (table[768 + (crc & 255)] as number) ^ (table[512 + ((crc >>> 8) & 255)] as number) ^
      (table[256 + ((crc >>> 16) & 255)] as number) ^ (table[crc >>> 24] as number)
  }
  for (; i < to; i += 1) crc = (table[(crc ^ (bytes[i] as number)) & 255] as number) ^ (crc >>> 8)
  return ~crc >>> 0
}
