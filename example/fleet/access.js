/**
 * Decides which rooms a user may use. A room's name begins with its team, as in `acme/lunch`, and a
 * user has a token for one team. Replace the tokens by your own login: these never expire.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'

const key = process.env.FLEET_KEY ?? ''
if (!/^[\x21-\x7e]{16,}$/.test(key))
  throw new Error('FLEET_KEY needs 16 or more characters, without spaces: try `openssl rand -hex 16`.')

export function tokenOf(team) {
  return hashOf(`team ${team}`).toString('hex')
}

/** Returns `allow` for a request, or null if its token is wrong. */
export function allowOf(request) {
  const query = new URLSearchParams(request.url.split('?')[1])
  const team = query.get('team') ?? ''
  const isMember = timingSafeEqual(hashOf(query.get('token') ?? ''), hashOf(tokenOf(team)))
  return isMember ? (room) => room.split('/')[0] === team : null
}

function hashOf(text) {
  return createHmac('sha256', key).update(text).digest()
}
