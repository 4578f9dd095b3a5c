/**
 * Implements `records()`: checks its prefix, and shares the indexes among a host's lists.
 */
import { misuse } from '../../lib/base/errors.js'
import type { Json } from '../../lib/base/json.js'
import { check } from '../../lib/base/option-rules.js'
import type { EditorsPart } from './editors/with-editors.js'
import { idDigits, parseName, stampOf } from './format.js'
import { checkArguments, checkPrefixFits } from './handle-cache.js'
import { namingOf, type RowNaming } from './row-naming.js'
import { isServerName, portOf, StampClock, stampsPerMs, type BasicStore, type Port } from './port.js'
import { ListenerScheduler } from './listener-scheduler.js'
import { Records } from './records.js'
import { RowIndex } from './row-index.js'
import { RowReader, type Authored } from './row-reader.js'
import type { StandardSchema } from './schema.js'
import { WriteWarnings } from './write-warnings.js'

/** What the lists of one host share. `stamps` dates new rows. */
type Shared = {
  stamps: StampClock
  warnings: WriteWarnings
  scheduler: ListenerScheduler
  indexes: Partial<Record<RowNaming['sort'], RowIndex>>
}

const sharedByPort = /* @__PURE__ */ new WeakMap<Port, Shared>()

/**
 * Returns the live list of rows under a prefix. The same arguments give the same handle, so a render
 * may call it. A schema types and validates the rows, also those of peers.
 *
 * In a signed store, the list is the timeline of all followed identities. A prefix that begins with
 * an identity lists only the rows of that author.
 *
 * @throws GossipError `ERR_OPTION` if an argument is not valid, or the store lacks registers.
 * @example
 * ```ts
 * import { createStore } from 'pull-gossip'
 * import { records } from 'pull-gossip/records'
 *
 * const store = createStore({ host: 'alpha' })
 * const todos = records(store, 'todo/')
 * const rope = todos.insert({ title: 'Rope', done: false })
 * todos.insert({ title: 'Tent', done: false }, { before: rope })
 * todos.update(rope, { done: true })
 * console.log(todos.value.map(({ title }) => title).join()) // prints: Tent,Rope
 * await store.close()
 * ```
 */
export function records<Fields extends object & { id?: never } = Record<string, Json | undefined>, Input = Fields>(
  store: BasicStore,
  prefix: `${string}/`,
  schema?: StandardSchema<Input, Fields>
): Records<Fields, Input> {
  checkArguments('records', store, prefix, schema)
  const port = portOf(store)
  const naming = namingOf(port, prefix)
  const { stamps, warnings, scheduler, indexes } = sharedAt(port)
  if (indexes[naming.sort]?.hasList(prefix) !== true) checkPrefix(store, prefix, naming)
  const index = indexes[naming.sort] ??= new RowIndex(port, naming, scheduler)
  const list = index.listOf(prefix)
  return list.handles.obtain(store, schema, () => {
    const editors = schema && (schema['~standard'] as EditorsPart).openEditors?.(store, index, schema)
    index.sweeper.use(store)
    scheduler.addDue(list)
    return new Records({ store, list, reader: new RowReader(schema, list, editors) }, schema, stamps, warnings)
  }) as Records<Fields, Input>
}

/**
 * Returns the same list as `records`, for a store that must be signed. So the type of each row's `$by`
 * is `Identity`, and never undefined.
 *
 * @throws GossipError `ERR_OPTION` if the store is not signed, and like `records`.
 * @example
 * ```ts
 * import { createStore } from 'pull-gossip'
 * import { signedRecords } from 'pull-gossip/records'
 * import { createKeys, signed, type Identity } from 'pull-gossip/signed'
 *
 * const me = await signed({ keys: await createKeys(), follow: [] })
 * const store = createStore({ net: 'posts', signed: me })
 * const posts = signedRecords<{ text: string }>(store, 'post/')
 * posts.insert({ text: 'Lunch?' })
 * const authors: Identity[] = posts.value.map((post) => post.$by)
 * console.log(authors[0] === me.identity) // prints: true
 * await store.close()
 * ```
 */
export function signedRecords<Fields extends object & { id?: never } = Record<string, Json | undefined>, Input = Fields>(
  store: BasicStore,
  prefix: `${string}/`,
  schema?: StandardSchema<Input, Fields>
): Records<Fields & Authored, Input> {
  checkArguments('signedRecords', store, prefix, schema)
  if (portOf(store).identity === null)
    throw misuse('signedRecords needs a signed store: create the store with the option signed, or call records')
  return records(store, prefix, schema) as Records<Fields & Authored, Input>
}

/**
 * Returns when a row was inserted, in milliseconds since 1970. That is only its writer's claim. For a row
 * with a `key`, it is the option `time`.
 *
 * @throws GossipError `ERR_OPTION` unless the argument is a row's ID.
 */
export function timeOf(id: string): number {
  check('the argument of timeOf', ["a row's id", (value) => typeof value === 'string' && /^[\da-f]{30}(@|$)/.test(value)], id)
  return Math.floor(stampOf(id) / stampsPerMs)
}

function checkPrefix(store: BasicStore, prefix: string, { sort, ownStart }: RowNaming): void {
  if (parseName(prefix) !== null) throw misuse(`the prefix of records names a row's field: put "/" after the row's id`)
  if (sort === 'timeline' && isServerName(prefix))
    throw misuse('a timeline cannot be hidden from clients: use a prefix without "_server/"')
  checkPrefixFits('records', store, prefix, `${ownStart}${'0'.repeat(idDigits)}.`)
}

function sharedAt(port: Port): Shared {
  const shared = sharedByPort.get(port) ??
    {
      stamps: new StampClock(port.limits),
      warnings: new WriteWarnings(port),
      scheduler: new ListenerScheduler(port),
      indexes: {}
    }
  sharedByPort.set(port, shared)
  return shared
}
