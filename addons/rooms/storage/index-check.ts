/**
 * Compares the rows of an index with the storage, which people may have changed while the host was
 * stopped. Also words the reports of such faults.
 */
import { GossipError } from '../../../lib/base/errors.js'
import { promiseOf } from '../../../lib/host/core/journal-closer.js'
import { damagedDatabaseError } from '../../../lib/protocol/persistence/restore.js'
import type { Damage } from '../../../lib/protocol/persistence/journal.js'
import { emptyDigest } from '../loads/digest.js'
import type { RoomRow } from './index-entries.js'
import type { RoomJournals } from './journals.js'

/** Rooms whose sizes are asked for at once. */
const chunkRooms = 256

/** The names that a message lists. */
const listedMax = 3

/** Whether another program has added, replaced or removed a room's journal since the room was closed. */
export async function isChanged(journals: RoomJournals, name: string, row: RoomRow | undefined): Promise<boolean> {
  const size = row === undefined ? 0 : row.size
  return size !== undefined && journals.sizeOf !== undefined && await journals.sizeOf(name) !== size
}

/** Returns the rooms whose journals have no row, are missing, or were changed. */
export async function changedRooms(journals: RoomJournals, rows: ReadonlyMap<string, RoomRow>): Promise<string[]> {
  const stored = new Set(await journals.names?.() ?? rows.keys())
  const changed = [...stored].filter((name) => !rows.has(name))
  if (journals.sizeOf === undefined) {
    // A room without changes may never have written its journal.
    for (const [name, { digest }] of rows) if (digest !== '' && digest !== emptyDigest && !stored.has(name)) changed.push(name)
  }
  const names = journals.sizeOf === undefined ? [] : [...rows.keys()]
  for (let at = 0; at < names.length; at += chunkRooms) {
    await Promise.all(
      names.slice(at, at + chunkRooms).map(async (name) => {
        // The room's load reports a journal that cannot be read. It must not stop the start.
        if (await isChanged(journals, name, rows.get(name)).catch(() => false)) changed.push(name)
      })
    )
  }
  return changed
}

/** Whether a closed room's journal has any entry, or may have one. */
export async function hasData(journals: RoomJournals, name: string): Promise<boolean> {
  if (journals.sizeOf !== undefined) return await journals.sizeOf(name) > 0
  const journal = await journals.open(name)
  try {
    let count = 0
    journal.load(() => {
      count += 1
    })
    return count > 0 || journal.damaged
  } finally {
    await promiseOf((done) => journal.close(done))
  }
}

const outcome = 'is compared with peers again, and continues as a new author'

export function changedError(names: readonly string[]): GossipError {
  const listed = names.slice(0, listedMax).map((name) => `"${name}"`).join(', ')
  const which = names.length > listedMax ? `${listed} and ${names.length - listedMax} more` : listed
  const problem = `another program has added, replaced or removed the journal of ${which}`
  return new GossipError('ERR_JOURNAL', `${problem}. Such a room ${outcome}; peers send what it lacks.`)
}

export function damagedError(name: string): GossipError {
  const state = 'The room has the data before the damage, and continues as a new author; peers send the rest'
  return new GossipError('ERR_JOURNAL', `the journal of the room "${name}" is damaged. ${state}.`)
}

export function refusedRoomError(name: string, { path, at }: Damage): GossipError {
  if (at === null) return damagedDatabaseError(`the room "${name}"`)
  const problem = `the room "${name}" cannot be opened, because ${path} is damaged at byte ${at}`
  const remedy = "Move that file out of the folder, and peers send the room's data again; or replace it with a backup. " +
    'Neither needs a restart. If there is no other copy, start with `restored: true` (--restored), and open the room: ' +
    'it then keeps the data before the damage.'
  return new GossipError('ERR_JOURNAL', `${problem}; nothing was changed. ${remedy}`)
}

export function lostIndexError(how: 'damaged' | 'missing', canList: boolean): GossipError {
  const names = canList ? 'it was rebuilt from their journals' : 'a room that is no longer listed returns when it is opened'
  return new GossipError('ERR_JOURNAL', `the index of the rooms was ${how}; ${names}. Each room keeps its data, ${outcome}.`)
}
