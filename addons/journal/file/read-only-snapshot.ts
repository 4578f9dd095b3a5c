/**
 * A read-only view of a journal folder, without a lock. A store can load it, but that store's
 * writes are discarded.
 */
import { GossipError } from '../../../lib/base/errors.js'
import type { Done, Each, Entry, Journal, Source } from '../../../lib/protocol/persistence/journal.js'
import type { DiskReader } from './disk.js'
import { Folder } from './folder.js'
import { holderOf, lockedBy } from './lock.js'
import { checkFormat, isCorrupt, scanFile, type Found } from './read-records.js'
import { SyncedLength } from './synced-length.js'

/** Whether a scan has found damage, or an end that the folder's note shows to be no torn write. */
export function isDamaged(found: Found, folder: string): boolean {
  return found.damaged || isCorrupt(found, new SyncedLength(folder).read(found.head?.file), null)
}

export class ReadOnlySnapshot implements Journal {
  readonly durable = 'sync'
  /** The store has no peers, so its life does not matter. */
  readonly doubt = null
  /** Set by `load`. */
  damaged = false
  source: Source | null = null
  onFault: ((error: Error) => void) | null = null
  private readonly file: DiskReader | null

  /**
   * @throws GossipError `ERR_LOCKED` if a running process has the journal open, `ERR_JOURNAL` for a
   * newer format, or `ERR_DISK`.
   */
  constructor(private readonly folder: string) {
    const holder = holderOf(folder)
    if (holder !== null) throw lockedBy(folder, holder)
    try {
      this.file = new Folder(folder).reader('journal')
      if (this.file !== null) checkFormat(this.file)
    } catch (cause) {
      if (cause instanceof GossipError) throw cause
      throw new GossipError('ERR_DISK', `the journal in ${folder} cannot be read: ${(cause as Error).message}.`, { cause })
    }
  }

  load(each: Each): void {
    if (this.file !== null) this.damaged = isDamaged(scanFile(this.file, each), this.folder)
  }

  write(_: readonly Entry[], done: Done): void {
    queueMicrotask(() => done(null))
  }

  rewrite(done: Done): void {
    queueMicrotask(() => done(null))
  }

  close(done: Done = () => {}): void {
    this.file?.close()
    queueMicrotask(() => done(null))
  }
}
