/**
 * Serves a small social network: profiles, posts and likes of friends and their friends.
 *
 *     npm start -- [port]
 *
 * The page signs with a key that stays in the browser. Add `?as=other` to its address for a second
 * person. A switch makes the pub forge posts, and the page shows that it refuses them.
 * In a copy of this folder, first run `npm install path/to/pull-gossip-0.7.0.tgz`.
 */
import { createHash, createPrivateKey, createPublicKey } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { build } from 'esbuild'
import { createStore, link } from 'pull-gossip'
import { signed } from 'pull-gossip/signed'
import { WebSocketServer } from 'ws'
import { App, net } from './app.js'
import * as pub from './pub.js'

const [port = '8080'] = process.argv.slice(2)

const [bob, carol, dave] = await Promise.all(['Bob', 'Carol', 'Dave'].map(play))
bob.friendsOf(bob.me.identity).add(carol.me.identity)
carol.friendsOf(carol.me.identity).add(dave.me.identity)
const greeting = say(bob, 0, 'Who comes to lunch today?')
say(carol, 1, 'The new soup place is good.')
say(dave, 2, 'I only know Carol here.')
for (const person of [carol, dave]) person.like(greeting, true)

const { outputFiles: [script] } = await build({
  entryPoints: ['page.js'],
  bundle: true,
  minify: true,
  format: 'esm',
  write: false,
  define: { FIRST_FRIEND: JSON.stringify(bob.me.identity) }
})
const files = new Map([
  ['/', { type: 'text/html', body: readFileSync('index.html') }],
  ['/style.css', { type: 'text/css', body: readFileSync('style.css') }],
  ['/page.js', { type: 'text/javascript', body: script.contents }]
])

const server = createServer(({ method, url }, response) => {
  const [path, query] = url.split('?')
  const file = files.get(path)
  if (path === '/lying') {
    if (method === 'PUT') pub.setLying(query === 'true')
    if (method === 'PUT' && pub.isLying) bob.posts.insert({ text: `Lunch is at ${new Date().toLocaleTimeString('en-GB')}.` })
    response.end(String(pub.isLying))
  } else if (file === undefined) response.writeHead(404).end()
  else response.writeHead(200, { 'content-type': `${file.type}; charset=utf-8` }).end(file.body)
})
new WebSocketServer({ server, path: '/gossip' }).on('connection', pub.serve)
await once(server.listen(port, '127.0.0.1'), 'listening')
console.log(`open http://127.0.0.1:${server.address().port}`)

/** Starts the host of a made-up person. A real person's key comes from `createKeys`, not from a name. */
async function play(name) {
  const seed = createHash('sha256').update(name).digest()
  const pkcs8 = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), seed])
  const secret = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' })
  const publicKey = createPublicKey(secret).export({ format: 'der', type: 'spki' }).subarray(-32)
  const me = await signed({ keys: { secretKey: Buffer.concat([seed, publicKey]) }, follow: [] })
  const app = new App(createStore({ signed: me, net }), me)
  app.rename(name)
  link(app.store, pub.store)
  return app
}

/** Writes a post, and returns it. The key makes it the same post at each start, so that pages do not get it twice. */
function say({ posts }, minute, text) {
  const id = posts.insert({ text }, { key: text, time: Date.UTC(2025, 0, 1, 12, minute) })
  return posts.get(id)
}
