/**
 * Runs a server or a user of the row `fleet`. Their journal is a folder, or a URL of PostgreSQL.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import pg from 'pg'
import { WebSocketServer } from 'ws'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { watchTurns } from '../longest-turn.js'

const { createRooms, journalsInFolder } = await built<typeof import('../../addons/entries/rooms.js')>('rooms')
const { roomsInPostgres } = await built<typeof import('../../addons/entries/postgres.js')>('postgres')
const { replicate } = await built<typeof import('../../addons/entries/stream.js')>('stream')

let rooms: Awaited<ReturnType<typeof createRooms>>
let [statements, posts] = [0, 0]

// The rooms make their own pools, as they do for users.
pg.Pool = class extends pg.Pool {
  constructor(config?: pg.PoolConfig) {
    super(config)
    this.on('acquire', () => void (statements += 1))
  }
}

const deeds = {
  async start(host: string, place: string, schema?: string): Promise<void> {
    const journal = schema === undefined ? journalsInFolder(place, { durable: 'sync' }) : roomsInPostgres(place, { schema })
    rooms = await createRooms({ host, journal })
  },

  async listen(): Promise<string> {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
    await once(server.on('connection', (socket) => replicate(rooms, socket, { allow: true, onEnd() {} })), 'listening')
    return `ws://127.0.0.1:${(server.address() as AddressInfo).port}`
  },

  /** Each dial takes the next address, as a balancer would. */
  async join(addresses: string[]): Promise<void> {
    let dials = 0
    await rooms.open('chat')
    await rooms.connect(() => addresses[dials++ % addresses.length] ?? '').ready()
  },

  /** Writes 100 random characters to each of `names` in turn, in bursts. Each burst waits for its confirmation. */
  async write(
    room: string,
    bursts: number,
    size: number,
    { names = Infinity, disk = false }: { names?: number; disk?: boolean }
  ) {
    const store = await rooms.open(room)
    for (let burst = 0; burst < bursts; burst += 1) {
      for (let i = 0; i < size; i += 1) store.register(`post/${posts++ % names}`).write(randomBytes(75).toString('base64'))
      await store.settled({ disk })
    }
    await store.close()
  },

  open: async (room: string): Promise<void> => void await rooms.open(room),

  /** Watching costs CPU, so call this last. */
  async longestTurnOfLoad(room: string): Promise<number> {
    const longest = watchTurns()
    await rooms.open(room)
    return longest()
  },

  usage: () => ({ cpuMs: cpuMs(), statements, residentMb: process.memoryUsage.rss() / 1e6 }),
  close: (): Promise<void> => rooms.close()
}

export type Deeds = typeof deeds

serve(deeds)
