/**
 * Implements the handle that `presence` returns: it checks each `who`, also those of peers.
 */
import { subscribeUntil, type Ending, type Subscribe } from '../../../lib/base/abort.js'
import { misuse } from '../../../lib/base/errors.js'
import { inspect, Shown } from '../../../lib/base/inspectable.js'
import { flawIn, frozen, textOf } from '../../../lib/base/json.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { ignore } from '../../../lib/base/pull.js'
import { keepWith } from '../handle-cache.js'
import { portOf, type BasicStore } from '../port.js'
import { storable, validate, type StandardSchema } from '../schema.js'
import type { Entries, Roster } from './roster.js'

/** A live list of who is at a place. Create it with `presence`. */
export class Presence<Who, Input = Who> extends Shown {
  /** Nobody. `useValue` of `pull-gossip/react` renders this on a server. */
  readonly initial: readonly (readonly [name: string, who: Who])[] = Object.freeze([])
  private list = this.initial
  /** The entries from which `list` was made. */
  private entries: Entries | null = null

  /** @internal */
  constructor(
    private readonly store: BasicStore,
    private readonly roster: Roster,
    private readonly schema: StandardSchema | undefined
  ) {
    super()
  }

  /** An entry for each host or client that is here, sorted by name. It is the same frozen array until they change. */
  get value(): Presence<Who>['initial'] {
    this.refresh()
    return this.list
  }

  /** The value that `JSON.stringify` shows: the entries. */
  toJSON(): Presence<Who>['initial'] {
    return this.value
  }

  /** @internal A log of the bare value would hide that this is a handle. */
  override [inspect](): unknown {
    return { value: this.toJSON() }
  }

  /**
   * Shows this host as `who`, and returns a function that leaves. Closing the store leaves too. A host
   * has one entry: that of its latest call which has not left.
   *
   * Neither function throws because of the store. The store's event `error` reports failed writes.
   *
   * @throws GossipError `ERR_OPTION` if the schema rejects `who`, or a register cannot hold it.
   */
  here(who: Input): () => void {
    const { bodyBytesMax, depthMax } = portOf(this.store).limits
    const value = storable(this.schema, who, 'who', depthMax)
    const text = textOf(value, bodyBytesMax, depthMax)
    if (text === undefined) throw misuse(flawIn(value, 'who', bodyBytesMax, depthMax))
    if (this.store.isClosed) return ignore
    return this.roster.own.add(this.store, text)
  }

  /**
   * Calls `listener` after a turn in which the entries have changed. Returns a function that ends the
   * subscription; so do `signal` and closing the store. Works without `this`.
   *
   * @throws GossipError `ERR_OPTION` if `listener` is not a function.
   */
  readonly subscribe: Subscribe = (listener: () => void, options?: Ending) => {
    const { store, store: { valueListeners: { cleanups } } } = this
    return subscribeUntil(cleanups, listener, options, (run) => cleanups.add(this.roster.listen(() => store.call(run))))
  }

  private refresh(): void {
    const entries = this.roster.refresh()
    if (entries === this.entries) return
    this.entries = entries
    this.list = frozen(entries.flatMap(([name, text]) => {
      const result = validate(this.schema, parseJson(text))
      return result.issues ? [] : [[name, result.value as Who] as const]
    }))
    keepWith(this.list, this)
  }
}
