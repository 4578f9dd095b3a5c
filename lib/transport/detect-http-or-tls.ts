/**
 * Detects from its first bytes that a client speaks HTTP or TLS to a TCP listener.
 *
 * Such a client never sends a frame delimiter, so the host would wait and report nothing.
 */
import type { GossipError } from '../base/errors.js'
import { httpClient, tlsClient } from '../base/connection-failures.js'
import type { Connection } from './connection.js'

const http = /^(GET|HEAD|POST|PUT|DELETE|OPTIONS|PATCH|CONNECT|PRI) /

/** Makes the connection's source end with `ERR_FRAME` if it begins with HTTP or TLS. */
export function rejectOtherProtocols(connection: Connection): Connection {
  const { source } = connection
  let isFirst = true
  return Object.assign(connection, {
    source: ((abort, cb) => source(abort, (end, chunk) => {
      const error = isFirst && !end && chunk !== undefined ? otherProtocolOf(chunk) : null
      isFirst = false
      if (error === null) return end ? cb(end) : cb(null, chunk)
      source(true, () => cb(error))
    })) satisfies Connection['source']
  })
}

/** Returns the error for that protocol, or null if the bytes are neither HTTP nor TLS. */
function otherProtocolOf(chunk: Uint8Array): GossipError | null {
  // The record type of a TLS handshake.
  if (chunk[0] === 0x16) return tlsClient()
  const isHttp = http.test(String.fromCharCode(...chunk.subarray(0, 8)))
  return isHttp ? httpClient() : null
}
