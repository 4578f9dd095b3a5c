/**
 * Tells a connection that was lost from one that failed for a reason which the user should hear.
 */
import type { SessionError } from './errors.js'

/** The last two are Node's. Another package's socket passes them on without wrapping them. */
const lostCodes: unknown[] = ['ERR_RESET', 'ERR_CUT', 'ERR_TIMEOUT', 'ECONNRESET', 'EPIPE']

/** Node's codes for a dial that finds no server: nothing listens, or the name does not resolve. */
const noServerCodes: unknown[] = ['ECONNREFUSED', 'ENOENT', 'ENOTFOUND', 'EAI_AGAIN']

/** Whether a connection broke or fell silent. Peers come and go, so that deserves no warning. */
export function isLost(error: SessionError): boolean {
  return lostCodes.includes(error.code) && !isServerMissing(error)
}

/** Whether a session that never began suggests a missing server, or a peer with another codec. */
export function isMissingOrUnreadable(error: SessionError): boolean {
  return [...noServerCodes, 'ERR_HELLO', 'ERR_FRAME', 'ERR_SIZE'].includes(error.code) || isServerMissing(error)
}

export function isServerMissing({ cause }: SessionError): boolean {
  return noServerCodes.includes((cause as { code?: unknown } | undefined)?.code)
}
