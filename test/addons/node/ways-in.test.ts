/**
 * Tests every right against every way into a host. docs/reference/threat-model.md shows this table.
 */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import test, { type Test } from 'tape'
import { WebSocket, WebSocketServer } from 'ws'
import { createStore, link, type Authorize, type Rights, type Store } from '../../../index.js'
import { createClient, type Client } from '../../../addons/entries/client.js'
import { memory, type GossipNode } from '../../../addons/entries/node.js'
import { createRooms, type Rooms } from '../../../addons/entries/rooms.js'
import { replicate } from '../../../addons/entries/stream.js'
import { connect, createServer } from '../../../addons/entries/tcp.js'
import { endpointsOf, type EndpointFlags } from '../../../cli/host/endpoint-flags.js'
import { ServedNode } from '../../../cli/host/endpoints.js'
import { Clock } from '../../support/clock.js'
import { eventually } from '../../support/deadline.js'
import { closeAtEnd, memberOf, next, nodeOf } from '../../support/nodes.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'
import { FakePeer, join, storeAt } from '../../support/stores.js'

type Visitor = Store | Client
type Visit = { hub: Store; visitor: Visitor; node?: GossipNode; isRefused(): boolean }
type Way = (t: Test, authorize: Authorize) => Promise<Visit>

const ignore = (): void => {}

/** Declares a test whose hosts all close together, because each would otherwise wait for its peers in turn. */
function testTogether(name: string, run: (t: Test) => Promise<void>, options = {}): void {
  test(name, options, (t) => {
    const ends: (() => unknown)[] = []
    t.teardown(async () => void await Promise.all(ends.map(async (end) => end())))
    return run(Object.assign(t, { teardown: (end: () => unknown) => void ends.push(end) }))
  })
}

/** The overloads of a store and of a client cannot be called as one. */
const registerOf = (visitor: Visitor, name: string) => (visitor as Store).register(name)

/** Gives a hub its values. Whoever has `open` has also got all others that it may read. */
function filled(hub: Store): Store {
  hub.counter('votes').increment(100)
  hub.set('tags').add('old')
  for (const name of ['secret', '_server/key', 'open']) hub.register(name).write('text')
  return hub.on('refused', ignore)
}

function closed<Host extends { close(): Promise<void> }>(t: Test, host: Host): Host {
  t.teardown(() => closeAtEnd(host))
  return host
}

function storeVisit(hub: Store, visitor: Store, node?: GossipNode): Visit {
  let isRefused = false
  hub.on('refused', () => void (isRefused = true))
  return { hub, visitor: visitor.on('refused', ignore), ...node && { node }, isRefused: () => isRefused }
}

function clientVisit(t: Test, hub: Store, connect: string): Visit {
  let isRefused = false
  const visitor = closed(t, createClient({ connect, WebSocket })).on('refused', () => void (isRefused = true))
  return { hub, visitor, isRefused: () => isRefused }
}

async function siteOf(t: Test, authorize: Authorize, scheme = 'ws'): Promise<[hub: Store, address: string]> {
  const site = nodeOf(t, 'hub', { listen: `${scheme}://127.0.0.1:0`, authorize }).on('refused', ignore).on('disconnect', ignore)
  const [address] = await next(site, 'listening')
  return [filled(site.store), address]
}

/** Returns a store that visits as a browser does. */
function pageAt(t: Test, address: string, host: string): Store {
  const store = closed(t, createStore({ host, authorize: trusting })).on('refused', ignore)
  replicate(store, new WebSocket(address, { origin: 'http://localhost' }), { onEnd: ignore })
  return store
}

async function roomsOf(t: Test, host: string, authorize: Authorize): Promise<Rooms> {
  return closed(t, await createRooms({ host, journal: scratchFolder(), options: () => ({ authorize }) }))
}

/** Returns the address of a server that passes each WebSocket to `accept`. */
async function webSocketsAt(t: Test, accept: (socket: WebSocket) => void): Promise<string> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', accept)
  t.teardown(() => server.close())
  await once(server, 'listening')
  return `ws://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** A visitor trusts its hub, so that only the hub's rights decide. */
const trusting: Authorize = () => ({ server: true })

/** A store or rooms, with the options of its stream. */
type End = [host: Store | Rooms, options: object]

function over([host, options]: End, carrier: Parameters<typeof replicate>[1]): void {
  replicate(host as Store, carrier, { ...options, onEnd: ignore })
}

const carriers: Record<string, (t: Test, hub: End, visitor: End) => Promise<void>> = {
  async TCP(t, hub, visitor) {
    const server = createServer((socket) => over(hub, socket)).listen(0, '127.0.0.1')
    t.teardown(() => void server.close())
    over(visitor, connect(server.address()?.port ?? 0, '127.0.0.1'))
  },
  'a WebSocket': async (t, hub, visitor) => over(visitor, new WebSocket(await webSocketsAt(t, (socket) => over(hub, socket)))),
  async 'a piped stream'(_, hub, visitor) {
    const streamOf = ([host, options]: End) => (host as Store).createStream({ ...options, onEnd: ignore })
    join(streamOf(hub), streamOf(visitor))
  }
}

function nodeVisit(t: Test, authorize: Authorize): Visit {
  const network = memory()
  const hub = memberOf(t, network, 'hub', { authorize }).on('disconnect', ignore)
  const node = memberOf(t, network, 'visitor', { connect: 'memory://hub' }).on('disconnect', ignore).on('backoff', ignore)
  return storeVisit(filled(hub.store), node.store, node)
}

/** A client has no other carrier than a WebSocket. */
const clients: Record<string, Way> = {
  'a client': async (t, authorize) => clientVisit(t, ...await siteOf(t, authorize)),
  'a client of a room': async (t, authorize) => {
    const rooms = await roomsOf(t, 'hub', authorize)
    return clientVisit(t, filled(await rooms.open('club')), await webSocketsAt(t, (socket) => rooms.accept('club', socket)))
  }
}

const stores: Record<string, Way> = {
  ...Object.fromEntries(
    Object.entries(carriers).flatMap(([carrier, carry]): [string, Way][] => [
      [`a store on ${carrier}`, async (t, authorize) => {
        const hub = filled(closed(t, createStore({ host: 'hub', authorize })))
        const visitor = closed(t, createStore({ host: 'visitor', authorize: trusting }))
        await carry(t, [hub, {}], [visitor, {}])
        return storeVisit(hub, visitor)
      }],
      [`a room on ${carrier}`, async (t, authorize) => {
        const [hub, visitor] = await Promise.all([roomsOf(t, 'hub', authorize), roomsOf(t, 'visitor', trusting)])
        const visit = storeVisit(filled(await hub.open('club')), await visitor.open('club'))
        await carry(t, [hub, { allow: true }], [visitor, { want: true }])
        return visit
      }]
    ])
  ),
  ...Object.fromEntries([['TCP', 'tcp'], ['a WebSocket', 'ws']].map(([carrier, scheme]): [string, Way] => [
    `a node on ${carrier}`,
    async (t, authorize) => {
      const [hub, connect] = await siteOf(t, authorize, scheme)
      const node = nodeOf(t, 'visitor', { connect, authorize: trusting })
      for (const event of ['disconnect', 'backoff', 'refused'] as const) node.on(event, ignore)
      return storeVisit(hub, node.store, node)
    }
  ])),
  'a node in memory': async (t, authorize) => nodeVisit(t, authorize),
  'a page with a store': async (t, authorize) => {
    const [hub, address] = await siteOf(t, authorize)
    return storeVisit(hub, pageAt(t, address, 'visitor'))
  },
  'a store behind a relay': async (t, authorize) => {
    const [hub, address] = await siteOf(t, authorize)
    const store = closed(t, createStore({ host: 'visitor' }))
    link(store, pageAt(t, address, 'relay'))
    return storeVisit(hub, store)
  }
}

async function arrive(t: Test, way: Way, rights: Rights | true): Promise<Visit> {
  const visit = await way(t, () => rights)
  const open = registerOf(visit.visitor, 'open')
  open.subscribe(ignore)
  await eventually(() => open.value === 'text')
  return visit
}

/** What a visitor could change at the hub. */
function stateOf(hub: Store): string {
  const names = hub.names().map(({ name }) => [name, hub.explain(name)[0]?.expire])
  return JSON.stringify([names, hub.counter('votes').value, [...hub.set('tags').value], hub.register('open').value])
}

type Act = (visitor: Visitor) => unknown
const later = (): { expire: number } => ({ expire: Date.now() + 3_600_000 })
const vote = (amount: number): Act => (visitor) => visitor.counter('votes').increment(amount)
const write = (name: string, value: string): Act => (visitor) => registerOf(visitor, name).write(value)
const tag = (element: string): Act => (visitor) => visitor.set('tags').add(element)
const untag: Act = (visitor) => visitor.set('tags').delete('old')
const expire = (name: string): Act => (visitor) => visitor.counter(name).increment(1, later())
const remove = (kind: 'counter' | 'set', name: string): Act => (visitor) => visitor.delete({ kind, name })
const isSingleVote: Rights['write'] = ({ amount }) => amount === 1

/** Each row has a write that its rights refuse, and one that they allow. */
const rows: [title: string, rights: Rights, refused: Act, allowed?: Act][] = [
  ['write: false', { write: false }, vote(1)],
  ['a rule on names', { write: ({ name }) => name === 'mine' }, write('open', 'other'), write('mine', 'text')],
  ['a rule on amounts', { write: ({ amount = 0 }) => Math.abs(amount) <= 1 }, vote(1_000_000), vote(1)],
  ['a rule against decrements', { write: ({ amount = 0 }) => amount >= 0 }, (one) => one.counter('votes').decrement(), vote(5)],
  ['a rule on amounts, against an expiry', { write: isSingleVote }, expire('new'), vote(1)],
  ['a rule on amounts, against a deletion', { write: isSingleVote, delete: true }, remove('counter', 'votes'), vote(1)],
  ['a rule on values', { write: ({ value }) => value !== 'rude' }, write('open', 'rude'), write('open', 'kind')],
  ['a rule on elements', { write: ({ element }) => element !== 'rude', sets: true }, tag('rude'), tag('kind')],
  ['a rule on actions', { write: ({ action }) => action !== 'remove', sets: true }, untag, tag('kind')],
  ['a rule on expiries', { write: (one) => one.expire === undefined, expire: true }, expire('new'), vote(1)],
  ['sets: false', { sets: false }, tag('new'), vote(1)],
  ['sets: false, against a removal', { sets: false }, untag],
  ['a function as sets', { sets: ({ element }) => element === 'mine' }, tag('other'), tag('mine')],
  ['expire: false', { expire: false }, expire('new'), vote(1)],
  ['expire: false, against a lasting name', { expire: false, delete: true }, expire('votes')],
  ['a function as expire', { expire: ({ name }) => name === 'mine' }, expire('other'), expire('mine')],
  ['delete: false', { delete: false }, remove('counter', 'votes'), vote(1)],
  ['delete: false, against an expiry', { expire: true, delete: false }, expire('votes'), expire('new')],
  [
    'a function as delete',
    { write: ({ action }) => action === 'delete', sets: false, delete: ({ kind }) => kind === 'counter' },
    remove('set', 'tags'),
    remove('counter', 'votes')
  ],
  ['sets left out', { write: true }, tag('new'), vote(1)],
  ['expire left out', { write: true, sets: true, delete: true }, expire('new'), remove('set', 'tags')],
  ['delete left out', { write: true, expire: true }, remove('counter', 'votes'), expire('new')],
  ['the default of server', { write: true }, write('_server/new', 'text'), vote(1)]
]

/** Resolves with whether the hub has refused a write, and whether it has changed. */
async function outcomeOf({ hub, visitor, isRefused }: Visit, act: Act): Promise<[isRefused: boolean, hasChanged: boolean]> {
  const before = stateOf(hub)
  act(visitor)
  await eventually(() => isRefused() || stateOf(hub) !== before)
  return [isRefused(), stateOf(hub) !== before]
}

for (const [name, way] of Object.entries({ ...clients, ...stores })) {
  testTogether(`binds ${name} by each right to write`, async (t) => {
    await Promise.all(rows.map(async ([title, rights, refused, allowed]) => {
      t.deepEqual(await outcomeOf(await arrive(t, way, rights), refused), [true, false], `${title} refuses`)
      if (allowed === undefined) return
      t.deepEqual(await outcomeOf(await arrive(t, way, rights), allowed), [false, true], `${title} allows`)
    }))
  }, slow)

  testTogether(`sends ${name} neither what read hides nor the names of servers`, async (t) => {
    const { visitor } = await arrive(t, way, { read: (one) => one.name !== 'secret', write: true })
    const hidden = ['secret', '_server/key'].map((one) => registerOf(visitor, one))
    for (const one of hidden) one.subscribe(ignore)
    if (name in clients) await visitor.ready()
    t.deepEqual(hidden.map(({ value }) => value), [undefined, undefined])
  })

  testTogether(`shares the names of servers with ${name} when its rights say server`, async (t) => {
    const visit = await arrive(t, way, { server: true })
    const key = registerOf(visit.visitor, '_server/key')
    key.subscribe(ignore)
    await eventually(() => key.value === 'text')
    t.deepEqual(await outcomeOf(visit, write('_server/new', 'text')), [false, true])
  })
}

for (const [name, way] of Object.entries(stores)) {
  testTogether(`takes from ${name} only the changes of the hosts that it may relay`, async (t) => {
    for (const [host, expected] of [['stranger', [true, false]], ['friend', [false, true]]] as const) {
      const visit = await arrive(t, way, { relay: ['visitor', 'friend'] })
      const other = closed(t, createStore({ host, net: name.startsWith('a room') ? 'club' : undefined }))
      other.counter('votes').increment()
      t.deepEqual(await outcomeOf(visit, (visitor) => link(other, visitor as Store)), expected, host)
    }
  })

  testTogether(`binds a reset and a clear of ${name} like a decrement and a removal`, async (t) => {
    const rights: Rights = { write: ({ amount = 0, action }) => Math.abs(amount) <= 1 && action !== 'remove', sets: true }
    const acts: Act[] = [(store) => (store as Store).counter('votes').reset(), (store) => (store as Store).set('tags').clear()]
    for (const act of acts) t.deepEqual(await outcomeOf(await arrive(t, way, rights), act), [true, false])
  })
}

for (const [name, way] of Object.entries(stores).filter(([one]) => /WebSocket|room|page/.test(one))) {
  testTogether(`hides the names of servers from ${name} when authorize returns true, because it may be a page`, async (t) => {
    const visit = await arrive(t, way, true)
    t.equal(registerOf(visit.visitor, '_server/key').value, undefined)
    t.deepEqual(await outcomeOf(visit, write('_server/new', 'text')), [true, false])
  })
}

for (const [name, way] of Object.entries(stores).filter(([one]) => one.startsWith('a node'))) {
  testTogether(`disconnects ${name} for a packet without the right packets`, async (t) => {
    const { node } = await arrive(t, way, { packets: false })
    const ended = next(node as GossipNode, 'backoff')
    node?.send('hub', 'hello')
    t.equal((await ended)[1].error?.code, 'ERR_RIGHT')
  })
}

testTogether('judges each of several increments by itself when they arrive one by one', async (t) => {
  const visit = await arrive(t, stores['a page with a store'] as Way, { write: isSingleVote })
  for (let i = 0; i < 3; i += 1) t.deepEqual(await outcomeOf(visit, vote(1)), [false, true])
})

testTogether('refuses a large increment when a decrement in the same change hides it', async (t) => {
  const visit = await arrive(t, stores['a page with a store'] as Way, { write: ({ amount = 0 }) => Math.abs(amount) <= 1 })
  t.deepEqual(await outcomeOf(visit, (visitor) => [vote(1_000_001)(visitor), vote(-1_000_000)(visitor)]), [true, false])
})

testTogether('binds another server only by the names that it writes, unless its relay is restricted', async (t) => {
  const rights: Rights = {
    server: true,
    write: ({ name, amount = 0 }) => name !== 'open' && amount <= 1,
    sets: false,
    expire: false,
    delete: false
  }
  const server: Way = async (_, authorize) => nodeVisit(t, authorize)
  for (const act of [vote(50), tag('new'), expire('votes'), remove('counter', 'votes')]) {
    t.deepEqual(await outcomeOf(await arrive(t, server, rights), act), [false, true])
    t.deepEqual(await outcomeOf(await arrive(t, server, { ...rights, relay: false }), act), [true, false])
  }
  t.deepEqual(await outcomeOf(await arrive(t, server, rights), write('open', 'other')), [true, false])
})

testTogether('grants sets, expire and delete to a store, and not to a client, when authorize returns true', async (t) => {
  for (const [way, isRefused] of [[clients['a client'], true], [stores['a page with a store'], false]] as const) {
    for (const act of [tag('new'), expire('new'), remove('counter', 'votes')])
      t.deepEqual(await outcomeOf(await arrive(t, way as Way, true), act), [isRefused, !isRefused])
  }
})

/** Returns a hub and its visitor in virtual time, and the hub's refusals. */
function timedVisit(rights: Rights): { clock: Clock; hub: Store; visitor: Store; refusals: unknown[]; cut(): void } {
  const [clock, refusals] = [new Clock(), [] as unknown[]]
  const hub = storeAt(clock, 'hub', { authorize: ({ host }) => host === 'other' || rights }).on(
    'refused',
    (one) => refusals.push(one)
  )
  const visitor = storeAt(clock, 'visitor').on('refused', ignore)
  const stream = hub.createStream({ onEnd: ignore })
  join(stream, visitor.createStream({ id: 'hub', onEnd: ignore }))
  return { clock, hub, visitor, refusals, cut: () => stream.source(true, ignore) }
}

test('judges only the new vote when a store starts an expired counter again, alone or beside the hub', (t) => {
  const { clock, hub, visitor, refusals } = timedVisit({ write: isSingleVote, expire: true, delete: false })
  for (const voters of [[hub, visitor], [visitor], [hub, visitor], [visitor]]) {
    for (const voter of voters) voter.counter('votes').increment(1, { expire: clock.date() + 10_000 })
    clock.run(1_000)
    t.deepEqual([hub.counter('votes').value, refusals], [voters.length, []])
    clock.run(11_000)
  }
  visitor.counter('votes').increment(2, { expire: clock.date() + 10_000 })
  clock.run(1_000)
  t.equal(hub.counter('votes').value, 0, 'the rule still binds that vote')
  t.end()
})

test('keeps a store without the right relay coherent when it starts a counter again just before hosts drop it', (t) => {
  for (const earlierUses of [1, 2]) {
    const { clock, hub, visitor, refusals } = timedVisit({ write: true, expire: true, relay: false })
    for (let i = 0; i < earlierUses; i += 1) {
      hub.counter('votes').increment(5, { expire: clock.date() + 10_000 })
      clock.run(20_000)
    }
    clock.run(31 * 60_000)
    visitor.counter('votes').increment(1, { expire: clock.date() + 3_600_000 })
    clock.run(120_000)
    t.deepEqual([hub.counter('votes').value, visitor.counter('votes').value, visitor.coherent, refusals], [1, 1, true, []])
  }
  t.end()
})

test('revives no old counts at a host with a slow clock when the hub has refused the quotes of a restart', (t) => {
  const { clock, hub, visitor, cut } = timedVisit({ write: true, expire: true, relay: false, delete: false })
  const other = storeAt(clock, 'other', { now: () => clock.date() - 20_000 })
  join(hub.createStream(), other.createStream())
  hub.counter('votes').increment(5, { expire: clock.date() + 60_000 })
  clock.run(120_000)
  cut()
  visitor.counter('votes').increment(1, { expire: clock.date() + 3_600_000 })
  clock.run(31 * 60_000 + 5_000)
  join(hub.createStream(), visitor.createStream({ id: 'hub' }))
  clock.run(5_000)
  t.deepEqual([hub, visitor, other].map((store) => store.counter('votes').value), [1, 1, 1])
  t.end()
})

test('refuses a restart of a counter when its quote would undo a reset', (t) => {
  const { clock, hub, refusals } = timedVisit({ write: ({ name }) => name === 'mine', expire: true })
  const expire = clock.date() + 60_000
  const quoteOf = (seq: number, body: unknown): object => (
    { s: [1, 'other~1'], k: '-counter', q: [seq], n: ['votes'], p: ['other~1'], c: [body], e: [expire] }
  )
  const count = { s: [1, 'other~1'], k: 'counter', q: [1], n: ['votes'], c: [100], e: [expire] }
  new FakePeer(hub.createStream()).hello('other').say([count, quoteOf(2, [100, 0])])
  clock.run(1_000)
  new FakePeer(hub.createStream()).hello('stranger').say(quoteOf(3, [0, 0, { 'other~1': [0, 0], '': [0, 0] }]))
  clock.run(1_000)
  t.deepEqual([hub.counter('votes').value, refusals.length], [0, 1])
  t.end()
})

test('refuses a restart of a counter when its quote would replace one that a fork has split', (t) => {
  const { clock, hub, refusals } = timedVisit({ write: ({ name }) => name === 'mine', expire: true })
  const about = { n: ['votes'], e: [clock.date() + 60_000] }
  const quoteOf = (seq: number, more: object): object => (
    { ...about, s: [1, 'other~1'], k: '-counter', q: [seq], p: ['other~1'], c: [[100, 0, more]] }
  )
  const counts = [1, 2].map((life) => ({ ...about, s: [life, `other~${life}`], k: 'counter', q: [1], c: [100] }))
  new FakePeer(hub.createStream()).hello('other').say([...counts, quoteOf(2, { 'other~2': [100, 0] })])
  clock.run(1_000)
  new FakePeer(hub.createStream()).hello('stranger').say(quoteOf(3, { 'other~1': [0, 0], '': [0, 0] }))
  clock.run(1_000)
  t.deepEqual([hub.counter('votes').value, refusals.length], [0, 1])
  t.end()
})

test('refuses nothing of a store that was away while its counter expired', (t) => {
  for (const awayMs of [3_660_000, 8 * 3_600_000]) {
    const { clock, hub, visitor, refusals, cut } = timedVisit({ write: isSingleVote, expire: false })
    hub.counter('votes').increment(5, { expire: clock.date() + 3_600_000 })
    clock.run(1_000)
    visitor.counter('votes').increment()
    clock.run(1_000)
    cut()
    clock.run(awayMs)
    join(hub.createStream(), visitor.createStream({ id: 'hub' }))
    clock.run(20_000)
    t.deepEqual([hub.counter('votes').value, refusals.length], [0, 0])
  }
  t.end()
})

test('refuses nothing of a store that returns to a counter which the hub has kept alive', (t) => {
  for (const rights of [{ write: false }, { write: true, expire: true, relay: false }]) {
    const { clock, hub, visitor, refusals, cut } = timedVisit(rights)
    const other = storeAt(clock, 'other')
    other.counter('hits').increment(10, { expire: clock.date() + 30_000 })
    join(hub.createStream(), other.createStream())
    clock.run(1_000)
    cut()
    for (let i = 0; i < 3; i += 1) {
      clock.run(20_000)
      hub.counter('hits').increment(1, { expire: clock.date() + 30_000 })
    }
    join(hub.createStream(), visitor.createStream({ id: 'hub' }))
    clock.run(5_000)
    t.deepEqual([visitor.counter('hits').value, refusals], [13, []])
  }
  t.end()
})

test('judges only the new add when a store starts an expired set again', (t) => {
  const write: Rights['write'] = ({ name, action, element }) => name === 'tags' && action === 'add' && element === 'new'
  const { clock, hub, visitor, refusals } = timedVisit({ write, sets: true, expire: true })
  for (const name of ['tags', 'others']) hub.set(name).add('old', { expire: clock.date() + 10_000 })
  const { expire } = hub.explain('others')[0] ?? {}
  clock.run(12_000)
  visitor.set('tags').add('new', { expire: clock.date() + 10_000 })
  clock.run(1_000)
  t.deepEqual([[...hub.set('tags').value], refusals], [['new'], []])
  visitor.set('others').add('new', { expire: 'never' })
  clock.run(1_000)
  t.deepEqual([hub.set('others').size, hub.explain('others')[0]?.expire], [0, expire], 'the rule still binds that add')
  t.end()
})

test('warns once of a right that is left out, and takes the write when that right is granted', (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const rights: Rights = { write: true, expire: false }
  const { clock, hub, visitor } = timedVisit(rights)
  visitor.counter('votes').increment(1, { expire: clock.date() + 60_000 })
  for (const element of ['one', 'two']) visitor.set('tags').add(element)
  clock.run(1_000)
  t.deepEqual(warnings().map(({ args: [text] }) => /Add (\w+): true/.exec(String(text))?.[1]), ['sets'])
  rights.sets = true
  hub.reauthorize()
  clock.run(10_000)
  t.equal(hub.set('tags').size, 2)
  t.end()
})

const requests = [
  ['GET', '/registers/secret'],
  ['GET', '/registers/_server%2Fkey'],
  ['POST', '/counters/votes', { increment: 1 }],
  ['POST', '/sets/tags', { add: ['new'] }],
  ['POST', '/counters/new', { increment: 1, expire: Date.now() + 86_400_000 }],
  ['DELETE', '/counters/votes']
] as const

const proxied = { 'x-forwarded-for': '192.0.2.7' }
const withToken = { ...proxied, authorization: 'Bearer word' }

/** HTTP has no `authorize`. The last column says whether `/gossip` opens a session. */
const httpRows: [title: string, flags: Partial<EndpointFlags>, headers: Record<string, string>, statuses: number[], boolean][] = [
  ['its own machine', { httpWrite: true }, {}, [200, 403, 200, 200, 200, 200], true],
  ['a proxy', { httpWrite: true }, proxied, [403, 403, 403, 403, 403, 403], false],
  ['its own machine, at a keyed host', { httpWrite: true, keyFile: 'key' }, {}, [403, 403, 403, 403, 403, 403], true],
  ['its own machine, at a signed pub', { httpWrite: true, identityFile: 'key' }, {}, [403, 403, 403, 403, 403, 403], true],
  ['its own machine, at a host with TLS', { connect: ['tls://hub:1'] }, {}, [403, 403, 403, 403, 403, 403], false],
  ['its own machine, at a host with a name', { httpName: ['example.org'] }, {}, [403, 403, 403, 403, 403, 403], false],
  ['a proxy, with allowAnyone', { httpWrite: true, allowAnyone: true }, proxied, [200, 403, 200, 200, 200, 200], true],
  ['a proxy, without the token', { httpWrite: true, httpToken: 'word' }, proxied, [401, 401, 401, 401, 401, 401], false],
  ['a proxy, with the token', { httpWrite: true, httpToken: 'word' }, withToken, [200, 403, 200, 200, 200, 200], true],
  ['a proxy, at a host that only reads', { httpToken: 'word' }, withToken, [200, 403, 403, 403, 403, 403], false]
]

/** Resolves with whether a WebSocket gets a hello. */
function isGreeted(address: string, headers: Record<string, string>): Promise<boolean> {
  const socket = new WebSocket(address, { headers })
  return new Promise<boolean>((resolve) => {
    socket.on('error', () => resolve(false)).on('close', () => resolve(false)).on('message', () => resolve(true))
  }).finally(() => socket.terminate())
}

for (const [title, flags, headers, statuses, takesSessions] of httpRows) {
  testTogether(`answers HTTP by its flags when a request comes from ${title}`, async (t) => {
    const host = closed(t, new ServedNode(nodeOf(t, 'hub').on('refused', ignore).on('disconnect', ignore)))
    filled(host.node.store)
    await host.open(endpointsOf({ host: 'hub', socket: false, http: '127.0.0.1:0', ...flags }), null)
    const seen = []
    for (const [method, path, body] of requests) {
      const asked = {
        method,
        headers: { ...headers, 'content-type': 'application/json' },
        ...body && { body: JSON.stringify(body) }
      }
      const answer = await fetch(new URL(path, host.url ?? ''), asked)
      await answer.text()
      seen.push(answer.status)
    }
    t.deepEqual([seen, await isGreeted(`ws://${new URL(host.url ?? '').host}/gossip`, headers)], [statuses, takesSessions])
  })
}

testTogether('serves a WebSocket through a proxy only when the node has a guard', async (t) => {
  const signs = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip']
  const afar = [...signs.map((name) => ({ [name]: '192.0.2.7' })), { host: 'example.org' }, { host: '192.0.2.1:8080' }]
  // Vite's development proxy passes on the browser's headers.
  const near = [{}, { host: 'localhost:5173', origin: 'http://localhost:5173' }, { host: 'app.localhost' }]
  for (const guard of [{}, { authorize: () => true }]) {
    const node = nodeOf(t, 'hub', { listen: 'ws://127.0.0.1:0', ...guard }).on('refused', ignore).on('disconnect', ignore)
    const [address] = await next(node, 'listening')
    for (const headers of [...near, ...afar])
      t.equal(await isGreeted(address, headers), 'authorize' in guard || near.includes(headers), JSON.stringify(headers))
  }
})
