/**
 * Public API of `pull-gossip/tcp`: TCP connections as pull-streams, with the API of pull-net.
 */
export { connect, createServer, tcp, type ConnectCallback, type Server, type ServerCallback } from '../../lib/transport/tcp.js'
export { duplexOf, type Stream } from '../../lib/transport/socket.js'
export type { Connection } from '../../lib/transport/connection.js'
export type { Lookup } from '../../lib/transport/ip.js'
