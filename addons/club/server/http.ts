/**
 * Answers HTTP requests from a table of routes, such as `{ 'GET /time': () => Date.now() }`.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { isError, stackOf } from '../../../lib/base/errors.js'
import type { OwnBytes } from '../../../lib/base/base64.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { warn } from '../../../lib/base/warn.js'
import type { Identity } from '../../entries/signed.js'
import { answerMsMax, idleMsMax } from '../shared/patient-fetch.js'
import { photoBytesMax } from '../shared/photo-rows.js'
import { isCode, Refusal, statuses } from '../shared/refusal.js'
import { isUnwritable } from './disk-space.js'
import { StreamedBody } from './streamed-body.js'

/** Routes for everybody, by method and path. Each returns a `Response` or a value for JSON, or throws a `Refusal`. */
export type PublicRoutes = Record<string, (call: { request: IncomingMessage; query: URLSearchParams }) => unknown>

/** Like `PublicRoutes`, but only for members. `member` is the caller's proven identity. */
export type MemberRoutes = Record<
  string,
  (call: { request: IncomingMessage; query: URLSearchParams; member: Identity }) => unknown
>

export type Listening = { server: Server; url: string; serve: (routes: PublicRoutes) => void; stop: () => void }

type Answer = { status: number; headers: Record<string, string | string[]>; body: StreamedBody | string }

const safeHeaders = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff', 'referrer-policy': 'same-origin' }

/** `fetch` leaves a body as it is if one of its encodings is not among these. */
const decodable = /^(?:(?:x-gzip|gzip|deflate|br|zstd)(?:\s*,\s*|$))+$/i

const zstdMagic = '28b52ffd'

/** Starts a server. Its requests wait until `serve(routes)` is called. */
export async function listen(port: number | string, address: string): Promise<Listening> {
  let serve: Listening['serve'] = () => {}
  const served = new Promise<PublicRoutes>((resolve) => serve = resolve)
  const bodies = new Set<StreamedBody>()
  function cancelAtStop(body: StreamedBody): void {
    if (!server.listening) return body.cancel()
    bodies.add(body)
    void body.ended.then(() => bodies.delete(body))
  }
  // Node's own limit of five minutes would cut a large photo on a slow line.
  const server = createServer({ requestTimeout: answerMsMax(photoBytesMax) }, (request, response) => {
    served.then((routes) => answer(routes, request, response, cancelAtStop)).catch(refusalOf)
      .then((answered) => send(answered, response))
      .catch((error: unknown) => {
        // A route's stream has failed, or its `Refusal` has a status that HTTP does not have.
        if (!(isError(error) && error instanceof Refusal)) log(error)
        response.destroy()
      })
  })
  await once(server.listen({ port, host: address }), 'listening')
  const host = { '0.0.0.0': '127.0.0.1', '::': '[::1]' }[address] ?? (address.includes(':') ? `[${address}]` : address)

  function stop(): void {
    server.close()
    server.closeAllConnections()
    for (const body of bodies) body.cancel()
  }
  return { server, url: new URL(`http://${host}:${(server.address() as AddressInfo).port}`).origin, serve, stop }
}

export function addressOf({ url = '' }: IncomingMessage): { path: string; query: URLSearchParams } {
  const [path = ''] = url.split('?')
  return { path, query: new URLSearchParams(url.slice(path.length)) }
}

async function answer(
  routes: PublicRoutes,
  request: IncomingMessage,
  outgoing: ServerResponse,
  onBody: (body: StreamedBody) => void
): Promise<Answer> {
  const { path, query } = addressOf(request)
  const route = routes[`${request.method === 'HEAD' ? 'GET' : request.method} ${path}`]
  if (route === undefined) throw new Refusal(404, 'There is nothing at this address.', 'not-found')
  const result = await route({ request, query })
  const response = result instanceof Response ? await withTrueEncoding(result) : Response.json(result ?? null)
  const headers: Answer['headers'] = {}
  response.headers.forEach((value, name) => headers[name] = name === 'set-cookie' ? response.headers.getSetCookie() : value)
  // The page takes an error without this header for an outage. A 401 gets none, because the page would
  // log in again and repeat the request.
  if (Math.floor(response.status / 100) === 4 && response.status !== statuses.loginEnded) headers['club-refusal'] ??= 'other'
  if (!(result instanceof Response)) return { status: 200, headers, body: await response.text() }
  if (response.body === null) return { status: response.status, headers, body: '' }
  const body = new StreamedBody(response.body, response.headers.get('content-type') ?? '', outgoing)
  onBody(body)
  await body.begin()
  return { status: response.status, headers, body }
}

/** `fetch` decodes the body of its result, but leaves the headers of the compressed one. */
export async function withTrueEncoding(response: Response): Promise<Response> {
  const encoding = response.headers.get('content-encoding') ?? ''
  if (response.url === '' || response.body === null || !decodable.test(encoding)) return response
  if (/zstd/i.test(encoding) && await beginsAsZstd(response)) return response
  const copy = new Response(response.body, response)
  for (const name of ['content-encoding', 'content-length']) copy.headers.delete(name)
  return copy
}

/** Node decodes zstd and Deno does not, so the body itself must tell. */
async function beginsAsZstd(response: Response): Promise<boolean> {
  const reader = (response.clone().body as ReadableStream<Uint8Array>).getReader()
  const { value = [] } = await reader.read()
  void reader.cancel().catch(() => {})
  return zstdMagic.startsWith(Buffer.from(value.slice(0, 4)).toString('hex'))
}

async function send({ status, headers, body }: Answer, response: ServerResponse): Promise<void> {
  response.writeHead(status, { ...safeHeaders, ...headers })
  if (typeof body === 'string') response.end(body)
  else await body.send()
}

function refusalOf(error: unknown): Answer {
  // The log has this already (disk-space.ts).
  if (isUnwritable(error)) return refusalOf(new Refusal(507, "The pub's disk is full. Tell the operator.", 'pub-full'))
  if (!(isError(error) && error instanceof Refusal)) {
    log(error)
    return refusalOf(new Refusal(500, 'The pub has a problem. Its log says more.', 'pub-failed'))
  }
  const headers = { 'content-type': 'text/plain; charset=utf-8', 'club-refusal': isCode(error.code) ? error.code : 'other' }
  return { status: error.status, headers, body: error.message }
}

function log(error: unknown): void {
  warn(`A request to the club's pub has failed: ${stackOf(error)}`)
}

/** Resolves with a request's body. Refuses it as soon as it has more than `bytesMax`, and ends it if it stands still. */
export function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer & OwnBytes> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let size = 0
    let idle: ReturnType<typeof setTimeout> | undefined
    function expectBytes(): void {
      clearTimeout(idle)
      idle = setTimeout(() => request.destroy(), idleMsMax).unref()
    }
    function onClose(): void {
      clearTimeout(idle)
      reject(new Refusal(400, 'The request was cut short.'))
    }
    expectBytes()
    // The rest of a large body is read and dropped. Otherwise a browser would not show the answer.
    request.on('data', (chunk: Buffer) => {
      expectBytes()
      size += chunk.length
      if (size <= bytesMax) chunks.push(chunk)
      else reject(new Refusal(413, `This is too large. The pub takes up to ${bytesMax / 1000} kB.`, 'too-large'))
    })
    request.on('end', () => resolve(Buffer.concat(chunks)))
    request.on('close', onClose)
    if (request.destroyed) onClose()
  })
}

/** Resolves with the JSON object in a request's body. Rejects with a `Refusal` if it is no JSON, or has over `bytesMax`. */
export async function readJson(request: IncomingMessage, bytesMax = 4000): Promise<Record<string, unknown>> {
  const body = await readBody(request, bytesMax)
  try {
    return { ...parseJson(body.toString()) as object }
  } catch {
    throw new Refusal(400, 'The body of this request must be JSON.')
  }
}
