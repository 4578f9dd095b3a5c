/**
 * Makes buffers whose memory can be given back to the system at a chosen moment.
 *
 * An ordinary buffer waits for the garbage collector, and then stays with the C allocator, where V8's
 * heap cannot reuse it. V8 maps a resizable one by itself, and gives up the pages when it shrinks.
 */

/** A system allows only some ten thousand mappings, so smaller buffers get none. */
const bytesMin = 1 << 16

/** Returns a buffer with the same bytes, which `release` can free. */
export function releasable(bytes: Buffer): Buffer {
  if (bytes.length < bytesMin) return bytes
  const copy = Buffer.from(new ArrayBuffer(bytes.length, { maxByteLength: bytes.length }), 0, bytes.length)
  copy.set(bytes)
  return copy
}

/** Nothing may read the buffer afterwards. */
export function release(bytes: Buffer): void {
  if (bytes.length >= bytesMin) (bytes.buffer as ArrayBuffer).resize(0)
}
