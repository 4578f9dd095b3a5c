/**
 * Refuses the parameters of a query, and the body of a read, that would have no effect.
 *
 * Otherwise a write with `?ttlMs=` would be kept permanently, and a list with an unknown filter would
 * have everything. Monitors and links to the page may add their own parameters.
 */
import { shown } from '../../lib/base/errors.js'
import { isIdentity } from '../../lib/protocol/signed/identity.js'
import { hasBody, type Request } from './answer.js'
import type { Operations } from './api/operation.js'
import { internalParameters, table } from './api/table.js'
import { match, nearest } from './query.js'
import { actions, fieldOf, queryOptions } from './query-fields.js'
import { Refusal } from './refusal.js'
import { foreignPrefix } from './request-target.js'
import { isForMonitors } from './routes/probes.js'

/** What a request may carry: the parameters of its route, and the fields of a write that its query may name. */
type Accepted = { known: string[]; fields: string[]; takesBody: boolean }

/**
 * The first route of a host, which answers nothing itself. `fields` checks the body of a write.
 *
 * @throws Refusal
 */
export function refuseUnused(request: Request): Promise<null> | null {
  const accepted = acceptedBy(request)
  if (accepted === null) return null
  checkQuery(request, accepted)
  return !accepted.takesBody && hasBody(request) ? refuseBody(request) : null
}

/** Some clients send `{}` with every request. */
async function refuseBody(request: Request): Promise<null> {
  if (Object.keys(await request.body() ?? {}).length === 0) return null
  throw new Refusal(400, 'this request only reads, and takes no body. Put its parameters into the query; a write is a POST.')
}

function checkQuery(request: Request, { known, fields }: Accepted): void {
  const values = new Map<string, string>()
  for (const [key, text] of request.query) {
    const name = match(key, known)
    if (name === null) {
      if (fieldOf(key, fields) === undefined) throw unknown(key, known, request.method)
      continue
    }
    if ((values.get(name) ?? text) !== text) throw new Refusal(400, `${name} has two different values.`)
    if (hasLostPlus(text)) throw new Refusal(400, `${name} has a space where an identity has a +: write that as %2B.`)
    values.set(name, text)
  }
}

/** Returns null if the request may carry anything. */
function acceptedBy({ method, path }: Request): Accepted | null {
  const [first = ''] = path
  const routes: Partial<Record<string, Operations>> = table
  const verb = method.toLowerCase() as keyof Operations
  const named = routes[`/${first}/{name}`]
  const plain = path.length === 1 ? routes[`/${first}`] : undefined
  const isNamed = named !== undefined && (plain === undefined || named[verb] !== undefined)
  const operations = isNamed ? named : plain
  if (isForMonitors(path) || (operations === undefined && !internalParameters.has(first))) return null
  const { query = {}, body } = operations?.[verb] ?? operations?.get ?? {}
  return {
    known: [...isNamed && path.length === 1 ? ['name'] : [], ...Object.keys(query), ...internalParameters.get(first) ?? []],
    fields: body === undefined ? [] : [...queryOptions, ...Object.keys(body)],
    // The route refuses an unknown method, and `DELETE` checks its own body.
    takesBody: body !== undefined || !['GET', 'POST'].includes(method)
  }
}

function unknown(key: string, known: readonly string[], method: string): Refusal {
  const action = method === 'GET' ? fieldOf(key, actions) : undefined
  if (action !== undefined) return new Refusal(400, `GET only reads; POST ${action} in a body of JSON.`)
  const near = nearest(key, known)
  const advice = `Begin a parameter for a cache or a proxy with ${foreignPrefix}.`
  const others = `${known.length === 0 ? 'this request has none' : `there are ${known.join(', ')}`}. ${advice}`
  return new Refusal(400, `there is no parameter ${shown(key)}; ${near === undefined ? others : `did you mean ${near}?`}`)
}

/** Whether a text begins with an identity whose plus signs the query has turned into spaces. */
function hasLostPlus(text: string): boolean {
  const [start = ''] = /^@.*?\.ed25519/.exec(text) ?? []
  return start.includes(' ') && isIdentity(start.replaceAll(' ', '+'))
}
