/**
 * Tells whether the user works in this tab.
 */
import { confirmLocks } from './tab-lock.js'

declare const globalThis: Partial<EventTarget> & { document?: { hidden: boolean } }

/** A worker counts as visible. */
export function isVisible(): boolean {
  return globalThis.document?.hidden !== true
}

/**
 * Calls `listener` when this tab is shown, or gets the focus, a key or a pointer. Journals that the
 * tab has lost while it was frozen are closing by then. Returns a function that ends the watch.
 */
export function onUse(listener: () => void): () => void {
  const listening = new AbortController()
  const { signal } = listening
  const tell = (): void => {
    if (isVisible() && !signal.aborted) listener()
  }
  for (const type of ['pointerdown', 'keydown']) globalThis.addEventListener?.(type, tell, { signal, capture: true })
  for (const type of ['visibilitychange', 'pageshow', 'resume', 'focus']) {
    globalThis.addEventListener?.(type, () => void confirmLocks().then(tell), { signal, capture: true })
  }
  return () => listening.abort()
}

const closers = /* @__PURE__ */ new Map<string, () => void>()

/**
 * Calls the `close` that this page has registered under `key`, and registers a new one. Returns a
 * function that removes it. A hot reload runs a module again, and closes nothing of its first run.
 */
export function replaceInPage(key: string, close: () => void): () => void {
  closers.get(key)?.()
  closers.set(key, close)
  return () => {
    if (closers.get(key) === close) closers.delete(key)
  }
}
