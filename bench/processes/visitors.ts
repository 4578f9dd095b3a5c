/**
 * Plays the pages that visit processes/site.ts, with each system's own client. The arguments are the
 * system and the port.
 */
import { WebSocket } from 'ws'
import type * as Clients from '../../addons/entries/client.js'
import { built } from '../built.js'
import { serve } from '../deeds.js'

const [system = '', port = ''] = process.argv.slice(2)
const url = `ws://127.0.0.1:${port}`

/** How many pages connect at the same time. */
const atOnce = 20

const { createClient } = await built<typeof Clients>('client')

/** Each connects, gets the counter's value, adds one, waits until the server has that, and leaves. */
const visits: Record<string, () => Promise<void>> = {
  'ours': async () => {
    const client = createClient({ connect: url, WebSocket })
    const votes = client.counter('votes')
    votes.subscribe(() => {})
    await client.ready()
    votes.increment()
    await client.settled()
    await client.close()
  },
  'socket.io': async () => {
    const socket = (await import('socket.io-client')).io(url, { transports: ['websocket'], forceNew: true })
    await new Promise((resolve) => {
      socket.once('votes', resolve)
    })
    await socket.emitWithAck('vote')
    socket.close()
  },
  // A counter that loses no vote has one entry for each document. The server confirms nothing, but
  // reads the vote before the end of the connection.
  'yjs': async () => {
    const [{ Doc }, { WebsocketProvider }] = [await import('yjs'), await import('y-websocket')]
    const doc = new Doc()
    const provider = new WebsocketProvider(url, 'site', doc, { WebSocketPolyfill: WebSocket, disableBc: true })
    await new Promise((resolve) => {
      provider.once('sync', resolve)
    })
    doc.getMap<number>('votes').set(String(doc.clientID), 1)
    const closed = new Promise((resolve) => {
      provider.ws.once('close', resolve)
    })
    provider.destroy()
    doc.destroy()
    await closed
  }
}

let updates = 0
let awaited = { updates: Infinity, resolve: (): void => {} }

function countUpdate(): void {
  updates += 1
  if (updates === awaited.updates) awaited.resolve()
}

/** Each connects, gets the counter's value, and stays to get its changes. */
const watches: Record<string, () => Promise<unknown>> = {
  'ours': () => {
    const client = createClient({ connect: url, WebSocket })
    client.counter('votes').subscribe(countUpdate)
    return client.ready()
  },
  'socket.io': async () => {
    const socket = (await import('socket.io-client')).io(url, { transports: ['websocket'], forceNew: true })
    socket.on('votes', countUpdate)
    return new Promise((resolve) => {
      socket.once('votes', resolve)
    })
  }
}

async function repeat(count: number, step: () => Promise<unknown>): Promise<void> {
  let left = count
  await Promise.all(Array.from({ length: atOnce }, async () => {
    while (left-- > 0) await step()
  }))
}

const deeds = {
  visit: (count: number) => repeat(count, visits[system] as () => Promise<void>),
  watch: (count: number) => repeat(count, watches[system] as () => Promise<unknown>),
  /** The values that all these clients have got together. */
  updates: () => updates,
  /** Resolves when they have got so many. */
  reach: (count: number) => new Promise<void>((resolve) => {
    awaited = { updates: count, resolve }
    if (updates >= count) resolve()
  })
}

export type Deeds = typeof deeds

serve(deeds)
