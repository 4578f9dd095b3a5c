/**
 * Serves `/counters/NAME`, `/registers/NAME` and `/sets/NAME`. GET reads, POST writes, and DELETE
 * deletes.
 *
 * Every answer says whether the host is coherent, and lists the hosts in doubt.
 */
import type { Json } from '../../../lib/base/json.js'
import { bigint } from '../../../lib/protocol/kinds/bigint.js'
import type { Until } from '../../../lib/host/store/handles/handle.js'
import type { Store } from '../../../lib/host/store/store.js'
import { together } from '../../../lib/host/store/dry-run.js'
import type { KindPath } from '../../common/kinds.js'
import { fields, nameIn, Refusal, writing, type Answer, type Request, type Route } from '../answer.js'
import { bodyFieldsOf, parametersOf } from '../api/table.js'
import { deleteOne } from './deletion.js'
import { Note, writeOnce, type Repeated } from './once.js'
import { Query } from '../query.js'
import { unwrittenIn } from '../query-fields.js'
import { expiryOf, reading } from './reading.js'

export function valueRoutes(store: Store): Route[] {
  return [
    named('counters', (name, request) => counter(store, name, request)),
    named('registers', (name, request) => register(store, name, request)),
    named('sets', (name, request) => set(store, name, request))
  ]
}

/** Creates the route `/PATH/NAME`. A slash in the name must be percent-encoded. */
export function named(path: KindPath, answer: (name: string, request: Request) => Promise<Answer>): Route {
  return (request) => {
    const name = nameIn(request, path)
    if (name === null) return null
    if (request.method === 'GET') request.warn(unwrittenIn(request.query))
    return answer(name, request)
  }
}

async function counter(store: Store, name: string, request: Request): Promise<Answer> {
  const numbers = new Query(request.query, parametersOf('/counters/{name}')).one('numbers', ['integer', 'bigint'])
  const big = numbers === 'bigint' ? store.counter(name, bigint) : null
  const small = store.counter(name)
  if (request.method === 'DELETE') {
    return deleteOne(
      store,
      { kind: big === null ? 'counter' : 'counter:bigint', name },
      request,
      parametersOf('/counters/{name}', 'delete')
    )
  }
  let repeated: Repeated = {}
  if (writing(request, ['DELETE'])) {
    const given = await fields(request, bodyFieldsOf('/counters/{name}'))
    if (given.has('increment') === given.has('decrement')) throw new Refusal(400, 'give either increment or decrement.')
    const up = given.has('increment')
    const by = given.get(up ? 'increment' : 'decrement')
    const options = ending(given)
    const note = Note.of(store, given, { counter: name, [up ? 'increment' : 'decrement']: by as Json })
    repeated = writeOnce(store, note, () => {
      if (big !== null) up ? big.increment(bigOf(by), options) : big.decrement(bigOf(by), options)
      else up ? small.increment(by as number, options) : small.decrement(by as number, options)
    })
  }
  return {
    json: { ...reading(store, name, big === null ? small.value : String(big.value)), ...expiryOf(big ?? small), ...repeated }
  }
}

async function register(store: Store, name: string, request: Request): Promise<Answer> {
  const register = store.register(name)
  if (request.method === 'DELETE')
    return deleteOne(store, { kind: 'register', name }, request, parametersOf('/registers/{name}', 'delete'))
  if (writing(request, ['DELETE'])) {
    const given = await fields(request, bodyFieldsOf('/registers/{name}'))
    if (given.has('value') === given.has('clear')) throw new Refusal(400, 'give either value or clear.')
    if (given.has('clear') && given.get('clear') !== true) {
      throw new Refusal(400, 'clear is true, or left out; nothing was changed.')
    }
    if (given.has('value')) register.write(given.get('value') as Json, ending(given))
    else register.clear(ending(given))
  }
  const { value } = register
  return { json: { ...reading(store, name, value ?? null), written: value !== undefined, ...expiryOf(register) } }
}

async function set(store: Store, name: string, request: Request): Promise<Answer> {
  const set = store.set(name)
  if (request.method === 'DELETE') return deleteOne(store, { kind: 'set', name }, request, parametersOf('/sets/{name}', 'delete'))
  const query = new Query(request.query, parametersOf('/sets/{name}'))
  if (writing(request, ['DELETE'])) {
    const given = await fields(request, bodyFieldsOf('/sets/{name}'))
    const [removed, added] = [listOf(given.get('delete')), listOf(given.get('add'))]
    const options = ending(given)
    const clear = given.get('clear') ?? false
    if (typeof clear !== 'boolean') throw new Refusal(400, 'clear is true or false; nothing was changed.')
    const changed = together(store, () => {
      let count = 0
      if (clear) {
        count += set.size
        set.clear(options)
      }
      for (const element of removed) if (set.delete(element, options)) count += 1
      for (const element of added) if (set.add(element, options)) count += 1
      return count
    })
    return { json: { ...reading(store, name, set.size), changed, ...expiryOf(set) } }
  }
  const element = query.text('has')
  return { json: { ...reading(store, name, element === null ? set.values() : set.has(element)), ...expiryOf(set) } }
}

/**
 * Timestamps in milliseconds are above this since 1973. Those in seconds are below it until 5138.
 */
const secondsMax = 1e11

/**
 * Returns the `expire` option of a write, which the store validates. Refuses timestamps in seconds,
 * a common mistake.
 */
export function ending(given: ReadonlyMap<string, unknown>): { expire?: Until } {
  const expire = given.get('expire')
  if (typeof expire === 'number' && expire > 1e9 && expire < secondsMax) {
    throw new Refusal(
      409,
      `expire is in milliseconds since 1970, and ${expire} looks like seconds: multiply it by 1000; nothing was changed.`,
      'ERR_EXPIRED'
    )
  }
  return expire === undefined || expire === null ? {} : { expire: expire as Until }
}

function listOf(given: unknown): Set<string> {
  if (given === undefined) return new Set()
  if (Array.isArray(given)) return new Set(given as string[])
  throw new Refusal(400, 'elements must be an array.')
}

function bigOf(given: unknown): bigint {
  if (typeof given === 'string' && /^-?\d{1,1000}$/.test(given)) return BigInt(given)
  if (Number.isSafeInteger(given)) return BigInt(given as number)
  throw new Refusal(400, 'a number of a bigint counter is a string of digits.')
}
