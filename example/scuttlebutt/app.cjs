/**
 * Two Scuttlebutt peers with the plugin pull-gossip/secret-stack. Bob follows Ann with ssb-friends,
 * and so receives the status that she writes. Both keep their data in the folder `data`.
 *
 * Install the packages that docs/guide/social-app.md names, and run `node app.cjs`.
 */
const { once } = require('node:events')
const { createServer } = require('node:net')
const { promisify } = require('node:util')
const SecretStack = require('secret-stack')
const ssbKeys = require('ssb-keys')
const { gossip } = require('pull-gossip/secret-stack')

/** For port 0, secret-stack draws a random port, which may be taken. */
async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  await once(server.close(), 'close')
  return port
}

async function start(path) {
  const peer = SecretStack({ caps: { shs: Buffer.alloc(32, 'lunch').toString('base64') } })
    .use(require('ssb-db2'))
    .use(require('ssb-db2/compat'))
    .use(require('ssb-friends'))
    .use(require('ssb-ebt'))
    .use(require('ssb-replication-scheduler'))
    .use(require('ssb-conn'))
    .use(gossip({ net: 'lunch', follow: { hops: 2 }, journal: `${path}/lunch` }))({
      path,
      keys: ssbKeys.loadOrCreateSync(`${path}/secret`),
      timers: { inactivity: 600_000 }, // without timers, a silence of 5 s closes a connection
      conn: { autostart: false }, // this program dials by itself
      connections: {
        incoming: { net: [{ scope: 'device', transform: 'shs', host: '127.0.0.1', port: await freePort() }] },
        outgoing: { net: [{ transform: 'shs' }] }
      }
    })
  const [{ store }] = await Promise.all([peer.pullGossip.open(), once(peer, 'multiserver:listening')])
  return { peer, store }
}

async function main() {
  const [ann, bob] = [await start('data/ann'), await start('data/bob')]
  await promisify(bob.peer.friends.follow)(ann.peer.id, {})
  await promisify(bob.peer.conn.connect)(ann.peer.getAddress('device'))

  const status = `${ann.peer.id}/status`
  ann.store.register(status).write('Soup at noon?')
  await ann.store.settled({ timeoutMs: 60_000 })
  console.log(bob.store.register(status).value) // prints: Soup at noon?

  await Promise.all([ann, bob].map(({ peer }) => promisify(peer.close)(true)))
}

main()
