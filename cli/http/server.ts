/**
 * Serves HTTP on a port or a Unix socket. Limits request sizes, waiting times and connections.
 *
 * An unexpected error is answered with 500 and passed to `onError`. The server keeps running.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { setImmediate as turn, setTimeout as wait } from 'node:timers/promises'
import { GossipError } from '../../lib/base/errors.js'
import { http } from '../../addons/transports/lazy-builtins.js'
import { connectionsMax, idleMs, lastAnswersMs, requestMs } from '../common/limits.js'
import { kindPaths } from '../common/kinds.js'
import { shownJson } from '../common/text.js'
import { answerTo, isForeseen, Refusal, unlessAborted, type Answer, type Request, type Route } from './answer.js'
import { table } from './api/table.js'
import { readBody } from './body.js'
import { ConnectionLimit, type Begun } from './connection-limit.js'
import { askedOf, logFault } from './format-fault.js'
import { AccessGuard, type GuardOptions } from './access-guard.js'
import { refuseMalformed } from './malformed-requests.js'
import { isForMonitors, isProbe } from './routes/probes.js'
import { nearest } from './query.js'
import { targetOf } from './request-target.js'

export type HttpServerOptions = {
  routes: readonly Route[]
  /** Whether requests may write. */
  writer: boolean
  /** Access rules. Null for a Unix socket, whose file mode controls access. */
  guard: GuardOptions | null
  /** Whether a path is public, and needs no token. */
  open?: (path: readonly string[]) => boolean
  /** How long a request may take to arrive. Default: `requestMs`. */
  patienceMs?: number
  /** Receives unexpected errors, with the failed activity. Default: writes them to stderr. */
  onError?: (error: unknown, during: string) => void
}

/** The page loads only from its own host, runs only its own script, and cannot be framed. */
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

const headers = {
  'cache-control': 'no-store',
  'content-security-policy': policy,
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff'
}

export class HttpServer {
  readonly http: Server
  private readonly guard: AccessGuard | null
  private readonly connections: ConnectionLimit
  private readonly onError: (error: unknown, during: string) => void
  /** The responses of open event streams. */
  private readonly streams = new Set<ServerResponse>()
  private isEnding = false

  constructor(private readonly options: HttpServerOptions) {
    this.guard = options.guard === null ? null : new AccessGuard(options.guard)
    const { patienceMs = requestMs, onError = logFault } = options
    this.onError = onError
    const patience = {
      requestTimeout: patienceMs,
      headersTimeout: patienceMs,
      keepAliveTimeout: idleMs,
      connectionsCheckingInterval: Math.min(1_000, patienceMs / 4)
    }
    this.http = http().createServer(patience, (request, response) => void this.serve(request, response))
    this.connections = new ConnectionLimit(this.http, connectionsMax)
    this.http.on('clientError', (error, socket) => refuseMalformed(error, socket, this.connections.isBusy(socket)))
    this.http.on('error', (error) => {
      if (this.http.listening) this.onError(error, 'accepting connections')
    })
  }

  /** Listens at an address, and resolves with the port. */
  listen(address: string, port: number): Promise<number> {
    return new Promise((resolve, reject) => {
      this.http.once('error', reject)
      this.http.listen(port, address, () => {
        this.http.off('error', reject)
        const at = this.http.address()
        resolve(typeof at === 'object' && at !== null ? at.port : port)
      })
    })
  }

  /**
   * Applies the access rules to a WebSocket handshake. A page cannot set its headers, so the token
   * may be in the query.
   *
   * @throws Refusal
   */
  admit(raw: IncomingMessage): void {
    const token = new URLSearchParams(/\?([^#]*)/.exec(raw.url ?? '')?.[1]).get('token')
    this.guard?.check(
      { headers: token === null ? raw.headers : { ...raw.headers, authorization: `Bearer ${token}` } },
      false,
      true
    )
    if (this.options.guard?.checksPeers !== true) this.guard?.checkReader(raw)
    // From now on the connection counts against the limits of links.
    if (!this.connections.release(raw.socket)) throw new Refusal(503, 'too many connections are open.')
  }

  /** Accepts all pending connections, so that `close` does not reset them. */
  acceptAll(): Promise<void> {
    return this.connections.acceptAll()
  }

  /**
   * Stops listening, and ends all streams. Waiting requests get `ERR_CLOSED`. Writes can still be
   * answered until `ended` resolves. Then all connections are closed.
   */
  async close(ended: Promise<unknown> = Promise.resolve()): Promise<void> {
    this.isEnding = true
    // Node's `close` would cut idle connections, on which a request may be in flight.
    this.http.closeIdleConnections = () => {}
    const closed = new Promise<void>((resolve) => this.http.close(() => resolve()))
    for (const response of this.streams) response.destroy()
    const answered = this.connections.end(new GossipError(
      'ERR_CLOSED',
      'this host is shutting down; nothing was changed. Ask another host, or ask again once it runs.'
    ))
    const late = ended.catch(() => {}).then(() => wait(lastAnswersMs, undefined, { ref: false })).then(() => turn())
    await Promise.race([answered, late])
    this.http.closeAllConnections()
    await closed
  }

  private async serve(raw: IncomingMessage, response: ServerResponse): Promise<void> {
    // A client that disconnects during the response is not an error of the server.
    response.on('error', () => {})
    const begun = this.connections.begin(raw.socket)
    // The connection was already refused. Only drain the request.
    if (begun === null) return void raw.resume()
    response.once('close', begun.end)
    if (begun.late) response.setHeader('connection', 'close')
    let answer: Answer
    try {
      answer = await this.answer(raw, begun)
    } catch (error) {
      answer = answerTo(error)
      if (!isForeseen(error)) this.fail(error, raw)
      // The unread rest of the body must not be parsed as the next request.
      if (!raw.complete) response.setHeader('connection', 'close')
    }
    try {
      this.send(answer, raw, response)
      if ('stream' in answer && response.socket === null) closeIfAbandoned(response, begun.signal)
    } catch (error) {
      this.fail(error, raw)
      response.destroy()
    }
  }

  private fail(error: unknown, { method = '', url = '' }: IncomingMessage): void {
    this.onError(error, askedOf(method, url))
  }

  private async answer(raw: IncomingMessage, { signal, late }: Begun): Promise<Answer> {
    const { method = 'GET', url = '/' } = raw
    const { path, query } = targetOf(url)
    if (late && !isProbe(path)) throw this.connections.refusal
    const reads = method === 'GET' || method === 'HEAD'
    const isOpen = reads && this.options.open?.(path) === true
    if (!isProbe(path)) this.guard?.check(raw, isOpen)
    if (!isOpen && !isForMonitors(path)) this.guard?.checkReader(raw)
    const request: Request = {
      method,
      path,
      query,
      writer: this.options.writer,
      isServer: this.guard === null,
      isOperator: this.guard === null || (this.options.guard?.token !== undefined && !isOpen && !isProbe(path)),
      raw,
      signal,
      body: () => unlessAborted(signal, readBody(raw))
    }
    for (const route of this.options.routes) {
      const answer = await route(request)
      if (answer !== null) return answer
    }
    throw new Refusal(404, missing(path))
  }

  private send(answer: Answer, { method }: IncomingMessage, response: ServerResponse): void {
    if (response.destroyed) return
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value)
    // A stopping host takes no further requests.
    if (this.isEnding) response.setHeader('connection', 'close')
    if ('stream' in answer) {
      this.streams.add(response)
      response.once('close', () => this.streams.delete(response))
      answer.stream(response)
      if (method === 'HEAD') response.end()
      return
    }
    const [type, text] = 'json' in answer
      ? ['application/json; charset=utf-8', `${shownJson(answer.json)}\n`]
      : [answer.type, answer.text]
    const { headers: more } = answer
    response.writeHead(answer.status ?? 200, { 'content-type': type, 'content-length': Buffer.byteLength(text), ...more })
    response.end(method === 'HEAD' ? undefined : text)
  }
}

/**
 * Emits `close` on a pipelined response if its connection ends while the response still waits
 * behind another one.
 *
 * Node does not emit it then. A stream would never free its timers or its slot in `watchersMax`.
 */
function closeIfAbandoned(response: ServerResponse, signal: AbortSignal): void {
  const close = (): void => void response.destroy().emit('close')
  signal.addEventListener('abort', close)
  response.once('socket', () => signal.removeEventListener('abort', close))
}

/** First path segments that a name must follow. */
const named = [...kindPaths, 'explain']

/** All first path segments, for suggestions. */
const pages = Object.keys(table).map((path) => path.split('/')[1] ?? '')

/** Returns the 404 message for a path. */
function missing(path: readonly string[]): string {
  const [first = '', second] = path
  if (named.includes(first) && second === undefined) return `a name is missing: /${first}/NAME.`
  const near = nearest(first, pages)
  if (first === 'gossip') return '/gossip takes only WebSockets, and only if the host runs with --http-write.'
  if (near !== undefined && near !== first) return `there is no /${first}; did you mean /${near}?`
  if (path.at(-1) === '') {
    return 'there is no such page with a slash at its end. Leave it out, or write %2F if it belongs to a name.'
  }
  return 'there is no such page. A slash in a name is written %2F.'
}
