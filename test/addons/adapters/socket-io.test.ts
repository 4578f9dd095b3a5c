/**
 * Tests the Socket.IO adapter on three nodes in memory. The namespaces and sockets are stand-ins;
 * test/system/adapters runs the real server.
 */
import type { Adapter } from 'socket.io-adapter'
import test, { type Test } from 'tape'
import { createAdapter } from '../../../addons/entries/socket.io.js'
import { memory, type GossipNode } from '../../../addons/entries/node.js'
import { deadlineMs } from '../../support/deadline.js'
import { listening, memberOf, until } from '../../support/nodes.js'
import { warningsIn } from '../../support/warnings.js'

/** A server with one namespace and one socket. The socket has the host's name as its id. */
class Server {
  readonly adapter: Adapter
  /** The data of the packets that the socket received. */
  readonly received: unknown[] = []
  /** Handles `serverSideEmit` of other servers. */
  onEmit = (answer: (value: unknown) => void): void => answer(this.node.host)

  constructor(readonly node: GossipNode, room: string) {
    const id = node.host
    const sockets = new Map<string, object>()
    this.adapter = new (createAdapter(node))({
      name: '/',
      sockets,
      server: { encoder: { encode: ({ data }: { data: unknown[] }) => [data] } },
      _onServerSideEmit: (packet: unknown[]) => this.onEmit(packet.at(-1) as (value: unknown) => void)
    })
    void this.adapter.addAll(id, new Set([id, room]))
    sockets.set(id, {
      id,
      handshake: {},
      rooms: this.adapter.socketRooms(id),
      client: { writeToEngine: (packets: unknown[][]) => this.received.push(...packets.flat()) },
      join: (rooms: string[]) => this.adapter.addAll(id, new Set(rooms)),
      leave: (left: string) => this.adapter.del(id, left)
    })
  }

  /** Asks the other servers, and resolves with the error and the sorted answers. */
  ask(): Promise<unknown[]> {
    return new Promise((resolve) => {
      this.adapter.serverSideEmit(['who', (error: unknown, values: string[]) => resolve([error, [...values].sort()])])
    })
  }
}

/** Starts three servers that know each other. The sockets of `a` and `b` are in the room `red`. */
async function servers(t: Test): Promise<[Server, Server, Server]> {
  t.timeoutAfter(deadlineMs)
  const network = memory()
  const a = memberOf(t, network, 'a')
  await listening(a)
  const [b, c] = [memberOf(t, network, 'b', { connect: 'memory://a' }), memberOf(t, network, 'c', { connect: 'memory://a' })]
  await Promise.all([b.ready(), c.ready()])
  const all: [Server, Server, Server] = [new Server(a, 'red'), new Server(b, 'red'), new Server(c, 'blue')]
  for (const { adapter } of all) {
    let count = 0
    await until('the server knows both others', () => {
      void adapter.serverCount().then((now) => count = now)
      return count === 3
    })
  }
  return all
}

function to(...rooms: string[]): { rooms: Set<string> } {
  return { rooms: new Set(rooms) }
}

/** Broadcasts a last packet to all sockets, and returns what each received before it. */
async function receivedBy(all: readonly Server[]): Promise<unknown[][]> {
  all[0]?.adapter.broadcast({ data: ['last'] }, to())
  await until('all have the last packet', () => all.every(({ received }) => received.includes('last')))
  return all.map(({ received }) => received.slice(0, -1))
}

test('broadcasts once and in order, only to the chosen sockets of all servers', async (t) => {
  const all = await servers(t)
  const [{ adapter }] = all
  adapter.broadcast({ data: ['red'] }, to('red'))
  adapter.broadcast({ data: ['local'] }, { ...to(), flags: { local: true } })
  adapter.broadcast({ data: ['not b'] }, { ...to(), except: new Set(['b']) })
  t.deepEqual(await receivedBy(all), [['red', 'local', 'not b'], ['red'], ['not b']])
})

test('delivers the same values on another server when JSON lacks them', async (t) => {
  const all = await servers(t)
  const data = [Buffer.from('0123456789').subarray(2, 5), new Date(1_000), '~b text', [null, NaN, undefined, -Infinity]]
  all[0].adapter.broadcast({ data }, to('b'))
  t.deepEqual(await receivedBy(all), [[], data, []])
})

test('makes the sockets of other servers join and leave a room', async (t) => {
  const all = await servers(t)
  const [{ adapter }] = all
  adapter.addSockets(to('c'), ['red'])
  adapter.delSockets(to('b'), ['red'])
  adapter.broadcast({ data: ['red'] }, to('red'))
  t.deepEqual(await receivedBy(all), [['red'], [], ['red']])
})

test('waits for all other servers when it fetches sockets or asks', async (t) => {
  const [, b] = await servers(t)
  const sockets = await b.adapter.fetchSockets(to()) as { id: string }[]
  t.deepEqual(sockets.map(({ id }) => id).sort(), ['a', 'b', 'c'])
  t.deepEqual(await b.ask(), [null, ['a', 'c']])
})

test('stops waiting for a server when it closes without an answer', async (t) => {
  const [a, , c] = await servers(t)
  c.onEmit = () => void c.adapter.close()
  t.deepEqual(await a.ask(), [null, ['b']])
  t.equal(await a.adapter.serverCount(), 2)
})

test('closes quietly when all servers close in turn, even after a last broadcast', async (t) => {
  const warnings = warningsIn(t)
  const [a, b, c] = await servers(t)
  await Promise.all([b, c].map(({ node }) => node.store.settled()))
  await a.node.close()
  await b.node.close()
  t.deepEqual(warnings, [])
  c.adapter.broadcast({ type: 2, data: ['lost'] }, { rooms: new Set() })
  await c.node.close()
  t.deepEqual(warnings, [])
})
