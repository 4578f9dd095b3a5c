/**
 * Finds the fields of a write in the query of a request, so that none is dropped silently.
 */
import { Refusal } from './refusal.js'

/** The fields that say how to write. The query may carry them. */
export const queryOptions: readonly string[] = ['once', 'onceMs', 'expire', 'ttlMs', 'max', 'waitMs', 'peers', 'settleMs']

/** The fields that say what to write. Only the body carries them. */
export const actions: readonly string[] = [
  'increment',
  'decrement',
  'value',
  'clear',
  'add',
  'delete',
  'grant',
  'spend',
  'reclaim'
]

/**
 * Adds the options in the query to the fields of the body. `known` are the fields of the route.
 *
 * @throws Refusal if a field in the query would have no effect.
 */
export function addQueryFields(given: Map<string, unknown>, query: URLSearchParams, known: readonly string[]): void {
  for (const [key, text] of query) {
    const field = fieldOf(key, [...queryOptions, ...known])
    if (field === undefined) continue
    const said = given.get(field) ?? undefined
    if (said === text || JSON.stringify(said) === text) continue
    if (said !== undefined) throw refusal(`${field} has two different values: give it once`)
    if (!known.includes(field)) throw refusal(`remove ${field} from the query, because this request has only ${known.join(', ')}`)
    if (!queryOptions.includes(field)) throw refusal(`${field} goes into the body, not the query`)
    given.set(field, field !== 'once' && /^\d{1,15}$/.test(text) ? Number(text) : text)
  }
}

function refusal(problem: string): Refusal {
  return new Refusal(400, `${problem}; nothing was changed.`)
}

/**
 * Returns the field that a key of the query names. Ignores letter case and separators, but matches no
 * similar word: `nonce` is not `once`.
 */
export function fieldOf(key: string, fields: readonly string[]): string | undefined {
  return fields.find((one) => one.toLowerCase() === key.toLowerCase().replace(/(?<=.)[-_](?=.)/g, ''))
}
