/**
 * Detects from its first bytes that a client speaks HTTP or TLS to a TCP listener.
 *
 * Such a client never sends a frame delimiter, so the host would wait and report nothing.
 */
import { GossipError } from '../base/errors.js'
import type { Connection } from './connection.js'

const http = /^(GET|HEAD|POST|PUT|DELETE|OPTIONS|PATCH|CONNECT|PRI) /

/** Makes the connection's source end with `ERR_FRAME` if it begins with HTTP or TLS. */
export function rejectOtherProtocols(connection: Connection): Connection {
  const { source } = connection
  let isFirst = true
  return Object.assign(connection, {
    source: ((abort, cb) => source(abort, (end, chunk) => {
      const what = isFirst && !end && chunk !== undefined ? otherProtocolOf(chunk) : null
      isFirst = false
      if (what === null) return end ? cb(end) : cb(null, chunk)
      source(true, () => cb(new GossipError('ERR_FRAME', `what dialled ${what}; its data was discarded.`)))
    })) satisfies Connection['source']
  })
}

/** Returns the protocol and a remedy, or null if the bytes are neither HTTP nor TLS. */
function otherProtocolOf(chunk: Uint8Array): string | null {
  // The record type of a TLS handshake.
  if (chunk[0] === 0x16) return 'speaks TLS, and this address is of tcp://: dial it with tcp://, or listen at tls://'
  const isHttp = http.test(String.fromCharCode(...chunk.subarray(0, 8)))
  return isHttp ? 'speaks HTTP, and this address is of tcp://: pages need a ws:// address' : null
}
