/**
 * Delays the next rewrite after a large new file did not fit on the disk.
 */
import type { Disk } from './disk.js'

/**
 * From this size on, a file that did not fit is not restarted at every retry: other programs need
 * the disk too.
 */
const largeBytes = 1 << 20

/** The next try needs `roomBytes` more space than the failed file used, or `skipsMax` retries. */
const [roomBytes, skipsMax] = [1 << 17, 60]

export class RewriteBackoff {
  /**
   * The last file that did not fit: its error, its written bytes, and the retries skipped since.
   */
  private failure: { error: Error; bytes: number; skips: number } | null = null

  constructor(private readonly disk: Disk) {}

  /** Throws the last error again while a new file would still not fit. */
  check(): void {
    const { failure } = this
    if (failure === null || failure.skips >= skipsMax || (this.disk.free?.() ?? Infinity) > failure.bytes + roomBytes) return
    failure.skips += 1
    throw failure.error
  }

  /** Records the result of a new file: its error or null, and its written bytes. */
  note(error: NodeJS.ErrnoException | null, bytes: number): void {
    this.failure = error?.code === 'ENOSPC' && bytes >= largeBytes ? { error, bytes, skips: 0 } : null
  }
}
