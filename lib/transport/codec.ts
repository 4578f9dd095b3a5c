/**
 * Public codec, piped between a store's stream and a stream of bytes.
 *
 * On Node it outputs Buffers, because many modules there require them.
 */
import { uncalledCodec } from '../base/connection-failures.js'
import { doubleline as plain, type Codec } from '../protocol/wire/codec.js'
import type { Through } from '../base/pull.js'

/** The part of `Buffer` that wraps the memory of an array without a copy. */
type Buffers = { from: (memory: ArrayBufferLike, offset: number, length: number) => Uint8Array }

/** Undefined in browsers. */
const buffers = (globalThis as { Buffer?: Buffers }).Buffer

export const doubleline: Codec = {
  parse(options) {
    checkCalled('parse', options)
    return plain.parse(options)
  },
  stringify(given?: unknown) {
    checkCalled('stringify', given)
    return buffers === undefined ? plain.stringify() : asBuffers(plain.stringify(), buffers)
  }
}

/** `pull(source, doubleline.parse, …)` passes the source, where the options belong. */
function checkCalled(stage: string, given: unknown): void {
  if (typeof given === 'function') throw uncalledCodec({ stage })
}

function asBuffers(stringify: Through<unknown, Uint8Array>, { from }: Buffers): Through<unknown, Uint8Array> {
  return (read) => {
    const source = stringify(read)
    return (abort, cb) => source(abort, (end, bytes) => {
      // Some modules abort without a callback.
      cb?.(end, bytes === undefined ? undefined : from(bytes.buffer, bytes.byteOffset, bytes.length))
    })
  }
}
