/**
 * Opens the same rooms for the process that is killed, and for the test that restarts them.
 */
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { createRooms, journalsInFolder, journalsInLevel } from '../../../../addons/entries/rooms.js'

export const roomNames = ['breakfast', 'lunch', 'dinner']

export async function roomsOn(disk: string, storage: string, durable: 'batch' | 'sync') {
  const folder = join(disk, 'data')
  const db = storage === 'LevelDB' ? new ClassicLevel(folder) : null
  const journal = db === null ? journalsInFolder(folder, { durable }) : journalsInLevel(db, { durable })
  const rooms = await createRooms({ host: 'pub', journal, options: () => ({ limits: { diskRetryMs: 10 } }) })
  return { rooms, close: () => rooms.close().then(() => db?.close()) }
}
