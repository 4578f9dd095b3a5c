/**
 * Tests that users can implement each interface as a class: its methods are called on their object,
 * and no copy loses them.
 */
import { MemoryLevel } from 'memory-level'
import React from 'react'
import test from 'tape'
import { z } from 'zod'
import { createStore, link, type Numbers } from '../../index.js'
import { useValue } from '../../addons/entries/react.js'
import { connectionOf, replicate } from '../../addons/entries/stream.js'
import { createPub } from '../../addons/entries/pub.js'
import { realTime } from '../../lib/base/time.js'
import { openLevel } from '../../addons/entries/level.js'
import { records } from '../../addons/entries/records.js'
import { createRooms, journalsInFolder, type RoomJournals } from '../../addons/entries/rooms.js'
import { duplexFaults, sourceFaults, throughFaults } from '../../addons/entries/sim.js'
import { doubleline } from '../../addons/entries/codec.js'
import type { Transport } from '../../lib/transport/transport.js'
import { tcp } from '../../addons/entries/node.js'
import { asInstance } from '../support/instance.js'
import { eventually } from '../support/deadline.js'
import { connected } from '../support/loopback.js'
import { loopback, next, nodeOf } from '../support/nodes.js'
import { scratchFolder } from '../support/scratch.js'
import { slow } from '../support/slow.js'

test('counts with numbers, a time, a database, a journal and a sink that are instances', async (t) => {
  const cents = asInstance<Numbers<number>>({
    name: 'cents',
    zero: 0,
    add: (a, b) => a + b,
    subtract: (a, b) => a - b,
    compare: (a, b) => a - b,
    encode: (n) => n * 100,
    decode: (json) => (typeof json === 'number' ? json / 100 : undefined),
    accepts: (n): n is number => typeof n === 'number',
    fits: () => true,
    sum: (all) => [...all].reduce((a, b) => a + b, 0)
  })
  const journal = asInstance(await openLevel(asInstance(new MemoryLevel())))
  const store = createStore({ host: 'alpha', numbers: [cents], time: asInstance(realTime), journal })
  t.equal(store.counter('sales', cents).increment(1.5).value, 1.5)
  let exported = ''
  const write = (text: string, done: () => void): void => {
    exported += text
    done()
  }
  await store.exportTo(asInstance({ write, end: (done: () => void) => done() }))
  t.match(exported, /sales/)
  await store.close()
})

test('asks rights that are an instance', async (t) => {
  const isOpen = ({ name }: { name: string }): boolean => name === 'open'
  const guarded = createStore({ host: 'guarded', authorize: () => asInstance({ read: isOpen, write: isOpen }) })
  const peer = createStore({ host: 'peer' })
  t.teardown(() => Promise.all([guarded.close(), peer.close()]))
  guarded.on('error', (error) => t.error(error))
  link(guarded, peer)
  for (const name of ['secret', 'open']) guarded.counter(name).increment()
  peer.counter('open').increment()
  await eventually(() => peer.counter('open').value === 2 && guarded.counter('open').value === 2)
  t.equal(peer.counter('secret').value, 0)
})

test('validates rows with a schema that is an instance', async (t) => {
  const store = createStore({ host: 'alpha' })
  const todos = records(store, 'todo/', asInstance({ '~standard': asInstance(z.object({ title: z.string() })['~standard']) }))
  todos.insert({ title: 'Rope' })
  t.equal(todos.value[0]?.title, 'Rope')
  await store.close()
})

test('lets React subscribe to a handle that is an instance', (t) => {
  const internals = Reflect.get(React, '__CLIENT_INTERNALS_DO_NOT_USE_OR_WARN_USERS_THEY_CANNOT_UPGRADE') as { H: object | null }
  t.teardown(() => void (internals.H = null))
  const subscribes = new Set<(listener: () => void) => unknown>()
  // A renderer installs its hooks as `H`.
  internals.H = { useRef: () => ({ current: {} }), useEffect() {}, useSyncExternalStore: subscribes.add.bind(subscribes) }
  const stop = (): void => {}
  const handle = asInstance({ value: 1, initial: 0, subscribe: () => stop })
  useValue(handle)
  useValue(handle)
  t.deepEqual([...subscribes].map((subscribe) => subscribe(() => {})), [stop], 'once for both renders')
  t.end()
})

test('syncs over a transport whose listeners and connections are instances', async (t) => {
  const inner = tcp()
  const transport = asInstance<Transport>({
    ...inner,
    listen: async (uri, accept) =>
      asInstance(await inner.listen(uri, (connection, from) => accept(asInstance(connection), from))),
    connect: async (uri, signal) => asInstance(await inner.connect(uri, signal))
  })
  const alpha = nodeOf(t, 'alpha', { listen: loopback, transports: { tcp: transport } })
  const [uri] = await next(alpha, 'listening')
  const beta = nodeOf(t, 'beta', { connect: uri, transports: { tcp: transport } })
  alpha.store.counter('calls').increment(2)
  beta.store.counter('calls').increment(3)
  await eventually(() => [alpha, beta].every(({ store }) => store.counter('calls').value === 5))
  t.pass('both have 5')
})

test('replicates over a carrier that is an instance, and keeps its fields', async (t) => {
  const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  t.teardown(() => Promise.all([alpha.close(), beta.close()]))
  const { peer, ours } = await connected(t)
  const connection = connectionOf(asInstance(Object.assign(ours, { user: 'ann', isPublic: true })))
  t.deepEqual([connection.user, connection.isPublic], ['ann', true])
  replicate(alpha, asInstance(connection))
  replicate(beta, peer)
  alpha.counter('calls').increment()
  await eventually(() => beta.counter('calls').value === 1)
})

test('keeps rooms in a storage, and answers a client on a connection, that are instances', async (t) => {
  const inner = journalsInFolder(scratchFolder())
  const journals = asInstance<RoomJournals>({
    open: async (name) => asInstance(await inner.open(name)),
    remove: (name) => inner.remove(name),
    rename: async (from, to) => inner.rename?.(from, to),
    names: async () => await inner.names?.() ?? [],
    sizeOf: async (name) => await inner.sizeOf?.(name) ?? 0
  })
  const rooms = await createRooms({ host: 'alpha', journal: journals })
  rooms.on('error', (error) => t.error(error)).on('refused', () => {})
  const store = await rooms.open('lunch')
  store.counter('soup').increment()
  await store.close()
  await rooms.rename('lunch', 'dinner')
  await rooms.drop('dinner')
  const { peer, ours } = await connected(t)
  let answer = ''
  peer.on('data', (bytes) => answer += String(bytes))
  rooms.accept('missing', asInstance(ours), {})
  await eventually(() => answer.includes('right'))
  t.pass('the client hears that the room is missing')
  await rooms.close()
})

test('reads admissions from a storage that is an instance', async (t) => {
  const stored: string[] = []
  const admissions = asInstance({
    append: async (_index: number, record: string) => void stored.push(record),
    read: async (from: number) => stored.slice(from)
  })
  const pub = await createPub({ host: 'pub', journal: scratchFolder(), admissions })
  await pub.issueToken('ann')
  t.ok(stored.length > 0)
  await pub.close()
})

test('checks streams whose subjects are instances', slow, async (t) => {
  let [opened, closed] = [0, 0]
  const subjectOf = () => {
    const store = createStore({ host: 'alpha' })
    const duplex = store.createStream()
    opened += 1
    const close = async (): Promise<void> => {
      closed += 1
      await store.close()
    }
    return { duplex, source: duplex.source, through: doubleline.stringify(), close }
  }
  const instanceOf = () => {
    const subject = subjectOf()
    return asInstance({ ...subject, duplex: asInstance(subject.duplex) })
  }
  const feed = { item: (n: number) => n }
  t.deepEqual(await sourceFaults(instanceOf), await sourceFaults(subjectOf))
  t.deepEqual(await throughFaults(instanceOf, feed), await throughFaults(subjectOf, feed))
  t.deepEqual(await duplexFaults(instanceOf), await duplexFaults(subjectOf))
  t.equal(closed, opened)
})
