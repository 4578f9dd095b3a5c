/**
 * Serves private groups, each with a list and a chat, and runs the pub that keeps their boxes.
 *
 *     npm start -- [port] [address]
 *
 * Read pub.js for the pub, and page.jsx for the page.
 * Open an invitation in another browser profile for a second person. Other machines need
 * HTTPS in front of this server. The pub's files are in `data`.
 * In a copy of this folder, first run `npm install path/to/pull-gossip-0.20.0.tgz`.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { WebSocketServer } from 'ws'
import { boxesOf, ownerOf, pub, serve } from './pub.js'
import { claim, isOwnerless } from './upgrade-pub.js'

const [port = '8080', address = '127.0.0.1'] = process.argv.slice(2)

const { outputFiles: [script] } = await build({
  entryPoints: ['page.jsx'],
  jsx: 'automatic',
  bundle: true,
  minify: true,
  format: 'esm',
  write: false
})
const files = new Map()
const hashOf = (body) => createHash('sha256').update(body).digest('hex').slice(0, 16)
const addFile = (path, type, body, caching = 'no-cache') => files.set(path, { type, body, zipped: gzipSync(body), caching })

// The HTML names each file by its hash, so that offline.js never mixes two versions.
let html = readFileSync('index.html', 'utf8')
for (const [name, type, body] of [
  ['page.js', 'text/javascript', script.contents],
  ['style.css', 'text/css', readFileSync('style.css')]
]) {
  const path = `/${name.replace('.', `-${hashOf(body)}.`)}`
  html = html.replace(`"${name}"`, `"${path}"`)
  addFile(path, type, body, 'max-age=31536000, immutable')
  addFile(`/${name}`, type, body)
}
addFile('/', 'text/html', html)
addFile('/offline.js', 'text/javascript', readFileSync('offline.js'))

const json = (value = null) => ({ type: 'application/json', body: JSON.stringify(value) })

async function answer(request) {
  // Tickets travel in headers, which logs leave out and other sites' pages cannot set.
  const { method, url, headers: { ticket } } = request
  const [path] = url.split('?')
  if (method === 'GET' && path === '/boxes') return json(await boxesOf(ticket))
  if (method === 'GET' && path === '/ownerless') return json(await isOwnerless(pub, ticket))
  if (method === 'PUT' && path === '/owner') return json(await claim(pub, ticket, ownerOf(request)))
  return files.get(path) ?? { status: 404, body: 'Not found.' }
}

const server = createServer(async (request, response) => {
  const { status = 200, type = 'text/plain', body, zipped, caching = 'no-store' } = await answer(request).catch((
    { message }
  ) => ({
    status: 400,
    body: message
  }))
  const headers = { 'content-type': `${type}; charset=utf-8`, 'cache-control': caching, vary: 'accept-encoding' }
  const isZipped = zipped !== undefined && /\bgzip\b/.test(request.headers['accept-encoding'] ?? '')
  response.writeHead(status, isZipped ? { ...headers, 'content-encoding': 'gzip' } : headers).end(isZipped ? zipped : body)
})
new WebSocketServer({ server, path: '/rooms', maxPayload: 1 << 20 }).on('connection', serve)
await once(server.listen(port, address), 'listening')
console.log(`open http://${address.includes(':') ? `[${address}]` : address}:${server.address().port}`)

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, async () => {
    server.close()
    await pub.close()
    process.exit()
  })
}
