/**
 * Plays a server, a slow line and the pages that fetch the server's notes over WebSockets. The
 * argument is the system. All limits are the defaults.
 */
import { randomBytes } from 'node:crypto'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket, WebSocketServer } from 'ws'
import type * as Browser from '../../addons/entries/browser.js'
import type * as Nodes from '../../addons/entries/node.js'
import type * as Kinds from '../../addons/entries/kinds.js'
import { built } from '../built.js'
import { serve } from '../deeds.js'
import { freePort, portOf } from '../loopback.js'
import { SlowLine } from '../slow-line.js'

export type Scene = { kbit: number; notes: number; pages: number; cutMs?: number }

type System = {
  /** Resolves with the server's port. */
  serve(notes: ReadonlyMap<string, string>): Promise<number>
  /** Opens a page, and returns a function that says whether it has a note. */
  visit(url: string): (name: string) => boolean
}

const systems: Record<string, () => Promise<System>> = {
  'ours': async () => {
    const [nodes, browser] = [await built<typeof Nodes>('node'), await built<typeof Browser>('browser')]
    const { register } = await built<typeof Kinds>('kinds')
    Object.assign(globalThis, { WebSocket })
    return {
      async serve(notes) {
        const port = await freePort()
        const node = nodes.createNode({ host: 'server', listen: `ws://127.0.0.1:${port}` })
        for (const [name, text] of notes) node.store.register(name).write(text)
        await node.ready()
        return port
      },
      visit(url) {
        const { store } = browser.createNode({ connect: url, kinds: [register] })
        return (name) => store.register(name).value !== undefined
      }
    }
  },
  'yjs': async () => {
    const [{ Doc }, { WebsocketProvider }] = [await import('yjs'), await import('y-websocket')]
    const { getYDoc, setupWSConnection } = await import('@y/websocket-server/utils')
    return {
      serve(notes) {
        for (const [name, text] of notes) getYDoc('notes').getMap('notes').set(name, text)
        const server = createServer()
        new WebSocketServer({ server }).on('connection', setupWSConnection)
        return portOf(server)
      },
      visit(url) {
        const doc = new Doc()
        void new WebsocketProvider(url, 'notes', doc, { WebSocketPolyfill: WebSocket, disableBc: true })
        return (name) => doc.getMap('notes').get(name) !== undefined
      }
    }
  }
}

/** All scenes start together. This lets the other processes finish loading. */
const quietMs = 10_000

const system = await (systems[process.argv[2] ?? ''] as () => Promise<System>)()

const deeds = {
  /** Resolves when all pages have all notes, or after `msMax`. `firstMs` is null if no page got the first note. */
  async play({ kbit, notes, pages, cutMs }: Scene, noteLength: number, msMax: number) {
    const names = Array.from({ length: notes }, (_, i) => `note/${i}`)
    const textOf = (): string => randomBytes(noteLength).toString('base64url').slice(0, noteLength)
    const line = new SlowLine(kbit)
    const port = await line.open(await system.serve(new Map(names.map((name) => [name, textOf()]))))
    await sleep(quietMs)
    const startedAt = performance.now()
    let waiting = Array.from({ length: pages }, () => system.visit(`ws://127.0.0.1:${port}`))
    if (cutMs !== undefined) setInterval(() => line.cut(), cutMs)
    let firstMs: number | null = null
    while (waiting.length > 0 && performance.now() < startedAt + msMax) {
      await sleep(100)
      if (waiting.some((has) => has('note/0'))) firstMs ??= performance.now() - startedAt
      waiting = waiting.filter((has) => !has(`note/${notes - 1}`) || !names.every(has))
    }
    return { ms: performance.now() - startedAt, firstMs, bytes: line.bytes, finished: pages - waiting.length }
  }
}

export type Deeds = typeof deeds

serve(deeds)
