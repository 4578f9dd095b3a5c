/**
 * Tests that public objects hide their internals from `console.log` and `JSON.stringify`, and work
 * with proxies.
 */
import { globSync, readFileSync } from 'node:fs'
import { PassThrough } from 'node:stream'
import { inspect, isDeepStrictEqual } from 'node:util'
import { MemoryLevel } from 'memory-level'
import test, { type Test } from 'tape'
import { createBus, createFlood, createGossip, createStore } from '../../../index.js'
import { createNode as createPageNode } from '../../../addons/entries/browser.js'
import { createBus as createNodeBus, createNode } from '../../../addons/entries/node.js'
import { budget, distinct, slidingWindow } from '../../../addons/entries/kinds.js'
import { createGroups } from '../../../addons/entries/groups.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { openLevel } from '../../../addons/entries/level.js'
import { roomsInPostgres } from '../../../addons/entries/postgres.js'
import { createPub } from '../../../addons/entries/pub.js'
import { presence, records } from '../../../addons/entries/records.js'
import { createKeys, followGraph, signed } from '../../../addons/entries/signed.js'
import { connectionOf } from '../../../addons/entries/stream.js'
import { connect, createServer } from '../../../addons/entries/tcp.js'
import { scratchFolder } from '../../support/scratch.js'
import { join } from '../../support/stores.js'

const secret = 'nobody-can-guess-this'

/** Checks that the log of an object has what `shows` matches, in a few lines, and no secret at any depth. */
function checkLog(t: Test, object: unknown, shows: RegExp, linesMax = 10): void {
  const log = inspect(object, { depth: null })
  t.match(log, shows)
  t.deepEqual([log.split('\n').length <= linesMax, log.includes(secret), log.includes('[Getter')], [true, false, false], log)
}

test('prints the name of a store, bus, flood, node or core, and no key', async (t) => {
  const options = { host: 'α', key: 'nobody can guess this' }
  const hosts = {
    store: createStore(options),
    bus: createBus(options),
    flood: createFlood(options),
    gossip: createGossip(options),
    node: createNode(options),
    nodeBus: createNodeBus(options)
  }
  for (const [what, host] of Object.entries({ ...hosts, stream: hosts.bus.stream }))
    t.deepEqual([inspect(host), JSON.stringify(host)], ["{ host: 'α' }", '{"host":"α"}'], what)
  await Promise.all([
    hosts.store.close(),
    hosts.bus.end(),
    hosts.flood.close(),
    hosts.gossip.close(),
    hosts.node.close(),
    hosts.nodeBus.end()
  ])
})

test('prints each handle of records as a handle, and gives JSON its bare value', async (t) => {
  const store = createStore({ host: 'α' })
  const list = records(store, 'todo/')
  const [id, view] = [list.insert({ done: true }), list.where('done', true)]
  for (const handle of [list, list.newest(1), view, view.count, list.row(id), list.row('none'), presence(store, 'here/')]) {
    const { value } = handle
    t.deepEqual([inspect(handle), JSON.stringify(handle)], [inspect({ value }), JSON.stringify(value)])
  }
  await store.close()
})

test('prints the ends of a stream and the lag of a peer, but no token in their address', async (t) => {
  const [alpha, beta] = [createStore({ host: 'alpha', key: secret }), createStore({ host: 'beta', key: secret })]
  const id = `wss://ann:${secret}@example.org/gossip?token=${secret}`
  const stream = alpha.createStream(id)
  alpha.once('connect', (peer) => checkLog(t, peer, /lag: 0,/, 20))
  join(stream, beta.createStream('who? alpha'))
  await Promise.all([alpha.ready(), beta.ready()])
  checkLog(t, stream, /'alpha'[^]*'wss:\/\/example.org\/gossip'[^]*'beta'[^]*'open'/)
  alpha.counter('calls').increment()
  const [peer] = alpha.peers()
  checkLog(t, peer, /lag: 1,/, 20)
  t.match(inspect(beta.peers()), /'who\? alpha'/)
  beta.core.expect('away')
  const properties = beta.peers().flatMap((one) => Reflect.ownKeys(one).map((key) => ({ one, key })))
  const odd = properties.filter(({ one, key }) =>
    typeof key === 'symbol' || !('value' in { ...Object.getOwnPropertyDescriptor(one, key) })
  )
  t.deepEqual([beta.peers().length, odd], [2, []], 'a server component can pass peers on, because they have no symbol or getter')
  t.deepEqual([peer?.id, JSON.parse(JSON.stringify(peer))], ['wss://example.org/gossip', { ...peer }])
  t.ok(isDeepStrictEqual(peer, { ...peer }), 'a peer is still a plain object')
  await Promise.all([alpha.close(), beta.close()])
})

test('prints where a journal or a database is, and no data or password', async (t) => {
  const journals = [await openJournal(`${scratchFolder()}/calls`), await openLevel(new MemoryLevel())] as const
  const stores = journals.map((journal) => createStore({ host: 'α', journal }))
  for (const store of stores) store.register('password').write(secret)
  checkLog(t, journals[0], /calls'[^]*'batch'[^]*isClosed: false/)
  await Promise.all(stores.map((store) => store.close()))
  for (const journal of journals) checkLog(t, journal, /isClosed: true/)
  checkLog(t, roomsInPostgres(`postgres://ann:${secret}@127.0.0.1/shop`), /127.0.0.1.*shop/)
})

test('prints the identity of a signed host, and the value of its follow graph', async (t) => {
  const graph = followGraph()
  const me = await signed({ keys: await createKeys(), follow: graph })
  const store = createStore({ signed: me, net: secret })
  await graph.ready
  checkLog(t, me, /identity: '@.*ed25519'/)
  t.equal(inspect(graph), inspect({ value: graph.value }))
  await store.close()
})

test('prints a pub, and the handles of groups without their links and tickets', async (t) => {
  const pub = await createPub({ host: 'pub', journal: scratchFolder() })
  const groups = await createGroups({ folder: scratchFolder() })
  await groups.create()
  checkLog(t, pub, /host: 'pub'/)
  checkLog(t, groups.status, /value: \{ connected: false/)
  const [{ id, state } = {}] = groups.list.value
  t.equal(inspect(groups.list), inspect({ value: [{ id, state }] }))
  await Promise.all([groups.close(), pub.close()])
})

test('prints the address of a connection', async (t) => {
  checkLog(t, connectionOf(Object.assign(new PassThrough(), { remoteAddress: '10.0.0.1' })), /remoteAddress: '10.0.0.1'/)
  const server = createServer((accepted) => accepted.destroy())
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as { port: number }
  const connection = await new Promise((resolve) => connect(port, '127.0.0.1', (_, made) => resolve(made)))
  checkLog(t, connection, new RegExp(`remotePort: ${port}`))
  ;(connection as { destroy(): void }).destroy()
  server.close()
})

test('stops Vue and Alpine from making proxies of hosts and handles', async (t) => {
  const store = createStore({ host: 'α', kinds: [budget, distinct, slidingWindow] })
  const [bus, flood, gossip, node, page] = [
    createBus(),
    createFlood(),
    createGossip({ host: 'α' }),
    createNode({ host: 'α' }),
    createPageNode()
  ]
  const hosts = { store, bus, stream: bus.stream, flood, gossip, node, page, pageStore: page.store }
  const handles = [
    store.counter('n'),
    store.register('n'),
    store.set('n'),
    store.use(budget, 'n'),
    store.use(distinct, 'n'),
    store.use(slidingWindow, 'n')
  ]
  for (const [what, one] of [...Object.entries(hosts), ...handles.map((handle) => ['a handle', handle] as const)])
    t.ok(one.__v_skip, what)
  await Promise.all([store.close(), bus.end(), flood.close(), gossip.close(), node.close(), page.close()])
})

test('has no private fields in public objects, because proxies lack them', (t) => {
  const root = new URL('../../../', import.meta.url)
  const files = globSync('{lib,addons}/**/*.ts', { cwd: root }).map((file) => readFileSync(new URL(file, root), 'utf8'))
  const classes = files.flatMap((text) =>
    [...text.matchAll(/^export (?:abstract )?class (\w+).*\s+extends (\w+)/gm)].map(([, name = '', parent = '']) => ({
      name,
      parent,
      text
    }))
  )
  const held = new Set(['Shown'])
  for (let size = 0; size < held.size;) {
    size = held.size
    for (const { name, parent } of classes) if (held.has(parent)) held.add(name)
  }
  t.ok(['Store', 'Counter', 'Register', 'GossipNode', 'Core'].every((name) => held.has(name)), [...held].join())
  t.deepEqual(classes.filter(({ name, text }) => held.has(name) && text.includes('this.#')).map(({ name }) => name), [])
  t.end()
})

test('works when the user wraps hosts and handles in proxies', async (t) => {
  const behind = <T extends object>(target: T): T => new Proxy(target, {})
  const [store, node, bus, flood] = [
    behind(createStore({ host: 'α', kinds: [budget] })),
    behind(createNode({ host: 'β' })),
    behind(createBus()),
    behind(createFlood({ host: 'γ' }))
  ]
  t.equal(behind(store.counter('n')).increment(1, { expire: Date.now() + 50_000 }).value, 1)
  t.equal(behind(store.register('n')).write(2).value, 2)
  behind(store.set('n')).add('x')
  behind(store.use(budget, 'n')).grant(5)
  t.deepEqual(
    [store.counter('n').value, store.set('n').values(), store.peers(), store.statistics().cells > 0, node.peers()],
    [1, ['x'], [], true, []]
  )
  behind(store.counter('n')).extend(Date.now() + 60_000)
  bus.emit('event', 1)
  flood.data.length
  await Promise.all([store.settled({ peers: 0 }).catch(() => {}), store.close(), node.close(), bus.end(), flood.close()])
  t.end()
})
