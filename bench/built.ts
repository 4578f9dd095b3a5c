/**
 * Loads pull-gossip as Node's users get it: from dist/node, not from the sources.
 */

/** The folder of the package. This file runs from bench/, and compiled from bench/out/. */
export const root = new URL(import.meta.url.endsWith('.ts') ? '../' : '../../', import.meta.url)

/** One entry of this package, such as `node`. The caller names its type by the sources. */
export async function built<Entry>(entry: string): Promise<Entry> {
  const file = entry === 'index' ? 'dist/node/index.js' : `dist/node/entries/${entry}.js`
  return await import(new URL(file, root).href) as Entry
}
