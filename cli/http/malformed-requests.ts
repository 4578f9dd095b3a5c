/**
 * Answers requests that Node cannot parse, or that time out. They never reach a route.
 */
import type { Duplex } from 'node:stream'
import { http } from '../../addons/transports/lazy-builtins.js'
import { Refusal } from './refusal.js'

/** Refusals, by Node's error code. */
const refusals = new Map([
  ['HPE_INVALID_URL', new Refusal(400, 'the address has characters that must be encoded: é is written %C3%A9.')],
  ['HPE_HEADER_OVERFLOW', new Refusal(431, `the address and the headers take more than ${http().maxHeaderSize} bytes.`)],
  ['ERR_HTTP_REQUEST_TIMEOUT', new Refusal(408, 'the request did not arrive in time.')]
])

/** Formats a refusal as a raw HTTP response, for a connection that has no response object. */
export function lastAnswer({ status, code, message, headers }: Refusal): string {
  const body = `${JSON.stringify({ code, message })}\n`
  const all = {
    connection: 'close',
    'content-type': 'application/json; charset=utf-8',
    'content-length': Buffer.byteLength(body),
    ...headers
  }
  return `HTTP/1.1 ${status} ${http().STATUS_CODES[status]}\r\n` +
    `${Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n${body}`
}

/** Closes a connection. Sends a refusal first, unless another response has started. */
export function refuseMalformed(error: NodeJS.ErrnoException, socket: Duplex, isAnswered: boolean): void {
  if (isAnswered || !socket.writable) return void socket.destroy()
  socket.end(
    lastAnswer(refusals.get(error.code ?? '') ?? new Refusal(400, 'this is not an HTTP request.')),
    () => socket.destroy()
  )
}
