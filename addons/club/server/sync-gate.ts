/**
 * Decides who may sync with the pub.
 *
 * A peer proves its identity in its hello, so a member's WebSocket needs no login. A program can
 * also join without one, by `?invitation=` in the address.
 */
import type { IncomingMessage } from 'node:http'
import { reportable } from '../../../lib/base/errors.js'
import type { Stranger } from '../../../index.js'
import { warn } from '../../../lib/base/warn.js'
import { identityOf, type Identity } from '../../entries/signed.js'
import { Refusal } from '../shared/refusal.js'
import { addressOf, type PublicRoutes } from './http.js'
import type { Members } from './members.js'
import type { Origins } from './origins.js'
import { digestOf } from './compare-secrets.js'

export class SyncGate {
  readonly publicRoutes: PublicRoutes = {
    'GET /members': ({ query }) => {
      const { members } = this
      if (!members.isInvitation(query.get('invitation'))) throw new Refusal(403, 'This needs a valid invitation.', 'uninvited')
      return members.list().filter(({ name }) => name !== '').map(({ identity, name }) => [identity, name])
    }
  }

  constructor(private readonly members: Members, private readonly origins: Origins, private readonly reauthorize: () => void) {}

  /** For the option `admit` of `ws`, which leaves the origin to it. A returned string becomes the `id` that `authorize` gets. */
  admit(request: IncomingMessage): string | true {
    if (this.members.isInvitation(addressOf(request).query.get('invitation'))) return this.#invitedId
    if (request.headers.origin !== undefined) this.origins.check(request.headers.origin)
    return true
  }

  authorize({ host, proven, id }: Stranger): boolean {
    if (!proven) return false
    const identity = identityOf(host)
    if (this.members.has(identity)) return true
    if (id !== this.#invitedId || !this.members.canAdmit(identity)) return false
    // The store is in the middle of the peer's hello, and must not be written to.
    queueMicrotask(() => void this.#join(identity))
    return true
  }

  /** Changes with the invitation, so that a socket that was opened earlier cannot join by an ended one. Logs may show it. */
  get #invitedId(): string {
    return `invited ${digestOf(this.members.invitation)}`
  }

  async #join(identity: Identity): Promise<void> {
    try {
      await this.members.admit(identity, { isNew: true })
    } catch (error) {
      warn(`The club's pub could not admit the program ${identity}: ${String(reportable(error))}`)
      if (error instanceof Refusal) this.reauthorize() // Somebody else has taken the last place.
    }
  }
}
