/**
 * Copies the rooms in PostgreSQL into a folder.
 *
 * The copy grows in a subfolder, and moves up when it is complete. So no host starts on a part of it.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { GossipError, misuse, shown } from '../../../lib/base/errors.js'
import { call, checkOptions } from '../../../lib/base/option-rules.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { promiseOf } from '../../../lib/host/core/journal-closer.js'
import { hostName } from '../../../lib/host/core/options.js'
import { lifeOf } from '../../../lib/host/core/random-ids.js'
import { withHome } from '../../journal/expand-home.js'
import { Folder } from '../../journal/file/folder.js'
import { holderOf, lockedBy } from '../../journal/file/lock.js'
import { hostIn } from '../raw-entries.js'
import { ownerOf as identityOf } from '../../../lib/protocol/signed/identity.js'
import { journalsInFolder } from '../../rooms/storage/folder.js'
import { RoomIndex } from '../../rooms/storage/room-index.js'
import { modeIn } from '../rows/owner.js'
import type { Row } from '../rows/row.js'
import { logStart, type RoomTables } from '../sql/room-tables.js'
import type { PostgresStorage } from '../storage.js'
import { checkEnds, copyErrorOf, withTables, type CopyOptions } from './copying.js'
import { entriesOf } from './to-entries.js'

/** The options of `copyFromPostgres`. */
export type CopyFromOptions = CopyOptions & {
  /** The name of the host that will use the folder. Default: that of the servers. */
  host?: string | undefined
}

const unfinished = 'unfinished-copy'
const pageRooms = 1_000

/**
 * Copies the rooms in PostgreSQL into a folder that has none, and resolves with their number. Stop
 * the servers first, or the copy lacks their later writes. The database stays unchanged. After any
 * failure, call it again.
 *
 * Rejects with `ERR_JOURNAL` if the folder has a journal, with `ERR_DISK`, and as `createRooms` does.
 */
export async function copyFromPostgres(storage: PostgresStorage, folder: string, options: CopyFromOptions = {}): Promise<number> {
  checkEnds(folder, storage)
  checkOptions(options, { host: hostName, onProgress: call }, 'copyFromPostgres')
  const path = withHome(folder)
  return withTables(storage, false, async (tables) => {
    const draft = join(path, unfinished)
    clearDraft(path, draft)
    const count = await writeDraft(tables, draft, options)
    checkUnused(path, false)
    const target = new Folder(path)
    for (const name of ['rooms', 'journal']) if (existsSync(join(draft, name))) target.rename(join(unfinished, name), name)
    await target.sync()
    rmSync(draft, { recursive: true })
    return count
  }).catch((error: unknown) => Promise.reject(copyErrorOf(error)))
}

/** Removes what a killed copy has left. It may have moved the rooms up, and not yet the index. */
function clearDraft(folder: string, draft: string): void {
  const holder = holderOf(draft)
  if (holder !== null) throw lockedBy(draft, holder)
  checkUnused(folder, existsSync(join(draft, 'journal')) && !existsSync(join(draft, 'rooms')))
  for (const path of [join(folder, 'rooms'), draft]) rmSync(path, { recursive: true, force: true })
}

function checkUnused(folder: string, canHaveRooms: boolean): void {
  if (!existsSync(join(folder, 'journal')) && (canHaveRooms || !existsSync(join(folder, 'rooms')))) return
  throw new GossipError('ERR_JOURNAL', `${folder} has a journal or rooms already; they are unchanged. Choose a new folder.`)
}

async function writeDraft(tables: RoomTables, draft: string, options: CopyFromOptions): Promise<number> {
  const index = await RoomIndex.open(journalsInFolder(draft, { durable: 'sync' }))
  try {
    return await copyRooms(tables, index, options)
  } finally {
    await index.close()
  }
}

async function copyRooms(tables: RoomTables, index: RoomIndex, { host, onProgress }: CopyFromOptions): Promise<number> {
  const total = await tables.count()
  const ownerFor = ownersOf(host)
  let done = 0
  for (let names = await tables.list('', pageRooms); names.length > 0; names = await tables.list(names.at(-1) ?? '', pageRooms)) {
    for (const name of names) {
      const { rows } = await tables.read(name, logStart, true, Date.now())
      const parsed = rows.map(({ body }) => parse(name, body))
      const last = parsed.at(-1)
      if (last !== undefined) await writeRoom(index, name, entriesOf(parsed, ownerFor(last.owner), lifeOf(Date.now())))
      await index.closeRoom(name, '')
      done += 1
      onProgress?.(done, Math.max(done, total))
    }
  }
  return done
}

function parse(name: string, body: string): Row {
  try {
    return parseJson(body) as Row
  } catch (cause) {
    throw new GossipError('ERR_JOURNAL', `the log of room ${shown(name)} is damaged; nothing was copied. Restore or drop it.`, {
      cause
    })
  }
}

/** Returns a function that gives each journal its owner. All unsigned rooms of a folder need the same host. */
function ownersOf(given: string | undefined): (owner: string) => string {
  let host = given
  return (owner) => {
    if (identityOf(owner) !== null) return owner
    host ??= hostIn(owner)
    if (given !== undefined || host === hostIn(owner)) return host + modeIn(owner)
    throw misuse(
      `the servers "${host}" and "${hostIn(owner)}" have written the rooms: name the folder's host with the option host`
    )
  }
}

async function writeRoom(index: RoomIndex, name: string, entries: Map<string, string>): Promise<void> {
  const journal = await index.openRoom(name)
  journal.load(() => {})
  journal.source = entries
  try {
    await promiseOf((done) => journal.rewrite(done))
  } finally {
    await promiseOf((done) => journal.close(done))
  }
}
