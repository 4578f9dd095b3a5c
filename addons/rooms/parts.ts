/**
 * Defines the option `parts` of `createRooms`: code that a page loads only if it passes it.
 */
import { audits, events } from '../../lib/host/core/parts.js'
import { query } from '../../lib/host/store/query/live-query.js'
import { createStore } from '../../lib/host/store/store.js'

/** Optional features of rooms in a page. Node has them all. Each part is opaque: only pass it on. */
export type RoomParts = {
  /** From `pull-gossip/browser`: for `store.query`. */
  query?: typeof query | undefined
  /** From `pull-gossip/browser`: for audits, `prove` and confirmed reads. */
  audits?: typeof audits | undefined
  /** From `allParts`: for buses and floods. */
  events?: typeof events | undefined
  /** From `allParts`: for `explain`, `exportTo` and `importFrom`. */
  createStore?: typeof createStore | undefined
}

/** Gives the rooms of a page all that they have in Node: `createRooms({ parts: allParts })`. */
export const allParts: RoomParts = { query, audits, events, createStore }
