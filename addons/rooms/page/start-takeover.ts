/**
 * Starts rooms that one tab can take from another.
 */
import { ignore } from '../../../lib/base/pull.js'
import { trace } from '../../common/trace.js'
import type { AnyRoomsOptions } from '../options.js'
import type { Rooms } from '../rooms.js'
import { answerTabs, askForLock, type From } from '../../journal/tabs/lock-handover.js'
import { PageJournals } from './journals.js'
import { checkPageOptions, startStored } from './start.js'

export type StoredRoomsOptions = AnyRoomsOptions & { journal: string }

/**
 * Resolves with the rooms of a journal, or with null if another tab keeps them, or takes them
 * meanwhile. The rooms close themselves when another tab takes them. Rejects like `createRooms`.
 */
export async function takeRooms(options: StoredRoomsOptions, from: From): Promise<Rooms | null> {
  checkPageOptions(options)
  const journals = new PageJournals(options.journal)
  const { lock } = journals
  const isTaken = await askForLock(lock, from)
  trace(options, isTaken ? 'gets the lock' : 'leaves the lock to another tab', options.journal)
  if (!isTaken) return null
  // A tab that asks during the start asks again.
  let giveWay: () => void = ignore
  const stopAnswering = answerTabs(lock, () => giveWay())
  try {
    const rooms = await startStored(options, journals)
    giveWay = () => {
      trace(options, 'gives way to another tab', options.journal)
      closeAtOnce(rooms)
    }
    rooms.on('close', () => void rooms.close().then(stopAnswering, stopAnswering))
    lock.watch(giveWay)
    if (lock.lost === null) return rooms
    closeAtOnce(rooms.on('error', ignore))
  } catch (error) {
    stopAnswering()
    if (lock.lost === null) throw error
  }
  return null
}

/** Closes rooms without waiting for their peers: the next tab sends what those lack. */
function closeAtOnce(rooms: Rooms): void {
  // The event `error` has the failure.
  rooms.close().catch(ignore)
  for (const stream of [...rooms.streams.open]) stream.source(true, ignore)
}
