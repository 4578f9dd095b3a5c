/**
 * Public API of `pull-gossip/client`: a page without a store, whose server reads and writes for it.
 */
export { createClient } from '../client/create.js'
export type { Client, ClientEvents, ClientOptions, ListOptions, Status, WaitOptions } from '../client/page/client.js'
export type { Page, Query, QueryRow } from '../../lib/base/query.js'
export type { List, LiveQuery } from '../client/page/list-handles.js'
export type { Write } from '../client/page/pending-writes.js'
export type { Counter, Elements, Reading, Register, Value, WriteOptions } from '../client/page/value-handles.js'
export type { Connect } from '../client/page/address.js'
export type { Backoff } from '../client/page/server-link.js'
export type { ClientSocket, ClientSocketClass } from '../client/page/globals.js'
export type { Expiry } from '../client/messages.js'
export type { Schema } from '../../lib/base/schema.js'
