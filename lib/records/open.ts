/**
 * Implements `records()`: checks its arguments, and caches its handles.
 */
import { misuse, wrongOption } from '../base/errors.js'
import { exceeds, type Json } from '../base/json.js'
import { hasCalls } from '../base/option-rules.js'
import type { Core } from '../host/core/core.js'
import { isSigned } from '../host/core/inspect.js'
import type { BasicStore } from '../host/store/basic-store.js'
import { isServerName } from '../protocol/log/server-names.js'
import { identityIn, ownerOf } from '../protocol/signed/identity.js'
import { idDigits, parseName } from './format.js'
import { Records } from './records.js'
import { RowIndex } from './row-index.js'
import { RowReader } from './row-reader.js'
import { checkSchema, type StandardSchema } from './schema.js'

/** The handles of one list, by schema. The store stands for no schema. */
type BySchema = WeakMap<object, unknown>

const indexes = /* @__PURE__ */ new WeakMap<Core, RowIndex>()
const handles = /* @__PURE__ */ new WeakMap<BasicStore, Map<string, BySchema>>()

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
  checkSchema(schema)
  const bySchema = handles.get(store)?.get(prefix) ?? addList(store, prefix)
  const handle = bySchema.get(schema ?? store) ?? createHandle(store, prefix, schema)
  bySchema.set(schema ?? store, handle)
  return handle as Records<Fields, Input>
}

function addList(store: BasicStore, prefix: string): BySchema {
  if (!hasCalls(store, ['register', 'checkOpen', 'createStream'])) {
    throw wrongOption('the first argument of records', 'a store, such as node.store or an open room (a client has none)', store)
  }
  checkPrefix(store, prefix)
  const bySchema: BySchema = new WeakMap()
  const byPrefix = handles.get(store) ?? new Map<string, BySchema>()
  byPrefix.set(prefix, bySchema)
  handles.set(store, byPrefix)
  return bySchema
}

function checkPrefix(store: BasicStore, prefix: unknown): void {
  const { core } = store
  const title = 'the prefix of records'
  if (typeof prefix !== 'string' || !prefix.endsWith('/')) throw wrongOption(title, 'a string that ends with "/"', prefix)
  if (parseName(prefix) !== null) throw misuse(`${title} names a row's field: put "/" after the row's id`)
  const owner = isSigned(core) && ownerOf(prefix) === null ? `${identityIn(core.host)}/` : ''
  if (owner !== '' && isServerName(prefix)) throw misuse('a timeline cannot be kept from pages: use a prefix without "_server/"')
  const bytesMax = core.limits.nameBytesMax - owner.length - idDigits - '.'.length
  if (exceeds(prefix, bytesMax)) throw wrongOption(title, `at most ${bytesMax} bytes, to fit nameBytesMax`, prefix)
  // This throws for broken Unicode, and if the store of a page lacks the kind.
  store.register(prefix)
}

function createHandle(store: BasicStore, prefix: string, schema: StandardSchema | undefined): Records<unknown> {
  const index = indexes.get(store.core) ?? new RowIndex(store.core)
  indexes.set(store.core, index)
  const list = index.open(store, prefix)
  return new Records({ store, index, list, reader: new RowReader(schema) }, schema)
}
