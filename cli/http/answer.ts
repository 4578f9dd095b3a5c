/**
 * Defines requests, answers and routes, and the checks that routes share.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { isGossipError, type GossipErrorCode } from '../../lib/base/errors.js'
import { integer } from '../../lib/protocol/kinds/numbers.js'
import { isServerName } from '../../lib/protocol/log/server-names.js'
import { addQueryFields } from './query-fields.js'
import { Refusal, wrongField, wrongMethod } from './refusal.js'

export { Refusal, wrongField, wrongMethod }

export type Request = {
  method: string
  /** The decoded segments of the path. */
  path: readonly string[]
  query: URLSearchParams
  /** Whether the endpoint allows writes. */
  writer: boolean
  /** Whether the request may use names that begin with `_server/`. True on the Unix socket only. */
  isServer: boolean
  /** Whether the sender may read the operator's notes: it has sent the token, or uses the Unix socket. */
  isOperator: boolean
  /** Reads and parses the body. */
  body(): Promise<unknown>
  /** Aborts when the connection closes or the host stops. A waiting request must then not write. */
  signal: AbortSignal
  raw: IncomingMessage
}

/**
 * An answer: JSON, text with a content type, or a stream. `refuses` means that nothing was written,
 * so the answer does not wait for the journal.
 */
export type Answer =
  | { status?: number; json: unknown; headers?: Record<string, string>; refuses?: boolean }
  | { status?: number; type: string; text: string | Uint8Array; headers?: Record<string, string> }
  | { stream: (response: ServerResponse) => void }

/** Answers a request. Returns null if the path belongs to another route. */
export type Route = (request: Request) => Answer | null | Promise<Answer | null>

/**
 * Creates a read-only route for one path, such as `/health`. `others` are the methods that an
 * earlier route serves at that path.
 */
export function atPath(
  name: string,
  answer: (request: Request) => Answer | Promise<Answer>,
  others: readonly string[] = []
): Route {
  return (request) => {
    if (request.path.length !== 1 || request.path[0] !== name) return null
    checkReading(request.method, others)
    return answer(request)
  }
}

/** Replaces the library's advice, which names a JavaScript call. */
const remedy = ' A bigint counter can hold it: `numbers=bigint` in the query, or `--bigint`.'

const statuses: Partial<Record<GossipErrorCode, number>> = {
  ERR_CLOSED: 503,
  ERR_DISK: 503,
  ERR_EXPIRED: 409,
  ERR_FULL: 507,
  ERR_RANGE: 409,
  ERR_TIMEOUT: 504
}

/** Turns an error into an answer. The message of an unexpected error is not revealed. */
export function answerTo(error: unknown): Answer {
  if (error instanceof Refusal) {
    return { status: error.status, json: { code: error.code, message: error.message }, headers: error.headers }
  }
  if (isGossipError(error)) {
    return {
      status: statuses[error.code] ?? 400,
      json: { code: error.code, message: error.message.replace(integer.remedy ?? '', remedy) }
    }
  }
  return {
    status: 500,
    json: { code: 'failed', message: 'the request failed; see the log of the host. The host keeps running.' }
  }
}

/** Settles like `work`, but rejects with the signal's reason if the signal aborts first. */
export function unlessAborted<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error)
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort)
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })
}

/** Whether an error is an expected refusal, and not a bug. */
export function isForeseen(error: unknown): boolean {
  return error instanceof Refusal || isGossipError(error)
}

/** Allows GET and HEAD. Also allows POST for some monitors, and OPTIONS for HAProxy. */
export function checkReading(method: string, others: readonly string[] = []): void {
  if (!['GET', 'HEAD', 'POST', 'OPTIONS'].includes(method)) throw wrongMethod(method, ['GET', 'HEAD', ...others])
}

/**
 * Returns whether a request writes. Refuses unknown methods, and POST without write access.
 * `others` are the methods that the route has handled before.
 */
export function writing(request: Request, others: readonly string[] = []): boolean {
  if (request.method === 'GET' || request.method === 'HEAD') return false
  if (request.method !== 'POST') throw wrongMethod(request.method, ['GET', 'HEAD', 'POST', ...others])
  checkWriter(request)
  return true
}

/** Requires POST and write access. `why` is appended to the message about a wrong method. */
export function checkWriter(request: Request, why = ''): void {
  if (request.method !== 'POST') throw wrongMethod(request.method, ['POST'], why)
  checkWriteAccess(request)
}

export function checkWriteAccess({ writer }: Request): void {
  if (!writer) {
    throw new Refusal(403, 'writes are off here; start the host with --http-write, or write through its socket.', 'read-only')
  }
}

export function hasBody({ raw: { headers } }: Request): boolean {
  return (headers['content-length'] ?? '0') !== '0' || headers['transfer-encoding'] !== undefined
}

/**
 * Returns the fields of the body and the query. Refuses unknown fields in the body, so that a
 * misspelt one is not ignored.
 */
export async function fields(request: Request, known: readonly string[]): Promise<Map<string, unknown>> {
  const body = await request.body()
  if (typeof body !== 'object' || body === null || Array.isArray(body)) throw wrongField('the body', 'an object', body)
  const given = new Map(Object.entries(body))
  addQueryFields(given, request.query, known)
  for (const key of given.keys()) {
    if (key === 'spanMs' || key === 'numbers') throw new Refusal(400, `${key} goes into the query; nothing was changed.`)
    if (!known.includes(key)) throw new Refusal(400, `there is no field ${JSON.stringify(key)}; there are ${known.join(', ')}.`)
  }
  checkName(request, given.get('once'))
  return given
}

/**
 * Returns the name in a request, or null for another route. The name is the second path segment, or
 * the parameter `name`. Clients remove `.` and `..` from paths, so these names need the parameter.
 */
export function nameIn(request: Request, kind: string): string | null {
  const { path, query } = request
  if (path[0] !== kind || path.length > 2) return null
  const name = path[1] ?? query.get('name')
  checkName(request, name)
  return name
}

/** Refuses a name of servers over HTTP, because pages may use HTTP, even with the token. */
export function checkName({ isServer }: Request, name: unknown): void {
  if (isServer || typeof name !== 'string' || !isServerName(name)) return
  throw new Refusal(403, 'HTTP serves no names that begin with _server/; nothing was changed. Use the socket of the host.')
}
