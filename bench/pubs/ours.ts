/**
 * Runs a pub of private groups in a folder, and their members.
 */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { WebSocket, WebSocketServer } from 'ws'
import type { RoomJournals } from '../../addons/entries/rooms.js'
import { built } from '../built.js'
import { timeoutMs, type Chat } from './chat.js'

const { createRooms } = await built<typeof import('../../addons/entries/rooms.js')>('rooms')
const { createPub } = await built<typeof import('../../addons/entries/pub.js')>('pub')
const { createSecret, openGroup } = await built<typeof import('../../addons/entries/private.js')>('private')
const { replicate } = await built<typeof import('../../addons/entries/stream.js')>('stream')

const limits = { helloMs: timeoutMs, timeoutMs }

/** Members store nothing, so that the pub has the disk to itself. */
const nowhere: RoomJournals = {
  remove: async () => {},
  open: async () => ({
    durable: 'sync',
    doubt: 'there was no journal',
    damaged: false,
    source: null,
    onFault: null,
    load() {},
    write: (_, done) => void setImmediate(done, null),
    rewrite: (done) => void setImmediate(done, null),
    close: (done) => void setImmediate(done, null)
  })
}

export const chat: Chat = {
  async createRoom() {
    const secret = await createSecret()
    const { room, ticket } = await openGroup(secret)
    return { name: room, secret, ticket }
  },

  async listen(folder, rooms) {
    const tickets = new Map(rooms.map(({ name, ticket }) => [name, ticket]))
    const pub = await createPub({
      host: 'pub',
      journal: join(folder, 'pub'),
      tickets: (room) => tickets.get(room),
      limits: { ...limits, openMax: 2 * rooms.length },
      storeLimits: limits
    })
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
    await once(server.on('connection', (socket) => replicate(pub, socket)), 'listening')
    return (server.address() as AddressInfo).port
  },

  async join(url, room, host, hear) {
    const group = await openGroup(room.secret)
    const rooms = await createRooms({ host, limits, journal: nowhere, options: () => ({ group, limits }) })
    const store = await rooms.open(room.name)
    store.on('change', ({ name }, from) => {
      if (from !== null && name.startsWith('chat/')) hear()
    })
    replicate(rooms, new WebSocket(url), { want: true })
    await new Promise((resolve) => store.once('sync', resolve))
    return (name, message) => void store.register(name).write(message)
  }
}
