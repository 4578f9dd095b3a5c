/**
 * Serves a site with votes, a top ten, a chat and presence. Its pages are clients.
 *
 *     npm start -- [port] [journal folder]
 *
 * Open it in two windows. Stop the server, vote on, and start it again: each vote counts once.
 * In a copy of this folder, first run `npm install path/to/pull-gossip-VERSION.tgz`.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { build } from 'esbuild'
import { createNode, ws } from 'pull-gossip/node'
import { choices, nameLengthMax, songLengthMax, textLengthMax } from './shared.js'

const [port = '8080', journal = 'data'] = process.argv.slice(2)

const { outputFiles: [script] } = await build({
  entryPoints: ['page.js'],
  bundle: true,
  minify: true,
  format: 'esm',
  write: false
})
const files = new Map([
  ['/', { type: 'text/html', body: readFileSync('index.html') }],
  ['/style.css', { type: 'text/css', body: readFileSync('style.css') }],
  ['/page.js', { type: 'text/javascript', body: script.contents }]
])

const server = createServer((request, response) => {
  const file = files.get(request.url.split('?')[0])
  if (file === undefined) response.writeHead(404).end()
  else response.writeHead(200, { 'content-type': `${file.type}; charset=utf-8` }).end(file.body)
})
await once(server.listen(port, '127.0.0.1'), 'listening')
const address = `127.0.0.1:${server.address().port}`

const node = createNode({
  host: 'site',
  journal,
  listen: `ws://${address}/gossip`,
  transports: { ws: ws({ server }) },
  authorize: () => ({ write: mayWrite, delete: isSong, sets: false, expire: false })
})
await node.ready()
console.log(`open http://${address}`)

async function stop() {
  // The server stops first. Otherwise it would answer a page that dials again with 404.
  server.close()
  server.closeAllConnections()
  await node.close()
  process.exit()
}
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, stop)

/**
 * Whether a visitor may make a write. Visitors can send anything, so the server checks it all.
 *
 * This site has no login, so a visitor can vote often, use any name, and delete any song.
 * docs/guide/access.md adds users.
 */
function mayWrite(write) {
  const { kind, name, amount, value, action } = write
  if (isSong(write)) return amount === 1 || action === 'delete'
  if (kind === 'counter') return amount === 1 && choices.some((choice) => name === `vote/${choice}`)
  if (kind !== 'register' || !('value' in write)) return false
  // The value is undefined when a visitor leaves.
  if (name.startsWith('here/')) return value === undefined || isText(value, nameLengthMax)
  return isMessage(value) && isChatName(name) && isUnchanged(name, value)
}

function isSong({ kind, name }) {
  return kind === 'counter' && name.startsWith('song/') && isText(name.slice('song/'.length), songLengthMax)
}

function isMessage(value) {
  return Array.isArray(value) && value.length === 2 && isText(value[0], nameLengthMax) && isText(value[1], textLengthMax)
}

function isText(value, lengthMax) {
  return typeof value === 'string' && value.length > 0 && value.length <= lengthMax
}

/** Names sort by their time. A message from the future would stay at the end of the chat. */
function isChatName(name) {
  const [, writtenAt] = /^chat\/(\d{13})-\w+$/.exec(name) ?? []
  return Number(writtenAt) < Date.now() + 600_000
}

/** A page may send its message again after a break, but no visitor may replace a message. */
function isUnchanged(name, value) {
  return JSON.stringify(node.store.register(name).value ?? value) === JSON.stringify(value)
}
