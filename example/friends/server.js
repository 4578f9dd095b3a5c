/**
 * Serves a small social network with its pub: posts, threads, likes and hashtags of friends and their friends.
 *
 *     npm start -- [port]                    a demo with three made-up people, and a pub that can lie
 *     npm start -- --club [port] [address]   a club: prints its invitation, and keeps the pub's files in `data`
 *
 * Read app.js for the data, account.js for tabs and storage, and pub.js for the club's pub.
 * The page signs with a key that stays in the browser. Add `?as=other` to its address for a second
 * person. Other machines need HTTPS in front of this server.
 * In a copy of this folder, first run `npm install path/to/pull-gossip-0.8.0.tgz`.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { parseArgs } from 'node:util'
import { build } from 'esbuild'

const { values, positionals } = parseArgs({ options: { club: { type: 'boolean' } }, allowPositionals: true })
const [port = '8080', address = '127.0.0.1'] = positionals

/** The answer of each path. It is empty while the server starts. */
const routes = new Map()
const server = createServer((request, response) => {
  const [path] = request.url.split('?')
  const { status = 200, type = 'application/json', body } = routes.get(path)?.(request) ?? { status: 404 }
  response.writeHead(status, { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' }).end(body)
})
await once(server.listen(port, address), 'listening')
const { startPub } = await import(values.club ? './pub.js' : './demo.js')
const pub = await startPub(server)

const { outputFiles: [script] } = await build({
  entryPoints: ['page.js'],
  bundle: true,
  minify: true,
  format: 'esm',
  write: false,
  define: { FIRST_FRIEND: JSON.stringify(pub.firstFriend) }
})
const file = (type, body) => () => ({ type, body })
routes.set('/', file('text/html', readFileSync('index.html')))
routes.set('/style.css', file('text/css', readFileSync('style.css')))
routes.set('/page.js', file('text/javascript', script.contents))
routes.set('/offline.js', file('text/javascript', readFileSync('offline.js')))
for (const [path, answer] of Object.entries(pub.routes)) routes.set(path, answer)

async function stop() {
  // The server stops first. Otherwise it would answer a page that dials again with 404.
  server.close()
  server.closeAllConnections()
  await pub.close()
  process.exit()
}
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, stop)
console.log(`open http://${address.includes(':') ? `[${address}]` : address}:${server.address().port}${pub.path}`)
