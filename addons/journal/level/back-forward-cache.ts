/**
 * Notices when a page returns from the back/forward cache. Safari releases the locks of a cached
 * page, and need not report that.
 */
declare const globalThis: Partial<EventTarget> & { document?: { hidden: boolean } }

/** Calls `onReturn` until `signal` is aborted. Returns a test of whether the page is entering the cache, or is in it. */
export function watchPageCache(signal: AbortSignal, onReturn: () => void): () => boolean {
  let isCached = false
  const resume = (): void => {
    if (!isCached) return
    isCached = false
    onReturn()
  }
  // These listeners capture, so they run before the page's own listeners can write.
  const options = { signal, capture: true }
  globalThis.addEventListener?.('pagehide', (event) => {
    isCached = (event as { persisted?: boolean }).persisted === true
  }, options)
  globalThis.addEventListener?.('pageshow', resume, options)
  globalThis.addEventListener?.('visibilitychange', () => {
    if (!globalThis.document?.hidden) resume()
  }, options)
  return () => isCached
}
