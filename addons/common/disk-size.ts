/**
 * Computes the size of a disk from what Node's `statfs` reports.
 */

type Blocks = { blocks: number; bavail: number; bsize: number; frsize?: number }

/** Returns null if `statfs` throws, or reports no size, as on some network file systems. */
export function diskSizeOf(statfs: () => Blocks): { freeBytes: number; totalBytes: number } | null {
  try {
    const { blocks, bavail, bsize, frsize } = statfs()
    // `bsize` is larger than `frsize` on Docker Desktop's mounts.
    const blockBytes = frsize || bsize
    return blocks === 0 ? null : { freeBytes: bavail * blockBytes, totalBytes: blocks * blockBytes }
  } catch {
    return null
  }
}
