/**
 * Reads the host name under which a room's journal was written.
 *
 * A journal opens only under that name, and a pub's default name changes with its machine or
 * container. So each room goes on under its own. One folder can have rooms of several names.
 */
import { withHome } from '../journal/expand-home.js'
import { Folder } from '../journal/file/folder.js'
import { scanInSteps } from '../journal/file/read-records.js'
import { lifeKey, readLife } from '../../lib/protocol/persistence/entries.js'
import { fileOf } from '../rooms/storage/folder.js'

/** Returns undefined for a new room, and for a journal that no pub has written. Reads only the file's beginning. */
export function hostOfRoom(folder: string, room: string): string | undefined {
  const file = new Folder(withHome(folder)).reader(fileOf(room))
  if (file === null) return undefined
  const lives: string[] = []
  try {
    const scan = scanInSteps(file, (key, value) => {
      if (key === lifeKey && value !== null) lives.push(value)
    })
    for (const _ of scan) if (lives.length > 0) break
  } finally {
    file.close()
  }
  const host = readLife(lives[0]).owner
  // The load explains a signed journal, or that of a member.
  return host?.includes('~') === true ? undefined : host
}
