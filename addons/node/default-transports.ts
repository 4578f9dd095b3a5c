/**
 * Lists the default transports of Node.js, and reads their addresses.
 */
import { misuse } from '../../lib/base/errors.js'
import { tcp } from '../../lib/transport/tcp.js'
import type { Transport } from '../../lib/transport/transport.js'
import { unix } from '../transports/unix.js'
import { readAddress } from '../../lib/transport/uri.js'
import { ws } from '../transports/ws.js'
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
