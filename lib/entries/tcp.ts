/**
 * Public API of `pull-gossip/tcp`: TCP connections as pull-streams, with the API of pull-net.
 */
export { connect, createServer, tcp, type ConnectCallback, type Server, type ServerCallback } from '../transport/tcp.js'
export { duplexOf, type Stream } from '../transport/socket.js'
export type { Connection } from '../transport/connection.js'
export type { Lookup } from '../transport/ip.js'
