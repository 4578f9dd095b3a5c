/**
 * Tests what `console.log` shows of the peers of a node, and of the connections of rooms.
 */
import { inspect } from 'node:util'
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { openLevel } from '../../../addons/entries/level.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { listening, next, nodeOf } from '../../support/nodes.js'
import { scratchFolder } from '../../support/scratch.js'

const secret = 'nobody-can-guess-this'

test("prints a node's peer without the token of its address", async (t) => {
  const server = nodeOf(t, 'server', { listen: 'ws://127.0.0.1:0' })
  await listening(server)
  const connect = `${server.info()}?token=${secret}`
  const node = nodeOf(t, 'user', { connect })
  await node.ready()
  t.match(inspect(node.peers()), /uri: 'ws:\/\/127.0.0.1:\d+'/)
  t.notOk(JSON.stringify(node.peers()).includes(secret))
})

test('prints a host that has not answered yet without the token of its address', (t) => {
  const connect = `sim://hub?token=${secret}`
  const sim = { connect: () => new Promise<never>(() => {}), listen: () => Promise.reject(new Error('unused')) }
  const { store } = nodeOf(t, 'user', { connect, transports: { sim } })
  for (const list of [store.peers(), store.doubts()]) {
    t.match(inspect(list), /host: 'sim:\/\/hub'/)
    t.notOk(JSON.stringify(list).includes(secret))
  }
  t.end()
})

test('prints a stream and a connection of rooms in a few lines, without their token', async (t) => {
  const roomsOf = (host: string) => createRooms({ host, journal: scratchFolder() })
  const [pub, phone] = [await roomsOf('pub'), await roomsOf('phone')]
  const stream = phone.createStream({ want: true, id: `wss://example.org/?token=${secret}` })
  const served = pub.createStream({ allow: true })
  stream.sink(served.source)
  served.sink(stream.source)
  await (await phone.open('lunch')).ready()
  t.match(inspect(stream), /^\{\s+id: 'wss:\/\/example.org\/',\s+state: 'open',\s+rooms: 1,[^{]*\}$/)
  const connection = phone.connect(() => new Promise(() => {}))
  t.equal(inspect(connection), inspect({ status: { value: connection.status.value } }))
  await Promise.all([phone.close(), pub.close()])
  t.match(inspect(stream), /state: 'closed'/)
})

test('prints a stream of rooms and a Level journal alike behind a proxy', async (t) => {
  const rooms = await createRooms({ host: 'pub', journal: scratchFolder() })
  const journal = await openLevel(new MemoryLevel())
  for (const one of [rooms.createStream({ allow: true }), journal]) t.equal(inspect(new Proxy(one, {})), inspect(one))
  journal.close(() => {})
  await rooms.close()
})

test('emits no token of a dialled address, and disconnects from the address that it shows', async (t) => {
  const hub = nodeOf(t, 'hub', { listen: 'ws://127.0.0.1:0' })
  await hub.ready()
  const node = nodeOf(t, 'user', { connect: `${hub.info() ?? ''}/gossip?invitation=${secret}` })
  const seen: unknown[] = []
  for (const event of ['connect', 'disconnect', 'backoff', 'refused'] as const)
    node.on(event, (...args: unknown[]) => seen.push(args))
  for (const event of ['connect', 'sync', 'disconnect'] as const) node.store.on(event, (...args: unknown[]) => seen.push(args))
  await node.ready()
  seen.push(node.peers(), node.store.peers())
  await Promise.all([next(node, 'backoff'), hub.close()])
  seen.push(
    node.peers(),
    node.store.peers(),
    node.store.doubts(),
    await node.ready({ timeoutMs: 1 }).catch((error: unknown) => error)
  )
  t.doesNotMatch(inspect(seen, { depth: null }) + JSON.stringify(seen), new RegExp(secret))
  node.disconnect(node.peers()[0]?.uri ?? '')
  t.deepEqual(node.peers(), [])
})
