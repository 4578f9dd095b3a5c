/**
 * Defines the messages between a client and its server. Each is JSON, followed by two newlines.
 *
 * A client has no store. It sends writes, and the server makes them as its own. A *visit* is the
 * name that a server gives to one connection. The client numbers its writes in a visit from 1, and
 * the server remembers the last number. So the client can send a write again without harm.
 */
import type { Json } from '../../lib/base/json.js'

/** The WebSocket subprotocol by which a server tells a client from a host. */
export const subprotocol = 'pull-gossip.client.1'

/** The channel of packets between servers. The right `write` applies to it, `packets` does not. */
export const forwardingChannel = 'pull-gossip/clients'

/** Writes of one visit that may await their answer. */
export const windowMax = 256

/** Subscriptions of one client, and how many of them may be lists. */
export const topicsMax = 2_000
export const listsMax = 100

/** Queries by value of one client. They count as lists too. */
export const rankedMax = 8

/** Entries of a list. */
export const lastMax = 1_000

/** Registers that may show the presence of one client. */
export const presencesMax = 100

/** Bytes of a name or a prefix in UTF-8. */
export const topicBytesMax = 256

/** Bytes of a cursor. It has up to four for each byte of its name. */
export const cursorBytesMax = 8_192

/** Bytes of an element of a set in UTF-8. The server applies its own, usually lower, limit. */
export const elementBytesMax = 4_096

/** The feature of servers that send `made`, and answer `has`. */
export const hasFeature = 'has'

export const kinds = ['counter', 'register', 'set', 'budget'] as const
export type Kind = (typeof kinds)[number]

/** A subscription. With `last` above 0, `name` is a prefix, and the topic is a list. */
export type Topic = [kind: Kind, name: string, last: number, order?: Order]

/** Which rows a list has: the first `last` in this order. */
export type Order = { order: 'name' | 'value'; descending: boolean; after?: string | null }

/**
 * The order of a topic that names none, and of `client.list`. A query always names `after`, so a list
 * and a query never share a topic.
 */
export const listOrder: Order = { order: 'name', descending: true }

/**
 * The value of one name. Only registers have a stamp above 0. A row without a value is removed.
 *
 * A row with `removed` changes a set: those elements leave it, and then those in `value` are added.
 */
export type Row = [name: string, stamp: number, value?: Json, removed?: string[]]

/** Milliseconds since 1970, or `'never'`. */
export type Expiry = number | 'never'

/**
 * A write. A register without a value is cleared. `0` only takes its number. A string is the code
 * with which another server has refused the write; only servers send it. The stamp of a deletion
 * is 0, except for a register.
 */
export type WireWrite =
  | ['counter', name: string, amount: number, expire?: Expiry]
  | ['register', name: string, stamp: number, value?: Json, expire?: Expiry]
  | ['set', name: string, element: string, isAdded: boolean, expire?: Expiry]
  | ['delete', name: string, stamp: number, kind: Exclude<Kind, 'budget'>]
  | 0
  | string

/**
 * Writes of a visit from number `first` on. The client knows the outcomes up to number `known`. The
 * server answers even if there are no writes, so a client can test its connection.
 */
export type Do = [visit: string, server: string, known: number, first: number, writes: WireWrite[]]

/**
 * The last number that the server has taken in a visit; null if the server cannot know it. `code`
 * says that this write was refused. The server then takes no more until the client knows that.
 */
export type Did = [visit: string, last: number | null, code?: string]

/**
 * A message of the client. An empty one is a heartbeat. `here` without a value leaves. `changes`
 * says that the client understands rows that change the wanted set. `time` has the page's clock, and
 * asks for the server's. `has` asks whether the server
 * holds an author's changes up to a seq.
 */
export type Request = {
  do?: Do
  want?: Topic
  changes?: true
  drop?: Topic
  here?: [name: string, who?: Json]
  time?: number
  has?: [author: string, seq: number]
}

/**
 * The server's first message. `server` is `host~id`, with the id of its table of visits. `f` lists
 * its features. `partial` says that it may lack data, because it has not caught up with its peers.
 * `user` is a hash of the user's name, and empty or missing for a guest.
 */
export type Hello = {
  visit: string
  server: string
  now: number
  pingMs: number
  f?: string[]
  partial?: boolean
  user?: string | undefined
}

/** A later message of the server. An empty one is a heartbeat. */
export type Answer = {
  /** New rows of topics. With `isWhole`, they replace all earlier rows. */
  is?: [topic: Topic, isWhole: boolean, rows: Row[]][]
  /** The values in the same message include these writes. */
  did?: Did[]
  /** Beside `did`: the server's author, whose changes up to this seq include the additions among the writes. */
  made?: [author: string, seq: number]
  /** Beside `did`: the registers whose writes have got a higher stamp than the client gave them. */
  raised?: [name: string, stamp: number][]
  /** The authors for which the answer to the request `has` is yes. A no is not sent. */
  has?: string[]
  /** Presence that the server has refused. */
  no?: [name: string, code: string][]
  /** Topics that the server does not serve. */
  cannot?: [topic: Topic, code: string][]
  /** The `time` of a request, and the server's clock when that request arrived. */
  time?: [askedAt: number, now: number]
  /** False once a server whose hello had `partial` has caught up. */
  partial?: boolean
  /** Asks for a heartbeat. */
  ping?: true
  /** The reason why the server ends the connection. */
  b?: string
  /** Beside `b`: the server has taken no write of this visit after this number, and will read no more. */
  last?: number
}
