/**
 * Public API of `pull-gossip/codec`: turns a stream's frames into bytes, and back.
 */
export { doubleline } from '../../lib/transport/codec.js'
export type { Codec, ParseOptions } from '../../lib/protocol/wire/codec.js'
export { sizeOf } from '../../lib/protocol/wire/size.js'
