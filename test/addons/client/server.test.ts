/**
 * Tests what a server allows its clients, and how it treats slow and broken ones, in virtual time.
 */
import test from 'tape'
import { forwardingChannel } from '../../../addons/client/messages.js'
import type { Authorize } from '../../../lib/host/core/authorize.js'
import { told } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'
import { fakeOf } from './fake-client.js'
import { sceneOf } from './stories.js'
import { World, type Server } from './world.js'

test('speaks the documented messages', async (t) => {
  const { world, server } = await sceneOf({ authorize: () => ({ write: ({ name }) => name !== 'no' }) })
  const fake = await fakeOf(world, server)
  const { visit, server: name, pingMs } = fake.hello
  t.ok(/^\d{13}-[0-9a-f]{20} a~[0-9a-f]{12} 5000$/.test(`${visit} ${name} ${pingMs}`))
  const writes = [['counter', 'c', 2], 0, ['register', 'r/1', 7, 'v'], ['counter', 'no', 1], ['counter', 'c', 5]]
  fake.send(
    {},
    { do: [visit, name, 0, 1, writes] },
    { want: ['counter', 'c', 0] },
    { want: ['register', 'r/', 9] },
    { here: ['no', 1] }
  )
  await world.run(200)
  fake.send({ drop: ['counter', 'c', 0] }, { do: [visit, name, 4, 5, [['counter', 'c', 5], ['register', 'r/1', 8]]] })
  await world.run(200)
  fake.send({ do: [visit, name, 7, 8, [0]] }, { do: [`${world.date() * 2}`.slice(0, 13) + visit.slice(13), name, 0, 1, [0]] })
  await world.run(200)
  t.deepEqual(fake.text.replaceAll(visit, 'V').replace(/"\d{13}-\w+"/, '"FUTURE"').split('\n\n').slice(1, -1), [
    '{"is":[[["counter","c",0],true,[["c",0,2]]],[["register","r/",9],true,[["r/1",7,"v"]]]],"did":[["V",4,"ERR_RIGHT"]],"no":[["no","ERR_RIGHT"]]}',
    '{"is":[[["register","r/",9],false,[["r/1",8]]]],"did":[["V",6]]}',
    '{"did":[["V",null],["FUTURE",null]]}'
  ])
})

test('tells authorize the user, the amount and the value, and takes a refused write back', async (t) => {
  const asked: unknown[] = []
  const authorize: Authorize = ({ host, id, proven }) => ({
    write: (write) => asked.push([host, id, proven, write]) > 0 && write.amount !== 2
  })
  const { world, server, page, page: { client } } = await sceneOf({ authorize }, () => ({ user: 'ann' }))
  client.counter('x').increment(2)
  client.register('r').write([1])
  client.register('big').write('x'.repeat(20_000))
  await world.run(500)
  t.deepEqual(asked, [
    ['client', 'ann', false, { kind: 'counter', name: 'x', author: 'client', amount: 2 }],
    ['client', 'ann', false, { kind: 'register', name: 'r', author: 'client', value: [1] }]
  ])
  t.deepEqual(
    [client.counter('x').value, server.counter('x'), page.events],
    [0, 0, ['refused x ERR_RIGHT', 'refused big ERR_OPTION']]
  )
})

test('keeps the names of servers from clients', async (t) => {
  const { world, server: { node: { store } }, page, page: { client } } = await sceneOf()
  const handles = [client.register('_server/a'), client.list('_server/'), client.list(''), client.set('_server/a')].map((one) =>
    page.watch(one)
  )
  store.register('_server/a').write(1)
  store.set('_server/a').add('x')
  client.counter('_server/b').increment()
  client.here('_server/', 1)
  await world.run(500)
  t.deepEqual(
    [handles.map(({ value }) => value), page.told('refused').length, store.names().length],
    [[undefined, [], [], []], 2, 2]
  )
})

test('applies new rights to connected clients when reauthorize is called', async (t) => {
  let rights: ReturnType<Authorize> = { read: false, write: true }
  const { world, server: { node: { store } }, page, page: { client } } = await sceneOf({ authorize: () => rights })
  const room = page.watch(client.list('room/'))
  store.counter('x').increment()
  client.here('room/', 1)
  const seen: unknown[] = []
  for (const next of [rights, true, { write: false }, { read: false, write: true }, false]) {
    rights = next
    store.reauthorize()
    await world.run(150)
    seen.push([client.counter('x').value, room.value.length, client.coherent])
  }
  t.deepEqual(seen, [[0, 0, true], [1, 1, true], [1, 0, true], [0, 0, true], [0, 0, false]])
  t.equal(page.told('backoff')[0], 'backoff ERR_RIGHT')
})

test('ends only the connection of a client that sends an invalid message', async (t) => {
  const { world, server, page } = await sceneOf()
  const { visit, server: name } = (await fakeOf(world, server)).hello
  const writing = (...writes: unknown[]): unknown => ({ do: [visit, name, 0, 1, writes] })
  const invalid = [
    'no json',
    'null',
    '[]',
    { do: 5 },
    { do: ['', name, 0, 1, [0]] },
    { do: [visit, name, 1, 1, []] },
    writing('ERR_RIGHT'),
    writing(['set', 's', 1]),
    writing(['counter', 'x', 0.5]),
    writing(['counter', 'x'.repeat(257), 1]),
    writing(['register', 'r', -1, 1]),
    writing(...Array<number>(257).fill(0)),
    { want: ['event', 'e', 0] },
    { want: ['set', 's', 1] },
    { want: ['counter', '', 1_001] },
    { drop: {} },
    { here: [5] }
  ]
  const tooMuch = [
    [`"${'x'.repeat(1 << 20)}"`],
    Array.from({ length: 101 }, (_, i) => ({ want: ['counter', `${i}`, 1] })),
    Array.from({ length: 2_001 }, (_, i) => ({ want: ['counter', `${i}`, 0] }))
  ]
  const byes: unknown[] = []
  for (const messages of [...invalid.map((one) => [one]), ...tooMuch]) {
    const fake = await fakeOf(world, server)
    fake.send(...messages)
    await world.run(300)
    byes.push(fake.end.isClosed && fake.messages.at(-1))
  }
  t.deepEqual(byes, [...invalid.map(() => ({ b: 'frame' })), ...tooMuch.map(() => ({ b: 'size' }))])
  t.deepEqual([page.client.coherent, page.events, server.node.store.names()], [true, [], []])
})

test('refuses a value that is too deep, and replaces a stamp that is too far ahead', async (t) => {
  const { world, server, server: { node: { store } } } = await sceneOf()
  const fake = await fakeOf(world, server)
  const { visit, server: name } = fake.hello
  const deep = '['.repeat(20_000) + ']'.repeat(20_000)
  fake.send(
    `{"do":["${visit}","${name}",0,1,[["register","r",${2 ** 53 - 1},1],["register","r",1,${deep}]]],"here":["h",${deep}]}`
  )
  await world.run(200)
  t.deepEqual([fake.messages[1], store.register('r').value], [{ did: [[visit, 2, 'ERR_OPTION']], no: [['h', 'ERR_OPTION']] }, 1])
  const peer = world.server('b')
  await world.run(500)
  t.equal(peer.node.store.register('r').value, 1)
})

test('limits pending clients and those of one address, and drops a client that sends nothing', async (t) => {
  const world = new World()
  const server = world.server('a', { limits: { pendingMax: 3, inboundAddressMax: 1 } })
  const refused = told(server.node, 'refused')
  await world.run(10)
  for (const address of ['192.0.2.1', '192.0.2.1', '127.0.0.1', '127.0.0.1', '192.0.2.2']) await fakeOf(world, server, address)
  t.deepEqual(refused, ['refused inboundAddressMax 192.0.2.1', 'refused pendingMax 192.0.2.2'])
  await world.run(16_000)
  t.equal(server.node.listening.clients?.size, 0)
})

test('sends at most one message each haveMs, and none to a client that has not read the last one', async (t) => {
  const { world, server, page } = await sceneOf()
  const [fast, slow] = [await fakeOf(world, server), await fakeOf(world, server)]
  const connection = server.connections.at(-1) as (typeof server.connections)[number]
  connection.isFull = true
  for (const fake of [fast, slow]) fake.send({ want: ['counter', 'x', 0] })
  for (let i = 0; i < 200; i += 1) {
    server.node.store.counter('x').increment()
    await world.run(5)
  }
  await world.run(200)
  t.ok(fast.messages.length > 10 && fast.messages.length <= 23, `${fast.messages.length} messages`)
  t.equal(slow.messages.length, 2)
  connection.drain()
  await world.run(200)
  t.deepEqual(
    [slow.messages.slice(2), page.client.counter('x').value],
    [[{ is: [[['counter', 'x', 0], false, [['x', 0, 200]]]] }], 200]
  )
})

test('stops reading from a client that does not read its answers', slow, async (t) => {
  const { world, server } = await sceneOf()
  const fake = await fakeOf(world, server)
  const { visit, server: name } = fake.hello
  Object.assign(server.connections.at(-1) ?? {}, { isFull: true })
  for (let i = 0; i < 5_000; i += 1) fake.send({ do: [visit, name, i, i + 1, [['counter', 'x', 1]]] })
  await world.run(1_000)
  t.ok(server.counter('x') <= 1_000, `${server.counter('x')} writes`)
  server.connections.at(-1)?.drain()
  await world.run(1_000)
  t.equal(server.counter('x'), 5_000)
})

test('confirms nothing while its journal cannot be written, and counts the write once afterwards', async (t) => {
  const { world, server, page: { client } } = await sceneOf()
  Object.assign(server.shelf ?? {}, { full: true })
  client.counter('x').increment()
  await world.run(3_000)
  t.deepEqual(client.status.value, { coherent: false, pending: 1 })
  Object.assign(server.shelf ?? {}, { full: false })
  await world.run(10_000)
  t.deepEqual([client.status.value, server.kill().start().counter('x')], [{ coherent: true, pending: 0 }, 1])
})

test('confirms the writes that it has made when it closes', async (t) => {
  const { world, server, page: { client } } = await sceneOf()
  client.counter('x').increment()
  while (server.counter('x') === 0) await world.run(0.1)
  void server.node.close()
  await world.run(2_000)
  t.deepEqual([client.status.value, server.kill().start().counter('x')], [{ coherent: false, pending: 0 }, 1])
})

test('takes the rest of the writes after a restart when a listener of the first one closes it', async (t) => {
  const { world, server, page } = await sceneOf()
  server.node.store.once('change', () => void server.node.close())
  for (let i = 0; i < 2; i += 1) page.client.counter('x').increment()
  await world.run(2_000)
  server.kill().start()
  await world.run(10_000)
  t.deepEqual([page.client.status.value.pending, server.counter('x'), page.told('refused')], [0, 2, []])
})

test('warns once when it confirms writes without a journal, and says unsure after a restart', async (t) => {
  const world = new World()
  const server = world.server('a', {}, false)
  const page = world.page()
  await world.run(1_000)
  page.end.isHeld = true
  for (let i = 0; i < 2; i += 1) await world.run(50 * page.client.counter('x').increment().value)
  t.deepEqual(server.warnings.map((warning) => warning.includes('without a journal')), [true])
  server.kill().start()
  await world.run(20_000)
  t.deepEqual([page.told('unsure'), server.counter('x')], [['unsure x,x'], 0])
})

test('applies the rights of both servers to a write that is passed on, and keeps a link without the right packets', async (t) => {
  const world = new World()
  const rights = (whom: string, forbidden: string): Authorize => ({ host }) =>
    host !== whom || { packets: false, write: ({ name }) => name !== forbidden }
  const [a, b] = [world.server('a', { authorize: rights('b', 'y') }), world.server('b', { authorize: rights('client', 'z') })]
  await world.run(1_000)
  const ends = told(a.node, 'disconnect')
  let route = a
  const page = world.page({ route: () => route })
  await world.run(500)
  page.end.other.isHeld = true
  for (const name of ['y', 'z', 'x']) page.client.counter(name).increment()
  route = b
  await world.run(100)
  page.end.reset()
  for (const packet of [null, { id: 1 }, { id: 1, do: [] }, { id: 1, did: [] }])
    b.node.channel(forwardingChannel).send('a', packet)
  await world.run(5_000)
  t.deepEqual(
    [page.told('refused'), a.node.store.names().map(({ name }) => name), ends],
    [['refused y ERR_RIGHT', 'refused z ERR_RIGHT'], ['x'], []]
  )
})

test('ignores a register that a peer passes on, so authorize never throws at its value', async (t) => {
  const world = new World()
  const authorize: Authorize = () => ({ write: ({ kind, value }) => kind === 'counter' || (value as string).length < 9 })
  const [a, b] = [world.server('a', { authorize }), world.server('b')]
  const errors: unknown[] = []
  a.node.store.on('error', (error) => errors.push(error))
  await world.run(1_000)
  const { visit, server } = (await fakeOf(world, a)).hello
  for (const write of [['register', 'r', 1, null], ['register', 'r', 1, 'short'], ['counter', 'n', 1]]) {
    b.node.channel(forwardingChannel).send('a', { id: 1, do: [visit, server, 0, 1, [write]] })
  }
  await world.run(1_000)
  t.deepEqual([errors, a.node.store.names().map(({ name }) => name)], [[], ['n']])
})

test('ends only the connection of a client whose message it fails to build', async (t) => {
  const { world, server, page } = await sceneOf()
  const { store } = server.node
  const cause = new Error('a bug')
  store.plainOf = () => {
    throw cause
  }
  const watchSet = async (): Promise<unknown> => {
    const fake = await fakeOf(world, server)
    fake.send({ want: ['set', 's', 0], changes: true })
    page.client.counter('n').increment()
    await world.run(200)
    return fake.messages.at(-1)
  }
  t.deepEqual([await watchSet(), server.warnings.filter((one) => one.includes('a bug')).length], [{ b: 'error' }, 1])
  const causes: unknown[] = []
  store.on('error', (error) => causes.push((error as Error).cause))
  t.deepEqual([await watchSet(), causes, store.counter('n').value], [{ b: 'error' }, [cause], 2])
  t.deepEqual(page.events, [])
})

test('answers a new client and a write at once while it rests after a slow round', async (t) => {
  const slowly = (): boolean => {
    server.busyMs += 700
    return true
  }
  const authorize: Authorize = ({ id }) => id !== 'slow' || { read: slowly }
  const world = new World()
  const server: Server = world.server('a', { authorize })
  await world.run(10)
  const watcher = world.page({ user: 'slow' })
  const counter = watcher.watch(watcher.client.counter('x'))
  while (!watcher.client.coherent) await world.run(10)
  // The first answer was slow too, and has its own rest.
  await world.run(6_000)
  server.node.store.counter('x').increment()
  while (counter.value === 0) await world.run(10)
  const { client } = world.page()
  client.counter('x').increment()
  await world.run(300)
  t.deepEqual([client.status.value, counter.value], [{ coherent: true, pending: 0 }, 1])
  await world.run(500)
  t.equal(counter.value, 2)
})
