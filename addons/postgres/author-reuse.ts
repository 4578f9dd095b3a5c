/**
 * Passes a server's author from one load of a room to the next, at any server. Each load that writes
 * would otherwise add an author to the room for good.
 *
 * A load takes an author by deleting its row, so no two loads share one.
 */
import type { Replica } from '../../lib/protocol/replica/replica.js'
import type { RoomLog } from './room-log.js'
import type { SpareAuthor, RoomTables } from './sql/room-tables.js'

/** Makes a replica that has read its log write as a spare author, if there is one. */
export async function continueAuthor(replica: Replica, log: RoomLog, tables: RoomTables): Promise<void> {
  const { own } = replica
  if (![...replica.log.everyAuthor()].some((author) => author !== own && author.host === own.host)) return
  // A new author is always safe, and a full database must still serve reads.
  const spare = await tables.takeAuthor(log.name, own.host).catch(() => null)
  if (spare === null) return
  if (replica.log.author(spare.id)?.held.have !== spare.seq) {
    log.expect('rest')
    await log.read()
  }
  const author = replica.log.author(spare.id)
  if (author?.held.have !== spare.seq || author.held.top !== spare.seq || replica.own.held.have > 0) return
  // The log does not tell which of its cells earlier loads have dropped (`CounterKind.cellOf`).
  author.lostAt = Math.max(author.lostAt, replica.clock())
  replica.resume(author)
  if (author.timeline !== null) replica.timelines?.continueStart()
}

/** Returns the author that a closed replica leaves. The log lacks the numbers of events, so their author ends. */
export function spareAuthorOf({ own: { id, held } }: Replica, log: RoomLog): SpareAuthor | null {
  return held.have === 0 || log.packer.hasEmitted ? null : { id, seq: held.have }
}
