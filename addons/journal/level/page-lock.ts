/**
 * The Web Lock that gives a journal to one page at a time.
 */
import { GossipError } from '../../../lib/base/errors.js'
import { hotReloadAdvice } from '../serial-queue.js'
import { requestLock } from './web-locks.js'

type Channel = { onmessage: (event: { data: number }) => void; postMessage(data: number): void; close(): void }
declare const globalThis: { document?: { prerendering?: boolean } }
declare const BroadcastChannel: new(name: string) => Channel

/**
 * A reloaded page can start before the previous page has released the lock, so it waits some steps.
 * In each step it asks for the owner. Only a running page answers, and the answer ends the wait.
 *
 * The wait counts steps, not time: a page that is busy at its start learns late that it has the
 * lock.
 */
const stepMs = 200
const steps = 10

/** Names of the locks that this page holds. */
const ownLocks = /* @__PURE__ */ new Set<string>()

/**
 * Takes a lock, and returns the function that releases it. Calls `onLost` if the browser or another
 * page takes the lock away. Rejects with `ERR_LOCKED` if the lock stays taken.
 */
export function takeLock(name: string, onLost: () => void): Promise<() => void> {
  return new Promise((resolve, reject) => {
    const waiting = new AbortController()
    const pages = new BroadcastChannel(name)
    let stepsLeft = steps
    let isHeld = false
    const timer = setInterval(() => {
      // A prerendered page gets no lock until it is shown.
      const isPrerendered = globalThis.document?.prerendering
      stepsLeft = isPrerendered ? steps : stepsLeft - 1
      if (stepsLeft <= 0) giveUp()
      // This page may soon close its first journal: React's StrictMode runs each effect twice.
      else if (!isPrerendered && !ownLocks.has(name)) pages.postMessage(0)
    }, stepMs)
    const end = (): void => {
      if (isHeld) ownLocks.delete(name)
      isHeld = false
      clearInterval(timer)
      pages.close()
    }
    // This does not wait for the request to fail, which Chromium may delay.
    const giveUp = (): void => {
      end()
      reject(lockedError(name))
      waiting.abort()
    }
    pages.onmessage = ({ data }) => {
      stepsLeft -= data
    }
    const onStolen = (): void => {
      onLost()
      end()
    }
    requestLock(name, { signal: waiting.signal }, onStolen).then((release) => {
      if (release === null) return giveUp()
      clearInterval(timer)
      isHeld = true
      ownLocks.add(name)
      pages.onmessage = () => pages.postMessage(steps)
      resolve(() => {
        end()
        void release()
      })
    }, (error: unknown) => {
      end()
      reject(error)
    })
  })
}

function lockedError(name: string): GossipError {
  return new GossipError(
    'ERR_LOCKED',
    ownLocks.has(name)
      ? `this page has already opened this journal; nothing was changed. Close it first. ${hotReloadAdvice}`
      : 'another tab has this journal; nothing was changed. Use that tab, or no journal.'
  )
}
