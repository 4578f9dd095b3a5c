/**
 * Implements `keepNode`: the tab in use has the journal, and runs the node.
 *
 * The database and its lock are those of `openJournal`. The format and the takeover are those of
 * rooms (journal/tabs).
 */
import { asyncDispose } from '../../../../lib/base/dispose.js'
import type { Ending, Subscribe } from '../../../../lib/base/abort.js'
import { misuse, shown } from '../../../../lib/base/errors.js'
import { printedAs } from '../../../../lib/base/inspectable.js'
import { warnOfCallback } from '../../../../lib/base/warn.js'
import type { PublishedHandle } from '../../../common/published.js'
import type { Schema } from '../../../../lib/base/schema.js'
import { databaseOf } from '../../../journal/level/indexed-db-promises.js'
import { webLocks } from '../../../journal/level/web-locks.js'
import type { SmallNode } from '../small-node.js'
import { KeepNodeCall } from './keep-node-call.js'
import type { KeptNodeOptions } from './load.js'
import { withoutNode, type NodeStatus } from './status.js'

/** A handle on the node of this tab. Both it and `status` suit `useValue` of `pull-gossip/react`. */
export type KeptNode<S extends Schema = Schema> = {
  /** A new node each time that this tab gets the journal. Null while it loads, and while another tab has it. */
  readonly value: SmallNode<S> | null
  readonly initial: null
  /** Adds a listener for changes of `value`, and returns a function that removes it. */
  readonly subscribe: Subscribe
  readonly status: PublishedHandle<NodeStatus>
  /** Closes the node, and leaves the journal to other tabs for good. Rejects if the last writes cannot be stored. */
  close(): Promise<void>
  /** Calls `close`, for `await using`. */
  [asyncDispose](): Promise<void>
}

/**
 * Keeps a node in IndexedDB, and runs it in the tab that is in use. `options` returns the options of
 * `createNode`, and is called each time that this tab gets the journal. A failed start is the
 * `error` of `status`, and is tried again when the tab is used.
 *
 * A second call with the same name closes the first, as a hot reload needs. If the first has had
 * no node and no subscriber by then, as in React's StrictMode, subscribing to it shares the second's node.
 *
 * It converts a journal of `openJournal` with this name, which `openJournal` then refuses.
 *
 * The conversion waits until no page has that journal open with `openJournal`.
 *
 * @throws GossipError `ERR_OPTION` for a wrong argument, outside a tab, or in a page from plain HTTP.
 * @example
 * ```ts
 * import { keepNode } from 'pull-gossip/browser'
 *
 * const tab = keepNode('visits', () => ({ connect: '/gossip' }))
 * tab.subscribe(() => {
 *   if (tab.value !== null) console.log(tab.value.store.counter('visits').increment().value) // prints: 1
 * })
 * ```
 */
export function keepNode<S extends Schema = Schema>(
  name: string,
  options: () => KeptNodeOptions | PromiseLike<KeptNodeOptions>
): KeptNode<S> {
  if (typeof name !== 'string' || name === '') throw misuse(`a journal needs a name, not ${shown(name)}`)
  if (typeof options !== 'function') throw misuse('keepNode needs a function that returns the options: () => ({ connect })')
  if (!('document' in globalThis)) throw misuse('keepNode needs a tab: use createNode in a worker, and on a server')
  webLocks()
  return handleOf(new KeepNodeCall(databaseOf(name), options))
}

function handleOf(call: KeepNodeCall): KeptNode {
  return printedAs<KeptNode>({
    initial: null,
    get value() {
      return call.runner.node.handle.value
    },
    subscribe: (listener: () => void, options?: Ending) => call.follow().node.handle.subscribe(listener, options),
    status: printedAs<KeptNode['status']>({
      initial: withoutNode,
      get value() {
        return call.runner.status.handle.value
      },
      subscribe: (listener: () => void, options?: Ending) => call.follow().status.handle.subscribe(listener, options)
    }),
    close() {
      warnOfCallback('close', arguments)
      return call.close()
    },
    [asyncDispose]: () => call.close()
  })
}
