/**
 * Counts a visit in a room of the fleet, and prints the count. A page connects in the same way.
 *
 *     node user.js NAME ws://127.0.0.1:8080 TEAM/ROOM TOKEN
 */
import { createRooms } from 'pull-gossip/rooms'

const [host, proxy, room, token] = process.argv.slice(2)
if (token === undefined) throw new Error('usage: node user.js NAME PROXY TEAM/ROOM TOKEN')
const [team] = room.split('/')

const rooms = await createRooms({ host, journal: `data/${host}` })
const address = `${proxy}/?${new URLSearchParams({ team, token })}`
const connection = rooms.connect(address, { want: (name) => name.split('/')[0] === team })

const store = await rooms.open(room)
store.counter('visits').increment()
await connection.ready({ timeoutMs: 10_000 }).catch((error) => console.error(error.message))
console.log(store.counter('visits').value)
await rooms.close()
