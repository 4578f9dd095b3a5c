/**
 * Lists the default transports of Node.js, and reads their addresses.
 */
import { misuse } from '../base/errors.js'
import { tcp } from '../transport/tcp.js'
import type { Transport } from '../transport/transport.js'
import { unix } from '../transport/unix.js'
import { readAddress } from '../transport/uri.js'
import { ws } from '../transport/ws.js'
import type { Platform } from './platform.js'

function throwNoCertificates(): never {
  throw misuse('tls:// needs certificates: pass transports: { tls: tls({ cert, key, ca }) }')
}

/** The placeholder for `tls://` until the user passes certificates. */
const noTls: Transport = { listen: throwNoCertificates, connect: throwNoCertificates, check: throwNoCertificates }

export const nodeNetwork: Pick<Platform, 'transports' | 'address'> = {
  transports: () => ({ tcp: tcp(), unix: unix(), ws: ws(), wss: ws(), tls: noTls }),
  address: readAddress
}
