/**
 * Runs one server of a fleet. All rooms are in PostgreSQL, so any server serves any user.
 *
 *     DATABASE_URL=postgres://… FLEET_KEY=… node server.js PORT [ADDRESS]
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { roomsInPostgres } from 'pull-gossip/postgres'
import { createRooms } from 'pull-gossip/rooms'
import { replicate } from 'pull-gossip/stream'
import { WebSocketServer } from 'ws'
import { allowOf } from './access.js'

const [port, address = '127.0.0.1'] = process.argv.slice(2)
if (!/^\d+$/.test(port) || !process.env.DATABASE_URL) throw new Error('usage: DATABASE_URL=… node server.js PORT [ADDRESS]')

const rooms = await createRooms({
  host: 'fleet',
  journal: roomsInPostgres(process.env.DATABASE_URL),
  options: () => ({ limits: { bytesMax: 16 << 20 } })
})
rooms.on('error', (error, room) => console.error(`${room ?? 'all rooms'}: ${error.message}`))

const server = createServer(async (request, response) => {
  if (request.url !== '/ready') return void response.writeHead(404).end()
  // Any answer shows that this server reaches the database.
  response.writeHead(await rooms.exists('ready').then(() => 200, () => 503)).end()
})

const sockets = new WebSocketServer({ noServer: true, maxPayload: 1 << 20 })
server.on('upgrade', (request, tcp, head) => {
  const allow = allowOf(request)
  if (allow === null) tcp.on('error', () => {}).end('HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\n', () => tcp.destroy())
  else sockets.handleUpgrade(request, tcp, head, (socket) => replicate(rooms, socket, { allow }))
})

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, async () => {
    server.close()
    await rooms.close()
    process.exit()
  })
}

await once(server.listen(Number(port), address), 'listening')
console.log(`listening at ${address}:${port}`)
