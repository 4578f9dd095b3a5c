/**
 * Makes HTTP requests to a club's pub as an identity, and logs in whenever that is needed.
 *
 * To log in, it signs a fresh challenge together with the origin that it is talking to. So a site
 * that passes on another pub's challenge gets a signature that only the site itself accepts.
 */
import { signBytes } from 'pull-gossip/signed'

/** What a login signs, for `signBytes` and `verifyBytes`. */
export function loginText(net, origin, challenge) {
  return { net, purpose: 'club login', bytes: new TextEncoder().encode(JSON.stringify([origin, challenge])) }
}

/** An HTTP status, with a sentence for the user. A route throws it, and the page catches it. */
export class Refusal extends Error {
  constructor(status, message) {
    super(message)
    this.status = status
  }
}

/** The statuses of refusals that a program acts on. */
export const statuses = { loginEnded: 401, notMember: 403, gone: 410 }

/** Two devices that log in at the same moment can use up each other's challenge. */
const attemptsMax = 3

export class Login {
  #settings
  /** A promise of the token, which stays in memory only. Null while logged out. */
  #token = null

  /**
   * In a page, `origin` must be `location.origin`. `proofs()` returns the invitation and the
   * membership pass, if this device has them. `base` is the pub's address, if that is not `origin`.
   */
  constructor({ keys, identity, net, origin, base = origin, proofs = () => ({}) }) {
    this.#settings = { keys, identity, net, origin, base, proofs }
  }

  /** Like `fetch`, for a path of the pub. Rejects with a `Refusal` unless the status is 2xx. */
  async fetch(path, options = {}) {
    if (!path.startsWith('/')) throw new Error(`A login is only for paths of the pub, such as /api, not for ${path}.`)
    for (let attempt = 1;; attempt += 1) {
      const token = this.#token ??= this.#logIn()
      const headers = new Headers(options.headers)
      try {
        headers.set('authorization', `Bearer ${await token}`)
        return await request(this.#settings.base + path, { ...options, headers })
      } catch (error) {
        const hasEnded = error.status === statuses.loginEnded
        const isUseless = hasEnded || !headers.has('authorization')
        if (isUseless && this.#token === token) this.#token = null
        if (!hasEnded || attempt === attemptsMax) throw error
      }
    }
  }

  /** Resolves with the JSON that a path answers. With a `body`, it posts that value as JSON. */
  async json(path, body) {
    const response = await this.fetch(path, body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) })
    return response.json()
  }

  async #logIn() {
    const { keys, identity, net, origin, base, proofs } = this.#settings
    const challenge = await post(`${base}/club/challenge`, { identity })
    const signature = await signBytes({ keys, ...loginText(net, origin, challenge) })
    return post(`${base}/club/login`, { ...proofs(), identity, origin, challenge, signature })
  }
}

/** Posts JSON without a login, and resolves with the answer. */
export async function post(url, body) {
  const response = await request(url, { method: 'POST', body: JSON.stringify(body) })
  return response.json()
}

async function request(url, options) {
  const response = await fetch(url, { signal: AbortSignal.timeout(120_000), redirect: 'error', ...options })
  if (response.ok) return response
  const { status, headers } = response
  // A proxy's error page is no sentence for a user.
  if (!headers.has('club-refusal')) throw new Error(`The pub's server answered with the HTTP status ${status}.`)
  throw new Refusal(status, await response.text())
}
