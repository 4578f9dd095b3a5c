/**
 * A pub: admits groups within quotas, keeps their boxes, and cannot open them.
 */
import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { roomOf } from 'pull-gossip/private'
import { createPub } from 'pull-gossip/pub'
import { replicate } from 'pull-gossip/stream'
import pull from 'pull-stream'
import { endMovedGroups, oldTicketOf } from './upgrade-pub.js'

export const pub = await createPub({ host: 'pub', journal: 'data', tickets: oldTicketOf, admittedMax: 1000 })
await endMovedGroups(pub)

/** Each browser draws a key, and so any visitor may create groups. A public pub looks up its own login here. */
export function ownerOf({ url }) {
  const key = new URLSearchParams(url.split('?')[1]).get('key')
  return key ? createHash('sha256').update(key).digest('hex').slice(0, 32) : undefined
}

export const serve = (socket, request) => replicate(pub, socket, { owner: ownerOf(request) })

/** Returns how many boxes a group has here, their bytes, and some of them. */
export async function boxesOf(ticket) {
  const room = await roomOf(ticket)
  // A room that the pub is about to delete does not open.
  const store = pub.rooms.has(room) && await pub.rooms.open(room).catch(() => null)
  if (!store) return { count: 0, bytes: 0, sample: [] }
  const boxes = await promisify((done) => pull(store.changes({ live: false }), pull.collect(done)))().finally(() => store.close())
  const rows = boxes.map(({ host, body }) => ({ host, body, bytes: Buffer.byteLength(body, 'base64') }))
  return { count: rows.length, bytes: rows.reduce((sum, { bytes }) => sum + bytes, 0), sample: rows.slice(-6) }
}
