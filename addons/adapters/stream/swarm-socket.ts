/**
 * Holds a socket of hyperswarm until a Protomux wants it, at this host or at the peer.
 *
 * Without a Protomux, a session has the socket for itself. Each host sends its last bare message
 * before its first one of Protomux, and the two cannot be confused:
 *
 * - A Protomux begins with a zero byte, which JSON never has. The session leaves that message in the
 *   socket, for this host's Protomux.
 * - A Protomux takes a bare message for one of a channel that is not open, and ignores it.
 */
import { GossipError } from '../../../lib/base/errors.js'
import { isObject } from '../../../lib/base/json.js'
import { broken, type Connection } from '../../../lib/transport/connection.js'
import { holdSocket, type Stream } from '../../../lib/transport/socket.js'
import { muxOf } from './protomux.js'

/** Moves a replication from the bare socket to a channel. */
export interface Handover {
  /**
   * Calls `letGo` and returns true, unless the session has ended. Calls `giveUp` later if the
   * replication ends before `resume`.
   */
  suspend(letGo: () => void, giveUp: () => void): boolean
  /** The socket has its Protomux now. */
  resume(): void
}

/** Whether the carrier is a socket of hyperswarm that no Protomux reads yet. */
export function canGetMux(carrier: unknown): boolean {
  return isObject(carrier) && carrier['userData'] === null
}

/** Wraps the socket. Without a `handover`, a Protomux closes the socket: neither could work. */
export function untilMux(socket: Stream, handover: Handover | undefined): Connection {
  const { connection, letGo } = holdSocket(socket)
  const hasMux = (): boolean => muxOf(socket as never) !== null
  let hasLeft = false
  const leave = (): boolean => (hasLeft ||= handover?.suspend(letGo, () => hasMux() || socket.destroy()) === true)
  const onListener = (event: string): void => {
    if (event !== 'data' || !hasMux()) return
    socket.removeListener('newListener', onListener)
    if (leave()) return queueMicrotask(() => handover?.resume())
    socket.destroy(
      new GossipError('ERR_OPTION', 'a Protomux began to read a socket that is in use: pass that Protomux to replicate')
    )
  }
  // Listens first, so that the channel exists before the Protomux reads the peer's wish for it.
  socket.prependListener('newListener', onListener)
  const { source } = connection
  connection.source = (abort, cb) =>
    source(abort, (end, bytes) => {
      if (end || bytes?.[0] !== 0 || !leave()) return cb(end, bytes)
      socket.unshift(bytes)
      cb(broken(undefined))
    })
  return connection
}
