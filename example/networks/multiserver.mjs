/**
 * A store over multiserver and secret-handshake, as Scuttlebutt has them: both ends prove their keys, and all is encrypted.
 *
 *     npm ci --prefix example/networks && node --import tsx example/networks/multiserver.mjs
 */
import { randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'
// As installed: 'pull-gossip' and 'pull-gossip/stream'.
import { createStore } from '../../index.ts'
import { replicate } from '../../lib/adapters/stream/index.ts'

const require = createRequire(import.meta.url)
const MultiServer = require('multiserver')
const net = require('multiserver/plugins/net')
const shs = require('multiserver/plugins/shs')

/** The network: who does not know it gets no answer. */
const appKey = Buffer.alloc(32, 'calls')

function serverOf(seed) {
  return MultiServer([[
    net({ scope: 'device', port: 0, host: '127.0.0.1' }),
    shs({ seed, appKey, auth: (_, cb) => cb(null, true), timeout: 10_000 })
  ]])
}

const [alpha, beta] = ['alpha', 'beta'].map((host) => createStore({ host }))
const [server, client] = [randomBytes(32), randomBytes(32)].map(serverOf)
const stop = server.server((connection) => replicate(alpha, connection), null, () => {
  client.client(server.stringify('device'), (error, connection) => {
    if (error) throw error
    replicate(beta, connection)
  })
})

alpha.counter('calls').increment(2)
beta.counter('calls').increment(3)
await Promise.all([alpha.settled({ peers: 1 }), beta.settled({ peers: 1 })])
console.log(`alpha ${alpha.counter('calls').value}, beta ${beta.counter('calls').value}`)
await Promise.all([alpha.close(), beta.close()])
stop()
