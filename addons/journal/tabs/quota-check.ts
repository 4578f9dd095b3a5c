/**
 * Checks the site's quota before a write that can wait.
 *
 * Trying that write is no check: in Chromium, a failed transaction takes quota too.
 */
import { transact, type Database } from '../level/indexed-db-promises.js'

declare const navigator: { userAgent?: string; storage?: { estimate?(): Promise<{ quota: number; usage: number }> } }

const spareBytes = 16_000_000
const probeKey = 'probe'

/** The parts of the probe share their memory. */
const probeParts = 16

/** Resolves with whether `spareBytes` are free; true in a browser that has no estimate. Rejects if the estimate fails. */
export async function hasSpareSpace(connection: Database): Promise<boolean> {
  if (navigator.userAgent?.includes('Chrome/') === true) return probe(connection)
  const estimate = await navigator.storage?.estimate?.()
  return estimate === undefined || estimate.quota - estimate.usage >= spareBytes
}

/**
 * Resolves with whether Chromium would store `spareBytes`. No record changes.
 *
 * Chromium's estimate shows gigabytes as free, also when the quota is used up. But a commit checks
 * the size of each `put` against the true quota, and writes the blobs only afterwards.
 */
function probe(connection: Database): Promise<boolean> {
  const part = new Blob([new Uint8Array(spareBytes / probeParts)])
  return transact(connection, (store) => {
    store.put(new Blob(Array.from({ length: probeParts }, () => part)), probeKey)
    // Chromium skips a blob that is replaced, but writes one that is only deleted.
    store.put('', probeKey)
    store.delete(probeKey)
  }).then(() => true, () => false)
}
