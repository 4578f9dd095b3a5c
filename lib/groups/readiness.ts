/**
 * Implements `ready`: waits until the pub has a group's writes so far. Later writes do not hold that up.
 */
import { turnOf } from '../base/turns.js'
import type { RoomSession } from '../rooms/room-session.js'
import { groupIn, type GroupRow, type Vector } from './catalog.js'
import type { Member } from './member.js'
import { isWithin } from './pub/sent-writes.js'
import type { Tab } from './tab.js'

/** For each session with the pub: this device's writes when the wait first saw it, and a test of their arrival. */
type Marks = WeakMap<RoomSession, { written: Vector; isReached: () => boolean }>

export async function untilReady(tab: Tab, id: string, timeoutMs: number): Promise<void> {
  const { catalog, time } = tab.context
  const marks: Marks = new WeakMap()
  // Rooms tell of a write only after its turn.
  await Promise.all([turnOf(time), catalog.refresh()])
  await tab.until((member) => {
    const group = groupIn(catalog.value, id)
    const { state, error } = tab.conditions()(group)
    const refusal = member.pub.visit?.answers.get(group.room)?.refusal
    if (error !== null && (state === 'full' || state === 'gone' || error === refusal)) throw error
    return state === 'saved' || (state === 'syncing' && lacksOnlyLaterWrites(member, group, marks))
  }, { timeoutMs, outcome: 'the group goes on syncing', cause: () => tab.conditions()(groupIn(catalog.value, id)).error })
}

/** A group is never `saved` while this device writes more often than the pub answers. */
function lacksOnlyLaterWrites({ pub, sent, siblings }: Member, { room, move }: GroupRow, marks: Marks): boolean {
  const [session, written] = [pub.visit?.stream.link.wanting?.sessionOf(room), sent.writtenTo(room)]
  if (session == null || written === undefined || move !== null) return false
  if (!marks.has(session) && siblings.coverage()(room)) marks.set(session, { written, isReached: session.mark() })
  const mark = marks.get(session)
  return mark !== undefined && !isWithin(written, mark.written) && mark.isReached()
}
