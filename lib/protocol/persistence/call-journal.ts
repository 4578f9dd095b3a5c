/**
 * Calls a method of a journal that the user may have written.
 */
import { misuse, reportable } from '../../base/errors.js'
import type { Done, Journal } from './journal.js'

/**
 * Makes sure that `done` hears of a failure, also if the method throws or rejects instead of calling
 * back. Otherwise all later waits for the journal would hang.
 */
export function callJournal(call: (done: Done) => unknown, done: Done): void {
  let state: 'pending' | 'succeeded' | 'failed' | 'thrown' = 'pending'
  const onDone: Done = (error) => {
    if (state === 'thrown') return
    state = error == null ? 'succeeded' : 'failed'
    done(error)
  }
  const onRejection = (cause: unknown): void => {
    // Nothing waits any more, so the platform reports this error.
    if (state === 'succeeded') throw cause
    if (state === 'failed') return
    state = 'thrown'
    done(reportable(cause))
  }
  let result: unknown
  try {
    result = call(onDone)
  } catch (cause) {
    if (state !== 'pending') throw cause
    result = Promise.reject(cause)
  }
  // Other objects with `then`, such as query builders, would run their statement again.
  if (result instanceof Promise) result.catch(onRejection)
}

/** Calls `done` once the journal's finished writes are on the disk. */
export function syncJournal(journal: Journal, done: Done): void {
  if (journal.syncNow !== undefined) callJournal((onDone) => journal.syncNow?.(onDone), done)
  else
    done(journal.durable === 'batch' ? misuse("the journal cannot sync: give it the method syncNow, or durable: 'sync'") : null)
}
