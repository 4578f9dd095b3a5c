/**
 * Holds an encrypted account until its owner's second device fetches it (page/device-link.ts).
 * The pub never sees the key. Each member has at most one, which can be fetched once.
 */
import { Refusal } from '../shared/refusal.js'
import { readJson, type MemberRoutes, type PublicRoutes } from './http.js'

const lifetimeMs = 600_000

export class DeviceLinks {
  readonly #byMember = new Map<string, { id: string; box: unknown; expiresAt: number }>()

  readonly routes: MemberRoutes = {
    'POST /club/handover': async ({ member, request }) => {
      const { id, box } = await readJson(request)
      if (typeof id !== 'string') throw new Refusal(400, 'The ID of a handover must be a string.')
      this.#byMember.set(member, { id, box, expiresAt: Date.now() + lifetimeMs })
    }
  }

  readonly publicRoutes: PublicRoutes = {
    'POST /club/handover/take': async ({ request }) => this.#take((await readJson(request))['id'])
  }

  #take(id: unknown): unknown {
    const [member = '', link] = [...this.#byMember].find(([, one]) => one.id === id) ?? []
    this.#byMember.delete(member)
    if (link !== undefined && link.expiresAt > Date.now()) return link.box
    const message = 'This link was already used, or is over ten minutes old. Make a new one on your other device.'
    throw new Refusal(404, message, 'link-used')
  }
}
