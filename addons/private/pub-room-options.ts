/**
 * Gives a pub the options of a group's room.
 */
import type { GivenLimits } from '../../lib/base/limits.js'
import { checkOptions, whole } from '../../lib/base/option-rules.js'
import { ticketIn } from './pasted-secrets.js'

/** The second argument of `pubOptions`. */
export type PubBounds = {
  /** The most memory that the room takes, as the limit `bytesMax` counts it. Default: 32 MiB. */
  bytesMax?: number | undefined
}

/** Options of a store. */
export type PubOptions = { key: string; audit: false; roomDigest: 'vector'; limits: GivenLimits }

/** The default bound of a room. */
export const defaultBytesMax = 32 << 20

/** The largest box of a member with the default limits, rounded up. */
const bodyBytesMax = 360_000

/**
 * Returns the options of a store that holds a group's boxes. Outside rooms, add the `net` that
 * `roomOf(ticket)` gives.
 *
 * @throws GossipError `ERR_OPTION` unless the text has one ticket, and no secret. So a lookup that
 * finds no ticket opens no room.
 */
export function pubOptions(ticket: string | undefined, bounds: PubBounds = {}): PubOptions {
  const key = ticketIn(ticket)
  checkOptions(bounds, { bytesMax: whole }, 'pubOptions')
  const { bytesMax = defaultBytesMax } = bounds
  // One member may write all boxes. `bytesMax` also bounds what a ticket's holder writes in clear.
  return {
    key,
    audit: false,
    roomDigest: 'vector',
    limits: { bodyBytesMax, bytesMax, authorBytesMax: bytesMax, unknownBytesMax: bytesMax }
  }
}
