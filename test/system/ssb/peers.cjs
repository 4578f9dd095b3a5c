/**
 * Starts peers of secret-stack on the loopback, without discovery. ssb-db2 needs its version 6.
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

/** The plugin comes first, because the order of the plugins must not matter. */
function app(plugin, config) {
  const others = ['ssb-db2', 'ssb-db2/compat', 'ssb-friends', 'ssb-ebt', 'ssb-replication-scheduler', 'ssb-conn']
  const stack = require('secret-stack-6')({ caps, connections }).use([plugin, ...others.map((name) => require(name))])
  return stack({ conn: { autostart: false }, timers: {}, db2: { flushDebounce: 20 }, ...config })
}

function bare(plugins, { version = 8, ...config }) {
  const all = { caps, connections, ...config }
  return listening(
    version === 8 ? require('secret-stack')({}).use(plugins)({ global: all }) : require('secret-stack-6')({}).use(plugins)(all)
  )
}

module.exports = {
  generate,
  loadOrCreateSync,
  app,
  bare,
  scuttlebutt: (plugin, config) => listening(app(plugin, config))
}
