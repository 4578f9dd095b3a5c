/**
 * Public API of `pull-gossip/stream`: runs a store's stream over the streams of other libraries.
 */
export { connectionOf, type ConnectionOptions, type PacingConnection } from '../adapters/stream/connection.js'
export type { AnyStream, StreamMethod } from '../adapters/stream/detect-stream-type.js'
export { replicate, type CarrierOptions, type ReplicateOptions } from '../adapters/stream/replicate.js'
export { stayConnected, type StayConnectedOptions } from '../adapters/stream/stay-connected.js'
