/**
 * Serves one counter to pages over WebSockets. The argument names the system. Nothing is written to a disk.
 */
import { createServer } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import type * as Nodes from '../../addons/entries/node.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { portOf } from '../loopback.js'
import { traffic } from '../sockets.js'

type Site = {
  port: number
  count(): number
  /** Adds one at the server. Not for yjs. */
  add?(): void
}

const sites: Record<string, () => Promise<Site>> = {
  'ours': async () => {
    const { createNode } = await built<typeof Nodes>('node')
    const node = createNode({ host: 'site', listen: 'ws://127.0.0.1:0', limits: { pendingMax: 1_000, clientsMax: 10_000 } })
    await node.ready()
    const votes = node.store.counter('votes')
    return {
      port: Number(new URL(node.info() ?? '').port),
      count: () => votes.value,
      add: () => {
        votes.increment()
      }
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
  /** Changes the counter so often in a second, for so many seconds. */
  change: async (perSecond: number, seconds: number) => {
    const timer = setInterval(() => site.add?.(), 1_000 / perSecond)
    await setTimeout(seconds * 1_000)
    clearInterval(timer)
  }
}

export type Deeds = typeof deeds

serve(deeds)
