/**
 * Names the kinds of markers. A *marker* is a change that a deletion leaves until the name expires.
 *
 * A marker has the deleted name, and the deleted kind after a `-`. So a host that does not know
 * that kind forwards its markers as another unknown kind.
 */

/** Whether the names of a kind can be deleted. Part of the protocol. */
export function isDeletable(kind: string): boolean {
  return /^(counter(:|$)|register$|set$)/.test(kind)
}

export function markerKindOf(kind: string): string {
  return `-${kind}`
}

export function isMarkerKind(kind: string): boolean {
  return kind[0] === '-' && isDeletable(kind.slice(1))
}

/** Returns the deleted kind for the kind of a marker, and any other kind unchanged. */
export function unmarked(kind: string): string {
  return isMarkerKind(kind) ? kind.slice(1) : kind
}

/** The kind of a kind's markers, or the reverse; null if the kind has nothing to do with deletion. */
export function twinKindOf(kind: string): string | null {
  return isMarkerKind(kind) ? kind.slice(1) : isDeletable(kind) ? markerKindOf(kind) : null
}
