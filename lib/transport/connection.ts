/**
 * Defines the connection that all transports provide, and its errors.
 */
import { GossipError, isGossipError, reasonIn, reportable } from '../base/errors.js'
import { isServerMissing } from '../base/failure-warnings.js'
import { brokenConnection, noConnection } from '../base/connection-failures.js'
import type { Duplex } from '../base/pull.js'

/** An open connection: a duplex stream of bytes, and the identity of the peer. */
export interface Connection extends Duplex<Uint8Array, Uint8Array | string> {
  /** The peer's address, once connected. */
  readonly remoteAddress?: string | undefined
  /** The peer's port, once connected. */
  readonly remotePort?: number | undefined
  /** `IPv4` or `IPv6`, once connected. */
  readonly remoteFamily?: string | undefined
  /** The peer's host name, if the transport has verified it. The session accepts no other name. */
  readonly host?: string | undefined
  /** The authenticated user, if known. It replaces the address as the peer's `id`. */
  readonly user?: string | undefined
  /** Whether web pages can use this transport. Only a key then gives a peer the right `server`. */
  readonly isPublic?: boolean | undefined
  /** The origin of the web page at the other end, if the peer named one. */
  readonly origin?: string | undefined
  /**
   * Set if the other end is a client (`pull-gossip/client`), not a host. A node with a `key` admits
   * only a client that is marked `keyless`.
   */
  readonly client?: 'default' | 'keyless' | undefined
  /** Closes both directions immediately, and discards unsent data. */
  destroy(error?: Error): void
  /**
   * Sends at once what the transport holds back until the end of this task.
   * @internal
   */
  sendGathered?(): void
}

/** A connection of a custom transport. Without `destroy`, aborting its source closes it. */
export type Carrier = Omit<Connection, 'destroy'> & Partial<Pick<Connection, 'destroy'>>

/** Copies a user's connection. Unlike a spread, it keeps the methods and getters of a class. */
export function copyOfCarrier<Given extends Carrier>(carrier: Given): Given {
  const copy = { ...carrier }
  const fields = ['remoteAddress', 'remotePort', 'remoteFamily', 'host', 'user', 'isPublic', 'origin', 'client'] as const
  for (const name of [...fields, 'source', 'sink', 'destroy', 'sendGathered'] as const) {
    const member: unknown = Reflect.get(carrier, name)
    if (member !== undefined) Reflect.set(copy, name, typeof member === 'function' ? member.bind(carrier) : member)
  }
  return copy
}

/** Returns the error for a connection that did not close cleanly. */
export function broken(cause: unknown): GossipError {
  // This package has dropped the connection, and its reason has a remedy already.
  if (isGossipError(cause)) return new GossipError('ERR_RESET', reasonIn(cause), { cause })
  return isServerMissing(cause) ? unreached(cause) : brokenConnection({ why: whyOf(cause), cause })
}

/** Returns the error for a failed dial. */
export function unreached(cause: unknown): GossipError {
  const why = whyOf(cause)
  const isRefusedElsewhere = /ECONNREFUSED (?!127\.|::1:)\S+:\d/.test(why)
  const hint = isRefusedElsewhere ? '; a server that was given only a port listens only on its loopback' : ''
  return noConnection({ why: why + hint, cause })
}

/** Returns the message of an error. An AggregateError has none, so its parts are joined. */
export function whyOf(cause: unknown): string {
  const { errors, message, name } = reportable(cause ?? '') as Partial<AggregateError>
  const causes: unknown[] = Array.isArray(errors) ? errors : []
  const texts = [[...new Set(causes.map(whyOf))].join(', '), message, name, cause]
  return texts.find((text): text is string => typeof text === 'string' && text !== '') ?? 'it was closed'
}
