/**
 * Serves `/expiring-counters/NAME` and `/expiring-registers/NAME`. GET reads, and POST writes.
 */
import type { Json } from '../../../lib/base/json.js'
import { isWhole } from '../../../lib/base/limits.js'
import { expiringCounter, expiringRegister } from '../../../addons/entries/kinds.js'
import type { Store } from '../../../lib/host/store/store.js'
import { fields, Refusal, writing, wrongField, type Answer, type Request, type Route } from '../answer.js'
import { bodyFieldsOf } from '../api/table.js'
import { IdempotencyNote, writeOnce, type Repeated } from './idempotent-writes.js'
import { expiryOf, reading } from './value-answer.js'
import { named } from './values.js'

export function expiringRoutes(store: Store): Route[] {
  return [
    named('expiring-counters', (name, request) => counter(store, name, request)),
    named('expiring-registers', (name, request) => register(store, name, request))
  ]
}

async function counter(store: Store, name: string, request: Request): Promise<Answer> {
  const held = store.use(expiringCounter, name)
  let repeated: Repeated = {}
  if (writing(request)) {
    const given = await fields(request, bodyFieldsOf('/expiring-counters/{name}'))
    const action = actionOf(given, ['increment', 'decrement', 'clear'])
    const by = given.get(action) as number
    const note = IdempotencyNote.of(store, given, { [expiringCounter.kind]: name, [action]: by })
    repeated = writeOnce(store, note, () => void (action === 'clear' ? held.clear() : held[action](by, ttlOf(given))))
  }
  return { json: { ...reading(store, name, held.value), ...expiryOf(held), ...repeated } }
}

async function register(store: Store, name: string, request: Request): Promise<Answer> {
  const held = store.use(expiringRegister, name)
  if (writing(request)) {
    const given = await fields(request, bodyFieldsOf('/expiring-registers/{name}'))
    if (actionOf(given, ['value', 'clear']) === 'clear') held.clear()
    else held.write(given.get('value') as Json, ttlOf(given))
  }
  const { value } = held
  return { json: { ...reading(store, name, value ?? null), written: value !== undefined, ...expiryOf(held) } }
}

/** @throws Refusal unless the request has exactly one of the actions. */
function actionOf<Action extends string>(given: ReadonlyMap<string, unknown>, actions: readonly Action[]): Action {
  const [action, ...more] = actions.filter((one) => given.has(one))
  if (action === undefined || more.length > 0) throw new Refusal(400, `give one of ${actions.join(', ')}; nothing was changed.`)
  if (action === 'clear' && given.get('clear') !== true) throw wrongField('clear', 'true, or left out', given.get('clear'))
  if (action === 'clear' && given.has('ttlMs')) throw new Refusal(400, 'clear takes no ttlMs; nothing was changed.')
  return action
}

function ttlOf(given: ReadonlyMap<string, unknown>): { ttlMs: number } {
  const ttlMs = given.get('ttlMs')
  if (isWhole(ttlMs)) return { ttlMs }
  throw wrongField('ttlMs', 'a whole number of milliseconds above zero', ttlMs)
}
