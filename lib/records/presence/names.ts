/**
 * Defines the names of presence. Hosts of all versions must agree on them.
 *
 * A *stay* is one host's visit at a place: a register that holds `who`, and expires unless it is rewritten.
 *
 *     PLACE HOST / START ~transient                 a store's stay
 *     IDENTITY / PLACE DEVICE / START ~transient    the same in a signed store
 *     PLACE SUFFIX                                  a client's stay, which its server writes
 *
 * Each stay has a new START, because an expired name cannot be written for half an hour.
 */
import { transientSuffix } from '../../protocol/log/transient.js'
import { identityIn, ownerOf } from '../../protocol/signed/identity.js'

/** The beginning that the names of a host's stays share. */
export function visitorAt(place: string, host: string, isSigned: boolean): string {
  const owner = isSigned ? `${identityIn(host)}/` : ''
  return `${owner}${place}${host.slice(owner.length).replace(/[%/]/g, encodeURIComponent)}/`
}

export function stayName(visitor: string, startAt: number): string {
  return visitor + Math.floor(startAt).toString(36) + transientSuffix
}

/** The visitor of a stay. A client's stay is a visitor of its own. */
export function visitorOf(name: string): string {
  return name.endsWith(transientSuffix) ? parentOf(name) : name
}

/** The place at which a name would be a stay. Null for a signed store's name that any identity can write. */
export function placeOf(name: string, isSigned: boolean): string | null {
  const place = parentOf(visitorOf(name))
  if (!isSigned) return place
  const owner = ownerOf(place)
  return owner === null ? null : place.slice(owner.length + 1)
}

function parentOf(name: string): string {
  return name.slice(0, name.lastIndexOf('/', name.length - 2) + 1)
}
