/**
 * Runs one process of a web application with a rate limit and a Socket.IO server. The processes
 * share their state through pull-gossip or through Redis, as the argument says.
 */
import { createServer } from 'node:http'
import { setImmediate } from 'node:timers/promises'
import { Server } from 'socket.io'
import { io } from 'socket.io-client'
import type * as Nodes from '../../addons/entries/node.js'
import type * as RateLimit from '../../addons/entries/rate-limit.js'
import type * as SocketIo from '../../addons/entries/socket.io.js'
import type * as Kinds from '../../addons/entries/kinds.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { portOf } from '../loopback.js'
import { Messages } from '../message.js'

/** The part of a store for express-rate-limit that a request uses. */
type Limiter = { init(options: { windowMs: number }): unknown; increment(key: string): unknown }

const [system = '', port = '', host = ''] = process.argv.slice(2)
const address = `127.0.0.1:${port}`

async function ours(): Promise<{ limiter: Limiter; adapter: unknown }> {
  const { createNode } = await built<typeof Nodes>('node')
  const { expiringCounter } = await built<typeof Kinds>('kinds')
  const node = createNode({ host, kinds: [expiringCounter], [host === 'alpha' ? 'listen' : 'connect']: `tcp://${address}` })
  await node.ready()
  return {
    limiter: (await built<typeof RateLimit>('rate-limit')).rateLimitStore(node.store),
    adapter: (await built<typeof SocketIo>('socket.io')).createAdapter(node)
  }
}

async function redis(): Promise<{ limiter: Limiter; adapter: unknown }> {
  const { createClient } = await import('redis')
  const [publisher, subscriber] = [createClient({ url: `redis://${address}` }), createClient({ url: `redis://${address}` })]
  await Promise.all([publisher, subscriber].map((client) => client.on('error', () => {}).connect()))
  return {
    limiter: new (await import('rate-limit-redis')).RedisStore({ sendCommand: (...words) => publisher.sendCommand(words) }),
    adapter: (await import('@socket.io/redis-adapter')).createAdapter(publisher, subscriber)
  }
}

const { limiter, adapter } = await (system === 'ours' ? ours() : redis())
await limiter.init({ windowMs: 60_000 })
const http = createServer()
const server = new Server(http, { adapter })
const httpPort = await portOf(http)
const messages = new Messages(host)

let awaited = { left: 0, resolve: (): void => {} }
let onPong = (): void => {}
server.on('ping', () => server.serverSideEmit('pong'))
server.on('pong', () => onPong())

/** Resolves when the other server has answered, and so has got all earlier messages. */
function roundTrip(): Promise<void> {
  server.serverSideEmit('ping')
  return new Promise((resolve) => {
    onPong = resolve
  })
}

/** Runs `step` so often, each time in a turn of its own, and returns the µs that each run took. */
async function timed(count: number, step: (i: number) => unknown): Promise<number[]> {
  const times: number[] = []
  for (let i = 0; i < count; i += 1) {
    const at = performance.now()
    await step(i)
    times.push((performance.now() - at) * 1_000)
    await setImmediate()
  }
  return times
}

const deeds = {
  cpuMs,
  hits: (count: number, keys: number) => timed(count, (i) => limiter.increment(`10.0.0.${i % keys}`)),
  roundTrips: (count: number) => timed(count, roundTrip),
  /** Broadcasts to all clients, and waits for the other server after each burst. */
  broadcast: async (bursts: number, size: number) => {
    for (let burst = 0; burst < bursts; burst += 1) {
      for (let i = 0; i < size; i += 1) server.emit('change', messages.next('name', 1))
      await roundTrip()
    }
  },
  /** Connects a client to this process's server. */
  connect: () => new Promise<void>((resolve) => {
    const socket = io(`ws://127.0.0.1:${httpPort}`, { transports: ['websocket'] })
    socket.on('change', () => {
      awaited.left -= 1
      if (awaited.left === 0) awaited.resolve()
    })
    socket.once('connect', resolve)
  }),
  /** Resolves when the client has got so many more broadcasts. */
  hear: (count: number) =>
    new Promise<void>((resolve) => {
      awaited = { left: count, resolve }
    })
}

export type Deeds = typeof deeds

serve(deeds)
