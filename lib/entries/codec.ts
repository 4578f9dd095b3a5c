/**
 * Public API of `pull-gossip/codec`: turns a stream's frames into bytes, and back.
 */
export { doubleline } from '../transport/codec.js'
export type { Codec, ParseOptions } from '../protocol/wire/codec.js'
export { sizeOf } from '../protocol/wire/size.js'
