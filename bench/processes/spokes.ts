/**
 * Plays the peers of processes/hub.ts. The arguments are the system and the hub's port.
 */
import type * as Main from '../../index.js'
import type * as Codecs from '../../addons/entries/codec.js'
import type * as Tcp from '../../addons/entries/tcp.js'
import { built } from '../built.js'
import { serve } from '../deeds.js'

type Peer = { calls(): number; leave(): Promise<unknown> | void }

const [system = '', port = ''] = process.argv.slice(2)

/** How many peers connect at the same time. */
const atOnce = 20

const { createStore } = await built<typeof Main>('index')
const { doubleline } = await built<typeof Codecs>('codec')
const tcp = await built<typeof Tcp>('tcp')

const dials: Record<string, (host: string) => Promise<Peer>> = {
  'ours': async (host) => {
    const store = createStore({ host })
    const [stream, connection] = [store.createStream('hub'), tcp.connect(Number(port), '127.0.0.1')]
    stream.sink(doubleline.parse()(connection.source))
    connection.sink(doubleline.stringify()(stream.source))
    await store.ready()
    return { calls: () => store.counter('calls').value, leave: () => store.close() }
  },
  'socket.io': async () => {
    const socket = (await import('socket.io-client')).io(`ws://127.0.0.1:${port}`, { transports: ['websocket'], forceNew: true })
    let calls = 0
    socket.on('calls', (count: number, acknowledge?: () => void) => {
      calls = count
      acknowledge?.()
    })
    await new Promise<void>((resolve) => socket.once('connect', resolve))
    return { calls: () => calls, leave: () => socket.close() }
  }
}

const peers: Peer[] = []

const deeds = {
  connect: async (count: number) => {
    const dial = dials[system] as (host: string) => Promise<Peer>
    while (peers.length < count) {
      const hosts = Array.from({ length: Math.min(atOnce, count - peers.length) }, (_, i) => `peer ${peers.length + i}`)
      peers.push(...await Promise.all(hosts.map(dial)))
    }
  },
  /** How many peers have this count. */
  holding: (calls: number) => peers.filter((peer) => peer.calls() === calls).length,
  leave: async () => {
    await Promise.all(peers.map(async (peer) => peer.leave()))
  }
}

export type Deeds = typeof deeds

serve(deeds)
