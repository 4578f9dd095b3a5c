/**
 * Lists each transport with a listen address and a factory, for tests that run on all of them.
 */
import { tcp, tls, unix, ws, type Transport } from '../../addons/entries/node.js'
import { Authority, skip } from './certificates.js'
import { scratchFolder } from './scratch.js'
import { unixSockets } from './platform.js'

export const authority = new Authority()

export type Carrier = { listen: () => string; of: (host: string) => Transport; skip?: string | false }

export const carriers: Record<string, Carrier> = {
  tcp: { listen: () => 'tcp://127.0.0.1:0', of: () => tcp() },
  unix: { ...unixSockets, listen: () => `unix://${scratchFolder()}/a.sock`, of: () => unix() },
  ws: { listen: () => 'ws://127.0.0.1:0', of: () => ws() },
  wss: {
    skip,
    listen: () => 'wss://127.0.0.1:0/gossip',
    // As for a web site, the certificate names the address.
    of: () => {
      const { cert, key, ca } = authority.of('127.0.0.1', { address: '127.0.0.1' })
      return ws({ cert, key, ca })
    }
  },
  tls: { skip, listen: () => 'tls://127.0.0.1:0', of: (host) => tls(authority.of(host)) }
}
