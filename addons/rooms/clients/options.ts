/**
 * Defines the arguments of `rooms.accept`, and what the rooms know of their clients. Pages load none
 * of the code behind it.
 */
import type { Connection } from '../../../lib/transport/connection.js'

/** An open WebSocket, such as one of `ws`; or a connection, such as one of `connectionOf`. */
export type AcceptedSocket = Connection | { send: (...args: never[]) => unknown; readonly readyState: number }

/** The options of `rooms.accept`. */
export type AcceptOptions = {
  /** The user that the application has verified. The room's `authorize` gets it as `id`. */
  user?: string | undefined
  /** The client's IP address, for the room's limits per address. Without `user`, it is the `id`. */
  address?: string | undefined
  /** Whether the client may create the room. Default false. */
  create?: boolean | undefined
  /** Whether the client may enter a room that has a `key`, which no client can prove. Default false. */
  keyless?: boolean | undefined
}

/** The clients of a host's rooms. */
export interface Clients {
  /** The clients that are connected, or wait for their room. */
  readonly size: number
  accept(name: string, socket: AcceptedSocket, options: AcceptOptions): void
  /** Fetches a room that was empty, and tells the peers meanwhile that it waits. They may have clients. */
  relay(name: string): void
  /** How many of a room's holds belong to its clients. */
  holdsOf(name: string): number
  /** Disconnects the clients of a room, and releases it in this turn. */
  dismiss(name: string): void
  /** Answers the writes that were made, and then disconnects all clients. */
  close(): void
  /** Resolves when the clients that `close` has disconnected have read their byes, or are too slow. */
  drained(): Promise<unknown>
}
