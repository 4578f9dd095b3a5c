/**
 * Wraps the browser's Web Locks as promises.
 */
import { misuse } from '../../../lib/base/errors.js'
import { ignore } from '../../../lib/base/pull.js'

type LockOptions = { mode?: 'shared'; ifAvailable?: boolean; steal?: boolean; signal?: AbortSignal }
export type HeldLock = { name: string; clientId: string }
type Locks = {
  request<T>(name: string, options: LockOptions, use: (lock: object | null) => Promise<T> | T): Promise<T>
  query(): Promise<{ held: HeldLock[] }>
}
declare const navigator: { locks?: Locks }

export type Release = () => Promise<void> | void

/** @throws GossipError `ERR_OPTION` in a page from plain HTTP. */
export function webLocks(): Locks {
  if (navigator.locks === undefined) throw misuse('a journal works only in a page that is served over HTTPS, or from localhost')
  return navigator.locks
}

/** Resolves with the function that releases the lock, or with null if `ifAvailable` finds it taken, or `signal` ends the wait. */
export function requestLock(name: string, options: LockOptions, onStolen: () => void = ignore): Promise<Release | null> {
  return new Promise((resolve, reject) => {
    let isHeld = false
    const ended = webLocks().request(name, options, (lock) => {
      // Chromium ignores an abort while it checks the page's first request.
      if (lock === null || options.signal?.aborted) return resolve(null)
      isHeld = true
      return new Promise<void>((release) => resolve(() => {
        isHeld = false
        release()
        return ended
      }))
    }).catch((error: unknown) => {
      if (isHeld) onStolen()
      // A lock can be stolen between its grant and the callback.
      else if ((error as Error).name === 'AbortError') resolve(null)
      else reject(error)
    })
  })
}
