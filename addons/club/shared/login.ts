/**
 * Makes HTTP requests to a club's pub as an identity, and logs in whenever that is needed.
 *
 * To log in, it signs a fresh challenge together with the origin that it is talking to. So a site
 * that passes on another pub's challenge gets a signature that only the site itself accepts.
 */
import { misuse } from '../../../lib/base/errors.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { onAbort } from '../../../lib/base/abort.js'
import { signBytes, type Keys, type SignBytesOptions } from '../../entries/signed.js'
import { patientFetch } from './patient-fetch.js'
import { isCode, Refusal, statuses } from './refusal.js'

/** The options of `Login`. */
export type LoginOptions = {
  keys: Keys
  /** The identity of `keys`. */
  identity: string
  net: string
  /** The pub's `origin`, such as `https://club.example.org`. */
  origin: string
  /** The address to send requests to. Default: `origin`. */
  base?: string | undefined
  /** Returns what lets a newcomer in: the `invitation` from the link, or the `pass` of an earlier login. */
  proofs?: (() => { invitation?: string | null; pass?: string | null }) | undefined
}

/** What a login signs, for `signBytes` and `verifyBytes`. */
export function loginText(net: string, origin: unknown, challenge: unknown): Omit<SignBytesOptions, 'keys'> {
  return { net, purpose: 'club login', bytes: new TextEncoder().encode(JSON.stringify([origin, challenge])) }
}

/** Two devices that log in at the same moment can use up each other's challenge. */
const attemptsMax = 3

/** Calls a pub's routes as a member, from a program of your own. */
export class Login {
  readonly #options: LoginOptions
  /** The token stays in memory only. Null while logged out. */
  #token: Promise<string> | null = null

  constructor(options: LoginOptions) {
    this.#options = { ...options }
  }

  /** Like `fetch`, for a path of the pub. Rejects unless the status is 2xx: with a `Refusal` if the pub has answered. */
  async fetch(path: string, options: RequestInit = {}): Promise<Response> {
    if (!path.startsWith('/')) throw misuse(`a login is only for paths of the pub, such as /api, not for ${path}`)
    for (let attempt = 1;; attempt += 1) {
      const token = this.#token ??= this.#logIn()
      const forget = (): void => {
        if (this.#token === token) this.#token = null
      }
      token.catch(forget)
      const headers = new Headers(options.headers)
      try {
        headers.set('authorization', `Bearer ${await unlessAborted(token, options.signal)}`)
        return await request(this.#base + path, { ...options, headers })
      } catch (error) {
        const hasEnded = error instanceof Refusal && error.status === statuses.loginEnded
        if (hasEnded) forget()
        if (!hasEnded || attempt === attemptsMax) throw error
      }
    }
  }

  /** Resolves with the JSON that a path answers. With a `body`, it posts that value as JSON. */
  async json<Answer = unknown>(path: string, body?: unknown): Promise<Answer> {
    const response = await this.fetch(path, body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) })
    return parseJson(await response.text()) as Answer
  }

  get #base(): string {
    return this.#options.base ?? this.#options.origin
  }

  async #logIn(): Promise<string> {
    const { keys, identity, net, origin, proofs } = this.#options
    const challenge = await post(`${this.#base}/club/challenge`, { identity })
    const signature = await signBytes({ keys, ...loginText(net, origin, challenge) })
    return String(await post(`${this.#base}/club/login`, { ...proofs?.(), identity, origin, challenge, signature }))
  }
}

/** An abort ends only one call's wait, because other calls may share the login. */
function unlessAborted(token: Promise<string>, signal: RequestInit['signal']): Promise<string> {
  return new Promise((resolve, reject) => {
    void token.then(resolve, reject).finally(onAbort(signal ?? undefined, () => reject(signal?.reason)))
    signal?.throwIfAborted()
  })
}

/** Posts JSON without a login, and resolves with the answer. */
export async function post(url: string, body: unknown): Promise<unknown> {
  const response = await request(url, { method: 'POST', body: JSON.stringify(body) })
  return parseJson(await response.text())
}

async function request(url: string, options: RequestInit): Promise<Response> {
  const response = await patientFetch(url, { redirect: 'error', ...options })
  if (response.ok) return response
  const code = response.headers.get('club-refusal')
  // A proxy's error page is no sentence for a user.
  if (code === null) {
    void response.body?.cancel().catch(() => {})
    throw new Error(`The club cannot be reached (HTTP status ${response.status}). Try again later.`)
  }
  throw new Refusal(response.status, await response.text(), isCode(code) ? code : undefined)
}
