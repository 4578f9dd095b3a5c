/**
 * Tests that the plugin carries rooms in the real secret-stack 6 and 8.
 */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import type { CarryOptions } from '../../../addons/entries/secret-stack.js'
import { windowBytes } from '../../../addons/adapters/secret-stack/flow-control-window.js'
import { createSecret, openGroup, pubOptions } from '../../../addons/entries/private.js'
import { createRooms, type GivenRoomLimits, type RoomOptions } from '../../../addons/entries/rooms.js'
import { until } from '../../support/nodes.js'
import { bare, dial, folder, net, relayTo, skip, ssb, started, type Opened } from './support.js'

type Rooms = Awaited<ReturnType<typeof createRooms>>
type Carrier = Opened & { rooms: Rooms; errors: string[] }

let hosts = 0

async function carrying(
  peer: Opened,
  options: CarryOptions,
  limits: GivenRoomLimits = {},
  ofRoom: RoomOptions = {}
): Promise<Carrier> {
  const journal = mkdtempSync(join(folder, 'rooms-'))
  const rooms = await createRooms({
    host: `host${hosts++}`,
    journal,
    options: () => ofRoom,
    limits: { backoffMsMin: 10, backoffMsMax: 50, ...limits }
  })
  const errors: string[] = []
  rooms.on('error', (error) => errors.push((error as Error).message))
  peer.pullGossip.carry(rooms, options)
  return Object.assign(peer, { rooms, errors })
}

async function add({ rooms }: Carrier, name: string, amount: number): Promise<void> {
  const store = await rooms.open(name)
  store.counter('n').increment(amount)
  await store.close()
}

async function counted({ rooms }: Carrier, name: string, value: number): Promise<void> {
  await until(`${name} had arrived`, () => rooms.has(name))
  const store = await rooms.open(name)
  await until(`${name} had ${value}`, () => store.counter('n').value === value)
  await store.close()
}

const streamsOf = (...peers: Carrier[]): string => peers.map(({ rooms }) => rooms.statistics().streams).join()

for (const version of [6, 8]) {
  test(`applies allow and want to the identity of the handshake in secret-stack ${version}`, { skip }, async (t) => {
    const pub = await carrying(await bare(t, { version }), { allow: (name, peer) => peer === ann.id && name === 'lunch' })
    const want: CarryOptions['want'] = (name, peer) => peer === pub.id && name !== 'diary'
    const ann: Carrier = await carrying(await bare(t, { version }), { want })
    const eve = await carrying(await bare(t, { version }), { want })
    const forbidden: string[] = []
    eve.rooms.on('forbidden', ({ name, stream }) => forbidden.push(`${name} ${stream}`))
    await Promise.all([add(ann, 'lunch', 1), add(ann, 'diary', 1), add(eve, 'lunch', 10)])
    await Promise.all([dial(pub, ann), dial(eve, pub)])
    await until('Eve was refused', () => forbidden.length > 0)
    await counted(pub, 'lunch', 1)
    await add(pub, 'lunch', 2)
    await counted(ann, 'lunch', 3)
    t.deepEqual([forbidden, ann.rooms.pending().filter(({ name }) => name === 'diary')], [[`lunch ${pub.id}`], []])
    const lunch = await ann.rooms.open('lunch')
    lunch.counter('n').increment(4)
    await ann.stop()
    await counted(pub, 'lunch', 7)
    t.deepEqual([pub.rooms.names(), pub.errors, ann.errors], [['lunch'], [], []])
    t.throws(() => lunch.counter('n').increment(), /ERR_CLOSED/)
  })

  test(`gives authorize the identity, and withdraws its right at a review, in secret-stack ${version}`, { skip }, async (t) => {
    const barred = new Set<string | null>()
    const pub = await carrying(
      await bare(t, { version }),
      { allow: true },
      {},
      { authorize: ({ id }) => ({ write: !barred.has(id) }) }
    )
    const ann = await carrying(await bare(t, { version }), { want: true })
    const lunch = await ann.rooms.open('lunch')
    await Promise.all([add(ann, 'lunch', 1), dial(ann, pub)])
    await counted(pub, 'lunch', 1)
    barred.add(ann.id)
    pub.rooms.review()
    await add(ann, 'lunch', 4)
    await until('the write was refused', () => lunch.doubts()[0]?.why === 'refused')
    t.equal((await pub.rooms.open('lunch')).counter('n').value, 1)
  })

  test(`holds data back while a peer sleeps, and goes on when it wakes, in secret-stack ${version}`, { skip }, async (t) => {
    const limits = { pingMs: 200, timeoutMs: 1_500, closeMs: 50, backoffMsMax: 1_000 }
    const pub = await carrying(await bare(t, { version, timers: {} }), { allow: true }, limits)
    const ann = await carrying(await bare(t, { version, timers: {} }), { want: true }, limits)
    const { address, sockets } = await relayTo(t, pub.getAddress('device'))
    const rpc = await promisify(ann.connect)(address)
    await add(ann, 'lunch', 1)
    const [here, there] = [await ann.rooms.open('lunch'), await pub.rooms.open('lunch')]
    await counted(pub, 'lunch', 1)
    // The relay reads on, and so counts all that the pub hands to muxrpc.
    for (const socket of sockets) socket.on('pause', () => socket.resume()).cork()
    const text = 'x'.repeat(10_000)
    for (let i = 0; i < 300; i++) there.register(`post/${i}`).write(text)
    await until('the pub had given up', () => streamsOf(pub) === '0')
    const unsentBytes = sockets[0]?.writableLength ?? 0
    t.ok((sockets[1]?.bytesRead ?? 0) < 2 * windowBytes && unsentBytes > 0, 'the pub has sent about one window')
    for (const socket of sockets) socket.uncork()
    await until('all had arrived', () => here.register('post/299').value === text && here.names().length === 301)
    t.equal(rpc.closed, false)
    for (const socket of sockets) socket.destroy()
    await until('the streams had ended with their connection', () => streamsOf(ann, pub) === '0,0')
    t.deepEqual(pub.errors, [])
  })

  /** Ann carries a room to a pub, and then her connection passes nothing more. */
  async function stalled(t: Test, timers: object) {
    const limits = { pingMs: 100, timeoutMs: 600, helloMs: 200, closeMs: 50 }
    const peer = (): Promise<Opened> => bare(t, { version, timers }, { limits })
    const [pub, ann] = [
      await carrying(await peer(), { allow: true }, limits),
      await carrying(await peer(), { want: true }, limits)
    ]
    const { address, sockets } = await relayTo(t, pub.getAddress('device'))
    const rpc = await promisify(ann.connect)(address)
    await add(ann, 'lunch', 1)
    await counted(pub, 'lunch', 1)
    ann.errors.length = 0
    for (const socket of sockets) socket.cork()
    return { ann, pub, rpc, sockets }
  }

  test(`lets secret-stack ${version} close a dead connection that carries rooms`, { skip }, async (t) => {
    const { rpc, sockets } = await stalled(t, { inactivity: 2_500 })
    for (const socket of sockets) socket.unpipe()
    t.ok(await until('the connection had closed', () => rpc.closed))
  })

  test(`carries rooms again in secret-stack ${version} when a stall outlasts a call`, { skip }, async (t) => {
    const { ann, pub, rpc, sockets } = await stalled(t, {})
    await until('Ann had called in vain', () => ann.errors.some((message) => message.includes('hello')))
    for (const socket of sockets) socket.uncork()
    await add(ann, 'lunch', 2)
    await counted(pub, 'lunch', 3)
    t.equal(rpc.closed, false)
  })
}

test('replicates when both ends want, and one carries its rooms only later', { skip }, async (t) => {
  const [ann, peer] = [await carrying(await bare(t), { allow: true, want: true }), await bare(t, { version: 6 })]
  await add(ann, 'a', 1)
  await dial(ann, peer)
  await until('Ann was told', () => ann.errors.length > 0)
  const bob = await carrying(peer, { allow: true, want: true })
  await add(bob, 'b', 2)
  await Promise.all([counted(bob, 'a', 1), counted(ann, 'b', 2)])
  t.match(ann.errors.join('\n'), /^.* carries no rooms now.*$/)
  t.throws(() => bob.pullGossip.carry(bob.rooms, { allow: true }), /already/)
  t.throws(() => bob.pullGossip.carry(bob.rooms, {}), /allow/)
})

test('carries a private group through a pub that cannot read it, and between its members', { skip }, async (t) => {
  const group = await openGroup(await createSecret())
  const pub = await carrying(await bare(t), { allow: (name) => name === group.room }, {}, pubOptions(group.ticket))
  const member = async (version: number) => carrying(await bare(t, { version }), { allow: true, want: true }, {}, { group })
  const [ann, bob] = [await member(6), await member(8)]
  const [here, there, held] = [
    await ann.rooms.open(group.room),
    await bob.rooms.open(group.room),
    await pub.rooms.open(group.room)
  ]
  // These boxes are larger than the window of a call.
  for (let i = 0; i < 60; i++) here.register(`post/${i}`).write('Soup? '.repeat(1_500))
  await Promise.all([dial(ann, pub), dial(pub, bob)])
  await until('Bob had all posts', () => there.names().length === 60)
  let exported = ''
  await held.exportTo(pull.drain((line: string) => void (exported += line)))
  t.deepEqual([exported.length > windowBytes, /Soup\?|post\/\d+"/.test(exported)], [true, false])
  t.deepEqual([...pub.errors, ...ann.errors, ...bob.errors], [])
  await pub.stop()
  await dial(bob, ann)
  await Promise.all([add(ann, group.room, 1), add(bob, group.room, 2)])
  await Promise.all([counted(ann, group.room, 3), counted(bob, group.room, 3)])
  t.equal(there.register('post/59').value, here.register('post/59').value)
})

test('names a peer of another net or without the plugin, and asks it no more', { skip }, async (t) => {
  const other = await carrying(await bare(t, {}, { net: 'dinner' }), { allow: true })
  const plain = await started(t, ssb.bare([], { keys: ssb.generate() }))
  const ann = await carrying(await bare(t), { want: true })
  for (const { store } of [ann, other]) store.on('error', () => {})
  await add(ann, 'lunch', 1)
  await Promise.all([dial(ann, other), dial(ann, plain)])
  await until('both were named', () => ann.errors.length === 2)
  t.deepEqual([other, plain].map(({ id }) => ann.errors.filter((error) => error.includes(id)).length), [1, 1])
  t.deepEqual([streamsOf(ann), ann.rooms.pending(), other.rooms.names()], ['0', [], []])
})

test('keeps an idle connection open when only rooms use it', { skip }, async (t) => {
  const start = (authorize: () => boolean): Promise<Opened> =>
    bare(t, { timers: { inactivity: 900 } }, { authorize, limits: { backoffMsMin: 30_000_000, backoffMsMax: 30_000_000 } })
  const [pub, ann] = [
    await carrying(await start(() => false), { allow: true }),
    await carrying(await start(() => true), { want: true })
  ]
  const rpc = await dial(ann, pub)
  await new Promise((resolve) => setTimeout(resolve, 2_000))
  t.deepEqual([rpc.closed, streamsOf(ann, pub)], [false, '1,1'])
})

test('keeps one stream for a connection, and ends one that brings no bytes', { skip }, async (t) => {
  const pub = await carrying(await bare(t), { allow: true })
  const rpc = await dial(await bare(t), pub)
  const [first, second] = [rpc.pullGossip.rooms(net, () => {}), rpc.pullGossip.rooms(net, () => {})]
  const endOf = ({ source }: typeof first): Promise<unknown> => new Promise((resolve) => pull.drain(() => {}, resolve)(source))
  await endOf(first)
  t.equal(streamsOf(pub), '1')
  second.sink((abort, cb) => void setTimeout(() => cb(abort, { not: 'bytes' })))
  await endOf(second)
  t.deepEqual([streamsOf(pub), rpc.closed], ['0', false])
  t.match(pub.errors.join(), /window/)
})
