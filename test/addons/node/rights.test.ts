/**
 * Tests the rights `server` and `packets`: pages get no names of servers, and a node takes packets
 * only from peers that may send them.
 */
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { createStore, link, type Rights } from '../../../index.js'
import { memory, ws, type GossipNode, type NodeOptions, type Transport } from '../../../addons/entries/node.js'
import { unreached } from '../../../lib/transport/connection.js'
import { opened } from '../../../addons/transports/websocket.js'
import { listening, loopback, memberOf, next, nodeOf, told, until } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'

type Site = { site: GossipNode; server: GossipNode; page: GossipNode; frames: string[] }

/** Dials as a browser does: with the header `Origin`. */
const browser: Transport = {
  ...ws(),
  connect: (uri, signal) => opened(new WebSocket(uri, { origin: 'http://127.0.0.1' }), signal, (cause) => unreached(cause))
}

/** Creates a site with a server on TCP, and a page. `frames` has the page's traffic. */
async function siteOf(t: Test, options: Partial<NodeOptions> = {}): Promise<Site> {
  const site = nodeOf(t, 'site', { listen: loopback, ...options })
  await listening(site)
  site.listen('ws://127.0.0.1:0')
  const [uri] = await next(site, 'listening')
  const frames: string[] = []
  const { key } = options
  const server = nodeOf(t, 'server', { connect: site.info() ?? [], key })
  const page = nodeOf(t, 'page', {
    connect: uri,
    key,
    transports: { ws: browser },
    debug: (...args) => {
      frames.push(JSON.stringify(args))
    }
  })
  await Promise.all([server.ready(), page.ready()])
  return { site, server, page, frames }
}

const sites: Record<string, Partial<NodeOptions>> = {
  'there is no authorize': {},
  'authorize returns true': { authorize: () => true },
  'authorize lets it read everything': { authorize: ({ host }) => ({ read: true, write: true, server: host === 'server' }) },
  'it knows the key': { key: 'a key that pages know, too' }
}

for (const [when, options] of Object.entries(sites)) {
  test(`keeps the names of servers from a page when ${when}`, async (t) => {
    const { site, server, page, frames } = await siteOf(t, options)
    server.store.register('_server/session').write('secret')
    server.store.counter('visits').increment()
    await until('the page has the counter', () => page.store.counter('visits').value === 1)
    t.equal(site.store.register('_server/session').value, 'secret')
    t.deepEqual(frames.filter((frame) => /secret|_server/.test(frame)), [])
    await until('the page is coherent', () => page.store.coherent)

    const refused = new Promise((resolve) => site.store.once('refused', ({ code }) => resolve(code)))
    page.store.register('_server/session').write('forged')
    t.equal(await refused, 'right')
    t.equal(site.store.register('_server/session').value, 'secret')
  })
}

test('keeps the names of servers from a page that connects later', async (t) => {
  const site = nodeOf(t, 'site', { listen: 'ws://127.0.0.1:0' })
  site.store.register('_server/session').write('secret')
  site.store.counter('visits').increment()
  await listening(site)
  const page = nodeOf(t, 'page', { connect: site.info() ?? [], transports: { ws: browser } })
  await page.ready()
  t.deepEqual(page.store.names().map(({ name }) => name), ['visits'])
})

test('takes no page as a member when it knows the key', async (t) => {
  const options = { key: 'a key that pages know, too', mesh: true }
  const site = nodeOf(t, 'site', { listen: 'ws://127.0.0.1:0', ...options })
  await listening(site)
  const connect = site.info() ?? []
  const page = nodeOf(t, 'page', { connect, transports: { ws: browser }, ...options })
  await page.ready()
  nodeOf(t, 'server', { connect, ...options })
  await until('the server is a member', () => site.members().some(({ host }) => host === 'server'))
  t.notOk(site.members().some(({ host }) => host === 'page'))
})

test('waits for a page in settled until the site holds a name of servers', async (t) => {
  const { site } = await siteOf(t)
  site.store.counter('visits').increment()
  t.deepEqual((await site.store.settled()).sort(), ['page', 'server'])
  site.store.counter('_server/hits').increment()
  site.store.counter('visits').increment()
  t.deepEqual(await site.store.settled(), ['server'])
})

test('rejects settled, and names the peer, when a name of servers is kept from the only one', async (t) => {
  const [site] = await pairOf(t, { server: false })
  site.store.counter('_server/hits').increment()
  const error = await site.store.settled().catch((error: unknown) => error)
  t.match(String(error), /ERR_RIGHT.*hides a write.*"guest"/)
})

test('sends the names of servers by WebSocket when authorize grants the right', async (t) => {
  const transports = { ws: ws({ admit: ({ url }) => (url === '/?token=4f1c' ? 'a server' : 'a visitor') }) }
  const site = nodeOf(t, 'site', {
    listen: 'ws://127.0.0.1:0',
    transports,
    authorize: ({ id }) => ({ server: id === 'a server' })
  })
  site.store.counter('_server/hits').increment()
  await listening(site)
  const server = nodeOf(t, 'server', { connect: `${site.info()}/?token=4f1c`, authorize: () => ({ server: true }) })
  const page = nodeOf(t, 'page', { connect: site.info() ?? [] })
  await Promise.all([server.ready(), page.ready()])
  server.store.counter('_server/hits').increment()
  await server.store.settled()
  t.deepEqual([site, server, page].map(({ store }) => store.counter('_server/hits').value), [2, 2, 0])
})

/** Links two servers, which have each counted a hit and a visit. */
async function serversOf(t: Test, scheme: string, options: Partial<NodeOptions>): Promise<GossipNode[]> {
  const a = nodeOf(t, 'a', { listen: `${scheme}://127.0.0.1:0`, ...options })
  await listening(a)
  const b = nodeOf(t, 'b', { connect: a.info() ?? [], ...options })
  for (const { store } of [a, b]) for (const name of ['_server/hits', '_server/more', 'visits']) store.counter(name).increment()
  await until('both have the visits', () => [a, b].every(({ store }) => store.counter('visits').value === 2))
  return [a, b]
}

const key = 'a key that only servers know'

/** The last column has the remedy that each server must be told, if they do not share the names. */
const pairs: [when: string, scheme: string, options: Partial<NodeOptions>, remedy?: RegExp][] = [
  ['a WebSocket has a key', 'ws', { key }],
  ['a WebSocket has no key', 'ws', {}, /give all servers a key/],
  ...['tcp', 'ws'].flatMap((scheme): typeof pairs => [
    [`their rights on ${scheme} say server`, scheme, { authorize: () => ({ server: true, sets: false }) }],
    [`their rights on ${scheme} leave out server`, scheme, { key, authorize: () => ({ sets: false }) }, /return server: true/]
  ])
]

for (const [when, scheme, options, remedy] of pairs) {
  test(`${remedy ? 'warns both servers once that they count apart' : 'shares the names of servers'} when ${when}`, async (t) => {
    const warnings = t.capture(process, 'emitWarning')
    const servers = await serversOf(t, scheme, options)
    t.deepEqual(servers.map(({ store }) => store.counter('_server/hits').value), remedy ? [1, 1] : [2, 2])
    t.deepEqual(warnings().map(({ args: [text] }) => remedy?.test(String(text))), remedy ? [true, true] : [])
    if (remedy) t.deepEqual(await Promise.all(servers.map(({ store }) => store.settled({ peers: 'connected' }))), [[], []])
  })
}

test('warns of no visitor when it is a page, or its rights say that it is no server', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const { site, page } = await siteOf(t, { authorize: ({ host }) => host === 'page' ? { write: true } : { server: false } })
  for (const name of ['_server/hits', 'visits']) site.store.counter(name).increment()
  await until('the page has the counter', () => page.store.counter('visits').value === 1)
  t.deepEqual(warnings(), [])
})

test('warns when a channel of servers is kept from a peer whose rights leave out server', async (t) => {
  const [site] = await pairOf(t, { packets: true })
  const warnings = t.capture(process, 'emitWarning')
  t.equal(site.channel('_server/jobs').send('guest', 1), 'refused')
  t.match(String(warnings()[0]?.args[0]), /"guest".*server: true/)
})

test('reports a host that cannot join a keyed mesh because its rights leave out server', async (t) => {
  const site = nodeOf(t, 'site', { listen: loopback, key, mesh: true, authorize: () => ({ sets: true }) })
  await listening(site)
  nodeOf(t, 'server', { connect: site.info() ?? [], key, mesh: true }).on('meshProblem', () => {})
  t.match((await next(site, 'meshProblem')).join(), /untrusted.*server: true/)
})

test('sends the withheld names when a peer gets the right later', async (t) => {
  let server = false
  const [a, b] = [createStore({ host: 'a', authorize: () => ({ server }) }), createStore({ host: 'b' })]
  t.teardown(() => Promise.all([a.close(), b.close()]))
  link(a, b)
  await until('b is in sync', () => b.coherent)
  a.counter('_server/hits').increment()
  a.counter('visits').increment()
  await until('b has the other name', () => b.counter('visits').value === 1)
  // A claim would make b believe that it holds the first change.
  await a.settled({ peers: 1, timeoutMs: 200 }).then(() => t.fail('b confirmed a change that it lacks'), () => {})
  t.equal(b.counter('_server/hits').value, 0)
  server = true
  a.reauthorize()
  await until('b has the withheld name', () => b.counter('_server/hits').value === 1)
})

async function pairOf(t: Test, rights: Rights): Promise<[GossipNode, GossipNode]> {
  const network = memory()
  const site = memberOf(t, network, 'site', { authorize: () => rights })
  await listening(site)
  const guest = memberOf(t, network, 'guest', { connect: 'memory://site' })
  await guest.ready()
  return [site, guest]
}

for (const call of ['send', 'ask'] as const) {
  test(`ends the link when a peer calls ${call} without the right`, async (t) => {
    const [site, guest] = await pairOf(t, { packets: false })
    const heard = told(site, 'message')
    site.answer(() => {
      heard.push('a question')
    })
    const ends = Promise.all([next(site, 'disconnect'), next(guest, 'backoff')])
    Promise.resolve(guest[call]('site', 1)).catch(() => {})
    const [[, here], [, { error: there }]] = await ends
    t.deepEqual([codeOf(here), codeOf(there), heard], ['ERR_RIGHT', 'ERR_RIGHT', []])
  })
}

test('takes the answer of a peer that may send no packets', async (t) => {
  const [site, guest] = await pairOf(t, { packets: false })
  guest.answer((packet) => [packet])
  t.deepEqual(await site.ask('guest', 1), [1])
})

test('takes packets when authorize restricts only other rights', async (t) => {
  const [site, guest] = await pairOf(t, { read: false, write: false, relay: false, server: false })
  guest.send('site', 1)
  t.deepEqual(await next(site, 'message'), ['guest', 1])
})

test('takes packets only on the channels that authorize allows', async (t) => {
  const [site, guest] = await pairOf(t, { packets: (channel) => channel === 'chat' })
  const heard: unknown[] = []
  for (const name of ['chat', 'admin']) site.channel(name).on('message', (_, packet) => heard.push(packet))
  guest.channel('chat').send('site', 'allowed')
  guest.channel('admin').send('site', 'forbidden')
  const [, error] = await next(site, 'disconnect')
  t.deepEqual([heard, codeOf(error)], [['allowed'], 'ERR_RIGHT'])
})

test('uses a channel of servers in neither direction when the peer is no server', async (t) => {
  const [site, guest] = await pairOf(t, { server: false })
  site.channel('_server/jobs').on('message', () => t.fail('the packet was delivered'))
  t.equal(site.channel('_server/jobs').send('guest', 1), 'refused')
  guest.channel('_server/jobs').send('site', 1)
  t.equal(codeOf((await next(site, 'disconnect'))[1]), 'ERR_RIGHT')
})
