/**
 * Logs in at a club's pub without a browser.
 */
import { Login, type LoginOptions } from '../../../addons/entries/club-server.js'
import type { SsbKeys } from '../../../addons/entries/signed.js'

/** Returns the login of a person who has this link. `more` replaces its settings. */
export function memberIn(link: string, keys: SsbKeys, more: Partial<LoginOptions> = {}): Login {
  const { origin, hash } = new URL(link)
  const proofs = (): object => Object.fromEntries(new URLSearchParams(hash.slice(1)))
  return new Login({ keys, identity: keys.id, net: 'friends', origin, proofs, ...more })
}
