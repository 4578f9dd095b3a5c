/**
 * A store over multiserver and secret-handshake, as Scuttlebutt has them: both ends prove their keys, and all is encrypted.
 *
 *     node multiserver.mjs
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { createServer } from 'node:net'
import { createStore } from 'pull-gossip'
import { replicate } from 'pull-gossip/stream'

const require = createRequire(import.meta.url)
const MultiServer = require('multiserver')
const net = require('multiserver/plugins/net')
const shs = require('multiserver/plugins/shs')

/** The network: who does not know it gets no answer. */
const appKey = Buffer.alloc(32, 'calls')

/** For port 0, multiserver draws a random port, which may be taken. */
async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  await once(server.close(), 'close')
  return port
}

function serverOf(seed, port) {
  return MultiServer([[
    net({ scope: 'device', port, host: '127.0.0.1' }),
    shs({ seed, appKey, auth: (_, cb) => cb(null, true), timeout: 10_000 })
  ]])
}

const [alpha, beta] = ['alpha', 'beta'].map((host) => createStore({ host }))
const client = serverOf(randomBytes(32))
const server = serverOf(randomBytes(32), await freePort())
const stop = server.server((connection) => replicate(alpha, connection), null, () => {
  client.client(server.stringify('device'), (error, connection) => {
    if (error) throw error
    replicate(beta, connection, 'alpha')
  })
})

alpha.counter('calls').increment(2)
beta.counter('calls').increment(3)
await Promise.all([alpha.settled({ peers: 1 }), beta.settled({ peers: 1 })])
console.log(`alpha ${alpha.counter('calls').value}, beta ${beta.counter('calls').value}`)
stop()
await Promise.all([alpha.close(), beta.close()])
