/**
 * Provides `renew`, and loads its code only when it is called.
 */
import type { Renewed, RenewOptions } from './options.js'

/**
 * Merges the journals of a stopped network into a new journal with the same values and no history.
 * The given journals are only read. Start every host with the `generation` of the result: one on
 * the new journal, and the others empty. See docs/operations/years.md.
 *
 * Rejects with `ERR_LOCKED` if a host is running. Rejects with `ERR_JOURNAL` if a journal is
 * missing, damaged, signed, or of another net or generation, or if the target is not empty. Also
 * rejects with `ERR_DISK` or `ERR_OPTION`. The target then has no new journal.
 */
export async function renew(options: RenewOptions): Promise<Renewed> {
  const { Renewal } = await import('./renewal.js')
  return new Renewal(options).run()
}
