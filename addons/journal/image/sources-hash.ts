/**
 * Identifies the code that writes an image. Only the same code loads it, so its format is free to change.
 */

/** The build puts this into the bundles for Node (scripts/sources-hash.mjs). */
declare const PULL_GOSSIP_SOURCES: string | undefined

/** The hash of the library's sources; null if this code is not from those bundles. */
export function sourcesHash(): string | null {
  return typeof PULL_GOSSIP_SOURCES === 'string' ? PULL_GOSSIP_SOURCES : null
}
