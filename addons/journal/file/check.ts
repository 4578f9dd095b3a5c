/**
 * Inspects a journal folder. Takes no lock and changes nothing, so the journal may be in use.
 */
import { GossipError, shown } from '../../../lib/base/errors.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { lifeKey, readLife, refuseRooms } from '../../../lib/protocol/persistence/entries.js'
import type { Durable } from '../../../lib/protocol/persistence/journal.js'
import { splitGeneration } from '../../../lib/protocol/wire/generation.js'
import { withHome } from '../expand-home.js'
import { Folder } from './folder.js'
import { holderOf } from './lock.js'
import { isDamaged } from './read-only-snapshot.js'
import { scanFile, noFile } from './read-records.js'

export type Checked = {
  /**
   * `none`: there is no file. `torn`: the file ends within its last record, as after a crash.
   * `damaged`: the file is corrupt from byte `wholeBytes` on.
   */
  state: 'none' | 'whole' | 'torn' | 'damaged'
  /** Size of the file, and of its intact first part. */
  bytes: number
  wholeBytes: number
  /** All records, and the live entries. Superseded and deleted entries count only as records. */
  records: number
  entries: number
  /** The journal's host and that host's life; null if the journal has none. */
  host: string | null
  life: string | null
  /** The option `generation` of the journal's host; null if the network was never renewed. */
  generation: string | null
  /** Number of cells of each kind. */
  kinds: Map<string, number>
  /** The last writer's `durable`, and whether that writer closed the journal. */
  durable: Durable | null
  closed: boolean
  /** The process that has the journal open, or null. */
  pid: number | null
  /** Whether the folder has a file `journal.damaged`. */
  aside: boolean
}

/**
 * Reports the state of the journal in a folder. If the journal is in use, its last record may be
 * torn.
 *
 * Rejects with `ERR_JOURNAL` for a newer format or rooms, `ERR_DISK` if it cannot be read, or `ERR_OPTION`.
 */
export async function check(given: string): Promise<Checked> {
  if (typeof given !== 'string' || given === '') {
    throw new GossipError('ERR_OPTION', `check needs the path of a folder, not ${shown(given)}.`)
  }
  const folder = withHome(given)
  try {
    const disk = new Folder(folder)
    const aside = disk.reader('journal.damaged')
    aside?.close()
    const file = disk.reader('journal')
    try {
      const contents = new JournalContents()
      const found = scanFile(file ?? noFile, (key, value) => contents.take(key, value))
      const { start, clean, wholeBytes, torn, records } = found
      return {
        state: file === null ? 'none' : isDamaged(found, folder) ? 'damaged' : torn ? 'torn' : 'whole',
        bytes: file?.size ?? 0,
        wholeBytes,
        records,
        entries: contents.keys.size,
        host: contents.host,
        life: contents.life,
        generation: contents.generation,
        kinds: contents.kinds(),
        durable: start?.durable ?? null,
        closed: clean,
        pid: holderOf(folder),
        aside: aside !== null
      }
    } finally {
      file?.close()
    }
  } catch (cause) {
    if (cause instanceof GossipError) throw cause
    throw new GossipError('ERR_DISK', `the journal in ${folder} cannot be read: ${(cause as Error).message}.`, { cause })
  }
}

/** Collects the live keys, the host and the life from a journal's entries. */
class JournalContents {
  readonly keys = new Set<string>()
  host: string | null = null
  life: string | null = null
  generation: string | null = null

  take(key: string, value: string | null): void {
    if (value === null) this.keys.delete(key)
    else this.keys.add(key)
    if (key !== lifeKey || value === null) return
    const { owner, life } = readLife(value) as { owner: string; life: string }
    refuseRooms(owner)
    const [host, generation] = splitGeneration(owner)
    this.host = host
    this.life = life
    this.generation = generation
  }

  /** Counts the cells of each kind. */
  kinds(): Map<string, number> {
    const kinds = new Map<string, number>()
    for (const key of this.keys) {
      if (key[0] !== 'c') continue
      const [kind] = parseJson(key.slice(1)) as [string]
      kinds.set(kind, (kinds.get(kind) ?? 0) + 1)
    }
    return kinds
  }
}
