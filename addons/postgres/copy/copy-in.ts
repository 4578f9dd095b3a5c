/**
 * Copies the rooms of a folder into PostgreSQL.
 */
import { createHash } from 'node:crypto'
import { GossipError, shown } from '../../../lib/base/errors.js'
import { call, checkOptions } from '../../../lib/base/option-rules.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { withHome } from '../../journal/expand-home.js'
import { modeIn } from '../rows/owner.js'
import type { Row } from '../rows/row.js'
import { logStart, type RoomTables } from '../sql/room-tables.js'
import type { PostgresStorage } from '../storage.js'
import { checkEnds, copyErrorOf, withTables, type CopyOptions } from './copying.js'
import { StoppedFolder } from './stopped-folder.js'
import { rowsOf } from './to-rows.js'

/**
 * Copies the rooms of a stopped host's folder into PostgreSQL, and resolves with their number. A room
 * that is there already gets both sides' changes. The folder stays unchanged. After any failure, call it again.
 *
 * Rejects with `ERR_LOCKED` if the host runs, with `ERR_JOURNAL` for a damaged room, and as `createRooms` does.
 */
export async function copyToPostgres(folder: string, storage: PostgresStorage, options: CopyOptions = {}): Promise<number> {
  checkEnds(folder, storage)
  checkOptions(options, { onProgress: call }, 'copyToPostgres')
  try {
    const source = new StoppedFolder(withHome(folder))
    await withTables(storage, true, async (tables) => {
      for (const [i, name] of source.names.entries()) {
        await copyRoom(tables, name, source.entriesOf(name))
        options.onProgress?.(i + 1, source.names.length)
      }
    })
    source.checkStopped()
    return source.names.length
  } catch (error) {
    throw copyErrorOf(error)
  }
}

async function copyRoom(tables: RoomTables, name: string, entries: ReadonlyMap<string, string>): Promise<void> {
  const bodies = rowsOf(entries, Date.now())
  const appendId = hashOf(entries)
  if (bodies[0] === undefined) return tables.create(name)
  for (;;) {
    const { rows, end: { drops } } = await tables.read(name, logStart, true, Date.now())
    // A second copy would count nothing twice, but take space.
    if (rows.some((row) => row.appendId === appendId)) return
    if (rows[0] !== undefined && modeOf(rows[0].body) !== modeOf(bodies[0])) {
      const problem = `PostgreSQL has a room ${shown(name)} with other keys, or another signed net, group or generation`
      throw new GossipError('ERR_JOURNAL', `${problem}; the copy is incomplete. Drop one of the two, and copy again.`)
    }
    // These rows rely on no earlier ones, so only a drop can refuse them.
    const head = await tables.append(name, { ...logStart, drops }, appendId, bodies, 'add', Date.now())
    if (head !== null) return
  }
}

function modeOf(body: string): string {
  return modeIn((parseJson(body) as Row).owner)
}

function hashOf(entries: ReadonlyMap<string, string>): string {
  const hash = createHash('sha256')
  for (const [key, value] of entries) hash.update(`${key}\n${value}\n`)
  return hash.digest('base64url')
}
