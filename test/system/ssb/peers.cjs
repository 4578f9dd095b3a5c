/**
 * Starts peers of secret-stack on the loopback, without discovery. ssb-db2 needs its version 6.
 */
'use strict'
const { once } = require('node:events')
const { generate, loadOrCreateSync } = require('ssb-keys')

const caps = { shs: Buffer.alloc(32, 'test').toString('base64') }

/** For port 0, multiserver draws an ephemeral port itself, which another socket may have. So callers name a free one. */
function connectionsAt(port) {
  return {
    incoming: { net: [{ scope: 'device', transform: 'shs', port, host: '127.0.0.1' }] },
    outgoing: { net: [{ transform: 'shs' }] }
  }
}

async function listening(peer) {
  await once(peer, 'multiserver:listening')
  return peer
}

/** The plugin comes first, because the order of the plugins must not matter. */
function app(plugin, config, port) {
  const connections = connectionsAt(port)
  const others = ['ssb-db2', 'ssb-db2/compat', 'ssb-friends', 'ssb-ebt', 'ssb-replication-scheduler', 'ssb-conn']
  const stack = require('secret-stack-6')({ caps, connections }).use([plugin, ...others.map((name) => require(name))])
  return dropLateMessages(stack({ conn: { autostart: false }, timers: {}, db2: { flushDebounce: 20 }, ...config }))
}

/** ssb-db2 closes its log while ssb-ebt still delivers messages. Appending one of them would throw from a timer. */
function dropLateMessages(peer) {
  const log = peer.db.getLog()
  const { close } = log
  log.close = (done) => {
    log.append = () => {}
    close(done)
  }
  return peer
}

function bare(plugins, { version = 8, ...config }, port) {
  const all = { caps, connections: connectionsAt(port), ...config }
  return listening(
    version === 8 ? require('secret-stack')({}).use(plugins)({ global: all }) : require('secret-stack-6')({}).use(plugins)(all)
  )
}

module.exports = (freePort) => ({
  generate,
  loadOrCreateSync,
  app: async (plugin, config) => app(plugin, config, await freePort()),
  bare: async (plugins, config) => bare(plugins, config, await freePort()),
  scuttlebutt: async (plugin, config) => listening(app(plugin, config, await freePort()))
})
