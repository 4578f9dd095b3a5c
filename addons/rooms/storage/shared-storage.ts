/**
 * Defines a storage of rooms that several servers use at once. `addons/postgres` implements it.
 */

/** A storage that several servers share, for the option `journal`. `roomsInPostgres` returns one. */
export type SharedStorage = { readonly isShared: true }

/** The highest `bytesMax` of a room in a shared storage. */
export const highestBytesMax = 256 << 20

/** An append-only list of records that all servers see. `AdmissionStorage` describes the calls. */
export interface SharedList {
  read(from: number): Promise<string[]>
  append(index: number, record: string): Promise<void>
}

/** What sessions and clients must ask of a shared storage, because other servers write to it too. */
export interface Sharing {
  /** The place for a pub's admissions, beside the rooms. */
  readonly admissions: SharedList
  /** Resolves when a room in memory has all that was stored before this call, or has had to close. */
  refresh(name: string): Promise<void>
  /** Whether a loaded room existed in the storage at its last read or write. */
  isStored(name: string): boolean
  /** Makes a loaded room exist for all servers, even while it is empty. */
  keep(name: string): Promise<void>
  /**
   * Corrects the `verdicts` on a peer's digests by the stored ones. The answers to one `asker` come
   * in the order of its calls.
   *
   * @throws GossipError `ERR_FRAME` if too many answers to that asker are due.
   */
  compare(asker: object, names: string[], digests: (string | null)[], verdicts: string, answer: (verdicts: string) => void): void
}
