/**
 * Serves `/counters/NAME`, `/registers/NAME` and `/sets/NAME`. GET reads, POST writes, and DELETE
 * deletes.
 *
 * Every answer says whether the host is coherent, and lists the hosts in doubt.
 */
import type { Json } from '../../../lib/base/json.js'
import { readOwn } from '../../../lib/host/core/inspect.js'
import { bigint } from '../../../lib/protocol/kinds/bigint.js'
import type { Until } from '../../../lib/host/store/handles/handle.js'
import type { Store } from '../../../lib/host/store/store.js'
import { together } from '../../../lib/host/store/dry-run.js'
import type { KindPath } from '../../common/kinds.js'
import { fields, nameIn, Refusal, writing, wrongField, type Answer, type Request, type Route } from '../answer.js'
import { bodyFieldsOf, parametersOf } from '../api/table.js'
import { deleteOne } from './deletion.js'
import { kept } from './kept-after-removal.js'
import { IdempotencyNote, writeOnce, type Repeated } from './idempotent-writes.js'
import { Query } from '../query.js'
import { expiryOf, reading } from './value-answer.js'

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
    return name === null ? null : answer(name, request)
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
    const method = given.has('increment') ? 'increment' : 'decrement'
    const by = given.get(method)
    const options = ending(given)
    const note = IdempotencyNote.of(store, given, { counter: name, [method]: by as Json })
    repeated = writeOnce(store, note, () => {
      if (big !== null) big[method](bigOf(by), options)
      else small[method](by as number, options)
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
  let isCleared = false
  if (writing(request, ['DELETE'])) {
    const given = await fields(request, bodyFieldsOf('/registers/{name}'))
    if (given.has('value') === given.has('clear')) throw new Refusal(400, 'give either value or clear.')
    isCleared = given.has('clear')
    if (isCleared && given.get('clear') !== true) throw wrongField('clear', 'true, or left out', given.get('clear'))
    if (isCleared) register.clear(ending(given))
    else register.write(given.get('value') as Json, ending(given))
  }
  const { value } = register
  const written = value !== undefined
  const left = kept(store, Number(isCleared && written), 'value')
  return { json: { ...reading(store, name, value ?? null), written, ...expiryOf(register), ...left } }
}

async function set(store: Store, name: string, request: Request): Promise<Answer> {
  const set = store.set(name)
  if (request.method === 'DELETE') return deleteOne(store, { kind: 'set', name }, request, parametersOf('/sets/{name}', 'delete'))
  const query = new Query(request.query, parametersOf('/sets/{name}'))
  if (writing(request, ['DELETE'])) {
    const given = await fields(request, bodyFieldsOf('/sets/{name}'))
    const [removed, added] = [listOf(given, 'delete'), listOf(given, 'add')]
    const options = ending(given)
    const clear = given.get('clear') ?? false
    if (typeof clear !== 'boolean') throw wrongField('clear', 'true or false', clear)
    if (options.expire !== undefined && given.size === 1) {
      throw new Refusal(400, 'expire goes with add, delete or clear; nothing was changed.')
    }
    const ownSize = (): number => readOwn(store.core, () => set.size)
    const changed = together(store, () => {
      let count = 0
      if (clear) {
        count += ownSize()
        set.clear(options)
      }
      for (const element of removed) if (set.delete(element, options)) count += 1
      for (const element of added) if (set.add(element, options)) count += 1
      return count
    })
    // The elements that the request has added again are meant to stay.
    const stay = clear ? set.size - added.size : [...removed].filter((one) => !added.has(one) && set.has(one)).length
    return { json: { ...reading(store, name, set.size), changed, ...expiryOf(set), ...kept(store, stay, 'element') } }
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

/** The set checks the elements. */
function listOf(given: ReadonlyMap<string, unknown>, field: string): Set<string> {
  const value = given.has(field) ? given.get(field) : []
  if (Array.isArray(value)) return new Set(value as string[])
  throw wrongField(field, 'an array of strings', value)
}

function bigOf(given: unknown): bigint {
  if (typeof given === 'string' && /^-?\d{1,1000}$/.test(given)) return BigInt(given)
  if (Number.isSafeInteger(given)) return BigInt(given as number)
  throw wrongField('a number of a bigint counter', 'a string of digits', given)
}
