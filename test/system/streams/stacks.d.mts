import type { AnyStream } from '../../../addons/entries/stream.js'

/** Opens both ends of a connection, and passes each to `use`. Resolves with a function that closes the network. */
type Join = (use: (side: 0 | 1, carrier: AnyStream) => void) => Promise<() => Promise<void>>

export const secretHandshake: Join, streamx: Join, greetedSecretStream: Join, duplexify: Join, engineIo: Join
export const itPipe: Join, libp2p2: Join, libp2p3: Join, hyperswarm: Join
export function pipeThrough(codec: string, stream: unknown, connection: unknown): void
