/**
 * Checks the arguments of `records` and `presence`, and caches their handles.
 */
import { wrongOption } from '../base/errors.js'
import { encoder, exceeds } from '../base/json.js'
import { hasCalls } from '../base/option-rules.js'
import type { BasicStore } from '../host/store/basic-store.js'
import { checkSchema, type StandardSchema } from './schema.js'

export class Handles<Handle> {
  /** By store, prefix and schema. The store stands for no schema. */
  readonly #cached = new WeakMap<BasicStore, Map<string, WeakMap<object, Handle>>>()

  constructor(
    private readonly callee: string,
    private readonly create: (store: BasicStore, prefix: string, schema: StandardSchema | undefined) => Handle
  ) {}

  /** Returns the same handle for the same arguments. Throws `ERR_OPTION` for wrong ones. */
  open(store: BasicStore, prefix: string, schema: StandardSchema | undefined): Handle {
    this.#check(store, prefix)
    checkSchema(schema)
    const byPrefix = this.#cached.get(store) ?? new Map<string, WeakMap<object, Handle>>()
    const bySchema = byPrefix.get(prefix) ?? new WeakMap<object, Handle>()
    const handle = bySchema.get(schema ?? store) ?? this.create(store, prefix, schema)
    bySchema.set(schema ?? store, handle)
    byPrefix.set(prefix, bySchema)
    this.#cached.set(store, byPrefix)
    return handle
  }

  #check(store: unknown, prefix: unknown): void {
    const { callee } = this
    if (!hasCalls(store, ['register', 'checkOpen', 'createStream']))
      throw wrongOption(
        `the first argument of ${callee}`,
        'a store, such as node.store or an open room (a client has none)',
        store
      )
    if (typeof prefix !== 'string' || !prefix.endsWith('/'))
      throw wrongOption(`the prefix of ${callee}`, 'a string that ends with "/"', prefix)
  }
}

/** @throws GossipError `ERR_OPTION` unless the store can have a register whose name adds `rest` to the prefix. */
export function checkPrefixFits(callee: string, store: BasicStore, prefix: string, rest: string): void {
  const bytesMax = store.core.limits.nameBytesMax - encoder.encode(rest).length
  if (exceeds(prefix, bytesMax))
    throw wrongOption(`the prefix of ${callee}`, `at most ${bytesMax} bytes, to fit nameBytesMax`, prefix)
  // This throws for broken Unicode, and if the store of a page lacks the kind.
  store.register(prefix)
}
