/**
 * Finds the fields of a write in the query of a request, so that none is dropped silently.
 */
import { Refusal } from './refusal.js'

/** The fields that say how to write. The query may carry them, and `ttlMs` where a route has it. */
const options = ['once', 'onceMs', 'expire', 'max', 'waitMs', 'peers', 'settleMs']

/** The fields that say what to write. Only the body carries them. */
const actions = ['increment', 'decrement', 'value', 'clear', 'add', 'delete', 'grant', 'spend', 'reclaim']

/**
 * Adds the options in the query to the fields of the body. `known` are the fields of the route.
 *
 * @throws Refusal if the query contradicts the body, or has a field that only the body may carry.
 */
export function addQueryFields(given: Map<string, unknown>, query: URLSearchParams, known: readonly string[]): void {
  for (const [field, text] of fieldsIn(query, [...options, ...known])) {
    const said = given.get(field) ?? undefined
    if (said === text || JSON.stringify(said) === text) continue
    if (said !== undefined) throw new Refusal(400, `${field} has two different values; nothing was changed.`)
    if (!options.includes(field) && field !== 'ttlMs')
      throw new Refusal(400, `${field} goes into the body, not the query; nothing was changed.`)
    given.set(field, field !== 'once' && /^\d{1,15}$/.test(text) ? Number(text) : text)
  }
}

/** Returns a warning for a read whose query asks for a write, or null. */
export function unwrittenIn(query: URLSearchParams): string | null {
  const [[field] = []] = fieldsIn(query, actions)
  return field === undefined ? null : `GET only reads, so ${field} changed nothing; POST it in a body of JSON.`
}

/**
 * Ignores letter case and separators, but matches no similar word: `nonce` and `Expires` belong to
 * caches and signed URLs.
 */
function fieldsIn(query: URLSearchParams, fields: readonly string[]): [field: string, text: string][] {
  return [...query].flatMap(([key, text]) => {
    const field = fields.find((one) => one.toLowerCase() === key.toLowerCase().replace(/(?<=.)[-_](?=.)/g, ''))
    return field === undefined ? [] : [[field, text]]
  })
}
