/**
 * Implements `ready`: waits until the pub has a group's writes so far. Later writes do not hold that up.
 */
import { untilAbort, type ReadyOptions } from '../../lib/base/abort.js'
import { turnOf } from '../../lib/base/turns.js'
import type { RoomsPeer } from '../rooms/port/peer.js'
import type { Vector } from '../rooms/port/port.js'
import { groupIn } from './catalog.js'
import type { GroupRow } from './group-row.js'
import type { ActiveTab } from './active-tab.js'
import { timeoutMsDefault } from './options.js'
import { isWithin } from './pub/sent-writes.js'
import type { Tab } from './tab.js'

/** This device's writes to a room when the wait first saw a stream, and a test of their arrival. */
type Mark = { peer: RoomsPeer; room: string; written: Vector; isDelivered: () => boolean }

export async function untilReady(tab: Tab, id: string, { timeoutMs = timeoutMsDefault, signal }: ReadyOptions): Promise<void> {
  const { catalog, time } = tab.context
  let mark: Mark | null = null
  // Rooms tell of a write only after its turn.
  await untilAbort(signal, () => Promise.all([turnOf(time), catalog.refresh()]))
  tab.active?.pub.dialler?.noteUse()
  /** Takes a new mark for each stream and room. Returns whether the wait is over. */
  const review = (active: ActiveTab): boolean => {
    const group = groupIn(catalog.value, id)
    const { state, error } = tab.conditions()(group)
    const refusal = active.pub.connection?.answers.get(group.room)?.refusal
    if (error !== null && (state === 'full' || state === 'gone' || error === refusal)) throw error
    // A closed group stays `saved` during a short fetch.
    if (state === 'saved') return active.pub.survey().isInSync(group.room)
    if (state !== 'syncing' || group.move !== null) return false
    if (mark?.peer !== active.pub.connection?.peer || mark?.room !== group.room) mark = markOf(active, group)
    return mark !== null && lacksOnlyLaterWrites(active, mark)
  }
  const cause = (): Error | null => tab.conditions()(groupIn(catalog.value, id)).error
  await tab.until(review, { timeoutMs, signal, outcome: 'the group goes on syncing', cause })
}

/** Null until this journal has the writes of the device's other journals. */
function markOf({ pub, sent, siblings }: ActiveTab, { room }: GroupRow): Mark | null {
  const peer = pub.connection?.peer
  const written = sent.writtenTo(room)
  if (peer === undefined || written === undefined || !siblings.coverage()(room)) return null
  return { peer, room, written, isDelivered: peer.awaitDelivery(room) }
}

/** A group is never `saved` while this device writes more often than the pub answers. */
function lacksOnlyLaterWrites({ sent }: ActiveTab, { peer, room, written, isDelivered }: Mark): boolean {
  if (!isDelivered() || !peer.isReceived(room)) return false
  const hasWrittenSince = !isWithin(sent.writtenTo(room) ?? {}, written)
  return hasWrittenSince || !peer.survey().isInSync(room)
}
