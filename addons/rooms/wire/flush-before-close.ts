/**
 * Delivers the writes of the rooms in memory before a host closes them.
 *
 * A closing store delivers through the sessions that it has, within `closeMs`. That is too little for
 * rooms that wait for their turn, or for hundreds on one stream. So the host waits for as long as one
 * more room arrives in each `closeMs`, up to `timeoutMs`.
 */
import { Waiters } from '../../../lib/base/wait.js'
import type { StreamContext } from './context.js'
import { SyncWait } from './sync-wait.js'
import type { RoomsStream } from './rooms-stream.js'

const pollMs = 10

/** Returns null if the rooms can close at once. Ends a stream whose peer is too slow. Never rejects. */
export function deliverLastWrites(stream: RoomsStream, { cache, time, limits }: StreamContext): Promise<void> | null {
  const end = stream.link.wanting
  if (end === null) return null
  const canArrive = (name: string): boolean =>
    end.reasonOf(name) !== null && !end.isUnavailable(name) && end.sessionOf(name)?.hindrance() == null
  const written = cache.rooms().filter(({ store }) => store?.hasOwnWrites === true)
  const uncompared = new Set(end.list.unanswered())
  for (const { name } of written) if (uncompared.has(name)) end.hold(name)
  const owing = written.filter(({ name }) => canArrive(name))
  if (owing.length <= limits.sessionsMax && owing.every(({ name }) => end.sessionOf(name)?.isLive === true)) return null

  const patienceMs = owing.reduce((ms, { store }) => Math.max(ms, store?.core.limits.closeMs ?? 0), limits.closeMs)
  const syncWait = new SyncWait(end, owing.map(({ name }) => name))
  let giveUpAt = time.now() + patienceMs
  /** Moves the deadline when a room has arrived. Returns whether the wait is over. */
  const advance = (): boolean => {
    const { size } = syncWait.left
    if (syncWait.review(canArrive)) return true
    if (syncWait.left.size < size) {
      giveUpAt = time.now() + patienceMs
      end.openDue()
    }
    const lateMs = time.now() - giveUpAt
    // A full peer has a place only when another room's turn is over.
    return lateMs >= limits.turnMs || (lateMs >= 0 && ![...syncWait.left].some((name) => end.reasonOf(name) === 'busy'))
  }
  end.finish(syncWait.left)
  const timeoutMs = Math.max(limits.timeoutMs, patienceMs)
  return new Waiters(time).waitUntil(advance, { pollMs, timeoutMs, onTimeout: () => true }).then(() => {
    if (syncWait.left.size > 0) stream.close()
  })
}
