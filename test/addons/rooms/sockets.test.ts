/**
 * Tests rooms on real files and sockets: through `replicate`, the package's codec and pull-net.
 */
import published from 'pull-json-doubleline'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { replicate } from '../../../addons/entries/stream.js'
import type { SessionError } from '../../../lib/base/errors.js'
import { createRooms, type RoomsOptions } from '../../../addons/entries/rooms.js'
import { doubleline } from '../../../addons/entries/codec.js'
import { holdSocket } from '../../../lib/transport/socket.js'
import * as pullNet from '../../../addons/entries/tcp.js'
import { Mux } from '../adapters/stream/stand-ins.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'

async function roomsAt(t: Test, host: string, options: Partial<RoomsOptions> = {}) {
  const journal = scratchFolder()
  const rooms = await createRooms({ host, journal, ...options })
  t.teardown(() => rooms.close())
  return rooms
}

/** Returns a socket whose other end goes to `serve`. */
async function socketTo(t: Test, serve: (socket: Socket) => unknown): Promise<Socket> {
  const server = createServer((socket) => void serve(socket)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => void server.close())
  return connect((server.address() as AddressInfo).port, '127.0.0.1')
}

test('replicates a room that is closed at both ends when replicate carries it over TCP', async (t) => {
  const [ann, bob, pub] = [await roomsAt(t, 'ann'), await roomsAt(t, 'bob'), await roomsAt(t, 'pub')]
  await (await bob.open('lunch')).close()
  bob.review('lunch')
  for (const phone of [ann, bob])
    replicate(phone, await socketTo(t, (socket) => replicate(pub, socket, { allow: true })), { want: true })
  const changed = once(bob as never, 'change')
  const store = await ann.open('lunch')
  store.counter('soup').increment(3)
  await store.close()
  t.deepEqual(await changed, ['lunch'])
  t.equal((await bob.open('lunch')).counter('soup').value, 3)
})

test('refuses a room when options returns nothing for it', async (t) => {
  const rooms = await roomsAt(t, 'pub', { options: (name) => (name === 'known' ? {} : undefined) })
  await rooms.open('known')
  t.match(await rooms.open('other').then(() => 'opened', String), /ERR_OPTION.*return \{\}/)
})

test('delivers a write when the rooms close in the same turn', async (t) => {
  const [ann, pub] = [await roomsAt(t, 'ann'), await roomsAt(t, 'pub')]
  replicate(ann, await socketTo(t, (socket) => replicate(pub, socket, { allow: true })), { want: true })
  const store = await ann.open('lunch')
  store.counter('soup').increment()
  await ann.close()
  t.equal((await pub.open('lunch')).counter('soup').value, 1)
})

test(
  "keeps rooms apart, also through a restart, when the README's pipeline carries names that are special elsewhere",
  slow,
  async (t) => {
    const names = [
      '.',
      '..',
      '../up',
      'a/b',
      'a\\b',
      'CON',
      'a',
      'A',
      'a.',
      '%61',
      '__proto__',
      'constructor',
      '"',
      '$',
      '?'.repeat(64)
    ]
    const journal = scratchFolder()
    const [ann, pub] = [await roomsAt(t, 'ann'), await createRooms({ host: 'pub', journal })]
    const server = pullNet.createServer((tcp) => {
      pull(tcp, doubleline.parse(), pub.createStream({ allow: true }), doubleline.stringify(), tcp)
    })
    const tcp = pullNet.connect(server.listen(0, '127.0.0.1').address()?.port ?? 0, '127.0.0.1')
    pull(tcp, doubleline.parse(), ann.createStream({ want: true }), doubleline.stringify(), tcp)
    await Promise.all(names.map(async (name) => {
      const store = await ann.open(name)
      store.set('names').add(name)
      await store.settled()
    }))
    await pub.close()
    server.close()
    const again = await roomsAt(t, 'pub', { journal })
    t.deepEqual(again.names().sort(), [...names].sort())
    for (const name of names) t.deepEqual([...(await again.open(name)).set('names').value], [name])
  }
)

test('keeps text that is not ASCII when pull-json-doubleline gets one byte at a time', async (t) => {
  const [ann, pub] = [await roomsAt(t, 'änn'), await roomsAt(t, 'pub')]
  const bytewise = () => pull(pull.map((text: string) => [...Buffer.from(text)].map((byte) => Buffer.of(byte))), pull.flatten())
  const wire = () => pull(published.stringify(), bytewise() as pull.Through<string, Uint8Array>, published.parse())
  const [left, right] = [ann.createStream({ want: true }), pub.createStream({ allow: true })]
  pull(left, wire(), right, wire(), left)
  const store = await ann.open('lunch')
  store.register('süß').write('🍜')
  await store.settled()
  t.equal((await pub.open('lunch')).register('süß').value, '🍜')
})

test("applies the rooms' frameBytesMax when replicate parses the frames", async (t) => {
  const pub = await roomsAt(t, 'pub', { limits: { frameBytesMax: 100 } })
  const ends: ((error: SessionError | null) => void)[] = []
  for (const [bytes, code] of [[100, undefined], [101, 'ERR_SIZE']] as const) {
    const ended = new Promise<SessionError | null>((resolve) => ends.push(resolve))
    const socket = await socketTo(t, (other) => replicate(pub, other, { allow: true, onEnd: ends.pop() }))
    socket.resume().end(`${'{"$":["hi",1,"hand"]}'.padEnd(bytes)}\n\n`)
    t.equal((await ended)?.code, code)
  }
})

test('frees the channel of a Protomux when the rooms close while they wait for the peer', async (t) => {
  const [ann, pub, next] = [await roomsAt(t, 'ann'), await roomsAt(t, 'pub'), await roomsAt(t, 'next')]
  const [left, right] = Mux.pair()
  const ended = new Promise((onEnd) => replicate(pub, right, { allow: true, onEnd }))
  replicate(ann, left, { want: true })
  const store = await ann.open('lunch')
  store.counter('soup').increment()
  t.deepEqual(await store.settled(), ['pub'])
  await ann.close()
  t.equal(await ended, null)
  await pub.close()
  t.doesNotThrow(() => replicate(next, right, { allow: true })())
})

test('leaves a socket open when the rooms let go of it for a Protomux', async (t) => {
  const stream = (await roomsAt(t, 'ann')).createStream({ want: true })
  const socket = await socketTo(t, (other) => other.resume().on('error', () => {}))
  t.teardown(() => void socket.destroy())
  await once(socket, 'connect')
  const { connection, letGo } = holdSocket(socket)
  stream.sink(doubleline.parse()(connection.source))
  connection.sink(doubleline.stringify()(stream.source))
  letGo()
  t.ok(socket.writable)
})
