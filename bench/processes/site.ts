/**
 * Serves one counter to pages over WebSockets. The argument names the system. Nothing is written to a disk.
 */
import { createServer } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import type { Answer, Hello, Request } from '../../lib/protocol/wire/client-messages.js'
import type * as Nodes from '../../addons/entries/node.js'
import type { Source } from '../../lib/base/pull.js'
import type { Connection } from '../../lib/transport/connection.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { portOf } from '../loopback.js'
import { traffic } from '../sockets.js'

type Site = {
  port: number
  count(): number
  /** Adds one at the server. Not for yjs. */
  add?(): void
  /** Only ours: plays one visit that adds one, without a socket. */
  visit?(): Promise<void>
}

/** How many visits `fill` plays at the same time. */
const atOnce = 1_000

const sites: Record<string, () => Promise<Site>> = {
  'ours': async () => {
    const { createNode } = await built<typeof Nodes>('node')
    let accept: (connection: Connection, from: null) => void = () => {}
    const direct: Nodes.Transport = {
      listen: (uri, given) => {
        accept = given
        return Promise.resolve({ uri, close: () => {} })
      },
      connect: () => Promise.reject(new Error('this transport only listens'))
    }
    const node = createNode({
      host: 'site',
      listen: ['ws://127.0.0.1:0', 'direct://site'],
      transports: { direct },
      // The row `watchers` adds one visitor to 10,000 clients.
      limits: { pendingMax: atOnce, clientsMax: 10_001 }
    })
    const uris: string[] = []
    node.on('listening', (uri) => uris.push(uri))
    await node.ready()
    const votes = node.store.counter('votes')
    return {
      port: Number(new URL(uris.find((uri) => uri.startsWith('ws:')) ?? '').port),
      count: () => votes.value,
      add: () => {
        votes.increment()
      },
      visit: () => new Promise((resolve) => accept(voter(resolve), null))
    }
  },
  'socket.io': async () => {
    const http = createServer()
    const server = new (await import('socket.io')).Server(http)
    let votes = 0
    const add = (): void => server.emit('votes', votes += 1)
    server.on('connection', (socket) => {
      socket.emit('votes', votes)
      socket.on('vote', (acknowledge: () => void) => {
        add()
        acknowledge()
      })
    })
    return { port: await portOf(http), count: () => votes, add }
  },
  'yjs': async () => {
    const [{ WebSocketServer }, { getYDoc, setupWSConnection }] = [await import('ws'), await import('@y/websocket-server/utils')]
    const server = createServer()
    new WebSocketServer({ server }).on('connection', setupWSConnection)
    return { port: await portOf(server), count: () => getYDoc('site').getMap('votes').size }
  }
}

/** The connection of a client that votes after the hello, and ends after the confirmation. */
function voter(onEnd: () => void): Connection {
  let answer: Parameters<Source<Uint8Array>>[1] = () => {}
  const hear = (message: Partial<Hello> & Answer): void => {
    const { visit, server, did } = message
    if (did !== undefined) answer(true)
    if (visit === undefined || server === undefined) return
    const request: Request = { do: [visit, server, 0, 1, [['counter', 'votes', 1]]] }
    answer(null, Buffer.from(`${JSON.stringify(request)}\n\n`))
  }
  return {
    client: 'default',
    source: (abort, cb) => (abort ? cb(abort) : void (answer = cb)),
    sink: (read) => {
      const next = (): void => read(null, (end, data) => {
        if (end) return onEnd()
        queueMicrotask(() => {
          hear(JSON.parse(Buffer.from(data ?? '').toString()) as Answer)
          next()
        })
      })
      next()
    },
    destroy: () => {}
  }
}

const site = await sites[process.argv[2] ?? '']?.() as Site

const deeds = {
  port: () => site.port,
  count: () => site.count(),
  cpuMs,
  add: () => site.add?.(),
  spent: () => {
    const { read, written } = traffic()
    return { cpuMs: cpuMs(), bytes: read + written }
  },
  /** Plays visits without sockets, which is several times as fast. */
  fill: async (visits: number) => {
    for (let done = 0; done < visits; done += atOnce)
      await Promise.all(Array.from({ length: atOnce }, async () => site.visit?.()))
  },
  /** Changes the counter so often in a second, for so many seconds. */
  change: async (perSecond: number, seconds: number) => {
    const timer = setInterval(() => site.add?.(), 1_000 / perSecond)
    await setTimeout(seconds * 1_000)
    clearInterval(timer)
  }
}

export type Deeds = typeof deeds

serve(deeds)
