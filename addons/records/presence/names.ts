/**
 * Defines the names and times of presence. Hosts of all versions must agree on them.
 *
 * A *stay* is one host's visit at a place: a register that holds `who`, and expires unless it is rewritten.
 *
 *     PLACE HOST / START ~transient                 a store's stay
 *     IDENTITY / PLACE DEVICE / START ~transient    the same in a signed store
 *     PLACE SUFFIX                                  a client's stay, which its server writes
 *
 * Each stay has a new START, because an expired name cannot be written for half an hour.
 */
import type { RowNaming } from '../row-naming.js'
import { transientSuffix } from '../port.js'

/** How long a stay lasts after a heartbeat. It allows for one late heartbeat. */
export const lifeMs = 180_000

/** A later expiry does not show that a visitor is here: one of the clocks is wrong, and the stay may be old. */
export const aheadMsMax = 600_000

/** The beginning that the names of a host's stays share. */
export function visitorAt(place: string, host: string, { ownStart }: RowNaming): string {
  return `${ownStart}${place}${host.slice(ownStart.length).replace(/[%/]/g, encodeURIComponent)}/`
}

export function stayName(visitor: string, startAt: number): string {
  return visitor + Math.floor(startAt).toString(36) + transientSuffix
}

/** The visitor of a stay. A client's stay is a visitor of its own. */
export function visitorOf(name: string): string {
  return name.endsWith(transientSuffix) ? parentOf(name) : name
}

/** The place at which a name would be a stay. Null for a signed store's name that any identity can write. */
export function placeOf(name: string, naming: RowNaming): string | null {
  const place = parentOf(visitorOf(name))
  return naming.accepts(place) ? place.slice(naming.offset) : null
}

function parentOf(name: string): string {
  return name.slice(0, name.lastIndexOf('/', name.length - 2) + 1)
}
