/**
 * The Web Lock that gives a journal to one page at a time.
 */
import { GossipError, misuse } from '../../base/errors.js'

type Locks = { request(name: string, options: { signal: AbortSignal }, callback: () => Promise<void>): Promise<void> }
type Channel = { onmessage: (event: { data: number }) => void; postMessage(data: number): void; close(): void }
declare const navigator: { locks?: Locks }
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
export async function takeLock(name: string, onLost: () => void): Promise<() => void> {
  const { locks } = navigator
  // Browsers offer locks only to pages from HTTPS or localhost.
  if (locks === undefined) throw misuse('a journal needs HTTPS or localhost')
  return new Promise((resolve, reject) => {
    const waiting = new AbortController()
    const pages = new BroadcastChannel(name)
    let stepsLeft = steps
    let isHeld = false
    const timer = setInterval(() => {
      // A prerendered page gets no lock until it is shown.
      if (globalThis.document?.prerendering) stepsLeft = steps
      else if (--stepsLeft <= 0) giveUp()
      // This page may soon close its first journal: React's StrictMode runs each effect twice.
      else if (!ownLocks.has(name)) pages.postMessage(0)
    }, stepMs)
    const end = (): void => {
      if (isHeld) ownLocks.delete(name)
      isHeld = false
      clearInterval(timer)
      pages.close()
    }
    // Chromium ignores an abort while it checks the page's first request. So this does not wait
    // for the request to fail, and a lock that is granted later is released at once.
    const giveUp = (): void => {
      end()
      reject(lockedError(name))
      waiting.abort()
    }
    pages.onmessage = ({ data }) => {
      stepsLeft -= data
    }
    locks.request(name, waiting, () => new Promise((release) => {
      if (waiting.signal.aborted) return release()
      clearInterval(timer)
      isHeld = true
      ownLocks.add(name)
      pages.onmessage = () => pages.postMessage(steps)
      resolve(() => {
        end()
        release()
      })
    })).catch((error: unknown) => {
      if (isHeld) onLost()
      end()
      reject(error)
    })
  })
}

function lockedError(name: string): GossipError {
  return new GossipError(
    'ERR_LOCKED',
    ownLocks.has(name)
      ? 'this page has already opened this journal; nothing was changed. Open it once, or close it first.'
      : 'another tab has this journal; nothing was changed. Use that tab, or no journal.'
  )
}
