/**
 * Decides whether users see a name: in `names()`, queries, clients and the program.
 */
import { eventKind } from '../kinds/event.js'
import { isMarkerKind } from '../log/marker-names.js'
import type { Name } from '../log/names.js'
import type { Replica } from './replica.js'

/**
 * Whether a name has cells, has not expired, and is not hidden by a deletion. Events and markers
 * are never listed.
 */
export function isListed(replica: Replica, name: Name | undefined): name is Name {
  if (!replica.nameRules.isLive(name) || name.kind === eventKind || isMarkerKind(name.kind)) return false
  return name.markers === undefined || replica.kind(name.kind).isHidden?.(name) !== true
}
