/**
 * Defines the options of a page's store and small node, and the steps that their factories share.
 */
import { isObject } from '../../../lib/base/json.js'
import { anyGuard, checkOptions, type Rules } from '../../../lib/base/option-rules.js'
import type { Schema } from '../../../lib/base/schema.js'
import { realTime } from '../../../lib/base/time.js'
import { watchWakes } from '../../../lib/base/wake-from-sleep.js'
import { refuseGroup } from '../../../lib/host/core/group-part.js'
import { coreRules, type CoreOptions } from '../../../lib/host/core/options.js'
import type { Parts } from '../../../lib/host/core/parts.js'
import type { BasicStore } from '../../../lib/host/store/basic-store.js'
import { nameRules, type NameOptions, type StoreOptions } from '../../../lib/host/store/options.js'
import { newHost, type PageJournal } from '../../journal/level/indexed-db.js'
import type { Journal } from '../../../lib/protocol/persistence/journal.js'
import { dialSocket, pageAddress } from '../../transports/browser-websocket.js'
import { SmallNode } from './small-node.js'

/** The option `journal`. Only a journal from the browser's `openJournal` has `host` and `parts`. */
type GivenJournal = Partial<PageJournal> | undefined

/** Options that differ between pages and Node. */
export type PageOptions = {
  /** Default: the journal's host. Without a journal, a new name at every load. */
  host?: string | undefined
  /** The result of `openJournal(name)`. Default: the store is in memory only. */
  journal?: PageJournal | Journal | undefined
}

/**
 * Options of `createStore` in a browser: those of Node, and `parts`. Some options work only with a
 * part; for example, `key` needs `parts: { access }`.
 */
export type BrowserStoreOptions = Omit<CoreOptions, keyof PageOptions> & NameOptions & PageOptions & {
  /** Optional features, such as `{ audits, access }`. Default: none. */
  parts?: Parts | undefined
}

/** Options of `createNode` in a browser: those of its store, and the addresses to dial. */
export type BrowserNodeOptions = BrowserStoreOptions & {
  /** One or more addresses of hosts to stay connected to. */
  connect?: string | readonly string[] | undefined
}

/** The table of options of `createStore` in a browser. */
export function storeRules(): Rules<BrowserStoreOptions> {
  return { ...coreRules, ...nameRules, parts: ['an object like { access }', (value) => isObject(value) && !Array.isArray(value)] }
}

/** @throws GossipError `ERR_OPTION` */
export function checkNodeOptions(options: BrowserNodeOptions, caller: string): void {
  checkOptions(options, { ...storeRules(), key: anyGuard, connect: null }, caller)
  refuseGroup(options, 'a node')
}

/** Returns the options of the store with its host's name, and its parts with those of the journal. */
export function splitParts({ parts, ...own }: BrowserStoreOptions): [StoreOptions, Parts] {
  const given: Parts = Object.fromEntries(Object.entries(parts ?? {}).filter(([, part]) => part !== undefined))
  return [{ ...own, host: hostOf(own) }, { ...(own.journal as GivenJournal)?.parts, ...given }]
}

export function hostOf(options: PageOptions & Pick<CoreOptions, 'signed'>): string {
  return options.host ?? options.signed?.host ?? (options.journal as GivenJournal)?.host ?? newHost()
}

/** Calls `wake` whenever the network may be back. Returns a function that stops the calls. */
export function onWake(wake: () => void): () => void {
  return watchWakes(globalThis, realTime, wake)
}

/** Creates the node of a store, and dials. */
export function nodeOf<S extends Schema>(store: BasicStore<S>, connect: BrowserNodeOptions['connect'] = []): SmallNode<S> {
  // Async, so that a missing WebSocket fails the dial and not the page.
  const node = new SmallNode(store, pageAddress, async (uri, signal) => dialSocket(uri, signal), onWake)
  node.connect(connect)
  return node
}
