/**
 * Names a logged-in user to that user's page, so that the page sends no write under another login.
 */
import { encoder } from '../../lib/base/json.js'
import { sha256 } from '../../lib/base/sha256.js'
import { subprotocol } from './messages.js'

/** Pages store the result, so it must never change. It is a hash, because an application may use a secret as the user. */
export function digestOfUser(user: string): string {
  return sha256(encoder.encode(`${subprotocol} ${user}`)).slice(0, 16)
}
