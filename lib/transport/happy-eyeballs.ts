/**
 * Dials several addresses of one name, and keeps the first connection (RFC 8305, Happy Eyeballs).
 *
 * Each attempt starts `staggerMs` after the previous one, or as soon as that one fails. No attempt
 * is cancelled until another succeeds, so a slow address is still reached.
 */
import { isGossipError } from '../base/errors.js'
import { realTime, type Time } from '../base/time.js'
import { unreached, type Connection } from './connection.js'

/** The "Connection Attempt Delay" that RFC 8305 recommends. */
const staggerMs = 250

/**
 * Resolves with the first connection and its address. Rejects if all attempts fail, or on abort.
 */
export function race(
  resolvedUris: readonly string[],
  connect: (resolved: string, signal: AbortSignal) => Promise<Connection>,
  signal: AbortSignal,
  time: Time = realTime
): Promise<{ connection: Connection; resolved: string }> {
  return new Promise((resolve, reject) => {
    const waiting = [...resolvedUris]
    const attempts = new Set<AbortController>()
    const failures: unknown[] = []
    let cancelTimer = (): void => {}
    let isOver = false
    const finish = (): void => {
      isOver = true
      cancelTimer()
      signal.removeEventListener('abort', stop)
      for (const attempt of attempts) attempt.abort(signal.reason)
    }
    const stop = (): void => {
      finish()
      reject(unreached(signal.reason))
    }
    const begin = (): void => {
      cancelTimer()
      const resolved = waiting.shift()
      if (resolved === undefined) return
      const attempt = new AbortController()
      attempts.add(attempt)
      if (waiting.length > 0) cancelTimer = time.after(staggerMs, begin)
      // A custom transport may throw instead of rejecting.
      new Promise<Connection>((connected) => connected(connect(resolved, attempt.signal))).then((connection) => {
        attempts.delete(attempt)
        if (isOver) return connection.destroy()
        finish()
        resolve({ connection, resolved })
      }, (error: unknown) => {
        attempts.delete(attempt)
        failures.push(error)
        if (isOver) return
        if (waiting.length > 0) return begin()
        if (attempts.size > 0) return
        finish()
        // A refusal by either end is more useful than an unreachable address.
        const answered = failures.find((one) => isGossipError(one) && one.code !== 'ERR_RESET')
        reject(answered ?? (failures.length === 1 ? error : unreached(new AggregateError(failures.map(causeOf)))))
      })
    }
    if (signal.aborted) return stop()
    signal.addEventListener('abort', stop)
    begin()
  })
}

/** Returns the cause of an error, or the error itself. */
function causeOf(error: unknown): unknown {
  return (error instanceof Error ? error.cause : undefined) ?? error
}
