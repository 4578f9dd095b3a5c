/**
 * Runs a hub that many peers dial, and that sends each of its writes to all of them. The arguments are
 * the system and the number of peers.
 */
import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import type * as Main from '../../index.js'
import type * as Codecs from '../../addons/entries/codec.js'
import type * as Tcp from '../../addons/entries/tcp.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { portOf } from '../loopback.js'

type Hub = {
  port: number
  /** Sends a new count to all peers. Resolves with the number of peers that have confirmed it. */
  write(): Promise<number>
  /** Sends a new count to all peers, and asks for no confirmation. */
  send(): void
}

const [system = '', peers = ''] = process.argv.slice(2)

const news = new EventEmitter()
let ended = 0

function onEnd(): void {
  ended += 1
  if (ended === Number(peers)) news.emit('empty')
}

const hubs: Record<string, () => Promise<Hub>> = {
  'ours': async () => {
    const [{ createStore }, { doubleline }, tcp] = await Promise.all([
      built<typeof Main>('index'),
      built<typeof Codecs>('codec'),
      built<typeof Tcp>('tcp')
    ])
    const store = createStore({ host: 'hub', limits: { peersMax: Number(peers) } })
    let accepted = 0
    const server = tcp.createServer((connection) => {
      accepted += 1
      const stream = store.createStream({ id: `connection ${accepted}`, onEnd })
      stream.sink(doubleline.parse()(connection.source))
      connection.sink(doubleline.stringify()(stream.source))
    })
    return {
      port: server.listen(0, '127.0.0.1').address()?.port ?? 0,
      write: async () => {
        store.counter('calls').increment()
        return (await store.settled()).length
      },
      send: () => void store.counter('calls').increment()
    }
  },
  'socket.io': async () => {
    const http = createServer()
    const server = new (await import('socket.io')).Server(http)
    // `disconnect` comes before the WebSocket is closed, which is most of the work.
    http.on('connection', (socket) => socket.on('close', onEnd))
    let calls = 0
    return {
      port: await portOf(http),
      write: async () => (await server.timeout(60_000).emitWithAck('calls', calls += 1)).length,
      send: () => void server.emit('calls', calls += 1)
    }
  }
}

const hub = await hubs[system]?.() as Hub
const empty = once(news, 'empty')

const deeds = {
  port: () => hub.port,
  cpuMs,
  write: () => hub.write(),
  /** Sends `count` writes, `gapMs` apart. */
  send: async (count: number, gapMs: number) => {
    for (let i = 0; i < count; i += 1) {
      hub.send()
      await setTimeout(gapMs)
    }
  },
  /** Resolves when all peers have left. */
  empty: () => empty
}

export type Deeds = typeof deeds

serve(deeds)
