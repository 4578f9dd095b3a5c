/**
 * Tests `rooms.accept` with the real client, over real WebSockets.
 */
import { once } from 'node:events'
import test from 'tape'
import { WebSocket } from 'ws'
import { replicate } from '../../../addons/entries/stream.js'
import { createClient } from '../../../addons/entries/client.js'
import { createSecret, openGroup, pubOptions } from '../../../addons/entries/private.js'
import { subprotocol } from '../../../addons/client/messages.js'
import { until } from '../../support/nodes.js'
import { Site } from './tenants.js'

test('keeps tenants apart, and holds a room only while it has clients', async (t) => {
  const site = await Site.open(t, { limits: { idleMs: 1 } })
  const clients = await Promise.all(['a', 'a', 'b'].map((name) => site.ready(name)))
  for (const client of clients) client.counter('n').subscribe(() => {})
  for (const client of clients) client.counter('n').increment()
  await until('all had the counts', () => clients.map((client) => client.counter('n').valueSoFar).join() === '2,2,1')
  await site.until({ clients: 3, held: 2, loads: 2 })
  await Promise.all(clients.map((client) => client.settled().then(() => client.close())))
  await site.until({ clients: 0, held: 0, loaded: 0 })
  t.deepEqual([await site.count('a'), await site.count('b'), site.errors, site.refused], [2, 1, [], []])
})

test('counts the clients of all rooms together when it says that it has few connections', async (t) => {
  const site = await Site.open(t)
  let hello = ''
  for (let i = 0; i < 17; i += 1) {
    const socket = new WebSocket(site.url(`room-${i % 3}`), subprotocol)
    t.teardown(() => socket.terminate())
    hello = String(await once(socket, 'message'))
  }
  t.deepEqual([hello.includes('"visit"'), hello.includes('"few"')], [true, false])
})

for (const between of ['was put away', 'was reviewed', 'host has restarted']) {
  test(`counts a resent write once when the room ${between}`.replace('room host', 'host'), async (t) => {
    const site = await Site.open(t, { limits: { idleMs: 1 } })
    let mayDial: Promise<unknown> = Promise.resolve()
    const client = site.client('a', (options) => createClient({ ...options, connect: () => mayDial.then(() => site.url('a')) }))
    client.on('unsure', () => t.fail('a write became unsure'))
    await client.ready()
    site.isMute = true
    client.counter('n').increment()
    await once(site.rooms as never, 'change')
    if (between === 'host has restarted') mayDial = site.rooms.close().then(() => site.start())
    else {
      if (between === 'was reviewed') site.rooms.review('a')
      else site.cut()
      mayDial = site.until({ loaded: 0 })
    }
    await mayDial
    t.equal(client.status.value.pending, 1)
    site.isMute = false
    client.counter('n').increment(10)
    await client.settled()
    t.equal(await site.count('a'), 11)
  })
}

test("sends a client's write to a peer, and the peer's to the client", async (t) => {
  const [site, other] = [await Site.open(t), await Site.open(t, { host: 'other' })]
  const { port1, port2 } = new MessageChannel()
  replicate(site.rooms, port1, { want: true })
  replicate(other.rooms, port2, { allow: true })
  const clients = [await site.ready('a'), await other.ready('a')]
  for (const client of clients) client.counter('n').subscribe(() => {})
  for (const client of clients) client.counter('n').increment()
  await until('both had both writes', () => clients.every((client) => client.counter('n').valueSoFar === 2))
  t.deepEqual([site.errors, other.errors], [[], []])
})

test("gives a user the rights of the room's authorize, and asks again at a review", async (t) => {
  const writers = new Set(['ann'])
  const site = await Site.open(t, { options: () => ({ authorize: ({ id }) => id !== 'eve' && { write: writers.has(`${id}`) } }) })
  t.equal(await site.refusalOf('a?eve'), 'ERR_RIGHT right')
  await until('the new room was gone', () => !site.rooms.has('a'))
  const [ann, bob] = [await site.ready('a?ann'), await site.ready('a?bob')]
  const write = async (annAdds: number, bobAdds: number): Promise<number> => {
    ann.counter('n').increment(annAdds)
    bob.counter('n').increment(bobAdds)
    await Promise.all([ann.settled(), bob.settled()])
    return site.count('a')
  }
  for (const client of [ann, bob]) client.on('refused', () => {})
  t.equal(await write(1, 10), 1)
  writers.add('bob').delete('ann')
  site.rooms.review()
  t.equal(await write(100, 1_000), 1_001)
})

test('clears a presence when its client is lost, and when the rooms close', async (t) => {
  const site = await Site.open(t)
  const [ann, bob] = [await site.ready('a'), await site.ready('a')]
  const store = await site.rooms.open('a')
  ann.here('here', 'Ann')
  bob.here('here', 'Bob')
  await until('both were present', () => store.names().length === 2)
  const names = store.names().map(({ name }) => name)
  const present = (at: typeof store): unknown[] => names.flatMap((name) => at.register(name).value ?? [])
  await ann.close()
  await until('Ann had left', () => present(store).join() === 'Bob')
  await site.rooms.close()
  await bob.close()
  await site.start()
  t.deepEqual(present(await site.rooms.open('a')), [])
})

test('answers the writes that were made when the rooms close, and refuses later clients', async (t) => {
  const site = await Site.open(t)
  const client = await site.ready('a')
  client.counter('n').increment()
  await once(site.rooms as never, 'change')
  await Promise.all([site.rooms.close(), client.settled()])
  t.equal(await site.refusalOf('a'), 'ERR_BYE close')
  await site.until({ clients: 0 })
})

test('neither loads nor creates a room when the name is unknown or invalid, or the socket is no client', async (t) => {
  const site = await Site.open(t)
  t.equal(await site.refusalOf('%C3%A4'), 'ERR_RIGHT right')
  await once(new WebSocket(site.url('a')), 'close')
  site.accepting = {}
  t.equal(await site.refusalOf('a'), 'ERR_RIGHT right')
  t.deepEqual([site.rooms.names(), site.rooms.statistics().loads], [[], 0])
  t.match(site.refused.join('\n'), /^null: .*name.*\na: .*subprotocol.*\na: .*create: true/)
  t.throws(() => site.rooms.accept('a', {} as never), /ERR_OPTION/)
  await site.count('a')
  await site.ready('a')
})

test('serves a room with a key only when told to, and a private group never', async (t) => {
  const group = await openGroup(await createSecret())
  for (const options of [{ group }, pubOptions(group.ticket)]) {
    const site = await Site.open(t, { options: () => options })
    site.accepting = { create: true, keyless: true }
    t.equal(await site.refusalOf(group.room), 'ERR_RIGHT right')
    t.match(site.refused.join(), /private group/)
    await until('the room was gone', () => site.rooms.names().length === 0)
  }
  const site = await Site.open(t, { options: () => ({ key: 'a secret that is long enough for a key' }) })
  t.equal(await site.refusalOf('a'), 'ERR_KEY key')
  site.accepting = { create: true, keyless: true }
  await site.ready('a')
})

test('disconnects the clients without keyless when a review gives their room a key', async (t) => {
  const given: { key?: string } = {}
  const site = await Site.open(t, { options: () => given })
  const plain = await site.ready('a')
  site.accepting = { keyless: true }
  const keyless = await site.ready('a')
  site.accepting = {}
  given.key = 'a secret that is long enough for a key'
  site.rooms.review()
  await until('the client was out', () => !plain.coherent)
  for (const client of [plain, keyless]) client.on('unsure', () => {}).counter('n').increment()
  await keyless.settled()
  t.equal(await site.count('a'), 1)
  await site.rooms.close()
})

test('releases a room when its only socket closes during the load', async (t) => {
  let answer = (): void => {}
  const asked = new Promise<object>((resolve) => void (answer = () => resolve({})))
  const site = await Site.open(t, { options: () => asked, limits: { idleMs: 1 } })
  const client = site.client('a')
  await site.until({ clients: 1 })
  await client.close()
  await until('the socket had closed', () => site.sockets.clients.size === 0)
  answer()
  await site.until({ clients: 0, loads: 1, loaded: 0 })
  t.deepEqual(site.errors, [])
})

test('reports a room that fails, serves the others, and keeps the writes until it works', async (t) => {
  let isBroken = true
  const site = await Site.open(t, { options: (name) => (name === 'a' && isBroken ? Promise.reject(new Error('down')) : {}) })
  t.equal(await site.refusalOf('a'), 'ERR_BYE failed')
  t.deepEqual([site.errors, site.rooms.names(), site.rooms.statistics().clients], [['a: down'], [], 0])
  const client = site.client('a')
  client.counter('n').increment()
  await site.ready('b')
  isBroken = false
  await client.settled()
  t.equal(await site.count('a'), 1)
})

test('drops a room that has clients, unless the application has it open', async (t) => {
  const site = await Site.open(t)
  const client = await site.ready('a')
  client.on('unsure', () => {})
  site.accepting = {}
  const store = await site.rooms.open('a')
  t.match(await site.rooms.drop('a').then(String, String), /ERR_LOCKED|is open/)
  t.equal(site.rooms.statistics().clients, 1)
  await store.close()
  client.counter('n').increment()
  await site.rooms.drop('a')
  await until('the client was refused', () => site.refused.length > 0)
  t.deepEqual([site.rooms.names(), site.errors], [[], []])
})

for (const [limit, paths] of Object.entries({ allClientsMax: 'aab', clientRoomsMax: 'abbc', openMax: 'abc' })) {
  test(`refuses a client above ${limit}, until another has left`, async (t) => {
    const site = await Site.open(t, { limits: { [limit]: 2 } })
    const [last, admitted] = [paths.slice(-1), [...paths.slice(0, -1)]]
    const [first] = await Promise.all(admitted.map((path) => site.ready(path)))
    t.equal(await site.refusalOf(last), 'ERR_BYE full')
    t.match(site.refused.join(), new RegExp(limit))
    await first?.close()
    await site.ready(last)
  })
}

test('refuses clients that cause loads too fast', async (t) => {
  const site = await Site.open(t, { limits: { allLoadsPerSecondMax: 1 } })
  for (const name of 'abcdefghijkl') site.client(name)
  await until('one was refused', () => site.refused.length > 0)
  t.match(site.refused[0] ?? '', /allLoadsPerSecondMax/)
})
