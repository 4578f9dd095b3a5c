/**
 * Holds what the copies into and out of PostgreSQL share.
 */
import { GossipError, isGossipError, misuse } from '../../../lib/base/errors.js'
import { hasCalls } from '../../../lib/base/option-rules.js'
import { RoomTables } from '../sql/room-tables.js'
import type { PostgresStorage } from '../storage.js'

/** The options of `copyToPostgres`. */
export type CopyOptions = {
  /** Called after each room, with the number of rooms that are done, and of all. */
  onProgress?: ((done: number, total: number) => void) | undefined
}

/** The errors show neither argument, because either may be a URL with a password. */
export function checkEnds(folder: string, storage: PostgresStorage): void {
  if (typeof folder !== 'string' || folder === '' || /^\s*postgres(ql)?:/i.test(folder))
    throw misuse("a copy needs a folder's path")
  if (!hasCalls(storage, ['startRooms'])) throw misuse('a copy needs the result of roomsInPostgres')
}

/** Connects for the time of `work`. */
export async function withTables<Result>(
  storage: PostgresStorage,
  canCreate: boolean,
  work: (tables: RoomTables) => Promise<Result>
): Promise<Result> {
  const database = await storage.connect(canCreate)
  try {
    return await work(new RoomTables(database, storage.settings.checksClock))
  } finally {
    await database.close()
  }
}

/** Gives an error of the file system a code. Any other error, as from `onProgress`, stays as it is. */
export function copyErrorOf(cause: unknown): unknown {
  if (isGossipError(cause) || !(cause instanceof Error && 'syscall' in cause)) return cause
  return new GossipError('ERR_DISK', `the copy has failed: ${cause.message}; its source is unchanged. Copy again.`, { cause })
}
