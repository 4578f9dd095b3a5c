/**
 * Serves private groups, each with a list and a chat, and runs the pub that keeps their boxes.
 *
 *     npm start -- [port] [address]
 *
 * Read pub.js for the pub, and page.jsx for the page.
 * Open an invitation in another browser profile for a second person. Other machines need
 * HTTPS in front of this server. The pub's files are in `data`.
 * In a copy of this folder, first run `npm install path/to/pull-gossip-0.9.0.tgz`.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { build } from 'esbuild'
import { WebSocketServer } from 'ws'
import { boxesOf, ownerOf, pub, serve } from './pub.js'
import { claim } from './upgrade-pub.js'

const [port = '8080', address = '127.0.0.1'] = process.argv.slice(2)

const { outputFiles: [script] } = await build({
  entryPoints: ['page.jsx'],
  jsx: 'automatic',
  bundle: true,
  minify: true,
  format: 'esm',
  write: false
})
const files = new Map([
  ['/', { type: 'text/html', body: readFileSync('index.html') }],
  ['/style.css', { type: 'text/css', body: readFileSync('style.css') }],
  ['/page.js', { type: 'text/javascript', body: script.contents }],
  ['/offline.js', { type: 'text/javascript', body: readFileSync('offline.js') }]
])

const json = (value = null) => ({ type: 'application/json', body: JSON.stringify(value) })

async function answer(request) {
  // Tickets travel in headers, which logs leave out and other sites' pages cannot set.
  const { method, url, headers: { ticket } } = request
  const [path] = url.split('?')
  if (method === 'GET' && path === '/boxes') return json(await boxesOf(ticket))
  if (method === 'PUT' && path === '/owner') return json(await claim(pub, ticket, ownerOf(request)))
  return files.get(path) ?? { status: 404, body: 'Not found.' }
}

const server = createServer(async (request, response) => {
  const { status = 200, type = 'text/plain', body } = await answer(request).catch(({ message }) => ({
    status: 400,
    body: message
  }))
  response.writeHead(status, { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' }).end(body)
})
new WebSocketServer({ server, path: '/rooms', maxPayload: 1 << 20 }).on('connection', serve)
await once(server.listen(port, address), 'listening')
console.log(`open http://${address.includes(':') ? `[${address}]` : address}:${server.address().port}`)

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => pub.close().then(() => process.exit()))
