/**
 * Collects the export of a store.
 */
import type { ExportOptions, Store } from '../../index.js'

/** Resolves with the chunks of an export, which `importFrom` takes as they are. */
export async function chunksOf(store: Pick<Store, 'exportTo'>, options?: ExportOptions): Promise<string[]> {
  const chunks: string[] = []
  const write = (text: string, done: () => void): void => {
    chunks.push(text)
    done()
  }
  await store.exportTo({ write, end: (done) => done() }, options)
  return chunks
}
