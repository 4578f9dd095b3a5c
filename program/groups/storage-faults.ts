/**
 * Tells whether the failed write of one room shows a fault of the whole storage.
 */

/** A full or read-only disk; and PostgreSQL's full disk, read-only mode and missing right. */
const wholeStorageCodes: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT', 'EROFS', '53100', '25006', '42501'])

export function concernsAllRooms(failure: unknown): boolean {
  if (!(failure instanceof Error)) return false
  return wholeStorageCodes.has((failure as NodeJS.ErrnoException).code) || concernsAllRooms(failure.cause)
}
