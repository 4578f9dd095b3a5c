/**
 * Runs one server of the crash histories. Its argument is the JSON of `ServerSettings`.
 */
import { WebSocketServer } from 'ws'
import { replicate } from '../../../../addons/entries/stream.js'
import { PostgresStorage, type Settings } from '../../../../addons/postgres/storage.js'
import { pubOptions } from '../../../../addons/entries/private.js'
import { createRooms, type RoomOptions } from '../../../../addons/entries/rooms.js'
import { signed } from '../../../../addons/entries/signed.js'

export type ServerSettings = {
  url: string
  port: number
  storage: Partial<Settings>
  idleMs: number
  ticket: string
  keys: Parameters<typeof signed>[0]['keys']
}

const { url, port, storage, idleMs, ticket, keys } = JSON.parse(process.argv[2] ?? '') as ServerSettings

async function options(name: string): Promise<RoomOptions> {
  if (name === 'signed') return { signed: await signed({ keys, follow: 'all', device: 'one' }) }
  return name === 'plain' ? { authorize: () => ({ read: true, write: true, sets: true }) } : pubOptions(ticket)
}

process.on('disconnect', () => process.exit())
createRooms({ host: 'pub', journal: new PostgresStorage(url, storage), options, limits: { idleMs } }).then((rooms) => {
  rooms.on('error', () => {}).on('refused', () => {})
  new WebSocketServer({ host: '127.0.0.1', port }, () => process.send?.(null)).on('connection', (socket, request) => {
    if (request.url === '/client') rooms.accept('plain', socket, { create: true })
    else replicate(rooms, socket, { allow: true, onEnd() {} })
  })
}, (error: Error) => process.send?.(error.message))
