/**
 * Holds an encrypted account until its owner's second device fetches it (page/device-link.js).
 * The pub never sees the key. Each member has at most one, which can be fetched once.
 */
import { Refusal } from '../shared/login.js'
import { readJson } from './http.js'

const lifetimeMs = 600_000

export class Handovers {
  #byMember = new Map()

  /** This route needs a login. */
  routes = {
    'POST /club/handover': async ({ member, request }) => {
      const { id, box } = await readJson(request)
      this.#byMember.set(member, { id: String(id), box, expiresAt: Date.now() + lifetimeMs })
    }
  }

  publicRoutes = {
    'POST /club/handover/take': async ({ request }) => this.#take(await readJson(request))
  }

  #take({ id }) {
    const [member, handover] = [...this.#byMember].find(([, one]) => one.id === id) ?? []
    this.#byMember.delete(member)
    if (handover?.expiresAt > Date.now()) return handover.box
    throw new Refusal(404, 'This link was already used, or is over ten minutes old. Make a new one on your other device.')
  }
}
