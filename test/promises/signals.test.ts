/**
 * Tests the option `signal` of every call that waits or subscribes, on every sort of object.
 */
import { getEventListeners } from 'node:events'
import { setImmediate as turn } from 'node:timers/promises'
import test, { type Test } from 'tape'
import { createBus, createFlood, createGossip, createStore, link, type Ending, type Store, type Subscribe } from '../../index.js'
import { createNode as createPageNode, keepNode } from '../../addons/entries/browser.js'
import { createGroups } from '../../addons/entries/groups.js'
import { openJournal } from '../../addons/entries/journal.js'
import { expiringCounter, slidingWindow } from '../../addons/entries/kinds.js'
import { createNode } from '../../addons/entries/node.js'
import { presence, records, type Records } from '../../addons/entries/records.js'
import { createRooms } from '../../addons/entries/rooms.js'
import { createKeys, followGraph, signed } from '../../addons/entries/signed.js'
import { replicate, stayConnected } from '../../addons/entries/stream.js'
import { createRooms as createPageRooms, takeover } from '../../addons/rooms/page/index.js'
import { World } from '../addons/client/world.js'
import { defineGlobals, PageStorage } from '../addons/journal/page-storage.js'
import { fill, longRows } from '../addons/records/lists.js'
import { bob } from '../addons/signed/hosts.js'
import { until } from '../support/deadline.js'
import { scratchFolder } from '../support/scratch.js'
import { codeOf, thrown } from '../support/thrown.js'
import { warningsIn } from '../support/warnings.js'

type Owner = { close(): unknown }

const host = 'alpha'
const reason = new Error('the user has left')
const never = (): Promise<never> => new Promise(() => {})
const listenersOf = (signal: AbortSignal): number => getEventListeners(signal, 'abort').length
const outcomeOf = (call: Promise<unknown>): Promise<unknown> => call.then(() => 'resolved', (error: unknown) => error)

async function close(owner: Owner): Promise<void> {
  await Promise.allSettled([owner.close()])
}

function storeWithWrite(): Store {
  const store = createStore({ host, kinds: [expiringCounter, slidingWindow] })
  store.counter('calls').increment()
  return store
}

function storeWithLongList(): Store {
  const store = createStore({ host })
  fill(store, 'todo/', longRows, () => ({ tag: 'a' }))
  return store
}

function inPage(t: Test): void {
  new PageStorage(t)
  defineGlobals(t, { addEventListener() {}, document: { hidden: false } })
}

const roomsOf = () => createRooms({ host, journal: scratchFolder() })
const groupsOf = () => createGroups({ folder: scratchFolder() })

function clientOf() {
  const world = new World()
  const { client } = world.page()
  return { client, close: () => Promise.all([client.close(), world.run(2_000)]) }
}

function pageRoomsOf(t: Test) {
  inPage(t)
  return createPageRooms({ journal: 'ann', takeover })
}

function keptNodeOf(t: Test) {
  inPage(t)
  return keepNode('lunch', () => ({}))
}

/** Joins the making of an object with its use. The tests close the object. */
function sort<Made extends Owner, Use>(make: (t: Test) => Made | Promise<Made>, use: (made: Made) => Use | Promise<Use>) {
  return async (t: Test): Promise<[Owner, Use]> => {
    warningsIn(t)
    const made = await make(t)
    const used = await use(made)
    t.teardown(() => close(made))
    return [made, used]
  }
}

type Sorts<Use> = Record<string, (t: Test) => Promise<[Owner, Use]>>

/** Each of these calls is pending when it returns. */
const waits: Sorts<(options: Ending) => Promise<unknown>> = {
  'ready of a store': sort(storeWithWrite, (store) => (options) => store.ready(options)),
  'ready of a gossip': sort(() => createGossip({ host }), (gossip) => (options) => gossip.ready(options)),
  'ready of a flood': sort(() => createFlood({ host }), (flood) => (options) => flood.ready(options)),
  'ready of a node': sort(() => createNode({ host, expect: ['beta'] }), (node) => (options) => node.ready(options)),
  "ready of a page's node": sort(() => createPageNode({ host, expect: ['beta'] }), (node) => (options) => node.ready(options)),
  'ready of a client': sort(clientOf, ({ client }) => (options) => client.ready(options)),
  "ready of a client's query": sort(
    clientOf,
    ({ client }) => (options) => client.query({ kind: 'counter', prefix: 'a' }).ready(options)
  ),
  'ready of a room': sort(roomsOf, async (rooms) => {
    const room = await rooms.open('lunch')
    return (options) => room.ready(options)
  }),
  'ready of a connection of rooms': sort(roomsOf, (rooms) => (options) => rooms.connect(never).ready(options)),
  'ready of a connection with takeover': sort(pageRoomsOf, (rooms) => (options) => rooms.connect(never).ready(options)),
  'ready of groups': sort(groupsOf, async (groups) => {
    const id = await groups.create()
    return (options) => groups.ready(id, options)
  }),
  'ready of a query': sort(storeWithLongList, (store) => (options) => store.query({ prefix: 'todo/' }).ready(options)),
  'ready of a list': sort(storeWithLongList, (store) => (options) => records(store, 'todo/').ready(options)),
  'ready of a window': sort(storeWithLongList, (store) => (options) => records(store, 'todo/').newest(5).ready(options)),
  'ready of a view': sort(storeWithLongList, (store) => (options) => records(store, 'todo/').where('tag', 'a').ready(options)),
  'ready of a count': sort(
    storeWithLongList,
    (store) => (options) => records(store, 'todo/').where('tag', 'a').count.ready(options)
  ),
  'settled of a store': sort(storeWithWrite, (store) => (options) => store.settled(options)),
  'settled of a journal': sort(async () => createStore({ host, journal: await openJournal(scratchFolder()) }), (store) => {
    store.counter('calls').increment()
    return (options) => store.settled({ disk: true, ...options })
  }),
  'settled of a bus': sort(() => createGossip({ host }), (gossip) => {
    const bus = createBus({ gossip })
    bus.emit('order')
    return (options) => bus.settled(options)
  }),
  'settled of a flood': sort(() => createFlood({ host }), (flood) => {
    flood.append('order')
    return (options) => flood.settled(options)
  }),
  'settled of a client': sort(clientOf, ({ client }) => {
    client.counter('calls').increment()
    return (options) => client.settled(options)
  }),
  'settled of a room': sort(roomsOf, async (rooms) => {
    const room = await rooms.open('lunch')
    room.counter('calls').increment()
    return (options) => room.settled(options)
  }),
  'drained of a bus': sort(() => createGossip({ host }), (gossip) => {
    const bus = createBus({ gossip, bufferMax: 1 })
    bus.emit('order')
    return (options) => bus.drained(options)
  }),
  'drained of a flood': sort(() => createFlood({ host, capacity: 1 }), (flood) => {
    flood.append('order')
    return (options) => flood.drained(options)
  }),
  'read of a counter': sort(storeWithWrite, (store) => (options) => store.counter('calls').read({ peers: 1, ...options }))
}

for (const [name, start] of Object.entries(waits)) {
  test(`rejects ${name} with the reason when its signal is aborted before or during the call`, async (t) => {
    const [, wait] = await start(t)
    t.equal(await outcomeOf(wait({ signal: AbortSignal.abort(reason) })), reason)
    t.equal(codeOf(await outcomeOf(wait({ signal: 'stop' as never }))), 'ERR_OPTION')
    t.equal(codeOf(await outcomeOf(wait({ signal: new AbortController() as never }))), 'ERR_OPTION')
    const abort = new AbortController()
    const outcome = outcomeOf(wait({ signal: abort.signal }))
    while (listenersOf(abort.signal) === 0) await turn()
    abort.abort(reason)
    t.equal(await outcome, reason)
  })

  test(`leaves no listener on the signal when ${name} ends otherwise`, async (t) => {
    const [owner, wait] = await start(t)
    const { signal } = new AbortController()
    const outcome = outcomeOf(wait({ signal }))
    while (listenersOf(signal) === 0) await turn()
    await Promise.all([close(owner), outcome])
    t.equal(listenersOf(signal), 0)
  })
}

/** A handle, and a call that changes its value. Without one, closing the owner changes it, or nothing does. */
type Watched = [handle: { subscribe: Subscribe }, change?: () => unknown]

function ofList(pick: (list: Records<{ tag: string }>) => Watched[0]) {
  return sort(
    storeWithWrite,
    (store): Watched => [pick(records<{ tag: string }>(store, 'todo/')), () => records(store, 'todo/').insert({ tag: 'a' })]
  )
}

function ofCounter(pick: (store: Store) => Watched[0] & { increment(): unknown }) {
  return sort(storeWithWrite, (store): Watched => [pick(store), () => pick(store).increment()])
}

const subscriptions: Sorts<Watched> = {
  'a counter': ofCounter((store) => store.counter('calls')),
  'an expiring counter': ofCounter((store) => store.use(expiringCounter, 'hits', { ttlMs: 60_000 })),
  'a sliding window': sort(storeWithWrite, (store) => {
    const hits = store.use(slidingWindow, 'hits', { spanMs: 60_000 })
    return [hits, () => hits.add()]
  }),
  'a query': sort(storeWithWrite, (store) => [store.query({ prefix: 'calls' }), () => store.counter('calls').increment()]),
  'a list': ofList((list) => list),
  'a window': ofList((list) => list.newest(5)),
  'a view': ofList((list) => list.where('tag', 'a')),
  'a count': ofList((list) => list.where('tag', 'a').count),
  presence: sort(storeWithWrite, (store) => [presence(store, 'here/'), () => presence(store, 'here/').here('Ann')]),
  "a room's counter": sort(async () => {
    const rooms = await roomsOf()
    const room = await rooms.open('lunch')
    return { room, close: () => room.close().then(() => rooms.close()) }
  }, ({ room }) => [room.counter('calls'), () => room.counter('calls').increment()]),
  "a client's counter": sort(
    clientOf,
    ({ client }) => [client.counter('a'), () => client.counter('a').increment()]
  ),
  "a client's status": sort(clientOf, ({ client }) => [client.status]),
  'the status of a connection': sort(roomsOf, (rooms) => [rooms.connect(never).status]),
  'the status of a connection with takeover': sort(pageRoomsOf, (rooms) => [rooms.connect(never).status]),
  'the list of groups': sort(groupsOf, (groups) => [groups.list, () => groups.create()]),
  'the status of groups': sort(groupsOf, (groups) => [groups.status]),
  'a kept node': sort(keptNodeOf, (tab) => [tab, () => {}]),
  'the status of a kept node': sort(keptNodeOf, (tab) => [tab.status, () => {}])
}

for (const [name, start] of Object.entries(subscriptions)) {
  test(`ends a subscription to ${name} when its signal is aborted before or after the call`, async (t) => {
    const [owner, [{ subscribe }, change]] = await start(t)
    const [aborted, open] = [new AbortController(), new AbortController()]
    const heard = new Set<string>()
    subscribe(() => heard.add('aborted before'), { signal: AbortSignal.abort() })
    subscribe(() => heard.add('aborted after'), { signal: aborted.signal })
    subscribe(() => heard.add('unsubscribed'), { signal: open.signal })()
    aborted.abort()
    t.deepEqual([listenersOf(aborted.signal), listenersOf(open.signal)], [0, 0])
    t.equal(thrown(() => subscribe(() => {}, { signal: 'stop' as never })), 'ERR_OPTION')
    t.equal(thrown(() => subscribe(() => {}, open.signal as Ending)), 'ERR_OPTION')

    subscribe(() => heard.add('open'), { signal: open.signal })
    if (change !== undefined) await Promise.all([change(), until('a change', () => heard.has('open'))])
    await close(owner)
    heard.delete('open')
    t.deepEqual([[...heard], listenersOf(open.signal)], [[], 0])
  })
}

test('ends a subscription to a follow graph when its signal is aborted', async (t) => {
  const graph = followGraph()
  await using _ = createStore({ signed: await signed({ keys: await createKeys(), follow: graph }), net: 'lunch' })
  const abort = new AbortController()
  graph.subscribe(() => t.fail('the listener was called'), { signal: abort.signal })
  abort.abort()
  await Promise.all([new Promise<void>(graph.subscribe), Promise.resolve(graph.follow(bob.id))])
  t.equal(listenersOf(abort.signal), 0)
})

test('calls no subscriber when an earlier listener of its signal writes', async (t) => {
  await using store = storeWithWrite()
  const [abort, calls] = [new AbortController(), store.counter('calls')]
  abort.signal.addEventListener('abort', () => calls.increment())
  calls.subscribe(() => t.fail('the listener was called'), { signal: abort.signal })
  abort.abort()
  t.equal(calls.value, 2)
})

test('subscribes without options when the second argument is null', async (t) => {
  await using store = storeWithWrite()
  const [calls, seen] = [store.counter('calls'), [] as number[]]
  Reflect.apply(calls.subscribe, calls, [() => seen.push(calls.value), null])
  calls.increment()
  t.deepEqual(seen, [2])
})

test('rejects a wait with an aborted signal even when it has nothing to wait for', async (t) => {
  await using store = createStore({ host })
  t.equal(await outcomeOf(store.settled({ signal: AbortSignal.abort(reason) })), reason)
})

test('keeps the write and the other waits when one wait is aborted', async (t) => {
  await using store = storeWithWrite()
  await using beta = createStore({ host: 'beta' })
  const [abort, { signal }] = [new AbortController(), new AbortController()]
  const [aborted, other] = [outcomeOf(store.settled({ signal: abort.signal })), store.settled({ signal })]
  abort.abort(reason)
  link(store, beta)
  t.deepEqual([await aborted, await other, listenersOf(signal)], [reason, ['beta'], 0])
})

/** Connects a store to a peer over message ports, and returns a function that stops. */
type Connect = (store: Store, dial: () => InstanceType<typeof MessagePort>, options: Ending) => () => void

const connections: Record<string, Connect> = {
  replicate: (store, dial, options) => replicate(store, dial(), options),
  'replicate with onEnd': (store, dial, options) => replicate(store, dial(), { ...options, onEnd() {} }),
  stayConnected: (store, dial, options) => stayConnected(store, dial, options)
}

for (const [name, connect] of Object.entries(connections)) {
  for (const end of ['an abort', 'its function', 'close'] as const) {
    test(`ends ${name}, and leaves no listener on its signal, after ${end}`, async (t) => {
      const { store, beta, dial, open } = pairOf(t)
      const abort = new AbortController()
      const stop = connect(store, dial, { signal: abort.signal })
      await store.ready()
      if (end === 'an abort') abort.abort()
      else if (end === 'its function') stop()
      else await store.close()
      await until('the end', () => beta.peers().length + open.size === 0)
      t.equal(listenersOf(abort.signal), 0)
    })
  }

  test(`sends nothing, and expects nobody, when ${name} gets an aborted signal`, async (t) => {
    const { store, beta, dial, open } = pairOf(t)
    beta.on('connect', () => t.fail('the peer was greeted'))
    connect(store, dial, { id: 'beta', signal: AbortSignal.abort() } as Ending)
    await until('the end', () => open.size === 0)
    t.deepEqual([store.coherent, store.peers()], [true, []])
    t.equal(thrown(() => connect(store, dial, { signal: 'stop' as never })), 'ERR_OPTION')
  })
}

test('leaves no listener on the signal of replicate when the peer ends the connection', async (t) => {
  const { store, beta, dial } = pairOf(t)
  const { signal } = new AbortController()
  const ended = new Promise((onEnd) => replicate(store, dial(), { signal, onEnd }))
  await store.ready()
  await Promise.all([beta.close(), ended])
  t.equal(listenersOf(signal), 0)
})

test('throws, and adds no listener, when on or once gets a signal', async (t) => {
  await using gossip = createGossip({ host })
  const [store, bus] = [createStore({ gossip }), createBus({ gossip, echo: true })]
  const { signal } = new AbortController()
  const calls = [[store, 'on'], [store, 'once'], [bus, 'on'], [bus, 'once'], [store.counter('calls'), 'on']] as const
  for (const [emitter, method] of calls) {
    const add = Reflect.get(emitter, method) as (...args: unknown[]) => unknown
    t.equal(thrown(() => add.call(emitter, 'change', () => t.fail('it was called'), { signal })), 'ERR_OPTION')
  }
  store.counter('calls').increment()
  bus.emit('change')
  await turn()
})

/** `open` has the peer's ports whose other end is not closed. */
function pairOf(t: Test) {
  warningsIn(t)
  const [store, beta, open] = [createStore({ host }), createStore({ host: 'beta' }), new Set<unknown>()]
  t.teardown(() => Promise.all([store.close(), beta.close()]).then(() => {}))
  const dial = () => {
    const { port1, port2 } = new MessageChannel()
    open.add(port2.on('close', () => open.delete(port2)))
    replicate(beta, port2, { onEnd() {} })
    return port1
  }
  return { store, beta, dial, open }
}
