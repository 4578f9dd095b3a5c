/**
 * Starts peers of secret-stack on the loopback. ssb-db2 and ssb-friends need its version 6.
 */
'use strict'
const { once } = require('node:events')
const { generate, loadOrCreateSync } = require('ssb-keys')

const caps = { shs: Buffer.alloc(32, 'test').toString('base64') }
const connections = {
  incoming: { net: [{ scope: 'device', transform: 'shs', port: 0, host: '127.0.0.1' }] },
  outgoing: { net: [{ transform: 'shs' }] }
}

async function listening(peer) {
  await once(peer, 'multiserver:listening')
  return peer
}

module.exports = {
  generate,
  loadOrCreateSync,
  bare: (plugins, config) => listening(require('secret-stack')({}).use(plugins)({ global: { caps, connections, ...config } })),
  scuttlebutt(plugin, config) {
    const stack = require('secret-stack-6')({ caps }).use(require('ssb-db2')).use(require('ssb-db2/compat'))
    return listening(stack.use(plugin).use(require('ssb-friends'))({ connections, ...config }))
  }
}
