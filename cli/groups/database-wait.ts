/**
 * Lets a pub wait for a database that starts beside it, as under Docker Compose or after a reboot.
 */
import { realTime, type Time } from '../../lib/base/time.js'
import { mayBeStarting } from '../../addons/postgres/sql/failures.js'
import { messageOf } from '../common/exit-codes.js'
import type { BaseLog } from '../host/base-log.js'

const waitMsMax = 60_000
const pauseMs = 500

/** Repeats `open` while its database does not answer. Resolves with null if the pub is stopped first. */
export async function whenDatabaseAnswers<Result>(
  open: () => Promise<Result>,
  log: Pick<BaseLog, 'say'>,
  stopped: Promise<void>,
  time: Time = realTime
): Promise<Result | null> {
  const endAt = time.now() + waitMsMax
  let logged = ''
  for (;;) {
    try {
      return await open()
    } catch (error) {
      if (!mayBeStarting(error) || time.now() >= endAt) throw error
      const why = messageOf(error)
      if (why !== logged) log.say('waiting', { why }, `it waits up to ${waitMsMax / 1_000} seconds for its database: ${why}`)
      logged = why
    }
    const pause = new Promise<boolean>((resolve) => time.after(pauseMs, () => resolve(false)))
    const isStopped = await Promise.race([stopped.then(() => true), pause])
    if (isStopped) return null
  }
}
