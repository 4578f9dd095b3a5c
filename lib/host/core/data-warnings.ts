/**
 * Words the warnings about data that does not arrive, for programs without a listener.
 */
import { shown } from '../../base/errors.js'
import { warnOnce } from '../../base/warn.js'
import type { Gap } from '../../protocol/events/topic-readers.js'
import { refusalOf, textOf } from '../waits/why-waiting.js'
import type { Core } from './core.js'
import type { PeerView } from './peer-view.js'

const hintAt = (event: string): string => `listen to a store's event ${event}`

/**
 * Two refusals are intended: those by this host's own `authorize`, and those of changes that this
 * host only forwards. A peer chooses its codes, so all of its refusals count as one cause.
 */
export function warnOfRefusal(core: Core, { peer, code, by }: { peer: PeerView; code: string; by: 'us' | 'peer' }): void {
  const { sessions, own } = core.replica
  if (code === 'impostor' || (by === 'us' && (code === 'right' || code === 'disk'))) return
  if (by === 'peer' && !sessions.with(peer.host).some((one) => one.peer !== null && one.peer.lagOf(own) > 0)) return
  const [us, them] = [shown(core.host), `peer ${shown(peer.host)}`]
  const what = by === 'us' ? `${us} refuses changes of ${them}` : `${them} refuses changes of ${us}`
  warnOnce(core, by === 'us' ? code : by, textOf([refusalOf(what, new Map([[code, 1]]))]), hintAt('refused'))
}

/** The other obstacles are choices of the user, pass by themselves, or have an event of their own. */
export function warnOfObstacle(core: Core, { host, obstacle }: PeerView): void {
  const text = `peer ${shown(host)} drops writes of ${shown(core.host)} as expired. Check the clocks at both ends.`
  if (obstacle === 'expired') warnOnce(core, obstacle, text, hintAt('obstacle'))
}

export function warnOfJournal(core: Core, { message }: Error): void {
  const text = `${shown(core.host)} takes no writes while its journal cannot be written: ${message}`
  warnOnce(core, 'unwritable', text, hintAt('unwritable'))
}

export function warnOfImpostor(core: Core, { peer }: { peer: PeerView }): void {
  const text = `peer ${shown(peer.host)} has a change in the name of ${shown(core.host)} that this host never wrote. ` +
    'If two hosts run on copies of one journal, restart one with an empty folder.'
  warnOnce(core, 'impostor', text, hintAt('impostor'))
}

/** No event tells of this, because `differs` promises a repair. */
export function warnOfUnrepaired(core: Core, name: string | null): void {
  const text = `${shown(core.host)} and a peer hold different values${name === null ? '' : ` of ${shown(name)}`}, ` +
    'and audits cannot repair that. Check that each codec on the way returns every value unchanged.'
  warnOnce(core, 'unrepaired', text)
}

/** A reader that replays asks only for what is still kept, so a gap at an author's start is no loss. */
export function warnOfGap(core: Core, replay: boolean, { host, from, to }: Gap, hint: string): void {
  const text = `${shown(core.host)} has missed ${to - from + 1} events or messages of ${shown(host)}, ` +
    'because no peer keeps them any more, or they are too large.'
  if (!replay || from > 1) warnOnce(core, 'gap', text, hint)
}
