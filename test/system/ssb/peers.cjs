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

function database() {
  return require('secret-stack-6')({ caps, connections }).use(require('ssb-db2')).use(require('ssb-db2/compat'))
}

module.exports = {
  generate,
  loadOrCreateSync,
  bare: (plugins, config) => listening(require('secret-stack')({}).use(plugins)({ global: { caps, connections, ...config } })),
  stack: () => database().use(require('ssb-friends')),
  // The order of the plugins must not matter.
  scuttlebutt: (plugin, config) => listening(database().use(plugin).use(require('ssb-friends'))(config))
}
