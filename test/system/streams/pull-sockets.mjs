/**
 * Sets up servers and clients of pull-ws and multiserver, on loopback.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'

const require = createRequire(import.meta.url)
const host = '127.0.0.1'

async function pullWs(use) {
  const ws = require('pull-ws')
  const web = createServer()
  ws.createServer({ server: web }, use)
  await once(web.listen(0, host), 'listening')
  return {
    port: web.address().port,
    dial: (port, take) => take(ws.connect(`ws://${host}:${port}`, { binary: true })),
    close: () => web.close()
  }
}

const multiserver = (transport, hasShs) => async (use, port) => {
  const appKey = randomBytes(32)
  const [server, client] = [0, 1].map(() => {
    const plugins = [require(`multiserver/plugins/${transport}`)({ host, port, scope: 'device' })]
    const keys = require('chloride').crypto_sign_keypair()
    if (hasShs) plugins.push(require('multiserver/plugins/shs')({ keys, appKey, auth: (_key, cb) => cb(null, true) }))
    return require('multiserver')([plugins])
  })
  let close
  await new Promise((resolve, reject) => (close = server.server(use, reject, resolve)))
  const dial = (at, take) =>
    client.client(server.stringify('device').replace(`:${port}`, `:${at}`), (error, socket) => {
      if (error) throw error
      take(socket)
    })
  return { port, dial, close: () => close(() => {}) }
}

export const servers = {
  'pull-ws': pullWs,
  "multiserver's net": multiserver('net', false),
  "multiserver's net with shs": multiserver('net', true),
  "multiserver's ws": multiserver('ws', false),
  "multiserver's ws with shs": multiserver('ws', true)
}
