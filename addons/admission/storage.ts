/**
 * Defines the storage of a pub's admissions.
 */

/**
 * An append-only list of records, which several processes can share. A record is one line of text.
 * Records hold tickets and the hashes of tokens.
 */
export interface AdmissionStorage {
  /** Resolves with all records from this index on, in order. The first has the index 0. */
  read(from: number): Promise<string[]>
  /**
   * Adds a record if the list has exactly `index` records, and otherwise does nothing. It must be
   * atomic, and durable when it resolves.
   */
  append(index: number, record: string): Promise<void>
  /** Whether only one server uses the list. Otherwise a move waits three seconds for the other servers. */
  readonly hasOneServer?: boolean | undefined
}
