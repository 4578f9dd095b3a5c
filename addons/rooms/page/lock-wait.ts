/**
 * Gets the lock for rooms that stay in one tab. With `takeover`, and for groups, `start-takeover.ts` gets it.
 */
import { GossipError, shown } from '../../../lib/base/errors.js'
import { storageError } from '../../journal/level/indexed-db-promises.js'
import { watchPageCache } from '../../journal/level/back-forward-cache.js'
import { takeLock } from '../../journal/level/page-lock.js'
import type { Release } from '../../journal/level/web-locks.js'
import type { PageJournals } from './journals.js'

/** Waits for a page that is being left. Rejects with `ERR_LOCKED` if the lock stays taken. */
export async function waitForLock({ lock, prefix }: PageJournals): Promise<void> {
  /** Whether the page is entering the back/forward cache, or is in it. */
  let isCached = (): boolean => false
  const take = (): Promise<Release> => takeLock(lock.name, () => {
    if (!isCached()) lock.lose()
  })
  await lock.takeWith(take).catch((cause: GossipError) => {
    if (cause.code !== 'ERR_LOCKED') throw storageError(cause)
    const problem = `the rooms ${shown(prefix)} are open in another tab, or already in this page; nothing was changed.`
    // A worker cannot have that option.
    const advice = 'document' in globalThis
      ? 'Close them there, or pass the option takeover, which also handles hot reloads.'
      : 'Close them there.'
    throw new GossipError('ERR_LOCKED', `${problem} ${advice}`, { cause })
  })
  isCached = watchPageCache(lock.signal, () => lock.retakeWith(take))
}
