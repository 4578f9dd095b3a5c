/**
 * Says what a removal has left at a signed host, where each identity removes only its own part.
 */
import { isNameListed, isSigned } from '../../../lib/host/core/inspect.js'
import type { Store } from '../../../lib/host/store/store.js'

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
