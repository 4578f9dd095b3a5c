import type { Duplex } from '../../../lib/base/pull.js'

export type Socket = Duplex<string | Uint8Array, string | Uint8Array>

/** A server, and the means to dial it at any port, such as that of a relay. */
export type Served = { port: number; dial(port: number, use: (socket: Socket) => void): void; close(): void }

export const servers: Record<string, (use: (socket: Socket) => void, freePort: number) => Promise<Served>>
