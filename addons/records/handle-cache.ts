/**
 * Checks the arguments of `records` and `presence`, and caches their handles.
 */
import { wrongOption } from '../../lib/base/errors.js'
import { encoder, exceeds } from '../../lib/base/json.js'
import { hasCalls } from '../../lib/base/option-rules.js'
import { portOf, type BasicStore } from './port.js'
import { checkSchema, type StandardSchema } from './schema.js'

/** The handles of one list or place. They go with it, or with their store or schema. */
export class HandleCache<Handle> {
  /** By store and schema. The store stands for no schema. */
  readonly #cached = new WeakMap<BasicStore, WeakMap<object, Handle>>()

  obtain(store: BasicStore, schema: StandardSchema | undefined, create: () => Handle): Handle {
    const bySchema = this.#cached.get(store) ?? new WeakMap<object, Handle>()
    const handle = bySchema.get(schema ?? store) ?? create()
    bySchema.set(schema ?? store, handle)
    this.#cached.set(store, bySchema)
    return handle
  }
}

const keepers = /* @__PURE__ */ new WeakMap<object, object>()

/** Keeps a handle as long as the app holds its value. So the next read returns the same value again. */
export function keepWith(value: object, handle: object): void {
  keepers.set(value, handle)
}

/** @throws GossipError `ERR_OPTION` */
export function checkArguments(callee: string, store: unknown, prefix: unknown, schema: unknown): void {
  if (!hasCalls(store, ['register', 'checkOpen', 'createStream']))
    throw wrongOption(
      `the first argument of ${callee}`,
      'a store, such as node.store or an open room (a client has none)',
      store
    )
  if (typeof prefix !== 'string' || !prefix.endsWith('/'))
    throw wrongOption(`the prefix of ${callee}`, 'a string that ends with "/"', prefix)
  checkSchema(schema)
}

/** @throws GossipError `ERR_OPTION` unless the store can have a register whose name adds `rest` to the prefix. */
export function checkPrefixFits(callee: string, store: BasicStore, prefix: string, rest: string): void {
  const bytesMax = portOf(store).limits.nameBytesMax - encoder.encode(rest).length
  if (exceeds(prefix, bytesMax))
    throw wrongOption(`the prefix of ${callee}`, `at most ${bytesMax} bytes, to fit nameBytesMax`, prefix)
  // This throws for broken Unicode, and if the store of a page lacks the kind.
  store.register(prefix)
}
