/**
 * Says what a removal has left. A reset leaves its counter, and at a signed host each identity
 * removes only its own part.
 */
import type { ChangeView } from '../../../lib/host/core/change-view.js'
import { isNameListed, isSigned } from '../../../lib/host/core/inspect.js'
import type { Store } from '../../../lib/host/store/store.js'

/** Whether a marker belongs to the reset of a counter, and not to a deletion (spec/data-types.md). */
export function isOfReset({ part, body }: ChangeView): boolean {
  return Array.isArray(body) && Object.hasOwn((body as (object | undefined)[])[2] ?? {}, part)
}

/** Whether a name is still listed after a deletion, because other identities have written it. */
export function isKept({ core }: Store, kind: string, name: string): boolean {
  return isSigned(core) && isNameListed(core, kind, name)
}

/** Returns the fields `kept` and `warning` of an answer; none if `count` is 0, or if the host is not signed. */
export function kept({ core }: Store, count: number, what: 'name' | 'value' | 'element'): { kept?: number; warning?: string } {
  if (count === 0 || !isSigned(core)) return {}
  const [subject, object] = count === 1 ? [`1 ${what} stays`, 'it'] : [`${count} ${what}s stay`, 'them']
  const warning = `${subject}: other identities wrote ${object}, and a signed host removes only what its own identity wrote. ` +
    `To drop all data of an identity at this host, block it in the follow file.`
  return { kept: count, warning }
}
