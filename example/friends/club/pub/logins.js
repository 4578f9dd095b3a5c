/**
 * Checks logins at the pub. shared/login.js is the other end.
 *
 * Challenges and tokens are not stored: each has its expiry in it, and a MAC under a secret of this
 * process. So strangers cannot fill the pub's memory, and a restart ends all logins.
 */
import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { isIdentity, verifyBytes } from 'pull-gossip/signed'
import { loginText, Refusal, statuses } from '../shared/login.js'
import { readJson } from './http.js'

const lifetimesMs = { challenge: 60_000, token: 3_600_000 }

export class Logins {
  #settings
  #secret = randomBytes(32)
  #serial = 0
  /** The serial number of each member's last used challenge. That one and all earlier ones are spent. */
  #spent = new Map()

  routes = {
    'POST /club/challenge': async ({ request }) => this.#challenge(await readJson(request)),
    'POST /club/login': async ({ request }) => this.#logIn(await readJson(request))
  }

  /** `origins` must come from the pub's settings. A request's `Host` header is whatever its sender likes. */
  constructor({ net, origins, members }) {
    this.#settings = { net, origins, members }
  }

  /** Returns the member who has sent a request, or throws a `Refusal`. */
  memberOf(request) {
    const { identity } = this.#read('token', request.headers.authorization?.replace(/^Bearer /, ''))
    this.#settings.members.check(identity)
    return identity
  }

  #challenge({ identity }) {
    if (!isIdentity(identity)) throw new Refusal(400, 'A login needs an identity.')
    return this.#issue('challenge', identity)
  }

  async #logIn({ identity, origin, challenge, signature, invitation, pass }) {
    const { net, origins, members } = this.#settings
    if (!origins.includes(origin)) {
      const remedy = `Open ${origins[0]}, or ask the operator to set "origin" (--origin) to the address of this page.`
      throw new Refusal(400, `This page is not at the origin that the pub was started with. ${remedy}`)
    }
    const issued = this.#read('challenge', challenge)
    const isSigned = identity === issued.identity &&
      await verifyBytes({ identity, signature, ...loginText(net, origin, challenge) })
    if (!isSigned) throw new Refusal(400, 'The signature does not fit. The page and the pub must have the same "net".')
    await members.admit(identity, { invitation, pass })
    if (issued.serial <= (this.#spent.get(identity) ?? 0)) throw new Refusal(statuses.loginEnded, 'This challenge is used up.')
    this.#spent.set(identity, issued.serial)
    return this.#issue('token', identity)
  }

  #issue(kind, identity) {
    this.#serial += 1
    return this.#withMac(kind, identity, this.#serial, Date.now() + lifetimesMs[kind])
  }

  #read(kind, given) {
    const text = typeof given === 'string' ? given : ''
    const [identity, serial, expiresAt] = text.split('~')
    const isValid = areSame(text, this.#withMac(kind, identity, serial, expiresAt)) && Date.now() < Number(expiresAt)
    if (!isValid) throw new Refusal(statuses.loginEnded, 'Only members can do this. Log in first.')
    return { identity, serial: Number(serial) }
  }

  #withMac(kind, ...fields) {
    const text = fields.join('~')
    return `${text}~${createHmac('sha256', this.#secret).update(`${kind} ${text}`).digest('base64url')}`
  }
}

/** Compares two secrets in constant time. */
export function areSame(one, other) {
  const hashOf = (text) => createHash('sha256').update(text).digest()
  return timingSafeEqual(hashOf(one), hashOf(other))
}
