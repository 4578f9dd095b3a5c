/**
 * Explains why a link to another host failed, for the log and for `health`.
 */
import { isGossipError } from '../../lib/base/errors.js'
import { closedAtOnce, peerHasRooms, rowOf } from '../../lib/base/connection-failures.js'
import { messageOf } from './exit-codes.js'

/**
 * Returns the reason of a failed link, or null if the peer only closed it. `whom` is a host, or an
 * address if no host was met there. `kind` stays the same when a failure repeats.
 */
export function reasonOf(whom: string, error: Error | null): { kind: string; why: string } | null {
  if (error === null || rowOf(error) === closedAtOnce) {
    return whom.includes('://') ? { kind: 'unheard', why: 'whoever answers there closes the connection without a word' } : null
  }
  if (!isGossipError(error)) return { kind: error.message, why: error.message.replace(/\.$/, '') }
  const { code, cause } = error
  const why = code === 'ERR_RESET' && cause instanceof Error ? messageOf(cause) : error.message.replace(/\.$/, '')
  return { kind: code, why }
}

/** The codes of a link to a port that speaks another protocol. */
const wrongPortCodes: readonly string[] = ['ERR_CUT', 'ERR_FRAME', 'ERR_HELLO', 'ERR_SIZE']

/**
 * Returns `why` of a link to an address where no host was met, with advice in the words of this
 * program instead of the library's. Mostly the port is the wrong one.
 */
export function withHint(why: string, error: Error | null): string {
  const hint = hintOn(why, error)
  if (hint === null) return why
  const remedy = rowOf(error)?.remedy.replace(/\.$/, '')
  return `${remedy === undefined ? why : why.replace(`. ${remedy}`, '')}; ${hint}`
}

function hintOn(why: string, error: Error | null): string | null {
  if (error === null || rowOf(error) === closedAtOnce)
    return 'it may be a host that listens at tls://, or a load balancer without hosts'
  if (rowOf(error) === peerHasRooms) {
    return 'that address carries rooms, as a pub with --tickets does: only programs with createRooms can use it'
  }
  if (isGossipError(error) && wrongPortCodes.includes(error.code)) {
    return 'no host answers there: give the address of its --listen, not of its --http'
  }
  // The package ws gives this error no code.
  const isNoWebSocket = why.startsWith('Unexpected server response')
  return isNoWebSocket ? 'a host takes WebSockets at /gossip of its --http address, if it has --http-write' : null
}
