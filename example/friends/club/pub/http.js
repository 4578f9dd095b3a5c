/**
 * Answers HTTP requests from a table of routes, such as `{ 'GET /time': () => Date.now() }`.
 *
 * A route gets `{ request, query }`. It returns a `Response` or a value for JSON, or throws a `Refusal`.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Refusal } from '../shared/login.js'

const safeHeaders = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff', 'referrer-policy': 'same-origin' }

/** Starts a server. Its requests wait until `serve(routes)` is called. */
export async function listen(port, address) {
  let serve
  const routes = new Promise((resolve) => serve = resolve)
  const server = createServer(async (request, response) => {
    const { status, headers, body } = await answer(await routes, request).catch(refusalOf)
    response.writeHead(status, { ...safeHeaders, ...headers }).end(body)
  })
  await once(server.listen(port, address), 'listening')
  const host = { '0.0.0.0': '127.0.0.1', '::': '[::1]' }[address] ?? (address.includes(':') ? `[${address}]` : address)

  function stop() {
    server.close()
    server.closeAllConnections()
  }
  return { server, url: new URL(`http://${host}:${server.address().port}`).origin, serve, stop }
}

async function answer(routes, request) {
  const [, path, search] = /^([^?]*)(.*)/.exec(request.url)
  const route = routes[`${request.method === 'HEAD' ? 'GET' : request.method} ${path}`]
  if (route === undefined) throw new Refusal(404, 'There is nothing at this address.')
  const result = await route({ request, query: new URLSearchParams(search) })
  const response = result instanceof Response ? result : Response.json(result ?? null)
  return { status: response.status, headers: Object.fromEntries(response.headers), body: await bytesOf(response) }
}

const bytesOf = async (response) => Buffer.from(await response.arrayBuffer())

function refusalOf(error) {
  const isRefusal = error instanceof Refusal
  if (!isRefusal) console.error(error)
  const { status, message } = isRefusal ? error : { status: 500, message: 'The pub has a problem. Its log says more.' }
  return { status, headers: { 'content-type': 'text/plain; charset=utf-8', 'club-refusal': '1' }, body: message }
}

/** Resolves with a request's body. Refuses it as soon as it has more than `bytesMax`. */
export function readBody(request, bytesMax) {
  return new Promise((resolve, reject) => {
    const chunks = []
    let size = 0
    // The rest of a large body is read and dropped. Otherwise a browser would not show the answer.
    request.on('data', (chunk) => {
      size += chunk.length
      if (size <= bytesMax) chunks.push(chunk)
      else reject(new Refusal(413, `This is too large. The pub takes up to ${bytesMax / 1000} kB.`))
    })
    request.on('end', () => resolve(Buffer.concat(chunks)))
    request.on('close', () => reject(new Refusal(400, 'The request was cut short.')))
    if (request.destroyed) reject(new Refusal(400, 'The request was cut short.'))
  })
}

/** Resolves with the JSON object in a request's body. */
export async function readJson(request, bytesMax = 4000) {
  const body = await readBody(request, bytesMax)
  try {
    return { ...JSON.parse(body.toString()) }
  } catch {
    throw new Refusal(400, 'The body of this request must be JSON.')
  }
}
