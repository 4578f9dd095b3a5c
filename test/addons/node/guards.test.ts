/**
 * Gives odd values to every option that is a guard, and lets every function that grants something
 * answer with them. None may let a stranger in, and no rejected promise may end the process.
 */
import { once } from 'node:events'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { createBus, createFlood, createGossip, createStore, type Rights, type StoreOptions } from '../../../index.js'
import * as page from '../../../addons/entries/browser.js'
import { createClient } from '../../../addons/entries/client.js'
import { expiringCounter } from '../../../addons/entries/kinds.js'
import { createBus as createNodeBus, createNode, memory, tcp, tls, ws } from '../../../addons/entries/node.js'
import { rateLimitStore } from '../../../addons/entries/rate-limit.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { signed } from '../../../addons/entries/signed.js'
import { replicate } from '../../../addons/entries/stream.js'
import { sceneOf } from '../client/stories.js'
import { second, World } from '../rooms/world.js'
import { ann } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { memberOf, next, nodeOf } from '../../support/nodes.js'
import { codeOf, join, storeAt } from '../../support/stores.js'
import { warningsIn } from '../../support/warnings.js'

/** Each value is made anew, so that a rejection is unhandled unless the product handles it. */
const odd = {
  undefined: (): unknown => undefined,
  null: () => null,
  zero: () => 0,
  'minus one': () => -1,
  'empty text': () => '',
  'empty array': () => [],
  'empty object': () => ({}),
  promise: () => Promise.resolve(true),
  rejection: () => Promise.reject(new Error('the database is down'))
}
type Odd = keyof typeof odd

/** Calls something with these options. */
type Call = (options: never) => unknown

const clock = new Clock()
const host = { host: 'a', time: clock }
const store = () => storeAt(clock, 'a', { kinds: [expiringCounter] })
const parts = { access: page.access }
const carrier = { source() {}, sink() {} }
const roomsOf = async (use: (rooms: Awaited<ReturnType<World['start']>>['rooms'], world: World) => unknown, options?: object) => {
  const world = new World()
  await use((await world.start({ host: 'a', ...options })).rooms, world)
}

/** Adds to the options without copying them, so that inherited ones stay inherited. */
const plus = (options: object, more: object): never => Object.assign(options, more) as never

const ofHosts = { key: [], authorize: [], signed: [] }
const ofNodes = { ...ofHosts, key: ['undefined'] } as const
const ofStreams = { send: ['undefined'], receive: ['undefined'], host: ['undefined'] } as const

/** Each call with its guards, and for each guard the odd values that it takes, because they keep its default. */
const calls: Record<string, [Call, Record<string, readonly Odd[]>]> = {
  createStore: [(options) => createStore(plus(options, host)), { ...ofHosts, group: [] }],
  createGossip: [(options) => createGossip(plus(options, host)), { ...ofHosts, group: [] }],
  createBus: [(options) => createBus(plus(options, host)), ofHosts],
  createFlood: [(options) => createFlood(plus(options, host)), ofHosts],
  createNode: [(options) => createNode(plus(options, host)), ofNodes],
  'createNode at a WebSocket': [(options) => createNode(plus(options, { ...host, listen: 'ws://127.0.0.1:0' })), ofHosts],
  "a node's createBus": [(options) => createNodeBus(plus(options, host)), ofNodes],
  "a page's createStore": [(options) => page.createStore(plus(options, { ...host, parts })), { ...ofHosts, group: [] }],
  "a page's createNode": [(options) => page.createNode(plus(options, { ...host, parts })), ofNodes],
  'a room': [
    (options) => roomsOf((rooms, world) => world.wait(rooms.open('lunch')), { options: () => options }),
    { ...ofHosts, group: [] }
  ],
  createStream: [(options) => store().createStream(options), ofStreams],
  'createStream after an id': [(options) => store().createStream('guest', options), ofStreams],
  'replicate after an id': [(options) => replicate(store(), carrier, 'guest', options), ofStreams],
  'createStream of rooms': [(options) => roomsOf((rooms) => rooms.createStream(options)), { allow: [], want: [] }],
  accept: [
    (options) => roomsOf((rooms) => rooms.on('refused', () => {}).accept('lunch', { ...carrier, destroy() {} }, options)),
    { user: ['undefined', 'empty text'], create: ['undefined'], keyless: ['undefined'] }
  ],
  ws: [ws, { admit: [], origins: ['undefined', 'empty text', 'empty array'], clients: ['undefined'], server: ['undefined'] }],
  signed: [(options) => signed(plus(options, { keys: ann.keys })), { follow: ['empty array'] }],
  register: [(options) => store().register('motto', options), { check: ['undefined'] }]
}

/** Resolves with the error of a call as text; empty if it has none. */
async function failureOf(call: Call, options: object): Promise<string> {
  try {
    await call(options as never)
    return ''
  } catch (error) {
    return String(error)
  }
}

for (const [title, [call, guards]] of Object.entries(calls)) {
  test(`throws when a guard of ${title} has an odd value, or is misspelt`, async (t) => {
    for (const [name, harmless] of Object.entries(guards)) {
      const taken: string[] = []
      for (const [what, make] of Object.entries(odd)) {
        const value = make()
        if (value instanceof Promise) value.catch(() => {})
        const failure = await failureOf(call, { [name]: value })
        if (!failure.includes('ERR_OPTION') || !failure.includes(name)) taken.push(what + failure)
      }
      t.deepEqual(taken, harmless, name)
      t.match(await failureOf(call, { [`${name}x`]: false }), new RegExp(`ERR_OPTION.*"${name}x".*"${name}"`))
    }
  })
}

test('throws when a guard is inherited, which a copy of the options would lose', async (t) => {
  const values = { key: 'sixteen bytes or more', authorize: () => false, admit: () => false }
  for (const [title, [call, guards]] of Object.entries(calls)) {
    for (const [name, value] of Object.entries(values).filter(([one]) => one in guards)) {
      t.match(
        await failureOf(call, Object.create({ [name]: value }) as object),
        /ERR_OPTION.*plain object/,
        `${name} of ${title}`
      )
    }
  }
})

test('throws when a call gets the guard of another call or package', async (t) => {
  const misplaced: [Call, string][] = [
    [ws, 'authorize'],
    [ws, 'verifyClient'],
    [ws, 'key'],
    [(options) => ws().renew(options), 'crl'],
    [tls, 'crl'],
    [tcp, 'key'],
    [(options) => createNode(plus(options, host)), 'admit'],
    [createClient, 'key'],
    [(options) => rateLimitStore(store(), options), 'limit'],
    [(options) => createRooms(plus(options, { ...host, journal: 'rooms' })), 'authorize']
  ]
  for (const [call, name] of misplaced) {
    t.match(await failureOf(call, { [name]: 'sixteen bytes or more' }), new RegExp(`ERR_OPTION.*\\b${name}\\b`))
  }
})

/** Whether a stranger gets what the function `answer` decides about. */
type Trial = (answer: () => never, t: Test) => boolean | Promise<boolean>

/** Links a guest to a hub, and returns the counter `n` of both. The hub has added 1, and the guest 10. */
function meet(authorize: StoreOptions['authorize'], { isRelayed = false, deletes = false } = {}): { hub: number; guest: number } {
  const time = new Clock()
  const [hub, guest, far] = [storeAt(time, 'hub', { authorize }), storeAt(time, 'guest'), storeAt(time, 'far')]
  hub.counter('n').increment()
  ;(isRelayed ? far : guest).counter('n').increment(10)
  for (const other of [hub, far]) join(other.createStream(), guest.createStream())
  time.run(500)
  if (deletes) guest.delete({ kind: 'counter', name: 'n' })
  time.run(500)
  return { hub: hub.counter('n').value, guest: guest.counter('n').value }
}

/** Whether a server takes a client's write to a set, or one with an expiry. */
async function takesFromClient(authorize: () => Rights): Promise<boolean> {
  const { world, server, page: { client } } = await sceneOf({ authorize })
  client.set('tags').add('soup')
  client.counter('n').increment(1, { expire: world.date() + 60 * second })
  await world.run(200)
  return server.node.store.names().length > 0
}

async function syncsRoom(client: object, server: object): Promise<boolean> {
  const world = new World()
  const [phone, pub] = [await world.start('phone'), await world.start('pub')]
  await phone.add(1)
  world.connect(phone, pub, { client, server })
  await world.run(second)
  return await pub.storedCount() === 1
}

const trials: Record<string, Trial> = {
  authorize: (answer) => meet(answer).guest === 11,
  'authorize for a client': async (answer) => (await sceneOf({ authorize: answer })).page.client.coherent,
  'the function read': (answer) => meet(() => ({ read: answer, write: true })).guest === 11,
  'the function read for a write': (answer) => meet(() => ({ read: answer })).hub === 11,
  'the function write': (answer) => meet(() => ({ write: answer })).hub === 11,
  'the function relay': (answer) => meet(() => ({ relay: answer }), { isRelayed: true }).hub === 11,
  'the function delete': (answer) => meet(() => ({ server: false, delete: answer }), { deletes: true }).hub === 0,
  'the function sets': (answer) => takesFromClient(() => ({ sets: answer })),
  'the function expire': (answer) => takesFromClient(() => ({ expire: answer })),
  'the function packets': async (answer, t) => {
    const network = memory()
    const hub = memberOf(t, network, 'hub', { authorize: () => ({ packets: answer }) })
    const guest = memberOf(t, network, 'guest', { connect: 'memory://hub' })
    await guest.ready()
    guest.send('hub', 1)
    return new Promise((resolve) => hub.once('message', () => resolve(true)).once('disconnect', () => resolve(false)))
  },
  'the right read': (answer) => meet(() => ({ read: answer(), write: true })).guest === 11,
  'the right write': (answer) => meet(() => ({ write: answer() })).hub === 11,
  'the right relay': (answer) => meet(() => ({ relay: answer() }), { isRelayed: true }).hub === 11,
  'the right delete': (answer) => meet(() => ({ server: false, delete: answer() }), { deletes: true }).hub === 0,
  'the right sets': (answer) => takesFromClient(() => ({ sets: answer() })),
  allow: (answer) => syncsRoom({ want: true }, { allow: answer }),
  want: (answer) => syncsRoom({ want: answer }, { allow: true }),
  admit: async (answer, t) => {
    const site = nodeOf(t, 'site', { listen: 'ws://127.0.0.1:0', transports: { ws: ws({ admit: answer }) } })
    const socket = new WebSocket((await next(site, 'listening'))[0])
    t.teardown(() => socket.terminate())
    return Promise.race([once(socket, 'message').then(() => true), once(socket, 'close').then(() => false)])
  }
}

for (const [title, trial] of Object.entries(trials)) {
  test(`grants nothing when ${title} gives an odd answer, or throws`, async (t) => {
    warningsIn(t)
    const exception = (): never => {
      throw new Error('the user is unknown')
    }
    const granted: string[] = []
    for (const [what, answer] of Object.entries({ true: (): unknown => true, ...odd, exception }))
      if (await trial(answer as () => never, t)) granted.push(what)
    t.deepEqual(granted, title === 'admit' ? ['true', 'promise'] : ['true'])
  })
}

test("throws, and stores nothing, when a register's check is async", (t) => {
  const mine = store()
  for (const check of [odd.promise, odd.rejection])
    t.throws(() => mine.register('motto', { check: check as never }).write('soup'), /ERR_OPTION.*promise/)
  t.deepEqual(mine.names(), [])
  t.end()
})

test('keeps the write of a client, and says what to change, while its rights are unclear', async (t) => {
  const unclear: [() => unknown, RegExp][] = [
    [() => ({ read: true }), /add write: true, or write: false/],
    [() => ({ read: false }), /add write: true, or write: false/],
    [() => ({ read: true, sets: true }), /add write: true, or write: false/],
    [() => ({}), /return true/],
    [() => ({ wirte: true }), /"write"/],
    [() => ({ write: null }), /write must be true, false/],
    [() => ({ write: async () => true }), /not async/],
    [async () => true, /promise/],
    [() => (undefined as unknown as { rights: Rights }).rights, /TypeError/]
  ]
  for (const [answer, advice] of unclear) {
    let authorize: () => unknown = () => true
    const { world, server, page: { client, events } } = await sceneOf({ authorize: () => authorize() as Rights })
    const errors: unknown[] = []
    server.node.store.on('error', (error) => errors.push(error))
    authorize = answer
    server.node.store.reauthorize()
    client.counter('x').increment()
    await world.run(2 * second)
    const before = server.counter('x')
    authorize = () => ({ read: true, write: true })
    await world.run(30 * second)
    t.match(String(errors[0]), advice)
    t.deepEqual([before, server.counter('x'), [...new Set(events)]], [0, 1, ['backoff ERR_RIGHT']], codeOf(errors[0]))
  }
})

test('turns away a client that writes outside a filter for reads without write, so that it keeps that write', async (t) => {
  let rights: Rights = { read: ({ name }) => name.startsWith('results/') }
  const { world, server, page: { client, events } } = await sceneOf({ authorize: () => rights })
  const errors: unknown[] = []
  server.node.store.on('error', (error) => errors.push(error))
  client.counter('results/views').increment()
  client.counter('_server/calls').increment()
  await world.run(2 * second)
  t.deepEqual([server.counter('results/views'), events.splice(0), errors], [1, ['refused _server/calls ERR_RIGHT'], []])
  client.counter('ballots').increment()
  client.counter('results/views').increment()
  await world.run(2 * second)
  t.equal(server.counter('ballots'), 0)
  t.match(String(errors[0]), /add write: true/)
  rights = { ...rights, write: true }
  await world.run(30 * second)
  t.deepEqual([server.counter('ballots'), server.counter('results/views'), [...new Set(events)]], [1, 2, ['backoff ERR_RIGHT']])
})
