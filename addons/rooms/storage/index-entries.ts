/**
 * Defines the keys and values of the index's journal, format 1.
 *
 *     o
 *         ["rooms of createRooms",format]. A store's journal names its host under this key. No
 *         host's name has spaces, so stores of every version refuse an index.
 *     r name
 *         ["digest",isRestored,size,isLeaving,movesTo]: a `RoomRow`. The last three may be missing,
 *         and `size` may be null. New items may only be appended.
 */
import { GossipError, shown } from '../../../lib/base/errors.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { lifeKey, roomsOwner } from '../../../lib/protocol/persistence/entries.js'
import type { Journal } from '../../../lib/protocol/persistence/journal.js'

/** What the index knows of a room. */
export type RoomRow = {
  /** Names the cells of the closed room. '' equals nothing. */
  readonly digest: string
  /** Whether the journal may be a backup. It stays true until the room has closed once. */
  readonly isRestored: boolean
  /** The size with which the journal was closed, if the storage tells it. A load removes it. */
  readonly size?: number | undefined
  /** Set during a drop or a renaming. After a crash, the room stays only if it has data. */
  readonly isLeaving?: boolean | undefined
  /** The new name, during a renaming. After a crash, the room goes if that name has data. */
  readonly movesTo?: string | undefined
}

type StoredRow = [string, boolean, (number | null)?, boolean?, string?]

const format = 1
const rowPrefix = 'r'

export function headEntry(): [key: string, value: string] {
  return [lifeKey, JSON.stringify([roomsOwner, format])]
}

export function rowKey(name: string): string {
  return rowPrefix + name
}

export function rowValue({ digest, isRestored, size, isLeaving, movesTo }: RoomRow): string {
  if (movesTo !== undefined) return JSON.stringify([digest, isRestored, null, true, movesTo])
  if (isLeaving === true) return JSON.stringify([digest, isRestored, null, true])
  return JSON.stringify(size === undefined ? [digest, isRestored] : [digest, isRestored, size])
}

/**
 * Reads the rows of an index. Returns null if the journal has no head, as a new one.
 *
 * @throws GossipError `ERR_JOURNAL` for a store's journal, or for a newer format.
 */
export function readRows(journal: Journal): Map<string, RoomRow> | null {
  const values = new Map<string, string>()
  const found: { head: string | null } = { head: null }
  journal.load((key, value) => {
    if (key === lifeKey) found.head = value
    else if (!key.startsWith(rowPrefix)) return
    else if (value === null) values.delete(key)
    else values.set(key, value)
  })
  if (found.head === null) return null
  checkHead(found.head)
  const rows = new Map<string, RoomRow>()
  for (const [key, value] of values) {
    const [digest, isRestored, size, isLeaving, movesTo] = parseJson(value) as StoredRow
    rows.set(key.slice(rowPrefix.length), { digest, isRestored, size: size ?? undefined, isLeaving, movesTo })
  }
  return rows
}

function checkHead(text: string): void {
  const [itsOwner, itsFormat] = parseJson(text) as unknown[]
  if (itsOwner !== roomsOwner) {
    const problem = `the journal belongs to the single store ${shown(itsOwner)}, not to rooms`
    throw new GossipError('ERR_JOURNAL', `${problem}; nothing was changed. Give the rooms a journal of their own.`)
  }
  if (itsFormat === format) return
  const problem = `the index of the rooms is of format ${shown(itsFormat)}, and this version knows ${format}`
  throw new GossipError('ERR_JOURNAL', `${problem}; nothing was changed. Use the version that wrote it or a newer one.`)
}
