/**
 * Adds the field `byIdentity` to the read of a counter, a register or a set that asks for it.
 */
import type { Store } from '../../../lib/host/store/store.js'
import { bigint } from '../../../lib/protocol/kinds/bigint.js'
import type { Signed } from '../../../addons/entries/signed.js'
import { Refusal, type Request, type Route } from '../answer.js'
import { Query } from '../query.js'
import type { HostStateWatch } from '../state/host-state.js'

/** Wraps a route of values.ts. */
export function withIdentities({ node, pub }: HostStateWatch, route: Route): Route {
  return async (request) => {
    const answer = await route(request)
    if (answer === null || !('json' in answer) || request.method !== 'GET') return answer
    if (!new Query(request.query, ['byIdentity']).flag('byIdentity')) return answer
    if (pub === null) throw new Refusal(400, 'this host has no identities: it was started without --identity-file.')
    const json = answer.json as { name: string; value: unknown }
    return { ...answer, json: { ...json, byIdentity: Object.fromEntries(valuesOf(pub.signed, node.store, request, json)) } }
  }
}

/** `usual` is the answer without identities. Its value is a string if the counter is a bigint. */
function valuesOf(
  me: Signed,
  store: Store,
  { path }: Request,
  usual: { name: string; value: unknown }
): Iterable<[string, unknown]> {
  const { name, value } = usual
  if (path[0] === 'registers') return me.by(store.register(name)).value
  if (path[0] === 'sets') return [...me.by(store.set(name)).value].map(([identity, elements]) => [identity, [...elements].sort()])
  if (typeof value === 'number') return me.by(store.counter(name)).value
  return [...me.by(store.counter(name, bigint)).value].map(([identity, count]) => [identity, String(count)])
}
