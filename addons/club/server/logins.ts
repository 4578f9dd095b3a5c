/**
 * Checks logins at the pub. shared/login.ts is the other end.
 *
 * Challenges and tokens are not stored: each has its expiry in it, and a MAC under a secret of this
 * process. So strangers cannot fill the pub's memory, and a restart ends all logins.
 */
import { createHmac, randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { isIdentity, verifyBytes, type Identity } from '../../entries/signed.js'
import { loginText } from '../shared/login.js'
import { Refusal, statuses } from '../shared/refusal.js'
import { cancelSource } from './cancel-source.js'
import { readJson, withTrueEncoding, type MemberRoutes, type PublicRoutes } from './http.js'
import type { Members } from './members.js'
import type { Origins } from './origins.js'
import { areSame } from './compare-secrets.js'

const lifetimesMs = { challenge: 60_000, token: 3_600_000 }

type Kind = keyof typeof lifetimesMs

export class Logins {
  readonly #secret = randomBytes(32)
  #serial = 0
  /** The serial number of each member's last used challenge. That one and all earlier ones are spent. */
  readonly #spent = new Map<Identity, number>()

  readonly publicRoutes: PublicRoutes = {
    'POST /club/challenge': async ({ request }) => this.#challenge(await readJson(request)),
    'POST /club/login': async ({ request }) => this.#logIn(await readJson(request))
  }

  constructor(private readonly net: string, private readonly origins: Origins, private readonly members: Members) {}

  /** Returns routes that refuse everybody who is not logged in, or is no longer a member. */
  guard(routes: MemberRoutes): PublicRoutes {
    const guarded: PublicRoutes = {}
    for (const [path, route] of Object.entries(routes)) {
      guarded[path] = async (call) => {
        const member = this.#memberOf(call.request)
        const result = await route({ ...call, member })
        if (result instanceof Response && result.body !== null) return this.#whileMember(member, await withTrueEncoding(result))
        // A route may wait for news, and its caller may be removed meanwhile.
        this.members.check(member)
        return result
      }
    }
    return guarded
  }

  /** An answer can be a stream that stays open for days. It must not outlast a removal. */
  #whileMember(member: Identity, response: Response): Response {
    const reader = (response.body as ReadableStream<Uint8Array>).getReader()
    const pull = async (stream: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
      const { done, value } = await reader.read()
      if (done) return stream.close()
      if (!this.members.has(member)) cancelSource(reader)
      this.members.check(member)
      stream.enqueue(value)
    }
    return new Response(new ReadableStream({ pull, cancel: (reason) => reader.cancel(reason) }, { highWaterMark: 0 }), response)
  }

  #memberOf(request: IncomingMessage): Identity {
    const { identity } = this.#read('token', request.headers.authorization?.replace(/^Bearer /, ''))
    this.members.check(identity)
    return identity
  }

  #challenge({ identity }: Record<string, unknown>): string {
    if (!isIdentity(identity)) throw new Refusal(400, 'A login needs an identity.')
    return this.#issue('challenge', identity)
  }

  async #logIn({ identity: claimed, origin, challenge, signature, invitation, pass }: Record<string, unknown>): Promise<string> {
    this.origins.check(origin)
    const { identity, serial } = this.#read('challenge', challenge)
    const isSigned = claimed === identity && await verifyBytes({ identity, signature, ...loginText(this.net, origin, challenge) })
    if (!isSigned) {
      throw new Refusal(400, 'The signature does not fit. The page and the pub must have the same "net".', 'wrong-net')
    }
    const hasPass = await this.members.isPassOf(identity, pass)
    if (hasPass || this.members.isInvitation(invitation)) await this.members.admit(identity, { isNew: !hasPass })
    this.members.check(identity)
    if (serial <= (this.#spent.get(identity) ?? 0)) throw new Refusal(statuses.loginEnded, 'This challenge is used up.')
    this.#spent.set(identity, serial)
    return this.#issue('token', identity)
  }

  #issue(kind: Kind, identity: Identity): string {
    this.#serial += 1
    return this.#withMac(kind, identity, this.#serial, Date.now() + lifetimesMs[kind])
  }

  #read(kind: Kind, given: unknown): { identity: Identity; serial: number } {
    const text = typeof given === 'string' ? given : ''
    const [identity, serial, expiresAt] = text.split('~')
    const isValid = areSame(text, this.#withMac(kind, identity, serial, expiresAt)) && Date.now() < Number(expiresAt)
    if (!isValid || !isIdentity(identity)) throw new Refusal(statuses.loginEnded, 'Only members can do this. Log in first.')
    return { identity, serial: Number(serial) }
  }

  #withMac(kind: Kind, ...fields: unknown[]): string {
    const text = fields.join('~')
    return `${text}~${createHmac('sha256', this.#secret).update(`${kind} ${text}`).digest('base64url')}`
  }
}
