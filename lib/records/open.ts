/**
 * Implements `records()`: checks its prefix, and shares one index among a host's lists.
 */
import { misuse } from '../base/errors.js'
import type { Json } from '../base/json.js'
import type { Core } from '../host/core/core.js'
import { isSigned } from '../host/core/inspect.js'
import type { BasicStore } from '../host/store/basic-store.js'
import { isServerName } from '../protocol/log/server-names.js'
import { identityIn, ownerOf } from '../protocol/signed/identity.js'
import { idDigits, parseName } from './format.js'
import { checkPrefixFits, Handles } from './handles.js'
import { Records } from './records.js'
import { RowIndex } from './row-index.js'
import { RowReader } from './row-reader.js'
import type { StandardSchema } from './schema.js'

const indexes = /* @__PURE__ */ new WeakMap<Core, RowIndex>()
const handles = /* @__PURE__ */ new Handles('records', createHandle)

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
  return handles.open(store, prefix, schema) as Records<Fields, Input>
}

function checkPrefix(store: BasicStore, prefix: string): void {
  const { core } = store
  if (parseName(prefix) !== null) throw misuse(`the prefix of records names a row's field: put "/" after the row's id`)
  const owner = isSigned(core) && ownerOf(prefix) === null ? `${identityIn(core.host)}/` : ''
  if (owner !== '' && isServerName(prefix)) throw misuse('a timeline cannot be kept from pages: use a prefix without "_server/"')
  checkPrefixFits('records', store, prefix, `${owner}${'0'.repeat(idDigits)}.`)
}

function createHandle(store: BasicStore, prefix: string, schema: StandardSchema | undefined): Records<unknown> {
  checkPrefix(store, prefix)
  const index = indexes.get(store.core) ?? new RowIndex(store.core)
  indexes.set(store.core, index)
  const list = index.open(store, prefix)
  return new Records({ store, index, list, reader: new RowReader(schema) }, schema)
}
