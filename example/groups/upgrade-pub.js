/**
 * Keeps the groups that this pub admitted with pull-gossip 0.5.0. A new app does not need this file.
 *
 * That pub kept each group's ticket in the room `tickets`, or null after the group had moved.
 */
import { createSecret, openGroup, roomOf } from 'pull-gossip/private'
import { createRooms } from 'pull-gossip/rooms'

const tickets = new Map()
const rooms = await createRooms({ host: 'pub', journal: 'data' })
if (rooms.has('tickets')) {
  for await (const { name, value } of (await rooms.open('tickets')).entries()) tickets.set(name, value)
}
await rooms.close()

// The rooms of moved groups are listed too, so that nobody gets them admitted again.
const { ticket: ticketOfNobody } = await openGroup(await createSecret())
export const oldTicketOf = (room) => (tickets.has(room) ? tickets.get(room) ?? ticketOfNobody : undefined)

/** Lets the members that have missed a move see that their group is gone. */
export async function endMovedGroups(pub) {
  for (const [room, ticket] of tickets) {
    if (ticket === null && await assign(pub, room, 'nobody')) await pub.deleteRoom(room)
  }
}

export async function isOwnerless(pub, ticket) {
  const room = await roomOf(ticket)
  return Boolean(tickets.get(room)) && !(await pub.owners()).some((one) => one.rooms.includes(room))
}

/** Any member could move such a group. The first that wants to becomes its owner. */
export async function claim(pub, ticket, owner) {
  if (await isOwnerless(pub, ticket)) await assign(pub, await roomOf(ticket), owner)
}

/** Resolves with false if the room is retired. */
function assign(pub, room, owner) {
  return pub.reassign(room, owner).then(() => true, (error) => (error.code === 'ERR_OPTION' ? false : Promise.reject(error)))
}
